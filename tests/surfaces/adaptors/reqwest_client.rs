//! A throttled reqwest client behaves like a plain one, and understands refusals.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderMap, StatusCode, Uri};
use reqwest::redirect::Policy;
use reqwest_middleware::{ClientBuilder, ClientWithMiddleware, Error};
use turnstile::adaptors::{ThrottleMiddleware, take_permit};
use turnstile::{AcquireError, Connection, Dimension, Node, NodeConfig, RateLimit, Scope};

use super::connection;

const HOUR: Duration = Duration::from_secs(3600);

type Middleware =
    ThrottleMiddleware<Box<dyn Fn(&reqwest::Request) -> Option<Connection> + Send + Sync>>;

/// A platform that answers as each request's path tells it: `/STATUS/BODY/HEADER=VALUE&…`.
struct Platform {
    url: String,
    /// The method, the credential and the body of each request.
    seen: Arc<Mutex<Vec<String>>>,
}

impl Platform {
    async fn start() -> Self {
        let seen = Arc::<Mutex<Vec<String>>>::default();
        let log = Arc::clone(&seen);
        let app = Router::new().fallback(async move |request: Request| {
            let (head, body) = request.into_parts();
            let body = axum::body::to_bytes(body, 100).await.unwrap();
            let key = head.headers.get("authorization").map_or("-", |key| key.to_str().unwrap());
            log.lock().unwrap().push(format!("{} {key} {}", head.method, body.escape_ascii()));
            answer(&head.uri)
        });
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, app).await });
        Self { url, seen }
    }

    fn seen(&self) -> Vec<String> {
        self.seen.lock().unwrap().clone()
    }
}

/// The body `long` is longer than what an adaptor reads of a refusal.
fn answer(uri: &Uri) -> (StatusCode, HeaderMap, String) {
    let mut parts = uri.path()[1..].splitn(3, '/');
    let status = parts.next().unwrap().parse().unwrap();
    let body = parts.next().unwrap_or_default();
    let lines = parts.next().unwrap_or_default().split('&');
    let headers = lines.filter_map(|line| line.split_once('='));
    let headers = headers.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
    let body = if body == "long" { "x".repeat(1 << 20) } else { body.replace('+', " ") };
    (status, headers.collect(), body)
}

fn client(
    node: &Node,
    connection: Connection,
    options: impl FnOnce(Middleware) -> Middleware,
) -> ClientWithMiddleware {
    let middleware = Middleware::new(node.throttler(), Box::new(move |_| Some(connection.clone())));
    let plain = reqwest::Client::builder().redirect(Policy::none()).no_proxy().build().unwrap();
    ClientBuilder::new(plain).with(options(middleware)).build()
}

/// A request that has to wait for a minute is refused at once.
fn impatient(middleware: Middleware) -> Middleware {
    middleware.with_max_wait(Duration::from_secs(20))
}

fn cause(error: Error) -> AcquireError {
    let Error::Middleware(cause) = error else { unreachable!("{error}") };
    cause.downcast().unwrap()
}

#[tokio::test]
async fn a_refusal_pauses_the_connection_and_reaches_the_caller_whole() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let platform = Platform::start().await;
    for (path, length, seconds) in [
        ("/403/secondary+rate+limit", 20, 60),
        ("/529/long/retry-after=200", 1 << 20, 200),
        ("/429/x/retry-after=2592000", 1, 500),
        ("/403/no+access", 9, 0),
        ("/429/insufficient_quota/retry-after=200", 18, 0),
        ("/429/x/ratelimit-reason=jira-per-issue-on-write", 1, 0),
    ] {
        let capped = |middleware| impatient(middleware).with_max_pause(Duration::from_secs(500));
        let client = client(&node, connection(path, 100, HOUR), capped);
        let refused = client.get(format!("{}{path}", platform.url)).send().await.unwrap();
        assert_eq!((refused.url().path(), refused.status().as_str()), (path, &path[1..4]));
        assert_eq!(refused.text().await.unwrap().len(), length);
        let pause = match client.get(format!("{}/200", platform.url)).send().await.map_err(cause) {
            Err(AcquireError::NotNow { retry_after, .. }) => retry_after.as_secs(),
            next => next.map(|_| 0).unwrap(),
        };
        assert!((seconds / 2..=seconds).contains(&pause), "{pause} s after {path}");
    }
}

