//! Streams that an HTTP/2 server refuses, resets or leaves unanswered (RFC 9113).

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

use super::node::{limit, register};
use super::site::Site;
use crate::support::{
    ServerProcess, eventually, get, read_response, send_request, short_or_long, soon, start_request,
};

const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const GOAWAY: u8 = 7;

const NO_ERROR: u32 = 0;
const INTERNAL_ERROR: u32 = 2;
const REFUSED_STREAM: u32 = 7;
const ENHANCE_YOUR_CALM: u32 = 11;

const HOUR: Duration = Duration::from_secs(3600);

fn frame(kind: u8, flags: u8, stream: u32, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
    [&length[1..], &[kind, flags], &stream.to_be_bytes(), payload].concat()
}

/// The status 200, and the end of the stream.
fn ok(stream: u32) -> Vec<u8> {
    frame(HEADERS, 5, stream, b"\x88")
}

fn reset(stream: u32, code: u32) -> Vec<u8> {
    frame(RST_STREAM, 0, stream, &code.to_be_bytes())
}

fn go_away(last_stream: u32, code: u32) -> Vec<u8> {
    frame(GOAWAY, 0, 0, &[last_stream.to_be_bytes(), code.to_be_bytes()].concat())
}

/// Returns the frames for a stream and the number of its request, from 0.
type Reply = fn(u32, usize) -> Vec<u8>;

/// A node whose upstream `u` answers with frames.
struct Setup {
    node: ServerProcess,
    /// The data of each request.
    bodies: Arc<Mutex<Vec<Vec<u8>>>>,
    _site: Site,
}

impl Setup {
    async fn start(definition: Value, reply: Reply) -> Self {
        let site = Site::new();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let node = site.node(&[], &[]);
        let url = format!("https://{}", listener.local_addr().unwrap());
        register(node.address(), "u", &url, definition).await;
        let tls = acceptor(&site, &[b"h2"]);
        let bodies = Arc::default();
        let shared = Arc::clone(&bodies);
        tokio::spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((stream, _)) = listener.accept().await {
                connections.spawn(serve(stream, tls.clone(), reply, Arc::clone(&shared)));
            }
        });
        Self { node, bodies, _site: site }
    }

    /// Returns the status and the reason of the gateway's error.
    async fn post(&self, body: &str) -> (u16, Option<String>) {
        let address = self.node.address();
        let response = send_request(address, "POST", "/proxy/u/a", &[], body.as_bytes()).await;
        (response.status, response.header("turnstile-error").map(str::to_owned))
    }

    fn bodies(&self) -> Vec<String> {
        self.bodies.lock().iter().map(|body| String::from_utf8_lossy(body).into()).collect()
    }
}

/// Accepts TLS with the certificate of a site.
pub(crate) fn acceptor(site: &Site, protocols: &[&[u8]]) -> TlsAcceptor {
    let certificate = CertificateDer::from_pem_file(&site.identity[0]).unwrap();
    let key = PrivateKeyDer::from_pem_file(&site.identity[1]).unwrap();
    let provider = turnstile_core::security::crypto_provider();
    let config = rustls::ServerConfig::builder_with_provider(provider);
    let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let mut config = config.with_single_cert(vec![certificate], key).unwrap();
    config.alpn_protocols = protocols.iter().map(|name| name.to_vec()).collect();
    Arc::new(config).into()
}

/// Replies to the first data of each stream, and closes the connection after a GOAWAY.
async fn serve(
    stream: TcpStream,
    tls: TlsAcceptor,
    reply: Reply,
    bodies: Arc<Mutex<Vec<Vec<u8>>>>,
) -> std::io::Result<()> {
    let mut link = tls.accept(stream).await?;
    link.read_exact(&mut [0; 24]).await?;
    link.write_all(&frame(SETTINGS, 0, 0, b"")).await?;
    let mut answered = 0;
    loop {
        let [a, b, c, kind] = link.read_u32().await?.to_be_bytes();
        let flags = link.read_u8().await?;
        let stream = link.read_u32().await?;
        let mut payload = vec![0; usize::try_from(u32::from_be_bytes([0, a, b, c])).unwrap()];
        link.read_exact(&mut payload).await?;
        if kind == SETTINGS && flags == 0 {
            link.write_all(&frame(SETTINGS, 1, 0, b"")).await?;
        } else if kind == DATA && stream > answered {
            answered = stream;
            let number = bodies.lock().len();
            bodies.lock().push(payload);
            let frames = reply(stream, number);
            link.write_all(&frames).await?;
            if frames[3] == GOAWAY {
                link.shutdown().await?;
            }
        }
    }
}

fn unreachable() -> (u16, Option<String>) {
    (502, Some("UPSTREAM_UNREACHABLE".to_owned()))
}

