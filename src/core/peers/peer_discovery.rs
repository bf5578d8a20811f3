//! Finds the addresses of other nodes, by discovery and from other nodes, and keeps a link to each.
//! An address is only a hint: the node there has to identify itself.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::{AbortHandle, JoinSet};

use super::Parts;
use super::examination::Lookups;
use super::healing::{HealingState, PeerRecords};
use super::link::{Link, LinkKeeper};
use super::parts::changes::Changes;
use super::parts::hints::Hints;
use super::parts::links::Links;
use super::parts::own_node::OwnNode;
use super::parts::own_status::OwnStatus;
use super::parts::quorum::QuorumWatch;
use crate::discovery::{Discovery, DiscoveryError};
use crate::engine::base::time::Timestamp;
use crate::engine::cluster::membership::FORGOTTEN_AFTER;
use crate::events;
use crate::opaque::OpaqueArc;

/// How often discovery runs: while this node has no cluster or reaches no peer, and afterwards.
pub(super) const LOOKUP_INTERVAL_SEARCHING: Duration = Duration::from_secs(1);
pub(super) const LOOKUP_INTERVAL: Duration = Duration::from_secs(5);

/// How often a node that heals looks the records up while it is a replica.
pub(super) const LOOKUP_INTERVAL_MANDATE: Duration = Duration::from_secs(2);

/// The pause before a node that heals retries a failed lookup, and how many failures in a row get
/// that short pause. The node's mandate depends on an answer within a few seconds.
const LOOKUP_RETRY_DELAY: Duration = Duration::from_millis(200);
const QUICK_RETRIES: u32 = 5;

/// The address that a node reports as its own. If its IP address is unspecified, such as `0.0.0.0`,
/// the one from which the node has called is used.
pub(super) fn reported_address(listens_at: &str, from: Option<SocketAddr>) -> Option<String> {
    match listens_at.parse::<SocketAddr>() {
        Ok(address) if address.ip().is_unspecified() => {
            Some(SocketAddr::new(from?.ip().to_canonical(), address.port()).to_string())
        }
        Ok(_) | Err(_) => (!listens_at.is_empty()).then(|| listens_at.to_owned()),
    }
}

/// Finds the other nodes by the configured names and addresses.
pub(crate) struct PeerDiscovery {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    status: Arc<OwnStatus>,
    changes: Arc<Changes>,
    quorum: Arc<QuorumWatch>,
    hints: Arc<Hints>,
    lookups: Arc<Lookups>,
    records: Arc<PeerRecords>,
    healing: Arc<HealingState>,
    link_tasks: LinkTasks,
    discovery: Discovery,
    /// The failing sources. Each is logged once, although it is queried again and again.
    logged: BTreeSet<String>,
    /// How many lookups for healing have failed in a row.
    failures: u32,
}

