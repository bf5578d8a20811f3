//! Clients that share resources, and how long their heartbeats take.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rand::RngExt as _;
use tokio::task::JoinSet;
use tonic::transport::{Channel, Endpoint};
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::allocation_service_client::AllocationServiceClient;

use crate::cluster::Cluster;

const SIZES: [usize; 3] = [50, 500, 2_000];
const RESOURCES: usize = 10;
/// Clients send a heartbeat every 10 s.
const INTERVAL: Duration = Duration::from_secs(10);

/// What each client may use of the first resource, and how long the heartbeats took.
#[derive(Default)]
struct Heartbeats {
    rates: Vec<f64>,
    took: Vec<Duration>,
}

pub(crate) async fn measure() {
    println!(
        "\nClients that share {RESOURCES} resources on 3 nodes. How long their heartbeats take, the \
         log entries and processor time of all nodes per second, and when all shares are equal \
         after one more client has joined:"
    );
    println!(
        "{:>9}{:>10}{:>10}{:>10}{:>10}{:>9}{:>20}",
        "clients", "p50", "p99", "longest", "entries", "cores", "heartbeats to equal"
    );
    for size in SIZES {
        let cluster = Cluster::start(3, &[]).await;
        let mut channels = Vec::new();
        for node in &cluster.nodes {
            let endpoint = Endpoint::from_shared(node.url.clone()).unwrap();
            channels.push(endpoint.connect().await.unwrap());
        }
        set_limits(&channels[0]).await;
        let heartbeats = Arc::new(Mutex::new(Heartbeats::default()));
        heartbeats.lock().rates.resize(size + 1, 0.0);
        let mut clients: JoinSet<_> = (0..size)
            .map(|client| {
                let channel = channels[client % 3].clone();
                let heartbeats = Arc::clone(&heartbeats);
                let begins_in = INTERVAL.mul_f64(rand::rng().random_range(0.0..1.0));
                async move {
                    tokio::time::sleep(begins_in).await;
                    run(client, channel, heartbeats).await;
                }
            })
            .collect();
        // All have joined, and have got their shares.
        tokio::time::sleep(3 * INTERVAL).await;
        heartbeats.lock().took.clear();
        let applied = || cluster.nodes[0].metric("turnstile_last_applied_index");
        let used_before = cluster.processor_time();
        let applied_before = applied().await;
        tokio::time::sleep(2 * INTERVAL).await;
        let used =
            (cluster.processor_time() - used_before).as_secs_f64() / (2.0 * INTERVAL.as_secs_f64());
        let entries = (applied().await - applied_before) / (2.0 * INTERVAL.as_secs_f64());
        let mut took = std::mem::take(&mut heartbeats.lock().took);
        took.sort_unstable();

        let joined_at = Instant::now();
        clients.spawn(run(size, channels[0].clone(), Arc::clone(&heartbeats)));
        let are_equal = || {
            let rates = heartbeats.lock().rates.clone();
            rates.iter().all(|rate| (rate - rates[0]).abs() < rates[0] / 1e4)
        };
        while !are_equal() && joined_at.elapsed() < 9 * INTERVAL {
            tokio::time::sleep(INTERVAL / 100).await;
        }
        println!(
            "{size:>9}{:>10.1?}{:>10.1?}{:>10.1?}{entries:>10.1}{used:>9.2}{:>20.1}",
            took[took.len() / 2],
            took[took.len() * 99 / 100],
            took[took.len() - 1],
            joined_at.elapsed().as_secs_f64() / INTERVAL.as_secs_f64()
        );
    }
}

fn resource(number: usize) -> String {
    format!("resource-{number}")
}

async fn set_limits(channel: &Channel) {
    for number in 0..RESOURCES {
        let resource = v1::ResourceLimit {
            resource_id: resource(number),
            rate: 100_000.0,
            ..v1::ResourceLimit::default()
        };
        let request = v1::SetResourceLimitRequest { resource: Some(resource) };
        AllocationServiceClient::new(channel.clone()).set_resource_limit(request).await.unwrap();
    }
}

/// Registers, and sends heartbeats until it is dropped.
async fn run(number: usize, channel: Channel, heartbeats: Arc<Mutex<Heartbeats>>) {
    let mut client = AllocationServiceClient::new(channel);
    let client_id = format!("client-{number}");
    let register = v1::RegisterClientRequest { client_id: client_id.clone(), token: String::new() };
    let token = client.register_client(register).await.unwrap().into_inner().token;
    let interest = |number| v1::ResourceInterest {
        resource_id: resource(number),
        ..v1::ResourceInterest::default()
    };
    let mut resources: Vec<_> = (0..RESOURCES).map(interest).collect();
    let mut next = tokio::time::interval(INTERVAL);
    loop {
        next.tick().await;
        let began = Instant::now();
        let request = v1::HeartbeatRequest {
            client_id: client_id.clone(),
            token: token.clone(),
            resources: resources.clone(),
        };
        let allocations = client.heartbeat(request).await.unwrap().into_inner().allocations;
        for (resource, allocation) in resources.iter_mut().zip(&allocations) {
            resource.rate = allocation.rate;
            resource.burst = allocation.burst;
        }
        let mut heartbeats = heartbeats.lock();
        heartbeats.took.push(began.elapsed());
        heartbeats.rates[number] = allocations[0].rate;
    }
}
