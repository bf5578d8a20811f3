//! Requests that are forwarded to an upstream, and its answers.
//!
//! An input is a request, a zero byte, and the answer. An answer is written like a request, with a
//! status in place of its first line.
#![no_main]

use std::io::Write as _;
use std::net::SocketAddr;
use std::sync::{LazyLock, Mutex};

use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{HeaderName, HeaderValue, Request, StatusCode, header};
use axum::response::Response;
use libfuzzer_sys::{Corpus, fuzz_target};
use turnstile_server::api::{Access, GatewayConfig};
use turnstile_fuzz::{Server, parse};

/// The callers of the node. Inputs may not register upstreams: nothing may be sent elsewhere.
const CALLERS: &str = "\
client:fuzz:93850b707585e404e4951a3ddc1f05a34b3d4f5fc081d616f46d8a2e8f1c8e68
operator:setup:8fb6d5f37e8055ce720bd0b1d56587f88c0071f285966ba17e72b2b12672aa73
";

const TOKEN: &str = "turnstile-token";

static ANSWER: Mutex<Bytes> = Mutex::new(Bytes::new());

static SERVER: LazyLock<Server> = LazyLock::new(|| {
    let mut callers = tempfile::NamedTempFile::new().expect("a file for the callers");
    callers.write_all(CALLERS.as_bytes()).expect("the callers are written");
    let mut gateway = GatewayConfig::default();
    gateway.allow_hosts = vec!["127.0.0.1".to_owned()];
    let server = Server::start(|services| {
        let access = Access::from_file(callers.path()).expect("the callers are valid");
        services.with_gateway(gateway).with_access(Some(access))
    });
    let upstream = server.runtime.block_on(start_upstream());
    let url = format!("http://{upstream}");
    for (path, body) in [
        ("PUT /v1/upstreams/plain", format!(r#"{{"url": "{url}", "limitBy": ["credential"]}}"#)),
        (
            "PUT /v1/upstreams/ai",
            format!(r#"{{"url": "{url}", "tokens": "openai", "earlyEvents": true}}"#),
        ),
        (
            "POST /register/kp",
            format!(
                r#"{{"url": "{url}/query", "request_qty": 0, "request_duration": 1, "batch_delay": 0.001}}"#
            ),
        ),
    ] {
        let text = format!("{path}\ncontent-type: application/json\n{TOKEN}: setup\n\n{body}");
        let request = parse(text.as_bytes()).expect("the request is valid");
        let status = server.runtime.block_on(server.status_of(request));
        assert!(status.is_success() || status == StatusCode::CONFLICT, "{path}: {status}");
    }
    server
});

async fn start_upstream() -> SocketAddr {
    let answer = async || {
        let answer = ANSWER.lock().expect("no panic").clone();
        respond(&answer).unwrap_or_else(|| Response::new(Body::from(answer)))
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("it is bound");
    tokio::spawn(async move { axum::serve(listener, Router::new().fallback(answer)).await });
    address
}

fn respond(answer: &[u8]) -> Option<Response> {
    let end = answer.windows(2).position(|pair| pair == b"\n\n")?;
    let mut lines = answer[..end].split(|byte| *byte == b'\n');
    let mut response = Response::new(Body::from(answer[end + 2..].to_vec()));
    let status = StatusCode::from_bytes(lines.next()?).ok()?;
    // A status 500 must come from the node. The server of the upstream sends one instead of 1xx.
    let is_sent = !status.is_informational() && status != StatusCode::INTERNAL_SERVER_ERROR;
    *response.status_mut() = if is_sent { status } else { StatusCode::BAD_GATEWAY };
    for line in lines {
        let colon = line.iter().position(|byte| *byte == b':')?;
        let name = HeaderName::from_bytes(&line[..colon]).ok()?;
        let is_framing = name == header::CONTENT_LENGTH || name == header::TRANSFER_ENCODING;
        if !is_framing {
            let value = HeaderValue::from_bytes(line[colon + 1..].trim_ascii()).ok()?;
            response.headers_mut().append(name, value);
        }
    }
    Some(response)
}

fuzz_target!(|input: &[u8]| -> Corpus {
    let (request, answer) = match input.iter().position(|byte| *byte == 0) {
        Some(end) => (&input[..end], &input[end + 1..]),
        None => (input, &[][..]),
    };
    let parse = || -> Option<Request<Body>> {
        let mut request = parse(request)?;
        request.headers_mut().insert(TOKEN, HeaderValue::from_static("fuzz"));
        Some(request)
    };
    let Some(request) = parse() else { return Corpus::Reject };
    *ANSWER.lock().expect("no panic") = Bytes::copy_from_slice(answer);
    SERVER.send(request);
    Corpus::Keep
});
