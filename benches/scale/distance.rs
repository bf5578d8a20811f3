//! Nodes with a long round trip between them.

use std::time::{Duration, Instant};

use crate::cluster::Cluster;
use crate::session::Probe;

const ROUND_TRIPS: [Duration; 4] = [
    Duration::ZERO,
    Duration::from_millis(20),
    Duration::from_millis(60),
    Duration::from_millis(150),
];
const MEASURED_FOR: Duration = Duration::from_secs(10);

pub(crate) async fn measure() {
    println!(
        "\nThree nodes with a long round trip between them. Sequential acquires at one of them \
         (target: all granted, no election):"
    );
    println!(
        "{:>10}{:>10}{:>10}{:>10}{:>10}{:>11}{:>18}",
        "round trip", "ready in", "p50", "p99", "longest", "elections", "leader killed"
    );
    for round_trip in ROUND_TRIPS {
        let began = Instant::now();
        let mut cluster = Cluster::with_delay(round_trip / 2).await;
        let ready_in = began.elapsed();
        let elections = cluster.total("turnstile_elections_total").await;
        let probe = Probe::start(&cluster.nodes[1].url).await;
        tokio::time::sleep(MEASURED_FOR).await;
        let waits = probe.stop().await;
        let elections = cluster.total("turnstile_elections_total").await - elections;
        let failover = failover_wait(&mut cluster).await;
        println!(
            "{round_trip:>10.0?}{ready_in:>10.1?}{:>10.1?}{:>10.1?}{:>10.1?}{elections:>11}\
             {failover:>18.1?}",
            waits.p50(),
            waits.p99(),
            waits.longest(),
        );
    }
}

/// The longest wait of a client at another node when the leader is killed.
async fn failover_wait(cluster: &mut Cluster) -> Duration {
    let mut leader = 0;
    while cluster.nodes[leader].metric("turnstile_is_leader").await < 1.0 {
        leader = (leader + 1) % cluster.nodes.len();
    }
    let probe = Probe::start(&cluster.nodes[(leader + 1) % 3].url).await;
    drop(cluster.nodes.remove(leader));
    tokio::time::sleep(MEASURED_FOR).await;
    probe.stop().await.longest()
}
