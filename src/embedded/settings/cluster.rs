//! The settings of a cluster, which depend on each other.
//!
//! Promises: if all nodes have the same list of addresses, two clusters cannot form from it. A name
//! may resolve to any number of nodes, so a list with names requires the number of nodes that found
//! the cluster, unless the Lease chooses the founder.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::num::NonZeroUsize;

use super::table::{
    EXPECT, EXPECTED_NODE, HEAL, HEAL_DELAY, NAMESERVER, PEER_ADVERTISE, PEER_LISTEN, PEERS,
};
use super::{Reader, SettingsProblem};
use crate::config::ClusterConfig;
use crate::discovery::{PeerSource, host_and_port};
use crate::kubernetes::is_service_name;
use crate::spelling::Redacted;

/// The prefix of an entry for the pods of a Service.
const KUBERNETES: &str = "kubernetes:";

/// Whether a list of addresses includes the node that reads it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum OwnAddress {
    Listed,
    Unlisted,
    /// An entry is a name, or the node listens on all addresses of the machine. Only the network
    /// could tell.
    Unknown,
}

impl Reader {
    /// The cluster, or `Some(None)` for a node that runs alone. `None` if there are problems.
    pub(super) fn cluster(&mut self) -> Option<Option<ClusterConfig>> {
        let listen = self.read(PEER_LISTEN);
        let advertise = self.read(PEER_ADVERTISE);
        let peers = self.read(PEERS).and_then(|entries| match self.service(&entries)? {
            Some(service) => Some((Vec::new(), Some(service))),
            None => Some((self.parse_peers(entries)?, None)),
        });
        let nameserver = self.read(NAMESERVER);
        let expect = self.read(EXPECT);
        let heal = self.read(HEAL);
        let heal_delay = self.read(HEAL_DELAY);
        if !self.is_set(PEERS.key) {
            let needs_peers =
                [PEER_LISTEN.key, PEER_ADVERTISE.key, NAMESERVER.key, EXPECT.key, HEAL_DELAY.key];
            for key in needs_peers.into_iter().chain((heal == Some(true)).then_some(HEAL.key)) {
                if self.is_set(key) {
                    self.report_missing(SettingsProblem::NoPeers { setting: self.source(key) });
                }
            }
            return Some(None);
        }
        if !self.is_set(PEER_LISTEN.key) {
            self.report_missing(SettingsProblem::NoPeerListen { peers: self.source(PEERS.key) });
        }
        let listen = listen?;
        let (peers, service) = peers?;
        let name = peers.iter().find(|peer| peer.address().is_none()).map(PeerSource::to_string);
        if name.is_none() && self.is_set(NAMESERVER.key) {
            self.problems.push(SettingsProblem::NoNames {
                nameserver: self.source(NAMESERVER.key),
                peers: self.source(PEERS.key),
            });
        }
        let own = own_address_in(&peers, listen, advertise.as_deref());
        let has_lease = service.is_some() && heal != Some(false) && !self.is_set(EXPECTED_NODE.key);
        let expect = match name.or_else(|| Some(format!("{KUBERNETES}{}", service.as_ref()?))) {
            Some(_) if self.is_set(EXPECT.key) => expect?,
            Some(_) if has_lease => NonZeroUsize::MIN,
            Some(name) => {
                self.problems
                    .push(SettingsProblem::ExpectUnstated { peers: self.source(PEERS.key), name });
                return None;
            }
            None if self.is_set(EXPECT.key) => self.check_expect(expect?, peers.len(), own)?,
            None => self.expect_all(listen, peers.len(), own)?,
        };
        let mut cluster = ClusterConfig::new(listen, peers, expect);
        cluster.advertise = advertise;
        cluster.nameserver = nameserver;
        cluster.heal = heal;
        cluster.kubernetes = service;
        Some(Some(cluster.with_heal_delay(heal_delay?)))
    }

