//! Tests for nodes that stop by themselves.

mod formats;
mod layout;

use std::time::Duration;

use tokio::task::JoinHandle;

use super::*;
use crate::clock;
use crate::{AcquireError, Connection, RateLimit};

async fn soon<F: Future>(future: F) -> F::Output {
    clock::timeout(Duration::from_secs(20), future).await.unwrap()
}

/// A node, and a call that has to wait an hour there.
async fn waiting_node() -> (RunningNode, JoinHandle<Result<(), AcquireError>>) {
    let start =
        RunningNode::start(NodeConfig::in_memory(), Recovery::default(), None, Clock::start);
    let node = Box::pin(start).await.unwrap();
    let connection =
        Connection::new("test", "full", RateLimit::new(1, Duration::from_secs(3600)).unwrap())
            .unwrap();
    drop(node.throttler().acquire(&connection).await.unwrap());
    let throttler = node.throttler();
    let call = tokio::spawn(async move { throttler.acquire(&connection).await.map(drop) });
    while node.throttler().report().await.waiters == 0 {
        tokio::task::yield_now().await;
    }
    (node, call)
}

#[tokio::test]
async fn the_end_of_consensus_stops_an_idle_node_and_fails_waiting_calls() {
    let (node, call) = waiting_node().await;
    node.admin.parts().consensus.shutdown().await;
    let reason = soon(node.stopped()).await;
    assert!(
        matches!(&reason, StopReason::Internal { message } if message.contains("raft stopped")),
        "{reason:?}"
    );
    assert_eq!(soon(call).await.unwrap(), Err(AcquireError::Stopped { reason: reason.clone() }));
    let connection =
        Connection::new("test", "other", RateLimit::new(1, Duration::from_secs(1)).unwrap())
            .unwrap();
    let paused = soon(node.throttler().penalize(&connection, Duration::from_secs(1))).await;
    assert_eq!(paused, Err(AcquireError::Stopped { reason }));
    node.shutdown().await;
}

#[tokio::test]
async fn the_end_of_the_owners_stops_the_node_and_fails_waiting_calls() {
    let (node, call) = waiting_node().await;
    let id = crate::engine::model::grant::ShardId { node: node.id, index: 0 };
    let shard = node.admin.parts().owners.shard(id);
    shard.unwrap().try_get_supervisor().unwrap().kill();
    let reason = StopReason::internal("its owners have ended");
    assert_eq!(soon(node.stopped()).await, reason);
    assert_eq!(soon(call).await.unwrap(), Err(AcquireError::Stopped { reason }));
    node.shutdown().await;
}

#[tokio::test]
async fn a_shard_that_keeps_crashing_stops_the_node_and_fails_waiting_calls() {
    let (node, call) = waiting_node().await;
    let owners = node.admin.parts().owners.clone();
    let id = crate::engine::model::grant::ShardId { node: node.id, index: 0 };
    let mut crashes = 0;
    let crashing = async {
        while let Some(shard) = owners.shard(id) {
            shard.kill();
            crashes += 1;
            if owners.clone().successor(id, &shard).await.is_none() {
                break;
            }
        }
    };
    soon(crashing).await;
    assert!(crashes > 100, "{crashes}: an occasional crash only restarts the shard");
    let reason = StopReason::internal("its owners have ended");
    assert_eq!(soon(node.stopped()).await, reason);
    assert_eq!(soon(call).await.unwrap(), Err(AcquireError::Stopped { reason }));
    node.shutdown().await;
}
