//! The client for the API server of the pod, with the token of its service account.
//!
//! Promises: the token and the certificates are read again each minute, and when the server refuses
//! the token. An overloaded server is asked again no sooner than it says.

use std::error::Error;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use http::header::{AUTHORIZATION, USER_AGENT};
use http::{HeaderValue, Request, Uri};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use kube::client::retry::RetryPolicy;
use kube::client::{Body, ConfigExt as _};
use kube::{Client, Config};
use metrics::Gauge;
use parking_lot::Mutex;
use thiserror::Error;
use tower::retry::RetryLayer;
use tower::{BoxError, ServiceBuilder};

use super::token;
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

/// The pauses after 429, 503 and 504, unless the server asks for a longer one.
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
}

impl From<kube::Error> for CallError {
    fn from(error: kube::Error) -> Self {
        if let kube::Error::Api(status) = error {
            return Self::Refused {
                code: status.code,
                message: Redacted::long(&status.message).to_string(),
            };
        }
        let causes = std::iter::successors(error.source(), |cause| (*cause).source());
        Self::Failed(causes.last().map_or_else(|| error.to_string(), ToString::to_string))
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
                client: client(&server, account)?,
                reload_at: clock.now() + RELOAD_AFTER,
            });
            let is_token_refused = KUBERNETES_TOKEN_REFUSED.gauge();
            let account = account.to_owned();
            Ok(Self { server, account, namespace, clock, client, is_token_refused })
        };
        opened().map_err(|problem| KubernetesError::NotInPod { problem })
    }

    /// Makes a call, and once more with a new token if the server refuses the current one.
    pub(super) async fn call<T, F: Future<Output = Result<T, kube::Error>>>(
        &self,
        call: impl Fn(Client, String) -> F,
    ) -> Result<T, CallError> {
        for is_refused in [false, true] {
            let called = call(self.client(is_refused), self.namespace.clone());
            let answer = clock::timeout(CALL_TIMEOUT, Box::pin(called)).await;
            match answer.map_err(|late| CallError::Failed(late.to_string()))? {
                Err(kube::Error::Api(status)) if status.code == 401 => {}
                Ok(answer) => {
                    self.is_token_refused.set(0);
                    return Ok(answer);
                }
                Err(error) => return Err(error.into()),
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
            && let Ok(client) = client(&self.server, &self.account)
        {
            *current = LoadedClient { client, reload_at: now + RELOAD_AFTER };
        }
        current.client.clone()
    }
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

/// kube's own stack would need a default provider of cryptography, which belongs to the program.
#[inline]
fn client(server: &Uri, account: &Path) -> Result<Client, String> {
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
    let attempt = tower::service_fn(move |mut request: Request<Body>| {
        request.headers_mut().insert(AUTHORIZATION, token.clone());
        request.headers_mut().insert(USER_AGENT, HeaderValue::from_static("turnstile"));
        let answer = clock::timeout(ANSWER_TIMEOUT, https.request(request));
        async move { Ok::<_, BoxError>(answer.await??) }
    });
    let retries = RetryPolicy::new(SHORTEST_BACKOFF, LONGEST_BACKOFF, u32::MAX, true);
    let service = ServiceBuilder::new()
        .layer(Config::new(server.clone()).base_uri_layer())
        .layer(RetryLayer::new(retries.map_err(|error| error.to_string())?))
        .service(attempt);
    Ok(Client::new(service, ""))
}
