//! Requests that can be merged, on their way to the owner of their connection. It sees those of all
//! nodes, and can merge them.

use std::sync::{Arc, Weak};

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::http::header::{HeaderMap, HeaderName, HeaderValue};
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use http_body_util::BodyExt as _;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use tonic::Status;

use crate::events;
use crate::gateway::Gateway;
use crate::gateway::call::Call;
use crate::gateway::request::headers::HOP;
use crate::gateway::request::options::ANSWER_WITHIN;
use crate::gateway::request::route::PREFIX;
use crate::gateway::request::scoping::add_relayed;
use crate::listener::wait_for_drain;
use crate::peers::RelayService;
use crate::serving::HttpError;
use crate::wire::v1;

/// Marks a request that comes from another node, and stays here. No header, because clients could
/// send it.
#[derive(Debug, Clone, Copy)]
pub(in crate::gateway) struct Relayed;

impl Call {
    /// Has the owner of the connection answer this request. Returns `None` if that is this node, or
    /// cannot answer. Then the request is merged here.
    pub(in crate::gateway) fn relay(
        &self,
        upstream: &str,
    ) -> impl Future<Output = Option<Response>> + Send + use<> {
        let owner = self.gateway.relay.other_owner(self.wanted.connection.key());
        let request = owner.and_then(|_| self.to_relay_request(upstream));
        let gateway = Arc::clone(&self.gateway);
        async move {
            let mut draining = gateway.queue.draining();
            // Cancel-safe: a request that is dropped ends at its owner, too.
            let relayed = tokio::select! {
                relayed = gateway.relay.send(owner?, request?) => relayed,
                () = wait_for_drain(&mut draining) => return None,
            };
            match relayed {
                Ok(response) => from_relay_response(response).filter(|one| !is_unavailable(one)),
                Err(error) => {
                    events::debug!(%error, "merging a request here, because its owner cannot");
                    None
                }
            }
        }
    }

    fn to_relay_request(&self, upstream: &str) -> Option<v1::RelayRequest> {
        let batching = self.upstream.batching.as_ref()?;
        let connection = self.wanted.connection.key().connection();
        let connection = utf8_percent_encode(connection, NON_ALPHANUMERIC);
        let query = self.uri.query().map(|query| format!("?{query}")).unwrap_or_default();
        let mut headers = self.headers.clone();
        headers.remove(HOP);
        headers.insert("niceness", self.wanted.connection.niceness().get().into());
        let max_wait = self.turns.left.as_secs_f64().to_string();
        headers.insert("turnstile-max-wait", HeaderValue::try_from(max_wait).ok()?);
        if let Some(within) = self.answer_within {
            headers.insert(ANSWER_WITHIN, within.as_secs_f64().to_string().try_into().ok()?);
        }
        let request_id = self.request_id.to_string();
        headers.insert("turnstile-request-id", HeaderValue::try_from(request_id).ok()?);
        self.wanted.scoping.iter().try_for_each(|scoping| add_relayed(scoping, &mut headers))?;
        Some(v1::RelayRequest {
            sender: None,
            path: format!("{PREFIX}{upstream}@{connection}{}{query}", batching.path),
            headers: to_headers(&headers),
            body: self.body.received().into(),
        })
    }
}

/// Whether the owner is stopping, or takes no more requests. An upstream may answer with the same
/// status, and must not be called again for it.
fn is_unavailable(response: &Response) -> bool {
    response.headers().get("turnstile-error").is_some_and(|reason| {
        response.status() == StatusCode::SERVICE_UNAVAILABLE || reason == "BOUND_REACHED"
    })
}

fn to_headers(headers: &HeaderMap) -> Vec<v1::RelayHeader> {
    let header = |(name, value): (&HeaderName, &HeaderValue)| v1::RelayHeader {
        name: name.to_string(),
        value: value.as_bytes().to_vec(),
    };
    headers.iter().map(header).collect()
}

fn parse_headers(headers: Vec<v1::RelayHeader>) -> Option<HeaderMap> {
    let header = |header: v1::RelayHeader| {
        Some((header.name.parse::<HeaderName>().ok()?, HeaderValue::try_from(header.value).ok()?))
    };
    let mut parsed = HeaderMap::new();
    for one in headers {
        let (name, value) = header(one)?;
        parsed.append(name, value);
    }
    Some(parsed)
}

fn from_relay_response(response: v1::RelayResponse) -> Option<Response> {
    let status = u16::try_from(response.status).ok()?;
    let mut built = Response::new(Body::from(response.body));
    *built.status_mut() = StatusCode::from_u16(status).ok()?;
    *built.headers_mut() = parse_headers(response.headers)?;
    Some(built)
}

/// Answers the requests of other nodes for as long as the gateway exists.
#[derive(Debug)]
pub(in crate::gateway) struct RelayedRequests(pub(in crate::gateway) Weak<Gateway>);

impl RelayService for RelayedRequests {
    fn answer(
        &self,
        request: v1::RelayRequest,
    ) -> std::pin::Pin<Box<dyn Future<Output = Result<v1::RelayResponse, Status>> + Send>> {
        let gateway = self.0.upgrade();
        Box::pin(async move {
            let gateway = gateway.ok_or_else(|| Status::unavailable("the gateway has stopped"))?;
            let invalid = || Status::invalid_argument("the request is not valid");
            let mut forwarded = Request::new(Body::from(Bytes::from(request.body)));
            *forwarded.method_mut() = Method::POST;
            *forwarded.uri_mut() = request.path.parse().map_err(|_| invalid())?;
            *forwarded.headers_mut() = parse_headers(request.headers).ok_or_else(invalid)?;
            forwarded.extensions_mut().insert(Relayed);
            let forwarding = Box::pin(gateway.forward(forwarded)).await;
            let response =
                forwarding.unwrap_or_else(|error| HttpError::from(error).into_response());
            let (head, body) = response.into_parts();
            let body = body.collect().await;
            let body = body.map_err(|error| Status::unavailable(error.to_string()))?.to_bytes();
            Ok(v1::RelayResponse {
                status: head.status.as_u16().into(),
                headers: to_headers(&head.headers),
                body: body.into(),
            })
        })
    }
}
