//! `Throttler::connect`: the Rust client for nodes in other processes.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;
use turnstile::client::{Blocker, ConnectError, ReconcileError};
use turnstile::{
    AcquireError, Connection, Dimension, Node, NodeConfig, Permit, RateLimit, RequestId, Throttler,
};
use turnstile_embedded::port;
use turnstile_server::api::ApiServices;

use super::support::{HOUR, SECOND};
use crate::support::{Server, TryPatiently, free_addresses, soon, wait_for_waiters};

/// A server in front of a node that may have several.
pub(crate) struct Front {
    pub(crate) address: SocketAddr,
    stop: oneshot::Sender<()>,
    serving: JoinHandle<()>,
}

impl Front {
    pub(crate) async fn of(node: &Node) -> Self {
        // No other server gets this port after this one has stopped.
        Self::at(node, TcpListener::bind(free_addresses(1)[0]).await.unwrap())
    }

    pub(crate) fn at(node: &Node, listener: TcpListener) -> Self {
        let address = listener.local_addr().unwrap();
        let (stop, stopped) = oneshot::channel();
        let api = ApiServices::new(node.throttler(), node.admin());
        let serving = port::serve(api, listener, async { drop(stopped.await) });
        Self { address, stop, serving: tokio::spawn(serving) }
    }

    pub(crate) async fn stop(self) {
        drop(self.stop);
        soon(self.serving).await.unwrap();
    }
}

async fn connect(nodes: &[SocketAddr]) -> Throttler {
    let nodes = nodes.iter().map(|address| format!("http://{address}"));
    soon(Throttler::connect(nodes).in_order().into_future()).await.unwrap()
}

/// A connection with `count` slots per hour and no margins.
pub(crate) fn hourly(name: &str, count: u32) -> Connection {
    let limit = RateLimit::new(count, HOUR)
        .and_then(|limit| limit.with_delivery_bound(Duration::ZERO))
        .and_then(|limit| limit.with_guard(Duration::ZERO));
    Connection::new("test", name, limit.unwrap()).unwrap()
}

/// Starts a request that sends `name` when it is granted.
fn wait(
    throttler: &Throttler,
    connection: Connection,
    name: u32,
    served: &mpsc::UnboundedSender<u32>,
) -> JoinHandle<Permit> {
    let throttler = throttler.clone();
    let served = served.clone();
    tokio::spawn(async move {
        let permit = throttler.acquire(&connection).await.unwrap();
        served.send(name).unwrap();
        permit
    })
}

#[tokio::test]
async fn the_last_handle_of_a_session_returns_its_slot_when_a_node_answers_again() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let first = Front::of(&node).await;
    // It accepts no session yet.
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let remote = connect(&[first.address, silent.local_addr().unwrap()]).await;
    let single = hourly("single", 1);
    let permit = soon(remote.acquire(&single)).await.unwrap();
    first.stop().await;
    let attempt = soon(silent.accept()).await.unwrap();
    drop(remote);
    permit.give_back();
    drop(attempt);
    let second = Front::at(&node, silent);
    drop(soon(node.throttler().acquire(&single)).await.unwrap());
    second.stop().await;
    soon(node.shutdown()).await;
}

#[tokio::test]
async fn dropped_requests_leave_the_queue_and_dropped_permits_end() {
    let mut config = NodeConfig::in_memory();
    config.max_in_flight = 2;
    let node = Node::start(config).await.unwrap();
    let local = node.throttler();
    let server = Front::of(&node).await;
    let remote = connect(&[server.address]).await;
    let single = hourly("single", 1);
    let one = soon(remote.acquire(&single)).await.unwrap();
    let (served, _order) = mpsc::unbounded_channel();
    let call = wait(&remote, single.clone(), 1, &served);
    wait_for_waiters(&local, 1).await;
    let bound = soon(remote.acquire(&single)).await.unwrap_err();
    assert!(matches!(bound, AcquireError::BoundReached { max: 2, .. }), "{bound:?}");
    call.abort();
    wait_for_waiters(&local, 0).await;
    drop(one);
    // The node allows two open requests, so all earlier ones must have ended.
    let roomy = hourly("roomy", 3);
    let mut permits = remote.request(&roomy).acquire_many(2);
    let one = soon(permits.next()).await.unwrap().unwrap();
    let two = soon(permits.next()).await.unwrap().unwrap();
    assert_eq!(one.owner_generation(), two.owner_generation());
    assert!(one.grant_number() < two.grant_number());
    server.stop().await;
    soon(node.shutdown()).await;
}

#[tokio::test]
async fn a_throttler_connects_to_the_first_node_that_answers() {
    let server = Server::start().await;
    let gone = free_addresses(1)[0];
    let remote = connect(&[gone, server.address]).await;
    let answer = soon(remote.throttle(&hourly("one", 1), || async { "answer" })).await;
    assert_eq!(answer, Ok("answer"));
    let blocking = remote.blocking();
    let blocked = tokio::task::spawn_blocking(move || {
        std::thread::spawn(move || blocking.throttle(&hourly("two", 1), || 2)).join().unwrap()
    });
    assert_eq!(soon(blocked).await.unwrap(), Ok(2));
    server.stop().await;
}

