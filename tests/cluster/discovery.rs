//! Peer discovery through DNS, with a name server that the test controls.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::time::{Duration, Instant};

use turnstile_core::discovery::{DiscoveredPeers, Discovery, DiscoveryError, PeerSource};

use crate::name_server::{NameServer, Record, address_records, service_record};
use crate::support::check_time;

fn source(text: &str) -> PeerSource {
    text.parse().unwrap()
}

fn discovery(server: &NameServer, sources: &[&str]) -> Discovery {
    Discovery::new(sources.iter().copied().map(source).collect(), Some(server.address()))
}

/// Runs discovery in a task, as a node does.
async fn discover(server: &NameServer, sources: &[&str]) -> DiscoveredPeers {
    let discovery = discovery(server, sources);
    tokio::spawn(async move { discovery.discover().await }).await.unwrap()
}

fn addresses(texts: &[&str]) -> BTreeSet<String> {
    texts.iter().copied().map(str::to_owned).collect()
}

fn error(text: &str, reason: &str) -> DiscoveryError {
    DiscoveryError { source: source(text), reason: reason.to_owned() }
}

#[tokio::test]
async fn a_name_resolves_to_all_its_ipv4_and_ipv6_addresses() {
    let server = NameServer::start(60).unwrap();
    server.set_records(
        "workers.example",
        address_records(&["10.0.0.1", "10.0.0.2", "fd00::1", "fd00::2"]),
    );
    server.set_records("one", address_records(&["fd00::3"]));
    let found = discover(&server, &["dns:workers.example:7978", "dns:one.:1"]).await;
    let expected = addresses(&[
        "10.0.0.1:7978",
        "10.0.0.2:7978",
        "[fd00::1]:7978",
        "[fd00::2]:7978",
        "[fd00::3]:1",
    ]);
    assert_eq!(found, DiscoveredPeers { addresses: expected, errors: Vec::new() });
}

#[tokio::test]
async fn a_service_resolves_to_all_its_targets_with_their_ports() {
    let server = NameServer::start(60).unwrap();
    server.set_records(
        "_turnstile._tcp.example",
        [
            service_record("a.example", 7978),
            service_record("b.example", 7979),
            service_record("b.example", 7980),
        ],
    );
    server.set_records("a.example", address_records(&["10.0.0.1", "fd00::1"]));
    server.set_records("b.example", address_records(&["10.0.0.2"]));
    let found = discover(&server, &["srv:_turnstile._tcp.example"]).await;
    let expected =
        addresses(&["10.0.0.1:7978", "[fd00::1]:7978", "10.0.0.2:7979", "10.0.0.2:7980"]);
    assert_eq!(found, DiscoveredPeers { addresses: expected, errors: Vec::new() });
}

#[tokio::test]
async fn a_missing_name_is_reported_and_other_sources_are_still_used() {
    let server = NameServer::start(60).unwrap();
    server.set_records("workers.example", address_records(&["10.0.0.1"]));
    server.set_records(
        "services.example",
        [service_record("gone.example", 1), service_record("workers.example", 2)],
    );
    let sources = [
        "node-1:7978",
        "dns:gone.example:1",
        "srv:gone.example",
        "srv:workers.example",
        "srv:services.example",
    ];
    let found = discover(
        &server,
        &[sources.as_slice(), &["dns:services.example:1", "dns:workers.example:3"]].concat(),
    )
    .await;
    let errors = [
        error("dns:gone.example:1", "the name does not exist"),
        error("srv:gone.example", "the name does not exist"),
        error("srv:workers.example", "the name has no SRV records"),
        error("srv:services.example", "its target gone.example.: the name does not exist"),
        error("dns:services.example:1", "the name has no addresses"),
    ];
    let expected = addresses(&["node-1:7978", "10.0.0.1:2", "10.0.0.1:3"]);
    assert_eq!(found, DiscoveredPeers { addresses: expected, errors: errors.into() });
}

