//! More clients than a node has file descriptors for.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use hyper_util::rt::TokioIo;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio_rustls::TlsConnector;
use tonic::transport::Endpoint;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;

use super::support::{HOUR, client, problem_reason};
use crate::support::{
    Authority, ServerProcess, Tool, acquire, acquire_request, eventually, get, is_timed,
    raise_descriptor_limit, soon, temporary_directory, turnstile,
};

/// The command for a node with a hard limit on open descriptors. It must raise its soft limit
/// itself. It exits when its standard input is closed.
fn node_command(descriptors: u32, home: &Path) -> Command {
    let mut node = turnstile(&["node", "--until-input-ends", "--listen=127.0.0.1:0", "--data"]);
    let limits = Tool::after(&format!("ulimit -n {descriptors} && ulimit -Sn 64"));
    let mut command = limits.wrap(node.arg(home.join("data")));
    command.stdin(Stdio::piped());
    command
}

/// Connects, sends one request, and keeps the connection open. Returns `None` if the node closes
/// it.
fn connect_idle_client(address: SocketAddr) -> Option<TcpStream> {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.write_all(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
    let mut response = [0; 1024];
    let read = stream.read(&mut response).unwrap();
    let response = String::from_utf8_lossy(&response[..read]);
    assert!(response.starts_with("HTTP/1.1 200 OK"), "{response}");
    (!response.to_lowercase().contains("connection: close")).then_some(stream)
}

#[tokio::test(flavor = "multi_thread")]
async fn idle_clients_at_the_maximum_affect_neither_calls_nor_health() {
    let home = temporary_directory();
    let mut node = ServerProcess::start(&mut node_command(256, home.path()));
    let address = node.address();
    eventually("the node is ready", async || get(address, "/readyz").await.status == 200).await;
    let mut caller = client(address).await;
    let idle: Vec<TcpStream> = std::iter::from_fn(|| connect_idle_client(address)).collect();
    assert!(
        (150..192).contains(&idle.len()),
        "a quarter is reserved for the log and for other nodes: {}",
        idle.len()
    );
    for _ in 0..100 {
        caller.acquire(acquire_request(acquire("roomy", 1_000, HOUR))).await.unwrap();
    }
    assert_eq!(get(address, "/readyz").await.status, 200);
    assert_eq!(problem_reason(&get(address, "/v1/cluster").await, 503), "TOO_MANY_CONNECTIONS");
    drop(idle);
    eventually("there is room again", || async { get(address, "/v1/cluster").await.status == 200 })
        .await;
    drop((caller, node.process.0.stdin.take()));
    assert!(node.wait().success());
}

#[test]
fn a_node_with_too_few_descriptors_reports_how_many_it_needs() {
    let home = temporary_directory();
    let output = node_command(64, home.path()).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    let expected = "this process may open 64 files and connections; a node needs at least 128: \
                    raise the limit with `ulimit -n 128`";
    assert!(!output.status.success() && stderr.contains(expected), "{stderr}");
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// The port of a node, with or without TLS.
#[derive(Clone)]
struct Port {
    address: SocketAddr,
    tls: Option<TlsConnector>,
}

impl Port {
    async fn connect(&self) -> std::io::Result<Box<dyn Stream>> {
        let stream = tokio::net::TcpStream::connect(self.address).await?;
        Ok(match &self.tls {
            Some(tls) => Box::new(tls.connect(self.address.ip().into(), stream).await?),
            None => Box::new(stream),
        })
    }

    async fn send(&self, bytes: &[u8]) -> std::io::Result<Box<dyn Stream>> {
        let mut stream = self.connect().await?;
        stream.write_all(bytes).await?;
        Ok(stream)
    }

    /// Returns the connection if the node has answered with 200.
    async fn get(&self, path: &str) -> Option<Box<dyn Stream>> {
        let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");
        let mut stream = self.send(request.as_bytes()).await.ok()?;
        let mut start = [0; 12];
        stream.read_exact(&mut start).await.ok()?;
        (&start == b"HTTP/1.1 200").then_some(stream)
    }

    /// Whether all probes succeed. One that stalls loses its connection to the idle clients.
    async fn is_healthy(&self) -> bool {
        for path in ["/livez", "/readyz", "/startz"] {
            if self.get(path).await.is_none() {
                return false;
            }
        }
        let port = self.clone();
        let connector = tower::service_fn(move |_| {
            let port = port.clone();
            async move { port.connect().await.map(TokioIo::new) }
        });
        let channel = Endpoint::from_static("http://node").connect_with_connector(connector).await;
        let Ok(channel) = channel else { return false };
        let health = HealthClient::new(channel).check(HealthCheckRequest::default()).await;
        health.is_ok_and(|health| health.into_inner().status() == ServingStatus::Serving)
    }
}

fn tls_connector(ca: &Authority) -> TlsConnector {
    let mut roots = rustls::RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(ca.file()).unwrap()).unwrap();
    let provider = turnstile_core::security::crypto_provider();
    let config = rustls::ClientConfig::builder_with_provider(provider);
    let config =
        config.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots);
    TlsConnector::from(Arc::new(config.with_no_client_auth()))
}

/// 1,100 clients at `ulimit -n 1024`: 768 have the regular connections, and 332 come after them.
///
/// On an idle machine, each first probe must succeed, and soon. A busy one gets a quarter of these
/// numbers, because the first connections would time out before the last handshake.
async fn check_health_behind_idle_clients(has_tls: bool, is_idle: bool) {
    raise_descriptor_limit();
    let home = temporary_directory();
    let ca = Authority::new(home.path(), "ca");
    let quarters = if is_idle { 4 } else { 1 };
    let mut command = node_command(quarters * 256, home.path());
    if has_tls {
        let [cert, key] = ca.issue("node", &["127.0.0.1"]);
        command.args(["--tls-cert", &cert, "--tls-key", &key]);
    }
    let node = ServerProcess::start(&mut command);
    let address = node.address();
    let port = Port { address, tls: has_tls.then(|| tls_connector(&ca)) };
    eventually("the node serves", || async { port.get("/readyz").await.is_some() }).await;
    let mut regular = Vec::new();
    for _ in 0..quarters * 192 / 32 {
        regular.extend(soon(join_all((0..32).map(|_| port.get("/livez")))).await);
    }

    let without_handshake = Port { address, tls: None };
    let http2: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
    for (idle_port, first_bytes) in [(&without_handshake, &[][..]), (&port, http2)] {
        let began = Instant::now();
        let idle = soon(join_all((0..quarters * 83).map(|_| idle_port.send(first_bytes)))).await;
        if !soon(port.is_healthy()).await {
            assert!(!is_idle, "a probe has failed");
            eventually("the probes succeed", async || port.is_healthy().await).await;
        }
        // It takes a tenth of this on an idle machine. If idle clients kept their reserved
        // connections for their whole lifetime, it would take 9 s.
        assert!(began.elapsed() < Duration::from_secs(5) || !is_idle, "{:?}", began.elapsed());
        drop(idle);
    }
    assert!(port.get("/v1/cluster").await.is_none(), "all regular connections are still taken");
}

#[tokio::test]
async fn health_checks_with_tls_succeed_behind_idle_clients() {
    check_health_behind_idle_clients(true, is_timed()).await;
}

mod timed {
    #[tokio::test]
    async fn health_checks_do_not_wait_for_idle_clients() {
        super::check_health_behind_idle_clients(false, true).await;
    }
}
