//! Founding: nodes without a cluster form exactly one.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::path::Path;
use std::time::Duration;

use turnstile::discovery::PeerSource;
use turnstile::{Node, NodeConfig};

use crate::name_server::{NameServer, address_records};
use crate::nodes::{config, connection, shut_down};
use crate::support::{eventually, free_addresses, short_or_long, soon, temporary_directory};

/// The node at `addresses[index]`. Its peers are those at the indices `known`, and it waits for
/// `expect` nodes before it founds a cluster.
fn config_with_peers(
    home: &Path,
    addresses: &[SocketAddr],
    index: usize,
    known: &[usize],
    expect: usize,
) -> NodeConfig {
    let mut config = config(home, addresses, index);
    if let Some(cluster) = &mut config.cluster {
        cluster.peers =
            known.iter().map(|known| PeerSource::Address(addresses[*known].to_string())).collect();
        cluster.expect = NonZeroUsize::new(expect).unwrap();
    }
    config
}

async fn cluster_ids(nodes: &[Node]) -> BTreeSet<String> {
    let mut clusters = BTreeSet::new();
    for node in nodes {
        clusters.insert(node.admin().status().await.cluster);
    }
    clusters
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_start_together_form_one_cluster() {
    let runs = std::env::var("TURNSTILE_TEST_RUNS")
        .map_or(short_or_long(1, 3), |runs| runs.parse().expect("a number"));
    for run in 0..runs {
        let home = temporary_directory();
        let addresses = free_addresses(5);
        let starts = (0..5).map(|index| {
            let config = config_with_peers(home.path(), &addresses, index, &[0, 1, 2, 3, 4], 3);
            tokio::spawn(async move {
                tokio::time::sleep(Duration::from_millis(rand::random_range(0..100))).await;
                Node::start(config).await
            })
        });
        let mut nodes = Vec::new();
        for start in starts.collect::<Vec<_>>() {
            nodes.push(soon(start).await.unwrap().unwrap());
        }
        assert_eq!(cluster_ids(&nodes).await.len(), 1, "run {run}");
        shut_down(nodes).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_each_know_only_one_other_form_one_cluster() {
    let home = temporary_directory();
    let addresses = free_addresses(4);
    // Each node knows only the previous one.
    let mut starts = Vec::new();
    for index in 0..4usize {
        let config =
            config_with_peers(home.path(), &addresses, index, &[index.saturating_sub(1)], 3);
        starts.push(tokio::spawn(Node::start(config)));
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let mut nodes = Vec::new();
    for start in starts {
        nodes.push(soon(start).await.unwrap().unwrap());
    }
    assert_eq!(cluster_ids(&nodes).await.len(), 1);
    shut_down(nodes).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_is_listed_under_five_names_is_one_peer() {
    let home = temporary_directory();
    let addresses = free_addresses(2);
    let mut second = config_with_peers(home.path(), &addresses, 1, &[1], 2);
    let hosts = ["127.0.0.1", "localhost", "LOCALHOST", "127.1", "[::ffff:127.0.0.1]"];
    let names =
        hosts.map(|host| format!("{host}:{}", addresses[0].port()).parse::<PeerSource>().unwrap());
    second.cluster.as_mut().unwrap().peers.extend(names);
    let first = tokio::spawn(Node::start(config_with_peers(home.path(), &addresses, 0, &[0], 2)));
    let second = soon(Node::start(second)).await.unwrap();
    let first = soon(first).await.unwrap().unwrap();
    // Each name is pinged separately, so this takes a while.
    eventually("all names are one peer", async || {
        let peers = second.admin().status().await.peers;
        matches!(peers.as_slice(), [peer] if peer.node == Some(first.id()))
    })
    .await;
    drop(
        soon(second.throttler().acquire(&connection(
            "named five times",
            1,
            Duration::from_secs(1),
        )))
        .await
        .unwrap(),
    );
    shut_down(vec![first, second]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_majority_of_a_partition_forms_a_cluster() {
    let home = temporary_directory();
    let addresses = free_addresses(5);
    let few: Vec<_> = (0..2)
        .map(|index| {
            tokio::spawn(Node::start(config_with_peers(home.path(), &addresses, index, &[0, 1], 3)))
        })
        .collect();
    let many = (2..5).map(|index| {
        tokio::spawn(Node::start(config_with_peers(home.path(), &addresses, index, &[2, 3, 4], 3)))
    });
    let mut nodes = Vec::new();
    for start in many.collect::<Vec<_>>() {
        nodes.push(soon(start).await.unwrap().unwrap());
    }
    drop(
        soon(nodes[0].throttler().acquire(&connection("half", 1, Duration::from_secs(1))))
            .await
            .unwrap(),
    );
    assert!(few.iter().all(|start| !start.is_finished()), "two of five nodes formed a cluster");
    few.iter().for_each(tokio::task::JoinHandle::abort);
    shut_down(nodes).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_know_only_a_dns_name_find_each_other() {
    let home = temporary_directory();
    let server = NameServer::start(60).unwrap();
    let port = free_addresses(1)[0].port();
    let hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4"];
    let addresses: Vec<SocketAddr> =
        hosts.iter().map(|host| SocketAddr::new(host.parse().unwrap(), port)).collect();
    let named = |index: usize| {
        let mut config = config(home.path(), &addresses, index);
        if let Some(cluster) = &mut config.cluster {
            cluster.peers = vec![format!("dns:workers.example:{port}").parse().unwrap()];
            cluster.nameserver = Some(server.address());
            cluster.expect = NonZeroUsize::new(3).unwrap();
        }
        config
    };
    // The name does not exist at first. Then it resolves to two of the three nodes at a time.
    let starts: Vec<_> = (0..3).map(|index| tokio::spawn(Node::start(named(index)))).collect();
    server.set_records("workers.example", address_records(&hosts[..2]));
    server.set_records("workers.example", address_records(&hosts[1..3]));
    let mut nodes = Vec::new();
    for start in starts {
        nodes.push(soon(start).await.unwrap().unwrap());
    }
    // The name now resolves to a single node, which is not the one that joins.
    server.set_records("workers.example", address_records(&hosts[..1]));
    nodes.push(soon(Node::start(named(3))).await.unwrap());
    assert_eq!(cluster_ids(&nodes).await.len(), 1);
    drop(
        soon(nodes[3].throttler().acquire(&connection("named", 1, Duration::from_secs(1))))
            .await
            .unwrap(),
    );
    shut_down(nodes).await;
}
