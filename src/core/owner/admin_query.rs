//! Queries by operators about a node's connections and the limit policies.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::future::join_all;
use ractor::ActorRef;
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

use super::activity::ActivityReport;
use super::allocations::{AllocationQuery, AllocationReply};
use super::idle::{Found, LedgerSearch};
use super::scan::REPLY_TIMEOUT;
use super::survey::{Listing, Position, Survey, Surveyor};
use super::{Message, OwnersHandle};
use crate::clock::{self, Clock};
use crate::consensus::exits::Exit;
use crate::consensus::state_machine::LedgerReader;
use crate::consensus::timeline::Timeline;
use crate::engine::accounting::allocation::ResourceSettings;
use crate::engine::accounting::ledger::{
    ColdStart, ExportPage, ExportRequest, FilesStatus, Fingerprint, ListedPolicy, Reach,
};
use crate::engine::accounting::limiter::Limiter;
use crate::engine::base::format::Since;
use crate::engine::base::time::LedgerTime;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::scheduling::shard::{ConnectionReport, HolderReport, QueuePage, QueueReport};

/// A query that each node answers for itself.
///
/// The codec identifies variants by position, so new variants must be added at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AdminQuery {
    /// The busiest connections of the node, at most this many.
    Busiest(usize),
    /// The state of one connection that the node owns.
    Connection(ConnectionKey),
    /// Lists the policies of one platform or of all platforms, in order, at most this many. If a
    /// pattern is given, the list starts after that pattern.
    Policies(Option<String>, Option<LimitPattern>, usize),
    /// The policy that applies to this connection.
    EffectiveLimits(ConnectionKey),
    /// Clients that share this node's connections.
    Allocation(AllocationQuery),
    /// The connections with settings for sharing.
    Resources,
    /// Whether the ledger has this version of the settings file.
    #[serde(serialize_with = "Since::<10>::variant", deserialize_with = "Since::<10>::deserialize")]
    Files(Fingerprint),
    /// A page of an export.
    #[serde(serialize_with = "Since::<10>::variant", deserialize_with = "Since::<10>::deserialize")]
    Export(ExportRequest),
    /// A page of the waiters of one connection that the node owns. The content is never `None`. It
    /// is optional only because the content of a new variant needs a default.
    #[serde(serialize_with = "Since::<13>::variant", deserialize_with = "Since::<13>::deserialize")]
    Queue(Option<(ConnectionKey, QueuePage)>),
    /// The totals of the node, and a page of its connections.
    #[serde(serialize_with = "Since::<13>::variant", deserialize_with = "Since::<13>::deserialize")]
    Survey(Listing),
    /// The number of requests that wait at the node.
    #[serde(serialize_with = "Since::<13>::variant", deserialize_with = "Since::<13>::deserialize")]
    Waiters(()),
    /// The connections that the policy of a pattern reaches. The pattern is never `None`.
    #[serde(serialize_with = "Since::<15>::variant", deserialize_with = "Since::<15>::deserialize")]
    Reach(Option<LimitPattern>),
    /// The calls that hold concurrency slots of a connection or scope that the node owns. The key
    /// is never `None`.
    #[serde(serialize_with = "Since::<16>::variant", deserialize_with = "Since::<16>::deserialize")]
    Holders(Option<ConnectionKey>),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AdminReply {
    Connections(Vec<ConnectionReport>),
    Policies(Vec<ListedPolicy>),
    Allocation(AllocationReply),
    Resources(Vec<(ConnectionKey, ResourceSettings)>),
    #[serde(serialize_with = "Since::<10>::variant", deserialize_with = "Since::<10>::deserialize")]
    Files(FilesStatus),
    #[serde(serialize_with = "Since::<10>::variant", deserialize_with = "Since::<10>::deserialize")]
    Export(ExportPage),
    /// `None` if the shard did not reply.
    #[serde(serialize_with = "Since::<13>::variant", deserialize_with = "Since::<13>::deserialize")]
    Queue(Option<QueueReport>),
    #[serde(serialize_with = "Since::<13>::variant", deserialize_with = "Since::<13>::deserialize")]
    Survey(Box<Survey>),
    #[serde(serialize_with = "Since::<13>::variant", deserialize_with = "Since::<13>::deserialize")]
    Waiters(usize),
    #[serde(serialize_with = "Since::<15>::variant", deserialize_with = "Since::<15>::deserialize")]
    Reach(Option<Reach>),
    /// `None` if the shard did not reply.
    #[serde(serialize_with = "Since::<16>::variant", deserialize_with = "Since::<16>::deserialize")]
    Holders(Option<Vec<HolderReport>>),
}