    /// The Service of Kubernetes, or `Some(None)` if no entry names one. `None` if there are
    /// problems.
    fn service(&mut self, entries: &[String]) -> Option<Option<String>> {
        // In `kubernetes:7978`, the prefix is a host name.
        let mut others = entries.iter().filter(|entry| host_and_port(entry).is_none());
        let Some(service) = others.find_map(|entry| entry.strip_prefix(KUBERNETES)) else {
            return Some(None);
        };
        if entries.len() == 1 && is_service_name(service) {
            return Some(Some(service.to_owned()));
        }
        let setting = self.source(PEERS.key);
        let value = Redacted::new(&entries.join(","));
        self.problems.push(SettingsProblem::Service { setting, value });
        None
    }

    /// Parses the entries of the list, each of which must occur once.
    fn parse_peers(&mut self, entries: Vec<String>) -> Option<Vec<PeerSource>> {
        let setting = self.source(PEERS.key);
        let mut peers = Vec::new();
        let mut counts = BTreeMap::<String, usize>::new();
        let before = self.problems.len();
        for entry in entries {
            match entry.parse() {
                Ok(peer) => {
                    // Names are case-insensitive.
                    *counts.entry(entry.to_ascii_lowercase()).or_default() += 1;
                    peers.push(peer);
                }
                Err(invalid) => {
                    self.problems.push(SettingsProblem::Peer { setting: setting.clone(), invalid })
                }
            }
        }
        let twice = counts.into_iter().filter(|(_, count)| *count > 1);
        self.problems.extend(twice.map(|(entry, count)| SettingsProblem::PeerTwice {
            setting: setting.clone(),
            entry: Redacted::new(&entry),
            count,
        }));
        (self.problems.len() == before).then_some(peers)
    }

    /// The default: all nodes must see each other.
    fn expect_all(
        &mut self,
        listen: SocketAddr,
        listed: usize,
        own: OwnAddress,
    ) -> Option<NonZeroUsize> {
        match own {
            OwnAddress::Listed => NonZeroUsize::new(listed),
            OwnAddress::Unlisted => NonZeroUsize::new(listed + 1),
            OwnAddress::Unknown => {
                let peer_listen = self.source(PEER_LISTEN.key);
                let peers = self.source(PEERS.key);
                self.problems.push(SettingsProblem::ExpectUnknown {
                    peer_listen,
                    address: listen,
                    peers,
                });
                None
            }
        }
    }

    /// Accepts a number that is more than half of all nodes and at most all of them. If it is
    /// unclear whether the list includes this node, accepts what is valid in either case.
    fn check_expect(
        &mut self,
        expect: NonZeroUsize,
        listed: usize,
        own: OwnAddress,
    ) -> Option<NonZeroUsize> {
        let (fewest, most) = match own {
            OwnAddress::Listed => (listed, listed),
            OwnAddress::Unlisted => (listed + 1, listed + 1),
            OwnAddress::Unknown => (listed, listed + 1),
        };
        let setting = self.source(EXPECT.key);
        let least = fewest / 2 + 1;
        let expected = expect.get();
        if expected > most {
            let peers = self.source(PEERS.key);
            self.problems.push(SettingsProblem::ExpectTooLarge {
                setting,
                expect: expected,
                peers,
                nodes: most,
                listed,
            });
            return None;
        }
        if expected < least {
            self.problems.push(SettingsProblem::ExpectTooSmall {
                setting,
                expect: expected,
                nodes: fewest,
                least,
            });
            return None;
        }
        Some(expect)
    }
}

/// Whether one of the addresses is that of this node: the one on which it listens, or the one that
/// it advertises.
fn own_address_in(peers: &[PeerSource], listen: SocketAddr, advertise: Option<&str>) -> OwnAddress {
    let may_be_own = |entry: &str| match entry.parse::<SocketAddr>() {
        Ok(address) => listen.ip().is_unspecified() && address.port() == listen.port(),
        // The entry is a name.
        Err(_) => host_and_port(entry).is_some_and(|(_, port)| port == listen.port()),
    };
    let mut addresses = peers.iter().filter_map(PeerSource::address);
    if addresses.clone().any(|entry| entry.parse() == Ok(listen) || advertise == Some(entry)) {
        OwnAddress::Listed
    } else if addresses.any(may_be_own) {
        OwnAddress::Unknown
    } else {
        OwnAddress::Unlisted
    }
}