#[tokio::test]
async fn addresses_that_are_invalid_or_do_not_answer_are_named() {
    let gone = free_addresses(1)[0];
    for address in ["", "node-1", "ftp://node-1:7878", "http://node-1", "http://a:1/path", "a:0"] {
        let error = Throttler::connect([address]).await.unwrap_err();
        assert_eq!(error, ConnectError::InvalidAddress { address: address.to_owned() });
    }
    assert_eq!(Throttler::connect([""; 0]).await.unwrap_err(), ConnectError::NoAddress);
    let short = 3 * SECOND;
    let node = format!("http://{gone}");
    let error = Throttler::connect([&node]).timeout(short).await.unwrap_err().to_string();
    let expected = format!("no node answered within 3s: {node}: Connection refused");
    assert!(error.starts_with(&expected) && error.contains("; check the addresses"), "{error}");
}

#[tokio::test]
async fn requests_of_a_throttler_without_a_node_fail_with_its_addresses() {
    let gone = free_addresses(1)[0];
    let remote = Throttler::connect([gone.to_string()]).lazy().unwrap();
    let connection = hourly("one", 1);
    let failed = remote.request(&connection).max_wait(3 * SECOND).acquire();
    let error = soon(failed).await.unwrap_err().to_string();
    assert!(error.contains(&format!("{gone}: Connection refused")), "{error}");
}

#[tokio::test]
async fn requests_have_the_options_and_errors_of_a_node_in_the_process() {
    let server = Server::start().await;
    let remote = connect(&[server.address]).await;
    let connection = hourly("options", 3);
    let id: RequestId = "order-1/charge".parse().unwrap();
    let request = || remote.request(&connection).cost(2).request_id(id);
    drop(soon(request().acquire()).await.unwrap());
    assert_eq!(soon(request().acquire()).await.unwrap_err(), AcquireError::AlreadyGranted);
    assert!(soon(remote.request(&connection).cost(2).try_patiently()).await.unwrap().is_none());
    let error = soon(remote.request(&connection).cost(2).max_wait(HOUR / 2).acquire()).await;
    match error.unwrap_err() {
        AcquireError::NotNow { retry_after, blocked_by: Blocker::Limit { limit, .. } } => {
            assert!(retry_after > SECOND && limit == *connection.limits().iter().next().unwrap());
        }
        error => panic!("{error:?}"),
    }
    let late = soon(remote.request(&connection).cost(2).timeout(SECOND / 5).acquire()).await;
    assert!(matches!(late, Err(AcquireError::DeadlineExceeded { .. })), "{late:?}");
    let split = soon(remote.request(&connection).cost(4).acquire()).await.unwrap_err();
    let limit = *connection.limits().iter().next().unwrap();
    assert_eq!(split, AcquireError::CostOverLimit { cost: 4, limit });
    server.stop().await;
}

#[tokio::test]
async fn pauses_apply_to_all_callers() {
    let server = Server::start().await;
    let remote = connect(&[server.address]).await;
    let connection = hourly("paused", 9);
    soon(remote.pause(&connection)).await.unwrap();
    let paused = soon(server.throttler.request(&connection).max_wait(SECOND).acquire()).await;
    let is_paused = |error: &AcquireError| {
        matches!(error, AcquireError::NotNow { blocked_by: Blocker::Pause, .. })
    };
    assert!(paused.as_ref().is_err_and(is_paused), "{paused:?}");
    soon(remote.resume(&connection)).await.unwrap();
    drop(soon(server.throttler.acquire(&connection)).await.unwrap());
    soon(remote.penalize(&connection, HOUR)).await.unwrap();
    let paused = soon(remote.request(&connection).max_wait(HOUR / 2).acquire()).await;
    assert!(paused.as_ref().is_err_and(is_paused), "{paused:?}");
    server.stop().await;
}

#[tokio::test]
async fn permits_are_reconciled_and_returned_also_after_their_node_was_lost() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let first = Front::of(&node).await;
    let second = Front::of(&node).await;
    let remote = connect(&[first.address, second.address]).await;
    let tokens = RateLimit::new(100, HOUR).unwrap().counting(Dimension::Tokens);
    let model = hourly("model", 9).and_limit(tokens).unwrap();
    let call = |tokens| remote.request(&model).tokens(tokens).acquire();
    let reconciled = soon(soon(call(60)).await.unwrap().reconcile(20)).await.unwrap();
    assert_eq!((reconciled.refunded.tokens, reconciled.overage.tokens), (40, 0));
    let kept = soon(call(30)).await.unwrap();
    let returned = soon(call(50)).await.unwrap();
    first.stop().await;
    let reconciled = soon(kept.reconcile_input_output(30, 5)).await.unwrap();
    assert_eq!(reconciled.overage.tokens, 5);
    returned.give_back();
    // 55 tokens are used, so this waits for the 50 that were returned.
    drop(soon(call(45)).await.unwrap());
    let plain = soon(remote.acquire(&hourly("plain", 1))).await.unwrap();
    assert_eq!(soon(plain.try_reconcile(1)).await, Err(ReconcileError::NotOpen));
    second.stop().await;
    soon(node.shutdown()).await;
}