/// Answers the queries from the node's owners and ledger.
#[derive(Debug, Clone)]
pub(crate) struct AdminResponder {
    owners: OwnersHandle,
    ledger: LedgerReader,
    search: LedgerSearch,
    timeline: Timeline,
    clock: Clock,
}

/// The reports on connections that only the ledger has.
struct IdleConnections {
    reports: BTreeMap<ConnectionKey, ConnectionReport>,
    /// False if matching connections may be missing.
    is_complete: bool,
}

impl AdminResponder {
    pub(crate) fn new(
        owners: OwnersHandle,
        ledger: LedgerReader,
        timeline: Timeline,
        clock: Clock,
    ) -> Self {
        let search = LedgerSearch::new(owners.node, ledger.clone(), clock);
        Self { owners, ledger, search, timeline, clock }
    }

    /// The nodes that have left the ring, the latest first.
    pub(crate) fn exits(&self) -> Vec<Exit> {
        self.timeline.exits().all()
    }

    /// Answers a query. Connections of shards that crash or do not reply in time are left out.
    ///
    /// Boxed, so that it is compiled only once.
    pub(crate) fn answer(&self, query: AdminQuery) -> BoxFuture<'_, AdminReply> {
        Box::pin(async move {
            match query {
                AdminQuery::Busiest(top) => AdminReply::Connections(self.busiest(top).await),
                AdminQuery::Connection(key) => {
                    let clients = self.owners.allocations().shares(&key);
                    let report = self.inspect(key).await;
                    let report = report.map(|mut report| {
                        report.clients.count = clients.count;
                        report.clients.largest = clients.largest;
                        report
                    });
                    AdminReply::Connections(report.into_iter().collect())
                }
                AdminQuery::Policies(platform, after, at_most) => {
                    let policies = self.ledger.policies();
                    let policies = policies.borrow();
                    let has_platform = |pattern: &LimitPattern| {
                        platform.as_ref().is_none_or(|platform| pattern.platform() == platform)
                    };
                    let is_after =
                        |pattern: &LimitPattern| after.as_ref().is_none_or(|after| pattern > after);
                    let found = policies
                        .iter()
                        .filter(|(pattern, _)| has_platform(pattern) && is_after(pattern));
                    AdminReply::Policies(
                        found
                            .take(at_most)
                            .map(|(pattern, policy)| ListedPolicy(pattern.clone(), policy.clone()))
                            .collect(),
                    )
                }
                AdminQuery::Allocation(query) => {
                    AdminReply::Allocation(self.owners.allocations().answer(query).await)
                }
                AdminQuery::Resources => {
                    let policies = self.ledger.policies();
                    let policies = policies.borrow();
                    let resources =
                        policies.resources().map(|(key, settings)| (key.clone(), settings));
                    AdminReply::Resources(resources.collect())
                }
                AdminQuery::Files(fingerprint) => {
                    AdminReply::Files(self.ledger.files_status(fingerprint))
                }
                AdminQuery::Export(request) => {
                    AdminReply::Export(self.ledger.copy().export(&request))
                }
                AdminQuery::Queue(Some((key, page))) => {
                    AdminReply::Queue(self.queue(key, page).await)
                }
                AdminQuery::Reach(pattern) => {
                    let ledger = self.ledger.copy();
                    let visiting =
                        tokio::task::spawn_blocking(move || Some(ledger.reach(&pattern?)));
                    AdminReply::Reach(visiting.await.ok().flatten())
                }
                AdminQuery::Holders(Some(key)) => {
                    let list = |reply| Message::ListHolders(key.clone(), reply);
                    AdminReply::Holders(self.ask_owner(&key, list).await)
                }
                AdminQuery::Holders(None) => AdminReply::Holders(None),
                AdminQuery::Queue(None) => AdminReply::Queue(None),
                AdminQuery::Survey(listing) => {
                    AdminReply::Survey(Box::new(self.survey(listing).await))
                }
                AdminQuery::Waiters(()) => {
                    let report = clock::timeout(REPLY_TIMEOUT, self.owners.report()).await;
                    AdminReply::Waiters(report.unwrap_or_default().waiters)
                }
                AdminQuery::EffectiveLimits(key) => {
                    let policies = self.ledger.policies();
                    let policy = policies
                        .borrow()
                        .effective_policy(&key)
                        .map(|(pattern, policy)| ListedPolicy(pattern.clone(), policy.clone()));
                    AdminReply::Policies(policy.into_iter().collect())
                }
            }
        })
    }

    async fn busiest(&self, top: usize) -> Vec<ConnectionReport> {
        let (keys, idle) = tokio::join!(self.owners.busiest(top), self.idle(""));
        let mut paused = idle.reports;
        // Query the connections concurrently, so that the total time does not grow with their
        // number.
        let reports = join_all(keys.iter().map(|key| self.loaded_report(key))).await;
        let mut found: Vec<_> = reports.into_iter().flatten().flatten().collect();
        // A connection may have come into memory meanwhile.
        paused.retain(|key, _| found.iter().all(|report| report.key != *key));
        found.extend(paused.into_values());
        found.sort_by_cached_key(ConnectionReport::rank);
        found.truncate(top);
        found
    }

    /// Returns the connections that are not in memory and match `search`, or the paused connections
    /// if `search` is empty.
    async fn idle(&self, search: &str) -> IdleConnections {
        let Found { mut keys, is_complete } = self.search.find(search).await;
        for shard in self.owners.all() {
            if !keys.is_empty() {
                let kept = ask(&shard, move |reply| Message::KeepIdle(keys, reply)).await;
                let Some(kept) = kept else {
                    return IdleConnections { reports: BTreeMap::new(), is_complete: false };
                };
                keys = kept;
            }
        }
        // The scan may be some seconds old.
        let (now, _) = self.ledger.newest_stamp();
        let ring = Arc::clone(&self.ledger.ring().borrow());
        let report_on = |key: ConnectionKey| {
            ring.owner(&key).filter(|owner| owner.node == self.owners.node)?;
            let limiter = self.resting_limiter(&key, now)?;
            let report = ConnectionReport::resting(key.clone(), &limiter, now);
            (report.pause.is_some() || !search.is_empty()).then_some((key, report))
        };
        IdleConnections { reports: keys.into_iter().filter_map(report_on).collect(), is_complete }
    }

    /// Returns the state of a connection. A connection that is not in memory may still be in the
    /// ledger, for example while paused.
    async fn inspect(&self, key: ConnectionKey) -> Option<ConnectionReport> {
        // The connection may have just moved to another node. The ledger still knows it.
        let loaded = self.loaded_report(&key).await.flatten();
        let (now, _) = self.ledger.newest_stamp();
        loaded.or_else(|| {
            let limiter = self.resting_limiter(&key, now)?;
            Some(ConnectionReport::resting(key.clone(), &limiter, now))
        })
    }

    /// The limiter that the next request would meet. The ledger itself applies a new policy only
    /// with the next charge.
    fn resting_limiter(&self, key: &ConnectionKey, now: LedgerTime) -> Option<Limiter> {
        let (limiter, _) = self.ledger.limiter(key);
        let mut limiter = limiter.ok()?;
        let policies = Arc::clone(&self.ledger.policies().borrow());
        if let Some((_, policy)) = policies.effective_policy(key) {
            limiter.apply_policy(policy, now);
            if let Some(calendar) = policies.calendar() {
                limiter.follow(calendar);
            }
        }
        Some(limiter)
    }

    /// The state of a connection if it is in memory. The outer `None` means that its owner did not
    /// reply.
    async fn loaded_report(&self, key: &ConnectionKey) -> Option<Option<ConnectionReport>> {
        self.ask_owner(key, |reply| Message::Inspect(key.clone(), reply)).await
    }

    /// A page of a connection's queue. `None` if its owner did not reply.
    async fn queue(&self, key: ConnectionKey, page: QueuePage) -> Option<QueueReport> {
        let loaded =
            self.ask_owner(&key, |reply| Message::ListQueue(key.clone(), page, reply)).await?;
        let report = loaded.unwrap_or_else(|| {
            let (now, _) = self.ledger.newest_stamp();
            let limiter = self.resting_limiter(&key, now);
            QueueReport::resting(&limiter.unwrap_or_default(), now, self.ledger.cold_start())
        });
        Some(report)
    }

    async fn survey(&self, listing: Listing) -> Survey {
        let now = self.clock.now();
        let totals = Default::default();
        let first = Default::default();
        let surveyor =
            Surveyor { listing: listing.clone(), now, totals, first, name: Default::default() };
        let in_memory = self.owners.scan(surveyor, |request| Message::Survey(Box::new(request)));
        let in_ledger = async {
            if listing.count == 0 {
                IdleConnections { reports: BTreeMap::new(), is_complete: true }
            } else {
                self.idle(&listing.search).await
            }
        };
        let (mut surveyor, mut idle) = tokio::join!(in_memory, in_ledger);
        for (key, report) in &idle.reports {
            surveyor.list(key, 0, Duration::ZERO, report.fullness());
        }
        let Surveyor { totals, first, .. } = surveyor;
        let reports = join_all(first.iter().map(|(_, key)| self.loaded_report(key))).await;
        let with_report = |(position, loaded): (Position, Option<Option<ConnectionReport>>)| {
            let (_, key) = &position;
            let report = loaded.flatten().or_else(|| idle.reports.remove(key))?;
            Some((position, report))
        };
        let listed: Vec<_> = first.into_iter().zip(reports).filter_map(with_report).collect();
        let mut activity = ActivityReport::default();
        for shard in self.owners.all() {
            activity.add(&ask(&shard, Message::ReportActivity).await.unwrap_or_default());
        }
        // Ledger time advances only with entries, and an idle cluster writes none.
        let (stamp, applied_at) = self.ledger.newest_stamp();
        let ends_at = self.ledger.cold_start().map(ColdStart::matters_until).unwrap_or_default();
        let cold_start_left = ends_at.saturating_since(stamp + now.saturating_since(applied_at));
        let events = self.timeline.events();
        let exits = self.exits();
        let lacks_idle = !idle.is_complete;
        Survey { totals, listed, activity, events, cold_start_left, exits, lacks_idle }
    }

    async fn ask_owner<T>(
        &self,
        key: &ConnectionKey,
        message: impl FnOnce(oneshot::Sender<T>) -> Message,
    ) -> Option<T> {
        let owner = self.ledger.ring().borrow().owner(key)?;
        ask(&self.owners.shard(owner)?, message).await
    }
}

/// Returns the answer of a shard, unless it has crashed or does not reply in time.
async fn ask<T>(
    shard: &ActorRef<Message>,
    message: impl FnOnce(oneshot::Sender<T>) -> Message,
) -> Option<T> {
    let (reply, answer) = oneshot::channel();
    drop(shard.cast(message(reply)));
    clock::timeout(REPLY_TIMEOUT, answer).await.ok()?.ok()
}