#[tokio::test]
async fn a_refusal_pauses_only_the_first_scope_unless_it_concerns_more() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let platform = Platform::start().await;
    let get = async |user: &str, site: &str, path: &str| {
        let scopes = [user, site].map(|name| Scope::new(name, []).unwrap());
        let app = scopes.into_iter().try_fold(connection("app", 100, HOUR), Connection::and_scope);
        client(&node, app.unwrap(), impatient).get(format!("{}{path}", platform.url)).send().await
    };
    for (site, reason, paused, is_other_site_free) in [
        ("a", "other", Some("ann"), true),
        ("b", "jira-quota-tenant-based", Some("b"), true),
        ("c", "jira-quota-global-based", None, false),
    ] {
        let user = if site == "a" { "ann" } else { "bob" };
        let path = format!("/429/x/retry-after=600&ratelimit-reason={reason}");
        assert_eq!(get(user, site, &path).await.unwrap().status(), 429);
        assert_eq!(cause(get(user, site, "/200").await.unwrap_err()).scope(), paused);
        assert_eq!(get("eve", "a", "/200").await.is_ok(), is_other_site_free, "{reason}");
    }
}

fn following(middleware: Middleware) -> Middleware {
    let plain = reqwest::Client::builder().no_proxy().redirect(Policy::none()).build().unwrap();
    middleware.with_redirects(5).with_other_origins(plain)
}

#[tokio::test]
async fn a_dropped_request_leaves_the_queue_and_is_not_sent() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let platform = Platform::start().await;
    let hourly = connection("dropped", 1, HOUR);
    let url = format!("{}/200", platform.url);
    let held = node.throttler().acquire(&hourly).await.unwrap();
    let client = client(&node, hourly, |middleware| middleware);
    tokio::time::timeout(Duration::from_millis(100), client.post(&url).send()).await.unwrap_err();
    held.give_back();
    client.get(&url).send().await.unwrap();
    assert_eq!(platform.seen(), ["GET - "]);
}

#[tokio::test]
async fn no_wait_counts_against_the_timeout_of_a_request() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let platform = Platform::start().await;
    let paused = connection("timeout", 100, HOUR);
    node.throttler().penalize(&paused, Duration::from_secs(4)).await.unwrap();
    let client = client(&node, paused, |middleware| middleware.with_redirects(1));
    let request = client.post(format!("{}/307//location=/200", platform.url));
    assert_eq!(request.timeout(Duration::from_secs(3)).send().await.unwrap().status(), 200);
}

#[tokio::test]
async fn the_platform_and_the_program_get_the_same_as_without_the_middleware() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let plain = ClientBuilder::new(reqwest::Client::builder().no_proxy().build().unwrap()).build();
    let throttled = client(&node, connection("same", 100, HOUR), following);
    let outcome = async |client: &ClientWithMiddleware, path: &str| {
        let [platform, other] = [Platform::start().await, Platform::start().await];
        let url = format!("{}{}", platform.url, path.replace("OTHER", &other.url));
        let response = client.post(url).bearer_auth("key").body("data").send().await.unwrap();
        (response.status(), response.text().await.unwrap(), platform.seen(), other.seen())
    };
    let redirects = [301, 302, 303, 307, 308].into_iter().flat_map(|status| {
        ["", "OTHER"].map(|origin| format!("/{status}//location={origin}/200/end"))
    });
    let others = ["/200/long", "/401/no/www-authenticate=Basic", "/403/long", "/302/nowhere"];
    for path in redirects.chain(others.map(str::to_owned)) {
        assert!(outcome(&throttled, &path).await == outcome(&plain, &path).await, "{path}");
    }
}

#[tokio::test]
async fn each_redirect_takes_a_slot() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let platform = Platform::start().await;
    let other = Platform::start().await;
    let options = |middleware| following(impatient(middleware));
    let client = client(&node, connection("redirects", 4, HOUR), options);
    let url = format!("{}/307//location=/303//location={}/200/end", platform.url, other.url);
    let post = || client.post(&url).header("authorization", "key").body("data").send();
    assert_eq!(post().await.unwrap().text().await.unwrap(), "end");
    assert_eq!(platform.seen(), ["POST key data"; 2]);
    assert_eq!(other.seen(), ["GET - "]);
    assert!(matches!(post().await.map_err(cause), Err(AcquireError::NotNow { .. })));
    assert_eq!(platform.seen().len(), 3);
}

