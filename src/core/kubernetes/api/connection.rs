//! The client for the API server of the pod, with the token of its service account.
//!
//! Promises: the token and the certificates are read again each minute, and when the server refuses
//! the token. An overloaded server is asked again no sooner than it says.

use std::error::Error;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use http::header::{AUTHORIZATION, RETRY_AFTER, USER_AGENT};
use http::{HeaderValue, Request, Response, StatusCode, Uri};
use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use k8s_openapi::serde_json;
use kube_core::Status;
use metrics::Gauge;
use parking_lot::Mutex;
use thiserror::Error;

use super::token;
use crate::causes::root_cause;
use crate::clock::{self, Clock};
use crate::engine::base::time::Timestamp;
use crate::kubernetes::KubernetesError;
use crate::security::{TlsFiles, crypto_provider};
use crate::spelling::{FileBound, Redacted};
use crate::telemetry::KUBERNETES_TOKEN_REFUSED;

/// The kubelet replaces a token at least two minutes before it expires.
const RELOAD_AFTER: Duration = Duration::from_secs(60);

/// How long the server may take to begin its answer to one attempt.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a call may take with all its attempts.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// The answers of an overloaded server, and the pauses after them unless it asks for a longer one.
const OVERLOADED: [StatusCode; 3] =
    [StatusCode::TOO_MANY_REQUESTS, StatusCode::SERVICE_UNAVAILABLE, StatusCode::GATEWAY_TIMEOUT];
const SHORTEST_BACKOFF: Duration = Duration::from_millis(200);
const LONGEST_BACKOFF: Duration = Duration::from_secs(5);

const ACCOUNT_FILE: FileBound = FileBound { kind: "a file of a service account", mebibytes: 1 };

/// Why a call has failed.
#[derive(Debug, Clone, Error)]
pub(super) enum CallError {
    /// Only an operator can mend it.
    #[error(transparent)]
    Setup(#[from] KubernetesError),
    #[error("the API server answers {code}: {message}")]
    Refused { code: u16, message: String },
    #[error("{0}")]
    Failed(String),
}

impl CallError {
    pub(super) const fn code(&self) -> Option<u16> {
        if let Self::Refused { code, .. } = self { Some(*code) } else { None }
    }

    pub(super) fn refused(code: u16, message: &str) -> Self {
        Self::Refused { code, message: Redacted::long(message).to_string() }
    }

    pub(super) fn failed(error: &(dyn Error + 'static)) -> Self {
        Self::Failed(root_cause(error))
    }
}

impl From<kube_core::request::Error> for CallError {
    fn from(error: kube_core::request::Error) -> Self {
        Self::failed(&error)
    }
}

impl From<serde_json::Error> for CallError {
    fn from(error: serde_json::Error) -> Self {
        Self::failed(&error)
    }
}

/// The way to the API server.
pub(super) struct Connection {
    server: Uri,
    account: PathBuf,
    pub namespace: String,
    clock: Clock,
    client: Mutex<LoadedClient>,
    is_token_refused: Gauge,
}

struct LoadedClient {
    client: Client,
    /// The time from which the files of the account must be read again.
    reload_at: Timestamp,
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Connection").field("server", &self.server).finish_non_exhaustive()
    }
}

impl Connection {
    /// Reads the variables of the pod and the files in `account`.
    #[inline]
    pub(super) fn open(account: &Path, clock: Clock) -> Result<Self, KubernetesError> {
        let opened = || {
            let server = server()?;
            let namespace = read(&account.join("namespace"))?;
            let client = Mutex::new(LoadedClient {
                client: Client::load(account)?,
                reload_at: clock.now() + RELOAD_AFTER,
            });
            let is_token_refused = KUBERNETES_TOKEN_REFUSED.gauge();
            let account = account.to_owned();
            Ok(Self { server, account, namespace, clock, client, is_token_refused })
        };
        opened().map_err(|problem| KubernetesError::NotInPod { problem })
    }

    /// Makes a call, and returns its whole answer.
    pub(super) async fn read_answer(&self, request: Request<Vec<u8>>) -> Result<Bytes, CallError> {
        let read = async { read_body(self.send(request).await?).await };
        within(CALL_TIMEOUT, Box::pin(read)).await?
    }

    /// Makes a call, and returns when its answer begins.
    pub(super) async fn open_answer(
        &self,
        request: Request<Vec<u8>>,
    ) -> Result<Incoming, CallError> {
        within(CALL_TIMEOUT, Box::pin(self.send(request))).await?
    }

    /// Sends a request, and once more with a new token if the server refuses the current one.
    async fn send(&self, mut request: Request<Vec<u8>>) -> Result<Incoming, CallError> {
        let mut url = self.server.clone().into_parts();
        url.path_and_query = request.uri().path_and_query().cloned();
        *request.uri_mut() = Uri::from_parts(url).map_err(|error| CallError::failed(&error))?;
        let request = request.map(Full::from);
        for is_refused in [false, true] {
            let answer = self.client(is_refused).send(&request).await?;
            if answer.status().is_success() {
                self.is_token_refused.set(0);
                return Ok(answer.into_body());
            }
            if answer.status() != StatusCode::UNAUTHORIZED {
                let code = answer.status().as_u16();
                let body = read_body(answer.into_body()).await?;
                return Err(CallError::refused(code, message_of(&body).trim()));
            }
        }
        self.is_token_refused.set(1);
        Err(self.unauthorized().into())
    }