#[tokio::test]
async fn a_silent_name_server_delays_discovery_by_at_most_four_seconds() {
    let server = NameServer::start(60).unwrap();
    server.set_records("workers.example", address_records(&["10.0.0.1"]));
    server.set_records(
        "services.example",
        [service_record("silent.example", 1), service_record("workers.example", 2)],
    );
    server.stop_answering("silent.example");
    let began = Instant::now();
    let sources = [
        "node-1:7978",
        "dns:silent.example:1",
        "srv:silent.example",
        "srv:services.example",
        "dns:workers.example:3",
    ];
    let found = discover(&server, &sources).await;
    let silent = "no name server answered within 2s";
    let errors = [
        error("dns:silent.example:1", silent),
        error("srv:silent.example", silent),
        error("srv:services.example", &format!("its target silent.example.: {silent}")),
    ];
    let expected = addresses(&["node-1:7978", "10.0.0.1:2", "10.0.0.1:3"]);
    assert_eq!(found, DiscoveredPeers { addresses: expected, errors: errors.into() });
    check_time("the discovery", began.elapsed(), Duration::from_secs(5));
}

#[tokio::test]
async fn ipv4_addresses_are_found_without_a_reply_about_ipv6() {
    let server = NameServer::start(60).unwrap();
    server.set_records(
        "workers.example",
        address_records(&["10.0.0.1"]).into_iter().chain([Record::SilentForIpv6]),
    );
    let found = discover(&server, &["dns:workers.example:1"]).await;
    assert_eq!(
        found,
        DiscoveredPeers { addresses: addresses(&["10.0.0.1:1"]), errors: Vec::new() }
    );
}

#[tokio::test]
async fn discovery_ignores_the_time_to_live_of_records() {
    let server = NameServer::start(60).unwrap();
    let discovery = discovery(&server, &["dns:workers.example:1"]);
    assert_eq!(
        discovery.discover().await.errors,
        [error("dns:workers.example:1", "the name does not exist")]
    );
    server.set_records("workers.example", address_records(&["10.0.0.1", "10.0.0.2"]));
    assert_eq!(discovery.discover().await.addresses, addresses(&["10.0.0.1:1", "10.0.0.2:1"]));
    server.set_records("workers.example", address_records(&["10.0.0.2", "10.0.0.3"]));
    assert_eq!(discovery.discover().await.addresses, addresses(&["10.0.0.2:1", "10.0.0.3:1"]));
}

#[tokio::test]
async fn too_many_addresses_are_reduced_to_the_same_selection_each_time() {
    let server = NameServer::start(60).unwrap();
    let names: Vec<String> = (0..20).map(|index| format!("node-{index}.example")).collect();
    for (third, name) in (0..).zip(&names) {
        server.set_records(
            name,
            (0..20).map(|last| Record::Address(IpAddr::V4(Ipv4Addr::new(10, 0, third, last)))),
        );
    }
    let services =
        |names: &[String]| names.iter().map(|name| service_record(name, 1)).collect::<Vec<_>>();
    server.set_records("workers.example", services(&names));
    let found = discover(&server, &["srv:workers.example"]).await;
    assert_eq!(found.addresses.len(), 256);
    assert_eq!(
        found.errors,
        [error("srv:workers.example", "it has 400 addresses, of which 256 are used")]
    );
    let in_another_order: Vec<String> = names.into_iter().rev().collect();
    server.set_records("workers.example", services(&in_another_order));
    assert_eq!(discover(&server, &["srv:workers.example"]).await, found);
}

#[tokio::test]
async fn configured_addresses_are_used_without_dns_queries() {
    let unused_server = UdpSocket::bind("127.0.0.1:0").unwrap();
    let configured = ["10.0.0.1:7978", "Node-1:7978", "[::1]:7978"];
    let found =
        Discovery::new(configured.map(source).into(), Some(unused_server.local_addr().unwrap()))
            .discover()
            .await;
    assert_eq!(found, DiscoveredPeers { addresses: addresses(&configured), errors: Vec::new() });
    unused_server.set_nonblocking(true).unwrap();
    assert!(unused_server.recv(&mut [0; 512]).is_err());
}
