//! Commands of a chaos run, executed in the worker's process.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use tokio::net::TcpListener;
use tokio::task::JoinSet;
use turnstile::admin::{LimitPattern, Limits};
use turnstile::{AcquireError, Connection, Node, NodeConfig, RateLimit, Throttler};
use turnstile_embedded::port;
use turnstile_server::api::ApiServices;

use super::callers;

/// Environment variable with the most connections that a worker's node tracks.
pub(crate) const MAX_KEYS_ENV: &str = "TURNSTILE_TEST_MAX_KEYS";

/// Concurrent calls of a flood, and its longest duration. The workers are not optimised, so more
/// calls would only wait for the processor.
const FLOOD_CONCURRENCY: usize = 256;
const FLOOD_DURATION: Duration = Duration::from_secs(15);

/// Environment variable with the address that a node listens at, if it advertises another one.
pub(crate) const LISTEN_ENV: &str = "TURNSTILE_TEST_LISTENS_AT";

/// Applies the overrides in the environment to a configuration.
pub(crate) fn apply_environment(mut config: NodeConfig) -> NodeConfig {
    if let (Ok(listen), Some(cluster)) = (std::env::var(LISTEN_ENV), &mut config.cluster) {
        cluster.advertise = Some(cluster.listen.to_string());
        cluster.listen = listen.parse().unwrap();
    }
    if let Ok(max) = std::env::var(MAX_KEYS_ENV) {
        config.max_keys = max.parse().unwrap();
    }
    config
}

/// Executes a command, or starts a task that does.
pub(crate) async fn execute(node: &Node, index: usize, words: &[&str]) {
    match words {
        ["callers", millis, seed] => {
            let duration = Duration::from_millis(millis.parse().unwrap());
            let seed = seed.parse().unwrap();
            tokio::spawn(callers::run_callers(node.throttler(), index, duration, seed));
        }
        ["give-up"] => {
            callers::CANCEL_ALL.notify_waiters();
            println!("given up");
        }
        ["again", request, name, niceness] => {
            let request = (*request).to_owned();
            let name = (*name).to_owned();
            let niceness = niceness.parse().unwrap();
            let throttler = node.throttler();
            tokio::spawn(async move {
                callers::retry(throttler, index, &request, &name, niceness).await
            });
        }
        ["flood", calls, keys] => {
            drop(tokio::spawn(flood(
                node.throttler(),
                calls.parse().unwrap(),
                keys.parse().unwrap(),
            )));
        }
        ["limits", count] => {
            let admin = node.admin();
            let limit = RateLimit::new(5, Duration::from_secs(1)).unwrap();
            for number in 0..count.parse::<u32>().unwrap() {
                let pattern = LimitPattern::new("others", &format!("number-{number}")).unwrap();
                admin.set_limits(pattern, Limits::from(limit)).await.unwrap();
            }
            println!("limited");
        }
        ["serve"] => {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            println!("port {}", listener.local_addr().unwrap());
            tokio::spawn(port::serve(
                ApiServices::new(node.throttler(), node.admin()),
                listener,
                std::future::pending(),
            ));
        }
        _ => panic!("unknown command: {words:?}"),
    }
}

/// Makes `calls` acquires for `keys` connections in turn. Their windows last a minute.
async fn flood(throttler: Throttler, calls: u64, keys: u64) {
    let next = Arc::new(AtomicU64::new(0));
    let until = Instant::now() + FLOOD_DURATION;
    let mut callers = JoinSet::new();
    for _ in 0..FLOOD_CONCURRENCY {
        let throttler = throttler.clone();
        let next = Arc::clone(&next);
        callers.spawn(async move {
            let mut granted = 0u64;
            let mut full = 0u64;
            let mut other = 0u64;
            while Instant::now() < until {
                let number = next.fetch_add(1, Ordering::Relaxed);
                if number >= calls {
                    break;
                }
                let limit = RateLimit::new(1000, Duration::from_secs(60)).unwrap();
                let connection =
                    Connection::new("flood", &format!("key-{}", number % keys), limit).unwrap();
                match throttler.acquire(&connection).await {
                    Ok(_) => granted += 1,
                    Err(AcquireError::BoundReached { .. }) => full += 1,
                    Err(_) => other += 1,
                }
            }
            [granted, full, other]
        });
    }
    let counts = callers.join_all().await;
    let sum = |index: usize| counts.iter().map(|counts| counts[index]).sum::<u64>();
    println!("flooded {} {} {}", sum(0), sum(1), sum(2));
}
