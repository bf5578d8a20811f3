//! The places of calls whose owners are on other nodes, or leave.

use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::join_all;
use turnstile::{Connection, Niceness, RateLimit, Scope};

use crate::nodes::{shut_down, start};
use crate::support::{free_addresses, short_or_long, soon, temporary_directory};

/// No lease runs out during a test.
fn one_place() -> RateLimit {
    RateLimit::concurrent(1).unwrap().with_lease(Duration::from_secs(600)).unwrap()
}

fn connections(prefix: &str) -> Vec<Connection> {
    let of = |number| Connection::new("p", &format!("{prefix}{number}"), one_place()).unwrap();
    (0..short_or_long(12, 24)).map(of).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drain_wastes_no_place() {
    let home = temporary_directory();
    let mut nodes = start(home.path(), &free_addresses(3)).await;
    let leaving = nodes[0].throttler();
    let staying = nodes[1].throttler();
    let unused = connections("unused");
    let ended = connections("ended");
    for connection in &unused {
        soon(staying.throttle(connection, || async {})).await.unwrap();
    }
    // These callers never look at their grants.
    let mut absent: Vec<_> =
        unused.iter().map(|connection| Box::pin(staying.acquire(connection))).collect();
    for (acquire, connection) in absent.iter_mut().zip(&unused) {
        assert!(acquire.now_or_never().is_none());
        assert!(soon(staying.request(connection).try_acquire()).await.unwrap().is_none());
    }
    // These calls end in the last moment of their node.
    let permits = soon(join_all(ended.iter().map(|connection| leaving.acquire(connection)))).await;
    permits.into_iter().for_each(|permit| drop(permit.unwrap()));
    soon(nodes.remove(0).shutdown()).await;
    drop(absent);
    for connection in unused.iter().chain(&ended) {
        soon(staying.throttle(connection, || async {})).await.unwrap();
    }
    shut_down(nodes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_places_of_a_call_go_to_the_most_urgent_request_through_any_node() {
    let home = temporary_directory();
    let nodes = start(home.path(), &free_addresses(3)).await;
    for node in &nodes {
        for connection in connections(&node.id().to_string()).iter().take(short_or_long(4, 24)) {
            let [first, second] = ["first", "second"].map(|name| {
                connection.clone().and_scope(Scope::new(name, [one_place()]).unwrap()).unwrap()
            });
            let throttler = node.throttler();
            let running = soon(throttler.acquire(&first)).await.unwrap();
            let mut urgent =
                Box::pin(throttler.request(&first).niceness(Niceness::URGENT).acquire());
            let mut bulk =
                Box::pin(throttler.request(&second).niceness(Niceness::new(9)).acquire());
            assert!((&mut urgent).now_or_never().is_none() && (&mut bulk).now_or_never().is_none());
            drop(running);
            // The other one would keep the place, because nothing takes its grant.
            drop(soon(urgent).await.unwrap());
            drop(soon(bulk).await.unwrap());
        }
    }
    shut_down(nodes).await;
}
