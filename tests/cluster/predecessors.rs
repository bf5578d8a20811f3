//! A cluster with default settings never grants what its predecessor may have granted.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Output;

use crate::support::{
    ServerProcess, free_addresses, temporary_directory, turnstile, wait_until, wait_until_complete,
};

/// Starts three nodes in memory.
async fn start(peers: &[SocketAddr], checkpoint: Option<&Path>) -> Vec<ServerProcess> {
    let all: Vec<String> = peers.iter().map(ToString::to_string).collect();
    let nodes = ServerProcess::start_all(all.iter().map(|own| {
        let mut command = turnstile(&["node", "--memory", "--listen=127.0.0.1:0"]);
        command.args(["--peer-listen", own, "--peers", &all.join(",")]);
        command.args(checkpoint.map(|path| format!("--checkpoint={}", path.display())));
        command
    }));
    wait_until_complete(&nodes.iter().map(ServerProcess::address).collect::<Vec<_>>()).await;
    nodes
}

fn run(node: &ServerProcess, command: &str) -> Output {
    let args: Vec<&str> = command.split(' ').collect();
    turnstile(&args).env("TURNSTILE_NODES", node.address().to_string()).output().unwrap()
}

fn succeeds(node: &ServerProcess, command: &str) -> bool {
    run(node, command).status.success()
}

/// Starts a first cluster, which uses up a small daily limit and half of a large one.
async fn used_cluster(peers: &[SocketAddr], checkpoint: &Path) -> Vec<ServerProcess> {
    let nodes = start(peers, Some(checkpoint)).await;
    assert!(succeeds(&nodes[0], "end-wait"));
    assert!(succeeds(&nodes[1], "pause mail/paused"));
    assert!(succeeds(&nodes[1], "acquire mail/large --limit 1600/1d --cost 800"));
    for _ in 0..5 {
        assert!(succeeds(&nodes[2], "acquire mail/small --limit 5/1d"));
    }
    nodes
}

/// Checks that only what is left of the limits is granted, less at most an eighth.
fn check_successor(node: &ServerProcess) {
    assert!(succeeds(node, "acquire mail/unused --limit 1/1d --timeout 20"), "{}", node.log());
    assert!(!succeeds(node, "try mail/small --limit 5/1d"));
    assert!(!succeeds(node, "try mail/paused --limit 1/1d"));
    assert!(!succeeds(node, "try mail/large --limit 1600/1d --cost 701"));
    assert!(succeeds(node, "acquire mail/large --limit 1600/1d --cost 600 --timeout 20"));
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_checkpoint_a_daily_limit_waits_until_an_operator_ends_the_wait() {
    let nodes = start(&free_addresses(3), None).await;
    let mut waiting = turnstile(&["acquire", "mail/acme", "--limit=5/1d", "--timeout=60"]);
    let waiting = waiting.env("TURNSTILE_NODES", nodes[1].address().to_string());
    let waiting = std::thread::scope(|scope| {
        let waiting = scope.spawn(|| waiting.output().unwrap());
        wait_until("the node warns", || nodes[0].log().contains("`turnstile end-wait` ends"));
        assert!(nodes[0].log().contains("holds calls back for 86"), "{}", nodes[0].log());
        let refusal = String::from_utf8(run(&nodes[2], "try mail/other --limit 5/1d").stdout);
        assert!(refusal.as_ref().unwrap().contains("the cluster is new"), "{refusal:?}");
        assert!(succeeds(&nodes[0], "end-wait"));
        waiting.join().unwrap()
    });
    assert!(waiting.status.success(), "{waiting:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_crash_of_all_nodes_a_checkpoint_bounds_what_is_missing() {
    let directory = temporary_directory();
    let checkpoint = directory.path().join("checkpoint");
    let peers = free_addresses(3);
    used_cluster(&peers, &checkpoint).await.iter_mut().for_each(ServerProcess::kill);
    check_successor(&start(&peers, Some(&checkpoint)).await[0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_checkpoint_shortens_the_wait_of_a_survivor_and_no_charge_counts_twice() {
    let directory = temporary_directory();
    let mut nodes = used_cluster(&free_addresses(3), &directory.path().join("checkpoint")).await;
    nodes[1..].iter_mut().for_each(ServerProcess::kill);
    let force = format!("force-new-cluster --node {} --yes", nodes[0].address());
    wait_until("a new cluster is forced", || succeeds(&nodes[0], &force));
    check_successor(&nodes[0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_waits_until_its_unreadable_checkpoint_is_repaired() {
    let directory = temporary_directory();
    let checkpoint = directory.path().join("checkpoint");
    let peers = free_addresses(3);
    used_cluster(&peers, &checkpoint).await.iter_mut().for_each(ServerProcess::kill);
    let whole = std::fs::read(&checkpoint).unwrap();
    std::fs::write(&checkpoint, &whole[..whole.len() - 20]).unwrap();

    let own = peers[0].to_string();
    let mut command = turnstile(&["node", "--memory", "--listen=127.0.0.1:0", "--checkpoint"]);
    command.arg(&checkpoint).args(["--peer-listen", &own, "--peers", &own]);
    let node = ServerProcess::spawn(&mut command);
    wait_until("the node names the remedy", || node.log().contains("move the file away"));
    assert!(node.log().contains("waits for its checkpoint") && node.output().is_empty());
    let repaired = directory.path().join("repaired");
    std::fs::write(&repaired, whole).unwrap();
    std::fs::rename(repaired, &checkpoint).unwrap();
    check_successor(&node.until_ready());
}
