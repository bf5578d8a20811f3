//! Hundreds of observers, which are nodes without a log. Each is simulated by a client that sends
//! the pings of such a node.

use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tonic::transport::{Channel, Endpoint};
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::peer_service_client::PeerServiceClient;

use crate::cluster::Cluster;
use crate::session::Probe;

const SIZES: [u64; 3] = [5, 50, 500];
/// How often an observer pings each replica.
const PING_INTERVAL: Duration = Duration::from_millis(500);
const MEASURED_FOR: Duration = Duration::from_secs(5);

pub(crate) async fn measure() {
    println!("\nObservers of three replicas. Each replica is restarted once. Acquires meanwhile:");
    println!(
        "{:>9}{:>16}{:>10}{:>10}{:>18}",
        "nodes", "cores/replica", "p99", "longest", "slowest restart"
    );
    for size in SIZES {
        let mut cluster = Cluster::start(3, &[]).await;
        let mut observers = JoinSet::new();
        for node in 0..size {
            cluster.peers.iter().for_each(|replica| {
                drop(observers.spawn(observe(replica.clone(), 1_000_000 + node)))
            });
        }
        tokio::time::sleep(MEASURED_FOR).await;
        let before = cluster.processor_time();
        let probe = Probe::start(&cluster.nodes[1].url).await;
        tokio::time::sleep(MEASURED_FOR).await;
        let cores =
            (cluster.processor_time() - before).as_secs_f64() / MEASURED_FOR.as_secs_f64() / 3.0;
        let waits = probe.stop().await;
        let mut slowest_restart = Duration::ZERO;
        for index in 0..3 {
            let began = Instant::now();
            cluster.restart(index).await;
            slowest_restart = slowest_restart.max(began.elapsed());
        }
        println!(
            "{size:>9}{cores:>16.3}{:>10.1?}{:>10.1?}{slowest_restart:>18.1?}",
            waits.p99(),
            waits.longest()
        );
    }
}

/// Pings a replica repeatedly, as an observer of its cluster does.
async fn observe(replica: String, node: u64) {
    let endpoint = Endpoint::from_shared(format!("http://{replica}")).unwrap();
    let mut client = PeerServiceClient::new(endpoint.connect_lazy());
    let mut sender =
        v1::Sender { protocol: 1, cluster: vec![0; 16], node, run: 1, ..v1::Sender::default() };
    loop {
        if let Some(reply) = ping(&mut client, &sender).await {
            sender.cluster = reply.cluster;
            sender.is_bound = true;
        }
        tokio::time::sleep(PING_INTERVAL).await;
    }
}

async fn ping(client: &mut PeerServiceClient<Channel>, sender: &v1::Sender) -> Option<v1::Sender> {
    let request = v1::GreetRequest { sender: Some(sender.clone()), ..v1::GreetRequest::default() };
    client.greet(request).await.ok()?.into_inner().sender
}
