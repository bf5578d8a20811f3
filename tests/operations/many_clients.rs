//! More clients than a node has file descriptors for.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};

use crate::cluster::is_up;
use crate::support::{
    HOUR, acquire, acquire_request, client, eventually, free_addresses, get, problem_reason,
};

/// Starts a node with a hard limit on open descriptors. It must raise its soft limit itself. It
/// exits when its standard input is closed.
fn start_node(descriptors: u32, address: SocketAddr, home: &std::path::Path) -> Child {
    let (listen, data) = (address.to_string(), home.join("data"));
    let mut command = Command::new("sh");
    command.args(["-c", &format!("ulimit -n {descriptors} && ulimit -Sn 64 && exec \"$@\""), "sh"]);
    command.args([env!("CARGO_BIN_EXE_turnstile"), "node", "--log", "error"]);
    command.args(["--until-input-ends", "--listen", &listen, "--data"]).arg(data);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap()
}

/// Connects, sends one request, and keeps the connection open. Returns `None` if the node closes
/// it.
fn connect_idle_client(address: SocketAddr) -> Option<TcpStream> {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.write_all(b"GET /livez HTTP/1.1\r\nHost: none\r\n\r\n").unwrap();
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
