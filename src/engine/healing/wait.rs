//! The wait after which the mandate of any other cluster has ended.
//!
//! Promises: a node of the cluster that [stalls](super::STALL) does not make the wait begin again.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::{CONTACT_LASTS, Census, MARGIN, RECORDS_LAST, Report};
use crate::grant::Incarnation;
use crate::time::Timestamp;

/// What is known of the clusters that may run at addresses which are not listed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Unlisted {
    /// Each node of the former cluster has ended, or has left it.
    Ended,
    /// No node of this cluster knows of one. It stops when it finds that it is not listed.
    Unknown,
    /// It may go on for the delay, if it can't look the records up.
    MayRun,
}

/// For how long a node has seen each of the conditions that stop other clusters.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Wait<A> {
    majority: Option<Majority<A>>,
    /// Since when no listed address has been in doubt.
    unopposed_since: Option<Timestamp>,
    /// Since when no address has left the records while a stranger may have been running there.
    unlisted_since: Option<Timestamp>,
    /// The listed addresses at which a stranger may be running.
    strangers: BTreeSet<A>,
}

/// Listed nodes that have belonged to the cluster without a restart.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Majority<A> {
    since: Timestamp,
    members: BTreeMap<A, Incarnation>,
    /// The most addresses that the records have had since. The members are more than half of that.
    most_listed: usize,
}

impl<A: Ord + Clone> Wait<A> {
    pub(super) const fn new() -> Self {
        let strangers = BTreeSet::new();
        Self { majority: None, unopposed_since: None, unlisted_since: None, strangers }
    }

    /// Continues the wait, or begins it again if its condition was interrupted. `is_known` is
    /// whether the node knows which addresses are listed.
    pub(super) fn observe(&mut self, census: &Census<'_, A>, is_known: bool) {
        let now = census.now;
        let is_unopposed = census.in_doubt().all(|it| census.recent_member(it).is_some());
        self.unopposed_since =
            (is_known && is_unopposed).then(|| self.unopposed_since.unwrap_or(now));
        let has_lost_one = self.strangers.iter().any(|address| !census.is_listed(address));
        let since = self.unlisted_since.filter(|_| !has_lost_one);
        self.unlisted_since = is_known.then(|| since.unwrap_or(now));
        let strangers = census.in_doubt().filter(|address| census.last_member(address).is_none());
        self.strangers = strangers.cloned().collect();
        self.majority =
            lasting_majority(census, self.majority.take()).filter(|_| census.has_fresh_records());
    }

    pub(super) const fn has_majority(&self) -> bool {
        self.majority.is_some()
    }

    /// When the wait ends because no listed address is in doubt, if that stays so.
    pub(super) fn end_unopposed(&self, census: &Census<'_, A>, of: Unlisted) -> Option<Timestamp> {
        let since = self.unopposed_since?;
        Some(match of {
            Unlisted::Ended => since + CONTACT_LASTS + MARGIN,
            Unlisted::Unknown => self.unlisted_since? + for_unlisted_nodes(census),
            Unlisted::MayRun => since + for_unlisted_nodes(census) + census.own.healing.delay,
        })
    }

    /// When the wait ends because the cluster is the majority, if that stays so.
    pub(super) fn end_in_majority(&self, census: &Census<'_, A>) -> Option<Timestamp> {
        let Majority { since, members, most_listed } = self.majority.as_ref()?;
        let end = *since + census.longest_wait();
        // One that seems to stall may have restarted, and count for the other side.
        let answering = members.keys().filter(|address| census.report(address).is_some());
        (census.now < end || answering.count() > most_listed / 2).then_some(end)
    }
}

/// How long nodes that the records do not list may go on. They learn it up to one time to live
/// later.
fn for_unlisted_nodes<A: Ord>(census: &Census<'_, A>) -> Duration {
    census.ttl() + RECORDS_LAST + MARGIN
}

/// Continues with the nodes of `former` that still belong to the cluster, if they are a majority.
/// Otherwise begins again with all that belong to it now.
fn lasting_majority<A: Ord + Clone>(
    census: &Census<'_, A>,
    former: Option<Majority<A>>,
) -> Option<Majority<A>> {
    let member_at = |address: &A| {
        // The other side takes a node that leaves for gone.
        let stays = |report: &Report| census.is_listed(address) && !report.is_leaving;
        census.recent_member(address).filter(stays).map(|report| report.incarnation)
    };
    let listed = census.listed().count();
    if let Some(Majority { since, mut members, most_listed }) = former {
        members.retain(|address, member| member_at(address) == Some(*member));
        let most_listed = most_listed.max(listed);
        if members.len() > most_listed / 2 {
            return Some(Majority { since, members, most_listed });
        }
    }
    let members: BTreeMap<A, Incarnation> = census
        .listed()
        .filter_map(|address| Some((address.clone(), member_at(address)?)))
        .collect();
    let is_majority = census.is_majority(members.len());
    is_majority.then_some(Majority { since: census.now, members, most_listed: listed })
}
