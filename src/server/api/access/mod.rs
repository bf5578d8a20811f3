//! Which callers may make which calls.
//!
//! ```text
//! request ──► token or certificate ──► caller ──► role of the route ──► handler, 401 or 403
//!    │                                   ▲
//!    └─► of a web page, or of       access file, read again when it changes
//!        another user ──► 403
//! ```
//!
//! Promises: without a valid token or certificate, only health checks are answered. A token is
//! compared in constant time, and is never stored or logged.

mod authorized;
mod callers;
mod refusals;
mod rules;
mod web_pages;

use std::path::PathBuf;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderName, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::MethodRouter;

pub use self::authorized::AuthorizedCaller;
use self::callers::{Caller, Callers};
pub use self::callers::{Role, hex_digest};
pub use self::rules::{ACCESS_RULES, AccessRule, Needed};
pub use self::web_pages::AllowedOrigins;
use super::http::is_grpc;
use crate::listener::Arrival;
use crate::security::{ClientNames, FromFiles, SecurityError};
use crate::serving::{HttpError, Problem};

/// The header with a token, for requests with an `Authorization` for a platform.
const TOKEN: HeaderName = HeaderName::from_static("turnstile-token");

/// The callers of a node, from an access file.
///
/// Each line is `ROLE:NAME:CREDENTIAL`. Roles are `client`, `reader` and `operator`. A credential is
/// the SHA-256 of a token as 64 hexadecimal digits, or `cert=` and a DNS name in the caller's
/// certificate. A client may use only some platforms if these follow, such as `:slack,notion-*`.
/// Empty lines are ignored, and so is a comment from a `#` that begins a line or follows a space.
#[derive(Debug, Clone)]
pub struct Access {
    callers: FromFiles<Callers>,
}

impl Access {
    /// Reads the file. It is read again when it changes, so removing a line ends the access.
    ///
    /// # Errors
    /// If the file cannot be read, a line is not valid, or it has no caller.
    pub fn from_file(path: impl Into<PathBuf>) -> Result<Self, SecurityError> {
        let path = path.into();
        let source = path.clone();
        let callers = FromFiles::new(vec![path.clone()], move |_| Callers::read(&source))?;
        // Only later is a file without callers valid: an operator has removed the last one.
        if callers.in_use().is_empty() {
            let rule = "has no caller: add one with `turnstile token`".to_owned();
            return Err(SecurityError::Invalid { path, rule });
        }
        Ok(Self { callers })
    }
}

/// Decides who gets in.
#[derive(Debug, Clone, Default)]
pub struct AccessControl {
    /// `None` if all callers may do everything.
    pub access: Option<Access>,
    pub origins: AllowedOrigins,
    /// The name in the certificates of nodes.
    pub peer_name: Option<String>,
    /// The digest of the token of the program that has started this node.
    pub parent_token: Option<String>,
}

/// The gate in front of one route.
#[derive(Debug, Clone)]
struct Guard {
    access_control: Arc<AccessControl>,
    /// `None` for gRPC, where the path is the method.
    needs: Option<Needed>,
    is_forwarded: bool,
}

impl AccessControl {
    /// Whether this is `turnstile doctor` with a node's certificate. The port for peers would give
    /// that caller the same facts.
    fn is_diagnosis_by_node(&self, request: &Request) -> bool {
        self.peer_name.as_ref().is_some_and(|name| {
            request.uri().path() == "/turnstile.v1.RecoveryService/Diagnose"
                && request.extensions().get().is_some_and(|ClientNames(names)| names.contains(name))
        })
    }

    /// Lets only callers with this role reach a handler.
    pub(super) fn guard<S: Clone + Send + Sync + 'static>(
        self: &Arc<Self>,
        handler: MethodRouter<S>,
        needs: Needed,
        is_forwarded: bool,
    ) -> MethodRouter<S> {
        let guard = Guard { access_control: Arc::clone(self), needs: Some(needs), is_forwarded };
        handler.layer(from_fn_with_state(guard, admit))
    }

    /// Lets callers reach the gRPC methods that their role allows.
    pub fn guard_grpc<S: Clone + Send + Sync + 'static>(
        self: &Arc<Self>,
        handler: MethodRouter<S>,
    ) -> MethodRouter<S> {
        let guard = Guard { access_control: Arc::clone(self), needs: None, is_forwarded: false };
        handler.layer(from_fn_with_state(guard, admit))
    }
}

impl Guard {
    fn is_of_other_user(&self, request: &Request) -> bool {
        let is_of_parent = || {
            let digest = token(request.headers(), self.is_forwarded).map(hex_digest);
            digest.is_some() && digest == self.access_control.parent_token
        };
        request.extensions().get().is_some_and(|arrival: &Arrival| arrival.is_of_other_user)
            && !is_of_parent()
    }

    /// Returns the caller of a request, or `None` if all callers may make it.
    fn authorize(
        &self,
        callers: Option<&Callers>,
        request: &Request,
    ) -> Result<Option<AuthorizedCaller>, Problem> {
        let needed = self.needs.unwrap_or_else(|| rules::of_grpc(request.uri(), request.headers()));
        if needed == Needed::Nothing || self.access_control.is_diagnosis_by_node(request) {
            return Ok(None);
        }
        if self.is_of_other_user(request) {
            return Err(Problem::other_user());
        }
        let Some((access, callers)) = self.access_control.access.as_ref().zip(callers) else {
            self.access_control.origins.check(request, self.is_forwarded)?;
            return Ok(Some(AuthorizedCaller::anyone()));
        };
        let caller = match token(request.headers(), self.is_forwarded) {
            Some(token) => callers.with_token(token).ok_or_else(Problem::unknown_token)?,
            None => {
                let names = request.extensions().get::<ClientNames>();
                let caller = names.and_then(|ClientNames(names)| callers.with_certificate(names));
                let caller = caller.ok_or_else(Problem::unauthenticated)?;
                // A browser presents its certificate for any page. It never adds a token.
                self.access_control.origins.check(request, self.is_forwarded)?;
                caller
            }
        };
        let Caller { name, role, .. } = &**caller;
        if !needed.is_met_by(*role) {
            return Err(Problem::forbidden(name, *role, needed));
        }
        Ok(Some(AuthorizedCaller::known(access.clone(), Arc::clone(caller))))
    }
}

/// The token of a request. What the gateway forwards has the platform's key in `Authorization`.
fn token(headers: &HeaderMap, is_forwarded: bool) -> Option<&[u8]> {
    if let Some(token) = headers.get(TOKEN) {
        return Some(token.as_bytes());
    }
    let authorization = headers.get(header::AUTHORIZATION).filter(|_| !is_forwarded)?;
    let (scheme, token) = authorization.as_bytes().split_at_checked("Bearer ".len())?;
    scheme.eq_ignore_ascii_case(b"Bearer ").then_some(token)
}

/// Answers requests of callers that may not make them.
async fn admit(State(guard): State<Guard>, mut request: Request, next: Next) -> Response {
    let callers = match &guard.access_control.access {
        Some(access) => Some(access.callers.current().await),
        None => None,
    };
    match guard.authorize(callers.as_deref(), &request) {
        Ok(caller) => {
            if let Some(caller) = caller {
                request.extensions_mut().insert(caller);
            }
            next.run(request).await
        }
        Err(problem) if is_grpc(request.uri(), request.headers()) => {
            tonic::Status::from(problem).into_http()
        }
        Err(problem) if guard.is_forwarded => HttpError::from(problem).for_sdk().into_response(),
        Err(problem) => HttpError::from(problem).into_response(),
    }
}