#[tokio::test]
async fn a_redirect_that_the_client_follows_itself_counts_and_fails_if_it_is_throttled() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let platform = Platform::start().await;
    let hourly = connection("followed", 4, HOUR);
    let connection_of = move |request: &reqwest::Request| {
        (request.url().path().split('/').nth(2) != Some("free")).then(|| hourly.clone())
    };
    let middleware = Middleware::new(node.throttler(), Box::new(connection_of));
    let following = reqwest::Client::builder().no_proxy().build().unwrap();
    let client = ClientBuilder::new(following).with(impatient(middleware)).build();
    let get = |path: &str| client.get(format!("{}{path}", platform.url)).send();
    for path in ["/302//location=/200", "/302/free/location=/200"] {
        let error = get(path).await.unwrap_err();
        assert!(error.to_string().contains("Policy::none()"), "{error}");
    }
    assert_eq!(get("/302//location=/200/free").await.unwrap().status(), 200);
    assert_eq!(platform.seen().len(), 6);
    assert!(matches!(get("/200").await.map_err(cause), Err(AcquireError::NotNow { .. })));
}

#[tokio::test]
async fn tokens_come_back_after_an_error_and_are_corrected_by_the_caller() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let platform = Platform::start().await;
    let limit = RateLimit::new(1_000, HOUR).unwrap().counting(Dimension::Tokens);
    let model = Connection::new("test", "model", limit).unwrap();
    let client =
        client(&node, model, |middleware| impatient(middleware).with_tokens(|_| (200, 600)));
    let get = |path: &str| client.get(format!("{}{path}", platform.url)).send();
    assert!(take_permit(&mut get("/400").await.unwrap()).is_none());
    let permit = take_permit(&mut get("/200").await.unwrap()).unwrap();
    assert_eq!(permit.reconcile_input_output(150, 50).await.unwrap().refunded.tokens, 600);
    get("/200").await.unwrap();
    assert!(matches!(get("/200").await.map_err(cause), Err(AcquireError::NotNow { .. })));
}

#[tokio::test]
async fn a_request_that_only_reads_uses_no_tokens() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let platform = Platform::start().await;
    let limit = RateLimit::new(1, HOUR).unwrap().counting(Dimension::Tokens);
    let client = client(&node, Connection::new("test", "model", limit).unwrap(), impatient);
    for _ in 0..2 {
        client.get(format!("{}/200", platform.url)).send().await.unwrap();
    }
}

/// Signs each request with the time at which it passes.
struct Signer(Instant);

#[tonic::async_trait]
impl reqwest_middleware::Middleware for Signer {
    async fn handle(
        &self,
        mut request: reqwest::Request,
        extensions: &mut axum::http::Extensions,
        next: reqwest_middleware::Next<'_>,
    ) -> Result<reqwest::Response, Error> {
        request.headers_mut().insert("authorization", self.0.elapsed().as_secs().into());
        next.run(request, extensions).await
    }
}

#[tokio::test]
async fn a_later_middleware_signs_after_the_wait() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let platform = Platform::start().await;
    let paused = connection("signed", 100, HOUR);
    let signer = Signer(Instant::now());
    node.throttler().penalize(&paused, Duration::from_secs(1)).await.unwrap();
    let client = ClientBuilder::from_client(client(&node, paused, impatient)).with(signer).build();
    client.get(format!("{}/200", platform.url)).send().await.unwrap();
    assert_ne!(platform.seen(), ["GET 0 "]);
}

#[tokio::test]
async fn a_later_middleware_signs_no_redirect_to_another_origin() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let [platform, other] = [Platform::start().await, Platform::start().await];
    let url = format!("{}/302//location=/302//location={}/200", platform.url, other.url);
    let get = async |options: fn(Middleware) -> Middleware| {
        let throttled = client(&node, connection("origins", 100, HOUR), options);
        let signed = ClientBuilder::from_client(throttled).with(Signer(Instant::now())).build();
        signed.get(&url).send().await
    };
    let refused = get(|middleware| middleware.with_redirects(5)).await.unwrap_err();
    assert!(refused.to_string().contains("with_other_origins"), "{refused}");
    assert_eq!(get(following).await.unwrap().status(), 200);
    assert!(platform.seen().iter().all(|request| request != "GET - "));
    assert_eq!(other.seen(), ["GET - "]);
}
