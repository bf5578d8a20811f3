//! The settings of a cluster, which depend on each other.
//!
//! Promises: if all nodes have the same list of addresses, two clusters cannot form from it. A name
//! may resolve to any number of nodes, so a list with names requires the number of nodes that found
//! the cluster.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::num::NonZeroUsize;

use super::{Key, Reader, SettingsProblem, rule};
use crate::config::ClusterConfig;
use crate::discovery::{PeerSource, host_and_port};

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
        let is_set = |reader: &Self, key| reader.value(key).is_some();
        let (has_listen, has_peers) = (is_set(self, Key::PeerListen), is_set(self, Key::Peers));
        let listen = self.read(Key::PeerListen, &rule::PEER_ADDRESS);
        let has_advertise = is_set(self, Key::PeerAdvertise);
        let advertise = self.read(Key::PeerAdvertise, &rule::ADVERTISED_ADDRESS);
        let peers =
            self.read(Key::Peers, &rule::PEERS).and_then(|entries| self.parse_peers(entries));
        let has_nameserver = is_set(self, Key::Nameserver);
        let nameserver = self.read(Key::Nameserver, &rule::NAME_SERVER);
        let has_expect = is_set(self, Key::Expect);
        let expect = self.read(Key::Expect, &rule::COUNT);
        let heal = self.read(Key::Heal, &rule::SWITCH);
        if !has_peers {
            let needs_peers = [
                (Key::PeerListen, has_listen),
                (Key::PeerAdvertise, has_advertise),
                (Key::Nameserver, has_nameserver),
                (Key::Expect, has_expect),
                (Key::Heal, heal == Some(true)),
            ];
            let unused = needs_peers
                .into_iter()
                .filter(|(_, is_set)| *is_set)
                .map(|(key, _)| self.source(key));
            let unused: Vec<SettingsProblem> =
                unused.map(|setting| SettingsProblem::NoPeers { setting }).collect();
            // A file that could not be read may contain the missing setting.
            if !self.problems.iter().any(SettingsProblem::hides_settings) {
                self.problems.extend(unused);
            }
            return Some(None);
        }
        if !has_listen {
            if !self.problems.iter().any(SettingsProblem::hides_settings) {
                self.problems
                    .push(SettingsProblem::NoPeerListen { peers: self.source(Key::Peers) });
            }
            return None;
        }
        let (listen, peers) = (listen?, peers?);
        let name = peers.iter().find(|peer| peer.address().is_none());
        if name.is_none() && has_nameserver {
            self.problems.push(SettingsProblem::NoNames {
                nameserver: self.source(Key::Nameserver),
                peers: self.source(Key::Peers),
            });
        }
        let expect = match name {
            Some(_) if has_expect => expect?,
            Some(name) => {
                self.problems.push(SettingsProblem::ExpectUnstated {
                    peers: self.source(Key::Peers),
                    name: name.clone(),
                });
                return None;
            }
            None if has_expect => self.check_expect(
                expect?,
                peers.len(),
                own_address_in(&peers, listen, advertise.as_deref()),
            )?,
            None => self.expect_all(
                listen,
                peers.len(),
                own_address_in(&peers, listen, advertise.as_deref()),
            )?,
        };
        let tls = None;
        Some(Some(ClusterConfig { listen, advertise, peers, nameserver, expect, tls, heal }))
    }

    /// Parses the entries of the list, each of which must occur once.
    fn parse_peers(&mut self, entries: Vec<String>) -> Option<Vec<PeerSource>> {
        let setting = self.source(Key::Peers);
        let (mut peers, mut counts) = (Vec::new(), BTreeMap::<String, usize>::new());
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
            entry,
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
                let (peer_listen, peers) = (self.source(Key::PeerListen), self.source(Key::Peers));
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
        let (setting, least) = (self.source(Key::Expect), fewest / 2 + 1);
        let expected = expect.get();
        if expected > most {
            let peers = self.source(Key::Peers);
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
