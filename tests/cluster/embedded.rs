//! Workers with a node in their own process, as the example starts it.

use std::num::NonZeroUsize;
use std::path::Path;
use std::process::{Command, Stdio};

use turnstile::{ClusterConfig, Node, NodeConfig, StartError};

use crate::support::{KillOnDrop, free_addresses, soon};

#[tokio::test]
async fn workers_find_each_other_by_their_environment() {
    let addresses: Vec<String> = free_addresses(3).iter().map(ToString::to_string).collect();
    let examples = Path::new(env!("CARGO_BIN_EXE_turnstile")).with_file_name("examples");
    let workers = addresses.iter().map(|address| {
        let mut worker = Command::new(examples.join("embedded"));
        worker.env("TURNSTILE_PEERS", addresses.join(",")).env("TURNSTILE_EXPECT", "3");
        worker.env("TURNSTILE_PEER_LISTEN", address).stdout(Stdio::null());
        KillOnDrop(worker.spawn().unwrap())
    });
    for mut worker in workers.collect::<Vec<_>>() {
        let ended = tokio::task::spawn_blocking(move || worker.0.wait().unwrap());
        assert!(soon(ended).await.unwrap().success());
    }
}

#[tokio::test]
async fn a_node_that_other_machines_could_join_needs_tls_or_a_stated_choice() {
    // No machine has this address, which is reserved for documentation.
    let cluster = ClusterConfig::new("192.0.2.1:0".parse().unwrap(), [], NonZeroUsize::MIN);
    let start = async |cluster| Node::start(NodeConfig::in_memory().with_cluster(cluster)).await;
    let refused = start(cluster.clone()).await.unwrap_err();
    assert!(matches!(refused, StartError::Exposed { .. }), "{refused}");
    let unbound = start(cluster.with_insecure(true)).await.unwrap_err();
    assert!(matches!(unbound, StartError::Listen(_)), "{unbound}");
}
