//! A client process without a node. It waits for slots over gRPC, and is killed before it uses any.

use std::net::SocketAddr;

use turnstile_core::wire::v1;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

use super::callers::{CONNECTIONS, COUNT, WINDOW};
use crate::process::Worker;
use crate::support::{connect, test_again};

/// Environment variable that makes this process a client of the node at the given address.
const CLIENT_ENV: &str = "TURNSTILE_TEST_CLIENT";

/// Waiting calls for each connection: as many as two windows grant.
const CALLS: u64 = 10;
pub(crate) const ALL_CALLS: u64 = CALLS * CONNECTIONS;

/// Starts a client. It writes `waiting` once it has sent its calls.
pub(crate) fn spawn(address: &str) -> Worker {
    let mut command = test_again("chaos::client::client");
    command.env(CLIENT_ENV, address);
    Worker::from_command(command, 3)
}

/// Not a test: the client that a chaos run starts.
#[test]
#[ignore = "the client process of chaos runs"]
fn client() {
    let Ok(address) = std::env::var(CLIENT_ENV) else { return };
    tokio::runtime::Runtime::new().unwrap().block_on(queue_calls(address.parse().unwrap()));
}

async fn queue_calls(address: SocketAddr) {
    let client = ThrottleServiceClient::new(connect(address).await);
    for index in (0..CONNECTIONS)
        .flat_map(|index| std::iter::repeat_n(index, usize::try_from(CALLS).unwrap()))
    {
        let window = Some(prost_types::Duration::try_from(WINDOW).unwrap());
        let limit = v1::RateLimit { request_count: COUNT, window, ..v1::RateLimit::default() };
        let key = Some(v1::ConnectionKey {
            platform: "chaos".to_owned(),
            connection: format!("c-{index}"),
            scope: String::new(),
        });
        // A middle priority: ahead of some calls, and behind others.
        let acquire =
            Some(v1::Acquire { key, limits: vec![limit], niceness: 2, ..v1::Acquire::default() });
        let mut client = client.clone();
        tokio::spawn(async move {
            let acquired = client.acquire(v1::AcquireRequest { acquire }).await;
            println!("answered {}", acquired.is_ok());
        });
    }
    println!("waiting");
    // The process ends with the test that started it, unless it is killed before.
    let ended = tokio::task::spawn_blocking(|| {
        std::io::stdin().lines().map_while(Result::ok).for_each(drop)
    });
    ended.await.unwrap();
}