#[tokio::test]
async fn a_refused_stream_is_sent_again_and_costs_no_slot() {
    let setup = Setup::start(limit(4, HOUR), |stream, number| match number {
        1 => go_away(stream - 2, NO_ERROR),
        3 => reset(stream, REFUSED_STREAM),
        5 => go_away(stream - 2, ENHANCE_YOUR_CALM),
        _ => ok(stream),
    })
    .await;
    for body in ["a", "b", "c", "d"] {
        assert_eq!(setup.post(body).await, (200, None));
    }
    assert_eq!(setup.bodies(), ["a", "b", "b", "c", "c", "d", "d"]);
    assert_eq!(setup.post("e").await.0, 429);
}

#[tokio::test]
async fn a_refused_stream_keeps_its_place() {
    let refuses_first: Reply =
        |stream, number| if number == 0 { reset(stream, REFUSED_STREAM) } else { ok(stream) };
    let mut definition = limit(1, HOUR);
    definition["maxWaitSeconds"] = json!(86_400);
    let setup = Setup::start(definition, refuses_first).await;
    let address = setup.node.address();
    let path = "/v1/connections/u/u";
    let json = ["Content-Type: application/json"];
    let pause = br#"{"seconds": 600}"#;
    let paused = send_request(address, "POST", &format!("{path}/penalize"), &json, pause).await;
    assert_eq!(paused.status, 204);
    let mut open = Vec::new();
    for body in [b"a", b"b"] {
        open.push(start_request(address, "POST", "/proxy/u/a", &[], body).await);
        let waits = async || get(address, path).await.json()["waiting"][0]["count"] == open.len();
        eventually("it waits", waits).await;
    }
    send_request(address, "POST", &format!("{path}/resume"), &json, b"").await;
    assert_eq!(soon(read_response(open.remove(0))).await.status, 200);
    assert_eq!(setup.bodies(), ["a", "a"]);
}

#[tokio::test]
async fn a_stream_that_may_have_been_processed_is_not_sent_again() {
    let setup = Setup::start(json!({}), |stream, number| match number {
        0 => reset(stream, INTERNAL_ERROR),
        1 => go_away(stream, NO_ERROR),
        _ => go_away(stream, INTERNAL_ERROR),
    })
    .await;
    for body in ["a", "b", "c"] {
        assert_eq!(setup.post(body).await, unreachable());
    }
    assert_eq!(setup.bodies(), ["a", "b", "c"]);
}

#[tokio::test]
async fn a_server_that_refuses_every_stream_is_given_up() {
    let setup = Setup::start(limit(1, HOUR), |stream, _| reset(stream, REFUSED_STREAM)).await;
    assert_eq!(setup.post("a").await, unreachable());
    assert_eq!(setup.bodies(), ["a"; 9]);
    // A body of this size is streamed, so its beginning is gone.
    assert_eq!(setup.post(&"b".repeat(17 << 20)).await, unreachable());
    assert_eq!(setup.bodies().len(), 10);
}

#[tokio::test]
async fn an_answer_that_is_reset_before_its_length_has_no_clean_end() {
    let setup = Setup::start(json!({ "rewriteUrls": true }), |stream, _| {
        let head = b"\x88\x0f\x0d\x019\x0f\x10\x10application/json";
        [frame(HEADERS, 4, stream, head), frame(DATA, 0, stream, b"12"), reset(stream, NO_ERROR)]
            .concat()
    })
    .await;
    let response = send_request(setup.node.address(), "POST", "/proxy/u/a", &[], b"a").await;
    assert!(!response.body.ends_with("0\r\n\r\n"), "{response:?}");
}

/// Sends `count` requests, 32 at a time. All must succeed, and reach nginx once.
async fn load(site: &Site, nginx: SocketAddr, method: reqwest::Method, count: usize) {
    let node = site.node(&[], &[]);
    register(node.address(), "u", &format!("https://{nginx}"), json!({})).await;
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    let call = async |number| {
        let url = format!("http://{}/proxy/u/{number}", node.address());
        let body = if method.is_safe() { "" } else { "body" };
        let response = client.request(method.clone(), url).body(body).send().await.unwrap();
        response.text().await.unwrap()
    };
    assert_eq!(call(0).await, "HTTP/2.0");
    let mut texts: Vec<_> = stream::iter(1..count).map(call).buffer_unordered(32).collect().await;
    texts.retain(|text| text != "HTTP/2.0");
    assert!(texts.is_empty(), "{} of {count} have failed: {}", texts.len(), texts[0]);
    eventually("all are logged", async || site.read("access.log").lines().count() >= count).await;
    assert_eq!(site.read("access.log").lines().count(), count);
}

#[tokio::test]
async fn no_request_fails_behind_nginx_with_its_defaults() {
    let site = Site::new();
    let Some(nginx) = site.nginx("").await else { return };
    // It closes a connection after 1,000 requests.
    let count = short_or_long(1100, 8000);
    load(&site, nginx.address, reqwest::Method::GET, count).await;
}

#[tokio::test]
async fn no_post_fails_or_is_doubled_behind_nginx_with_few_streams() {
    let site = Site::new();
    let few = "keepalive_requests 30; http2_max_concurrent_streams 8;";
    let Some(nginx) = site.nginx(few).await else { return };
    load(&site, nginx.address, reqwest::Method::POST, short_or_long(200, 600)).await;
}