    fn unauthorized(&self) -> KubernetesError {
        let token = read(&self.account.join("token")).unwrap_or_default();
        let remedy = token::remedy(&token, &self.namespace);
        KubernetesError::Unauthorized { account: self.account.display().to_string(), remedy }
    }

    #[inline]
    fn client(&self, is_refused: bool) -> Client {
        let now = self.clock.now();
        let mut current = self.client.lock();
        // If the files have been removed, the token that they had may still be valid.
        if (is_refused || now >= current.reload_at)
            && let Ok(client) = Client::load(&self.account)
        {
            *current = LoadedClient { client, reload_at: now + RELOAD_AFTER };
        }
        current.client.clone()
    }
}

async fn within<T>(limit: Duration, call: impl Future<Output = T>) -> Result<T, CallError> {
    clock::timeout(limit, call).await.map_err(|late| CallError::Failed(late.to_string()))
}

async fn read_body(body: Incoming) -> Result<Bytes, CallError> {
    Ok(body.collect().await.map_err(|error| CallError::failed(&error))?.to_bytes())
}

/// The API server explains a failure in a `Status`, and a proxy in any text.
fn message_of(body: &[u8]) -> String {
    let status = serde_json::from_slice::<Status>(body);
    status.map_or_else(|_| String::from_utf8_lossy(body).into_owned(), |status| status.message)
}

fn server() -> Result<Uri, String> {
    let variable = |name| std::env::var(name).map_err(|_| format!("{name} is not set"));
    let host = variable("KUBERNETES_SERVICE_HOST")?;
    let port = variable("KUBERNETES_SERVICE_PORT")?;
    let address = match (host.parse::<IpAddr>(), port.parse()) {
        (Ok(ip), Ok(port)) => SocketAddr::new(ip, port).to_string(),
        _ => format!("{host}:{port}"),
    };
    let server =
        format!("https://{address}").parse::<Uri>().ok().filter(|uri| uri.port().is_some());
    server.ok_or_else(|| {
        format!("KUBERNETES_SERVICE_HOST and _PORT give {:?}", Redacted::new(&address))
    })
}

fn read(path: &Path) -> Result<String, String> {
    let text = ACCOUNT_FILE.read_text(path);
    let remedy = "mount the account's token, or set `kubernetes_account`";
    let text =
        text.map_err(|error| format!("cannot read {}: {error}; {remedy}", path.display()))?;
    Ok(text.trim().to_owned())
}

/// The token and the certificates that the account had at one time.
#[derive(Clone)]
struct Client {
    https: hyper_util::client::legacy::Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    token: HeaderValue,
}

impl Client {
    #[inline]
    fn load(account: &Path) -> Result<Self, String> {
        let path = account.join("token");
        let token = HeaderValue::try_from(format!("Bearer {}", read(&path)?));
        let mut token = token.map_err(|_| format!("{} has no token", path.display()))?;
        token.set_sensitive(true);
        let roots = TlsFiles { identity: None, ca: Some(account.join("ca.crt")) }.roots();
        let tls = rustls::ClientConfig::builder_with_provider(crypto_provider())
            .with_safe_default_protocol_versions()
            .map_err(|error| error.to_string())?
            .with_root_certificates(roots.map_err(|error| error.to_string())?)
            .with_no_client_auth();
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        let https = hyper_util::client::legacy::Client::builder(TokioExecutor::new())
            .build(HttpsConnector::from((tcp, tls)));
        Ok(Self { https, token })
    }

    /// Sends a request until the server is not overloaded.
    async fn send(&self, request: &Request<Full<Bytes>>) -> Result<Response<Incoming>, CallError> {
        let mut backoff = SHORTEST_BACKOFF;
        loop {
            let mut attempt = request.clone();
            attempt.headers_mut().insert(AUTHORIZATION, self.token.clone());
            attempt.headers_mut().insert(USER_AGENT, HeaderValue::from_static("turnstile"));
            let answer = within(ANSWER_TIMEOUT, self.https.request(attempt)).await?;
            let answer = answer.map_err(|error| CallError::failed(&error))?;
            if !OVERLOADED.contains(&answer.status()) {
                return Ok(answer);
            }
            let asked = retry_after(answer).unwrap_or_default();
            // Otherwise all pods would return at the same moment.
            let spread = backoff.mul_f32(rand::random_range(1.0..2.0));
            clock::sleep(spread.min(LONGEST_BACKOFF).max(asked.min(CALL_TIMEOUT))).await;
            backoff = (backoff * 2).min(LONGEST_BACKOFF);
        }
    }
}

fn retry_after(answer: Response<Incoming>) -> Option<Duration> {
    let seconds = answer.headers().get(RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds))
}
