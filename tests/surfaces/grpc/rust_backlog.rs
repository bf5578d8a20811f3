//! More calls than a session may have open.

use std::time::Duration;

use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt as _};
use turnstile::client::Bound;
use turnstile::{
    AcquireError, Connection, Niceness, Node, NodeConfig, Permit, RateLimit, Scope, Throttler,
};

use super::rust_client::Front;
use super::rust_scopes::embedded_and_remote;
use super::support::HOUR;
use crate::support::{Server, ServerProcess, eventually, memory_node, short_or_long, soon};

/// A little more than the default of `max_session_requests`.
const BEYOND_SESSION: usize = 10_100;

fn per_hour(name: &str, count: u32) -> Connection {
    Connection::new("test", name, RateLimit::new(count, HOUR).unwrap()).unwrap()
}

/// Makes a call for each connection, in order. Each returns its number and its permit.
fn start<'a>(
    throttler: &'a Throttler,
    connections: impl Iterator<Item = &'a Connection>,
) -> FuturesUnordered<impl Future<Output = (usize, Permit)>> {
    let call = |(number, connection)| {
        let mut call =
            Box::pin(async move { (number, throttler.acquire(connection).await.unwrap()) });
        assert!(tokio::task::unconstrained(call.as_mut()).now_or_never().is_none());
        call
    };
    connections.enumerate().map(call).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_long_list_waits_and_holds_up_no_other_connection_scope_or_urgent_call() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, _| {
        let api = per_hour("list", 100).with_niceness(Niceness::new(5));
        let scope = |name| Scope::new(name, [RateLimit::new(1, HOUR).unwrap()]).unwrap();
        let [full, free] = ["full", "free"].map(|name| api.clone().and_scope(scope(name)).unwrap());
        throttler.acquire(&full).await.unwrap().done();
        // With one other call, the long test has 100,000 waiting calls.
        let count = short_or_long(BEYOND_SESSION, 99_999);
        let mut list = start(throttler, std::iter::repeat_n(&full, count));
        let others = async {
            for other in [per_hour("other", 100), free, api.with_niceness(Niceness::URGENT)] {
                throttler.acquire(&other).await.unwrap().done();
            }
            assert_eq!(throttler.try_throttle(&full, || async {}).await, Ok(None));
        };
        tokio::select! {
            ended = list.next() => panic!("{ended:?}"),
            () = others => {}
        }
    })
    .await;
}

/// Checks the permits of the calls that were parked during a failover, in the order of the calls.
async fn parked_during_a_failover(limit: RateLimit, check: impl FnOnce(&[Permit])) {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let local = node.throttler();
    let first = Front::of(&node).await;
    let second = Front::of(&node).await;
    let nodes = [first.address, second.address].map(|address| address.to_string());
    let throttler = Throttler::connect(nodes).in_order().lazy().unwrap();
    let api = Connection::new("test", "list", limit).unwrap();
    local.pause(&api).await.unwrap();
    let list = start(&throttler, std::iter::repeat_n(&api, BEYOND_SESSION));
    eventually("calls wait at the node", async || local.report().await.waiters > 0).await;
    first.stop().await;
    local.resume(&api).await.unwrap();
    let mut permits: Vec<_> = soon(list.collect()).await;
    permits.sort_by_key(|(number, _)| *number);
    let permits: Vec<_> = permits.into_iter().map(|(_, permit)| permit).collect();
    // The session had sent the first 9,000 calls.
    check(&permits[9000..]);
    drop(permits);
    second.stop().await;
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn parked_calls_outlast_a_failover_and_follow_in_order_while_all_permits_are_held() {
    // A grant that came too late would be replaced by a later one.
    let limit = RateLimit::new(1_000_000, HOUR).unwrap().with_delivery_bound(Duration::ZERO);
    let check = |permits: &[Permit]| assert!(permits.is_sorted_by_key(Permit::grant_number));
    parked_during_a_failover(limit.unwrap(), check).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn with_default_margins_no_parked_call_overtakes_an_earlier_one_that_waits() {
    let check = |permits: &[Permit]| {
        for (position, earlier) in permits.iter().enumerate() {
            let wait = earlier.requeued_at().get()..earlier.grant_number().get();
            for later in &permits[position + 1..] {
                assert!(!wait.contains(&later.grant_number().get()), "{earlier:?} {later:?}");
            }
        }
    };
    parked_during_a_failover(RateLimit::new(1_000_000, HOUR).unwrap(), check).await;
}

#[tokio::test]
async fn max_waiting_bounds_the_calls_that_wait() {
    let server = Server::start().await;
    let throttler = Throttler::connect([server.address.to_string()]).max_waiting(2).lazy().unwrap();
    let full = per_hour("full", 1);
    let free = per_hour("free", 1);
    let _held = soon(throttler.acquire(&full)).await.unwrap();
    let waiting = start(&throttler, std::iter::repeat_n(&full, 2));
    let error = throttler.acquire(&free).await.unwrap_err();
    assert_eq!(error, AcquireError::BoundReached { bound: Bound::MaxWaiting, max: 2 });
    drop(waiting);
    soon(throttler.acquire(&free)).await.unwrap().done();
    server.stop().await;
}

#[tokio::test]
async fn the_bound_of_a_session_is_a_setting_of_the_node() {
    let node = ServerProcess::start(memory_node().arg("--max-session-requests=1"));
    let throttler = Throttler::connect([node.address().to_string()]).lazy().unwrap();
    let api = per_hour("api", 100);
    let _held = soon(throttler.acquire(&api)).await.unwrap();
    let error = soon(throttler.acquire(&api)).await.unwrap_err();
    assert_eq!(error, AcquireError::BoundReached { bound: Bound::MaxSessionRequests, max: 1 });
}

#[tokio::test]
async fn a_long_list_is_served_if_each_call_has_its_own_connection_or_scope() {
    let server = Server::start().await;
    let throttler = Throttler::connect([server.address.to_string()]).lazy().unwrap();
    let in_scope = |name: &str| {
        let scope = Scope::new(name, [RateLimit::new(9, HOUR).unwrap()]).unwrap();
        per_hour("scopes", 1_000_000).and_scope(scope).unwrap()
    };
    // Only the long test exceeds what a session allows to many connections.
    let names = (0..short_or_long(100, 2 * BEYOND_SESSION)).map(|number| number.to_string());
    let (connections, scopes): (Vec<_>, Vec<_>) =
        names.map(|name| (per_hour(&name, 9), in_scope(&name))).unzip();
    for list in [connections, scopes] {
        let permits: Vec<_> = soon(start(&throttler, list.iter()).collect()).await;
        assert_eq!(permits.len(), list.len());
    }
    server.stop().await;
}
