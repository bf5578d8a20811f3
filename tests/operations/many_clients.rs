//! More clients than a node has file descriptors for.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use hyper_util::rt::TokioIo;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio_rustls::TlsConnector;
use tonic::transport::Endpoint;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;

use crate::certificates::Authority;
use crate::cluster::is_up;
use crate::support::{
    HOUR, KillOnDrop, acquire, acquire_request, client, eventually, free_addresses, get,
    problem_reason, soon,
};

/// Starts a node with a hard limit on open descriptors. It must raise its soft limit itself. It
/// exits when its standard input is closed.
fn start_node(descriptors: u32, address: SocketAddr, home: &std::path::Path) -> Child {
    node_command(descriptors, address, home).spawn().unwrap()
}

fn node_command(descriptors: u32, address: SocketAddr, home: &std::path::Path) -> Command {
    let (listen, data) = (address.to_string(), home.join("data"));
    let mut command = Command::new("sh");
    command.args(["-c", &format!("ulimit -n {descriptors} && ulimit -Sn 64 && exec \"$@\""), "sh"]);
    command.args([env!("CARGO_BIN_EXE_turnstile"), "node", "--log", "error"]);
    command.args(["--until-input-ends", "--listen", &listen, "--data"]).arg(data);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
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
    let home = tempfile::tempdir().unwrap();
    let address = free_addresses(1)[0];
    let mut node = start_node(256, address, home.path());
    eventually("the node serves", || async {
        is_up(address).await && get(address, "/readyz").await.status == 200
    })
    .await;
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
    drop((caller, node.stdin.take()));
    assert!(node.wait().unwrap().success());
}

#[test]
fn a_node_with_too_few_descriptors_reports_how_many_it_needs() {
    let home = tempfile::tempdir().unwrap();
    let output = start_node(64, free_addresses(1)[0], home.path()).wait_with_output().unwrap();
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
        let (mut stream, mut start) = (self.send(request.as_bytes()).await.ok()?, [0; 12]);
        stream.read_exact(&mut start).await.ok()?;
        (&start == b"HTTP/1.1 200").then_some(stream)
    }

    async fn check_health(&self) {
        for path in ["/livez", "/readyz", "/startz"] {
            assert!(self.get(path).await.is_some(), "{path}");
        }
        let port = self.clone();
        let connector = tower::service_fn(move |_| {
            let port = port.clone();
            async move { port.connect().await.map(TokioIo::new) }
        });
        let channel = Endpoint::from_static("http://node").connect_with_connector(connector).await;
        let health = HealthClient::new(channel.unwrap()).check(HealthCheckRequest::default()).await;
        assert_eq!(health.unwrap().into_inner().status(), ServingStatus::Serving);
    }
}

fn tls_connector(ca: &Authority) -> TlsConnector {
    let mut roots = rustls::RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(ca.file()).unwrap()).unwrap();
    #[expect(deprecated, reason = "the other provider takes minutes to build")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = rustls::ClientConfig::builder_with_provider(provider);
    let config =
        config.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots);
    TlsConnector::from(Arc::new(config.with_no_client_auth()))
}

/// 1,100 clients at `ulimit -n 1024`: 768 have the regular connections, and 332 come after them.
async fn check_health_behind_idle_clients(has_tls: bool) {
    let limit = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit }).unwrap();
    let (home, address) = (tempfile::tempdir().unwrap(), free_addresses(1)[0]);
    let ca = Authority::new(home.path(), "ca");
    let mut command = node_command(1024, address, home.path());
    if has_tls {
        let [cert, key] = ca.issue("node", &["127.0.0.1"]);
        command.args(["--tls-cert", &cert, "--tls-key", &key]);
    }
    let _node = KillOnDrop(command.spawn().unwrap());
    let port = Port { address, tls: has_tls.then(|| tls_connector(&ca)) };
    eventually("the node serves", || async { port.get("/readyz").await.is_some() }).await;
    let mut regular = Vec::new();
    for _ in 0..768 / 32 {
        regular.extend(soon(join_all((0..32).map(|_| port.get("/livez")))).await);
    }

    let without_handshake = Port { address, tls: None };
    let http2: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
    for (idle_port, first_bytes) in [(&without_handshake, &[][..]), (&port, http2)] {
        let began = Instant::now();
        let idle = soon(join_all((0..332).map(|_| idle_port.send(first_bytes)))).await;
        soon(port.check_health()).await;
        // It takes a tenth of this on an idle machine. If idle clients kept their reserved
        // connections for their whole lifetime, it would take 9 s.
        assert!(began.elapsed() < Duration::from_secs(5), "{:?}", began.elapsed());
        drop(idle);
    }
    assert!(port.get("/v1/cluster").await.is_none(), "all regular connections are still taken");
}

#[tokio::test]
async fn health_checks_do_not_wait_for_idle_clients() {
    check_health_behind_idle_clients(false).await;
}

#[tokio::test]
async fn health_checks_with_tls_do_not_wait_for_idle_clients() {
    check_health_behind_idle_clients(true).await;
}
