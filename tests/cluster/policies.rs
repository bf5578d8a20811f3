//! Limits that an operator sets through an observer, and the connections that every node lists.

use std::time::Duration;

use turnstile::admin::{LimitPattern, Limits, Role};
use turnstile::{AcquireError, Dimension, Node, RateLimit};

use crate::nodes::{config, connection, shut_down, start};
use crate::support::{eventually, free_addresses, soon, temporary_directory};

const HOUR: Duration = Duration::from_secs(3600);

/// Waits until the node reports this limit of the policy for the connection `limited`.
async fn await_limit(node: &Node, expected: Option<u32>) {
    let key = connection("limited", 1, HOUR).key().clone();
    eventually(&format!("node {} reports {expected:?}", node.id()), async || {
        let Ok(policy) = node.admin().limits(&key).await else { return false };
        let limit = policy.as_ref().and_then(|(_, limits)| limits.iter().next());
        limit.map(|limit| limit.request_count().get()) == expected
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_observer_sets_limits_and_lists_connections_of_the_whole_cluster() {
    let home = temporary_directory();
    let addresses = free_addresses(6);
    let mut nodes = start(home.path(), &addresses[..3]).await;
    for index in 3..6 {
        nodes.push(soon(Node::start(config(home.path(), &addresses, index))).await.unwrap());
    }
    let mut found = None;
    eventually("a node is an observer", async || {
        for node in &nodes {
            let status = node.admin().status().await;
            let is_settled =
                status.voters.len() == 3 && status.learners.len() == 2 && status.members.len() == 5;
            if is_settled && status.role == Role::Observer {
                found = Some(node);
            }
        }
        found.is_some()
    })
    .await;
    let observer = found.unwrap();
    let pattern = || LimitPattern::new("test", "*").unwrap();
    let limits = |count| Limits::from(RateLimit::new(count, HOUR).unwrap());
    assert!(!soon(observer.admin().set_limits(pattern(), limits(2))).await.unwrap());
    assert!(
        soon(observer.admin().set_limits(pattern(), limits(3))).await.unwrap(),
        "an earlier policy was replaced"
    );
    for node in &nodes {
        await_limit(node, Some(3)).await;
    }
    // The policy applies whatever limit a caller declares.
    let looser = connection("limited", 9, HOUR);
    let mut granted = 0;
    for node in nodes.iter().cycle().take(9) {
        let acquired = soon(node.throttler().request(&looser).max_wait(HOUR / 2).acquire()).await;
        granted += u32::from(acquired.is_ok());
    }
    assert_eq!(granted, 3);
    for node in &nodes {
        eventually("the node lists the connection with its owner", async || {
            // After a failover, the new owner lists the connection only when it has had a request.
            drop(node.throttler().request(&looser).try_acquire().await);
            let seen = node.admin().top_connections(10).await;
            let Ok((owner, one)) = node.admin().connection(looser.key()).await else {
                return false;
            };
            let [(listed_at, listed)] = &seen.connections[..] else { return false };
            seen.missing.is_empty()
                && (*listed_at, listed.limits[0].1, one.limits[0].1) == (owner, 3, 3)
        })
        .await;
    }
    assert!(soon(observer.admin().delete_limits(pattern())).await.unwrap());
    for node in &nodes {
        await_limit(node, None).await;
    }
    shut_down(nodes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_observer_that_was_a_replica_sets_limits_after_a_change_of_the_leader() {
    let home = temporary_directory();
    let mut nodes = start(home.path(), &free_addresses(5)).await;
    let observer = nodes.pop().unwrap();
    soon(observer.admin().drain(HOUR)).await.unwrap();
    let mut leader = None;
    eventually("another node leads", async || {
        let status = observer.admin().status().await;
        leader = nodes.iter().position(|node| Some(node.id()) == status.leader);
        status.role == Role::Observer && leader.is_some()
    })
    .await;
    shut_down(vec![nodes.remove(leader.unwrap())]).await;
    let limits = Limits::from(RateLimit::new(2, HOUR).unwrap());
    soon(observer.admin().set_limits(LimitPattern::new("test", "*").unwrap(), limits))
        .await
        .unwrap();
    await_limit(&nodes[0], Some(2)).await;
    nodes.push(observer);
    shut_down(nodes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_node_refuses_a_call_without_an_estimate_under_a_limit_on_tokens() {
    let home = temporary_directory();
    let nodes = start(home.path(), &free_addresses(3)).await;
    let limit = RateLimit::new(1_000, HOUR).unwrap().counting(Dimension::Tokens);
    let pattern = LimitPattern::new("test", "*").unwrap();
    soon(nodes[0].admin().set_limits(pattern, limit.into())).await.unwrap();
    let limited = connection("limited", 9, HOUR);
    for node in &nodes {
        await_limit(node, Some(1_000)).await;
    }
    for node in &nodes {
        let throttler = node.throttler();
        soon(throttler.request(&limited).tokens(10).acquire()).await.unwrap().done();
        let refused = soon(throttler.acquire(&limited)).await.unwrap_err();
        assert_eq!(refused, AcquireError::MissingTokens { limit });
    }
    shut_down(nodes).await;
}
