//! The commands that start nodes, and clusters of them.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use super::http::get;
use super::polling::eventually;
use super::ports::free_addresses;
use super::process::turnstile;
use super::server_process::ServerProcess;

/// The command for a single node on a free port, with its log in memory.
pub(crate) fn memory_node() -> Command {
    turnstile(&["node", "--memory", "--listen=127.0.0.1:0"])
}

/// The command for the node at `peers[index]` with this data directory. It serves clients at
/// `listen`.
pub(crate) fn cluster_node(
    data: &Path,
    listen: &str,
    peers: &[SocketAddr],
    index: usize,
) -> Command {
    let peers: Vec<String> = peers.iter().map(ToString::to_string).collect();
    let mut command = turnstile(&["node", "--cold-start-hold", "0s", "--listen", listen]);
    command.args(["--peer-listen", &peers[index], "--peers", &peers.join(",")]);
    command.arg("--data").arg(data);
    command
}

/// Starts a cluster of `count` nodes with these flags, and waits until it is complete.
pub(crate) async fn start_cluster(home: &Path, count: usize, flags: &[&str]) -> Vec<ServerProcess> {
    let peers = free_addresses(count);
    let nodes = ServerProcess::start_all((0..count).map(|index| {
        let mut command = cluster_node(&home.join(index.to_string()), "127.0.0.1:0", &peers, index);
        command.args(flags);
        command
    }));
    wait_until_complete(&nodes.iter().map(ServerProcess::address).collect::<Vec<_>>()).await;
    nodes
}

/// Waits until each of these nodes knows all voters and owners. A node serves before that, but its
/// cluster would not survive a kill.
pub(crate) async fn wait_until_complete(nodes: &[SocketAddr]) {
    let voters = nodes.len().min(3);
    let owners = nodes.len().min(5);
    for node in nodes {
        eventually("the cluster is complete", async || {
            let status = get(*node, "/v1/cluster").await.json();
            let count = |field: &str| status[field].as_array().map(Vec::len);
            (count("voters"), count("members")) == (Some(voters), Some(owners))
        })
        .await;
    }
}
