//! The routes of the batching proxy: short paths for upstreams with merged requests.
//!
//! ```text
//! POST /register/{name}, GET or DELETE /unregister/{name}
//! POST /{name}/query, GET /{name}/meta_knowledge_graph ──► /proxy/{name}/…
//! ```
//!
//! Clients of an older service use these paths and fields, so they are named differently from the
//! others. Everything else happens in the gateway.

mod registration;
mod span;

use std::time::Duration;

use axum::Json;
use axum::extract::{FromRequestParts, Path, Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode, Uri};
use axum::response::Response;
use serde_json::{Value, json};

use self::registration::{Registration, field_name};
use super::HttpState;
use super::body::JsonBody;
use super::extras::{self, Fields};
use super::gateway::forward;
use super::routes::{Route, route};
use crate::admin::AdminError;
use crate::clock;
use crate::engine::accounting::ledger::UpstreamName;
use crate::gateway::{ANSWER_WITHIN, PREFIX, encode_upstream, header_seconds};
use crate::serving::{HttpError, Problem};
use crate::spelling::Redacted;
use crate::wire::fields::BadField;

pub(super) static ROUTES: &[Route] = &[
    route! {
        /// Register an upstream of the batching proxy.
        post "/register/*", Operator, register
    },
    route! {
        /// Delete an upstream of the batching proxy.
        get "/unregister/*", Operator, unregister
    },
    route! {
        /// Delete an upstream of the batching proxy.
        delete "/unregister/*", Operator, unregister
    },
    route! {
        /// Send a query through the batching proxy.
        post "/*/query", Client, query
    }
    .forwarded(),
    route! {
        /// Forward a request for an upstream's meta knowledge graph.
        get "/*/meta_knowledge_graph", Client, meta_knowledge_graph
    }
    .forwarded(),
];

/// How long a caller waits for its answer, unless it says otherwise.
const TIMEOUT: Duration = Duration::from_secs(60);
const MAX_TIMEOUT: Duration = Duration::from_secs(86_400);
const TIMEOUT_HEADER: &str = "Request-Timeout";

/// Names that are the beginnings of other paths.
const RESERVED: [&str; 9] = [
    "livez",
    "metrics",
    "openapi.json",
    "proxy",
    "readyz",
    "register",
    "startz",
    "unregister",
    "v1",
];

/// The name in the path.
#[derive(Debug)]
pub(super) struct Name(String);

impl<S: Send + Sync> FromRequestParts<S> for Name {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, HttpError> {
        let name = Path::from_request_parts(parts, state).await;
        let Path(name) = name.map_err(|error| BadField::new("name", error))?;
        Ok(Self(name))
    }
}

async fn register(
    State(proxy): State<HttpState>,
    Name(name): Name,
    body: Result<JsonBody<Registration>, HttpError>,
) -> Result<Json<Value>, HttpError> {
    let JsonBody(registration) = body.map_err(HttpError::unprocessable)?;
    let unprocessable = |bad: BadField| HttpError::from(bad).unprocessable();
    if RESERVED.contains(&name.as_str()) {
        let rule = format!("is {name:?}: this path belongs to the node");
        return Err(unprocessable(BadField::new("name", rule)));
    }
    let interval = registration.request_duration.0.as_secs_f64();
    let upstream = registration.into_upstream(name).map_err(unprocessable)?;
    let (name, upstream) = encode_upstream(upstream, &proxy.gateway)
        .map_err(|bad| unprocessable(BadField { field: field_name(bad.field), ..bad }))?;
    match proxy.admin.register_upstream(name, upstream).await {
        Ok(()) => Ok(Json(json!({ "status": "created", "request_duration_seconds": interval }))),
        Err(AdminError::UpstreamExists) => {
            let problem = Problem::not_found("UPSTREAM_EXISTS", "kp already exists");
            Err(HttpError::new(StatusCode::CONFLICT, problem))
        }
        Err(error) => Err(Problem::from_admin_error(&error).into()),
    }
}

async fn unregister(
    State(proxy): State<HttpState>,
    Name(name): Name,
    request: Request,
) -> Result<Json<Value>, HttpError> {
    let parameters = extras::of_form(request.uri().query().unwrap_or_default().as_bytes());
    extras::check(&parameters, &[], &Fields::new(), "this path has no parameters")?;
    let name = UpstreamName::new(&name).map_err(|_| unknown(&name))?;
    let deleted = proxy.admin.delete_upstream(name.clone()).await;
    if deleted.map_err(|error| Problem::from_admin_error(&error))? {
        Ok(Json(json!({ "status": "removed" })))
    } else {
        Err(unknown(name.as_str()))
    }
}

async fn query(
    State(proxy): State<HttpState>,
    Name(name): Name,
    request: Request,
) -> Result<Response, HttpError> {
    let upstream = proxy.upstreams.get(&name).ok_or_else(|| unknown(&name))?;
    let batching = upstream.batching.as_ref().ok_or_else(|| unknown(&name))?;
    proxy.forward(&name, &batching.path, request).await
}

async fn meta_knowledge_graph(
    State(proxy): State<HttpState>,
    Name(name): Name,
    request: Request,
) -> Result<Response, HttpError> {
    proxy.upstreams.get(&name).ok_or_else(|| unknown(&name))?;
    proxy.forward(&name, "/meta_knowledge_graph", request).await
}

fn unknown(name: &str) -> HttpError {
    let shown = Redacted::new(name);
    let message = format!("{shown:?} is not registered: see POST /register/{{name}}");
    Problem::not_found("UNKNOWN_UPSTREAM", &message).into()
}

impl HttpState {
    /// Forwards a request to a path of the upstream. It ends when the caller's time is over, or the
    /// upstream is unregistered.
    async fn forward(
        &self,
        name: &str,
        path: &str,
        mut request: Request,
    ) -> Result<Response, HttpError> {
        let within = header_seconds(request.headers(), TIMEOUT_HEADER)?.unwrap_or(TIMEOUT);
        let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
        let mut parts = request.uri().clone().into_parts();
        let target = format!("{PREFIX}{name}{path}{query}").parse();
        parts.path_and_query = Some(target.map_err(|error| BadField::new("path", error))?);
        *request.uri_mut() =
            Uri::from_parts(parts).map_err(|error| BadField::new("path", error))?;
        // The time is over here first, so that the status is the same in every phase.
        let max_wait = HeaderValue::from(MAX_TIMEOUT.as_secs());
        request.headers_mut().insert("Turnstile-Max-Wait", max_wait);
        let seconds = HeaderValue::try_from(within.as_secs_f64().to_string());
        let seconds = seconds.map_err(|error| BadField::new(TIMEOUT_HEADER, error))?;
        request.headers_mut().insert(ANSWER_WITHIN, seconds);
        let forwarding = Box::pin(forward(State(self.clone()), request));
        // Cancel-safe: a request that is dropped leaves its queue.
        tokio::select! {
            biased;
            response = clock::timeout(within, forwarding) => match response {
                Ok(response) => response,
                Err(_) => {
                    let message = format!("no answer within {within:?}: see {TIMEOUT_HEADER}");
                    let problem = Problem::not_found("DEADLINE_EXCEEDED", &message);
                    Err(HttpError::new(StatusCode::GATEWAY_TIMEOUT, problem))
                }
            },
            () = self.upstreams.deleted(name) => {
                let message = format!("{name} was unregistered while the request waited");
                Err(Problem::unavailable("UNREGISTERED", message).into())
            }
        }
    }
}