impl PeerDiscovery {
    pub(crate) fn new(parts: &Parts, discovery: Discovery) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            status: Arc::clone(&parts.status),
            changes: Arc::clone(&parts.changes),
            quorum: Arc::clone(&parts.quorum),
            hints: Arc::clone(&parts.hints),
            lookups: Arc::clone(&parts.lookups),
            records: Arc::clone(&parts.records),
            healing: Arc::clone(&parts.healing),
            link_tasks: LinkTasks::new(parts),
            discovery,
            logged: BTreeSet::new(),
            failures: 0,
        }
    }

    /// Discovers other nodes, pings them, and keeps sessions with those that own connections. Runs
    /// until it is dropped.
    pub(crate) async fn run(mut self) {
        loop {
            let asked_at = self.own.now();
            let (mut found, listing) = self.discovery.discover_and_list().await;
            if self.healing.status().heals {
                self.failures = if listing.is_ok() { 0 } else { self.failures.saturating_add(1) };
                self.records.record_lookup(asked_at, listing);
                // The last records count until a lookup succeeds.
                found.addresses.extend(self.records.listed_addresses());
            }
            let error = found
                .errors
                .first()
                .map(|failure| format!("{}: {}", failure.source, failure.reason));
            self.lookups.record(self.records.of_one_family(found.addresses.clone()), error);
            for DiscoveryError { source, reason } in found.errors {
                if self.logged.insert(source.to_string()) {
                    events::warn!(%source, %reason, "could not discover peers; retrying");
                }
            }
            self.link_tasks.add_found(found.addresses);
            self.link_tasks.remove_unused();
            let answered_at = self.own.now();
            let mut changed = self.changes.subscribe();
            let clock = self.own.clock();
            loop {
                self.link_tasks.add_hints();
                let due_at = answered_at + self.lookup_interval();
                // All branches only wait. A node that becomes a replica needs records sooner.
                tokio::select! {
                    () = clock.sleep_until(due_at) => break,
                    () = self.hints.added() => {}
                    _ = changed.changed() => {}
                }
            }
        }
    }

    fn lookup_interval(&self) -> Duration {
        let heals = self.healing.status().heals;
        let has_peers = self.own.is_bound() && self.links.reachable().next().is_some();
        if (1..=QUICK_RETRIES).contains(&self.failures) {
            LOOKUP_RETRY_DELAY
        } else if !has_peers || self.failures > 0 || (heals && !self.quorum.has_working_cluster()) {
            LOOKUP_INTERVAL_SEARCHING
        } else if heals && !self.status.is_observer() {
            LOOKUP_INTERVAL_MANDATE
        } else {
            LOOKUP_INTERVAL
        }
    }
}

/// Runs one task for each address that this node pings. Dropping it aborts the tasks.
pub(super) struct LinkTasks {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    hints: Arc<Hints>,
    keeper: Arc<LinkKeeper>,
    tasks: JoinSet<()>,
    addresses: BTreeMap<String, LinkTask>,
}

impl LinkTasks {
    pub(super) fn new(parts: &Parts) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            hints: Arc::clone(&parts.hints),
            keeper: Arc::new(LinkKeeper::new(parts)),
            tasks: JoinSet::new(),
            addresses: BTreeMap::new(),
        }
    }

    /// Adds the addresses that other nodes have reported.
    pub(super) fn add_hints(&mut self) {
        for address in self.hints.take() {
            self.add(address);
        }
    }

    fn add(&mut self, address: String) {
        let now = self.own.now();
        if let Some(LinkTask { seen_at, .. }) = self.addresses.get_mut(&address) {
            *seen_at = now;
            return;
        }
        let link = Arc::new(Link::new(&address, self.own.tls()));
        self.links.add(Arc::clone(&link));
        let keeper = Arc::clone(&self.keeper);
        let task = self.tasks.spawn(async move { keeper.run(&link).await });
        self.addresses.insert(address, LinkTask { task, seen_at: now });
    }

    /// Adds the discovered addresses.
    pub(super) fn add_found(&mut self, found: BTreeSet<String>) {
        for address in found {
            self.add(address);
        }
    }

    /// Removes the addresses that were not discovered for long, and where no node has answered.
    pub(super) fn remove_unused(&mut self) {
        let links = &self.links;
        let now = self.own.now();
        let answered_at = |address: &str| Some(links.at(address)?.observation()?.at);
        self.addresses.retain(|address, LinkTask { task, seen_at }| {
            let last = answered_at(address).map_or(*seen_at, |at| at.max(*seen_at));
            let is_kept = now.saturating_since(last) < FORGOTTEN_AFTER;
            if !is_kept {
                events::info!(%address, "removing an address: no node answered there for long");
                task.abort();
                let link = links.remove(address);
                debug_assert!(link.is_some(), "each task has a link");
                if let Some(link) = link {
                    link.end_session();
                }
            }
            is_kept
        });
        while self.tasks.try_join_next().is_some() {}
    }
}

/// The task of one address.
struct LinkTask {
    task: AbortHandle,
    /// When the address was last discovered or reported.
    seen_at: Timestamp,
}
