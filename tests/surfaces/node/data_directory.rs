//! The data directory: its content survives a restart, and a wrong or damaged one is refused.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use turnstile::admin::NodeId;
use turnstile::{Connection, Node, NodeConfig, Throttler};

use super::support::connection;
use crate::support::{TryPatiently, temporary_directory};

const HOUR: Duration = Duration::from_secs(3600);

fn hourly() -> Connection {
    connection("remembered", 10, HOUR)
}

async fn take(throttler: &Throttler, count: usize) {
    for _ in 0..count {
        assert!(throttler.request(&hourly()).try_patiently().await.unwrap().is_some());
    }
}

/// Takes all free slots, and returns their number.
async fn remaining(throttler: &Throttler) -> usize {
    let mut left = 0;
    while throttler.request(&hourly()).try_patiently().await.unwrap().is_some() {
        left += 1;
    }
    left
}

/// A data directory after a clean shutdown. 4 of 10 slots are used.
async fn used_directory() -> (tempfile::TempDir, PathBuf) {
    let parent = temporary_directory();
    let data = parent.path().join("data");
    let node = Node::start(NodeConfig::on_disk(&data)).await.unwrap();
    take(&node.throttler(), 4).await;
    node.shutdown().await;
    (parent, data)
}

async fn start_error(config: NodeConfig) -> String {
    match Node::start(config).await {
        Ok(node) => unreachable!("node {} started", node.id()),
        Err(error) => error.to_string(),
    }
}

fn log_file(data: &Path) -> PathBuf {
    let names = fs::read_dir(data).unwrap().map(|entry| entry.unwrap().path());
    names
        .filter(|path| path.extension().is_some_and(|extension| extension == "wal"))
        .max()
        .expect("a log")
}

#[tokio::test]
async fn a_restarted_node_keeps_its_id_and_its_charges() {
    let (_parent, data) = used_directory().await;
    let first = Node::start(NodeConfig::on_disk(&data)).await.unwrap();
    let id = first.id();
    take(&first.throttler(), 1).await;
    first.shutdown().await;
    let second = Node::start(NodeConfig::on_disk(&data)).await.unwrap();
    assert_eq!((second.id(), remaining(&second.throttler()).await), (id, 5));
    second.shutdown().await;
}

#[tokio::test]
async fn a_node_in_memory_cannot_have_an_expected_id() {
    let mut config = NodeConfig::in_memory();
    config.expected_node = Some(NodeId::new(0xabcd));
    let message = start_error(config).await;
    assert!(
        message
            .starts_with("node 000000000000abcd is expected, but a node in memory is always new"),
        "{message}"
    );
}

#[tokio::test]
async fn a_damaged_log_is_refused_by_name_and_not_changed() {
    let (_parent, data) = used_directory().await;
    let log = log_file(&data);
    let whole = fs::read(&log).unwrap();
    let name = log.file_name().unwrap().to_string_lossy().into_owned();
    for offset in (0..whole.len()).step_by(whole.len() / 40 + 1) {
        let mut damaged = whole.clone();
        damaged[offset] ^= 0x10;
        fs::write(&log, &damaged).unwrap();
        let message = start_error(NodeConfig::on_disk(&data)).await;
        assert!(message.contains(&name), "byte {offset}: {message}");
        assert_eq!(
            fs::read(&log).unwrap(),
            damaged,
            "byte {offset}: a damaged log must stay unchanged"
        );
    }
    fs::write(&log, &whole).unwrap();
    let node = Node::start(NodeConfig::on_disk(&data)).await.unwrap();
    assert_eq!(remaining(&node.throttler()).await, 6);
    node.shutdown().await;
}
