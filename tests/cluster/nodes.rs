//! Nodes that run in this process.

use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::path::Path;
use std::time::Duration;

use turnstile::discovery::PeerSource;
use turnstile::{ClusterConfig, Connection, Node, NodeConfig, RateLimit};

use crate::support::{eventually, free_addresses, soon};

/// The configuration of the node at `addresses[index]`, with its data under `home`.
pub(crate) fn config(home: &Path, addresses: &[SocketAddr], index: usize) -> NodeConfig {
    let peers = addresses.iter().map(|address| PeerSource::Address(address.to_string()));
    let expect = NonZeroUsize::new(addresses.len()).unwrap();
    let cluster = ClusterConfig::new(addresses[index], peers, expect);
    NodeConfig::on_disk(home.join(format!("node-{index}")))
        .with_cluster(cluster)
        .with_cold_start_hold(Duration::ZERO)
}

/// Starts a node at each address, and waits until each node knows all others.
pub(crate) async fn start(home: &Path, addresses: &[SocketAddr]) -> Vec<Node> {
    let starts =
        (0..addresses.len()).map(|index| tokio::spawn(Node::start(config(home, addresses, index))));
    let mut nodes = Vec::new();
    for start in starts.collect::<Vec<_>>() {
        nodes.push(soon(start).await.unwrap().unwrap());
    }
    // A node starts to serve before it knows all other members and voters.
    let voters = addresses.len().min(3);
    for node in &nodes {
        eventually("the node knows all others", async || {
            let status = node.admin().status().await;
            (status.members.len(), status.voters.len()) == (addresses.len(), voters)
        })
        .await;
    }
    nodes
}

/// Starts a cluster of one node. Returns the node with its address.
pub(crate) async fn start_one(home: &Path) -> (Node, SocketAddr) {
    let addresses = free_addresses(1);
    (start(home, &addresses).await.remove(0), addresses[0])
}

/// Shuts all these nodes down at the same time.
pub(crate) async fn shut_down(nodes: Vec<Node>) {
    let ends = nodes.into_iter().map(|node| tokio::spawn(node.shutdown()));
    for end in ends.collect::<Vec<_>>() {
        soon(end).await.unwrap();
    }
}

/// A connection with a limit of `count` per `window`.
pub(crate) fn connection(name: &str, count: u32, window: Duration) -> Connection {
    let limit = RateLimit::new(count, window).unwrap();
    Connection::new("test", name, limit).unwrap()
}
