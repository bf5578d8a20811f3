//! Times the wait after which the mandate of every other cluster must have expired.
//!
//! Two conditions keep other clusters from renewing: this cluster has a majority of the listed
//! nodes, or is *unopposed*, which means that no listed address is suspected. Each condition has a
//! timer, which restarts when the condition is interrupted.
//!
//! A majority alone does not stop the holder of the Kubernetes Lease, which may not see the
//! records. The holder must also miss a node that it knows.
//!
//! Promises: a member that [stalls briefly](super::MAX_STALL) does not restart the wait.

use std::collections::BTreeMap;
use std::time::Duration;

use super::{MARGIN, PING_VALIDITY, PeerView, RECORDS_VALIDITY, Report};
use crate::base::time::Timestamp;
use crate::model::grant::Incarnation;

/// What is known of the clusters that may run at addresses which are not listed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Unlisted {
    /// Every node of the previous cluster has ended, or has left that cluster.
    Ended,
    /// Kubernetes lists each pod until its end, so only a pod that was deleted by force can run.
    /// Its node stops as soon as the API server reports the deletion.
    DeletedByForce,
    /// A previous cluster may be running, and keeps granting for the delay if lookups fail.
    MayRun,
}

/// For how long a node has seen each of the conditions that stop other clusters.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Wait<A> {
    majority: Option<Majority<A>>,
    /// Since when no listed address has been suspected, apart from briefly stalled members.
    unopposed_since: Option<Timestamp>,
    /// Since when [`PeerView::awaits_old_pods`] has been false.
    stops_holder_since: Option<Timestamp>,
}

/// Listed nodes that have belonged to the cluster without a restart.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Majority<A> {
    since: Timestamp,
    members: BTreeMap<A, Incarnation>,
    /// The largest size of the records during the wait. `members` must exceed half of this size.
    most_listed: usize,
}

impl<A: Ord + Clone> Wait<A> {
    pub(super) const fn new() -> Self {
        Self { majority: None, unopposed_since: None, stops_holder_since: None }
    }

    /// Restarts each timer whose condition was interrupted.
    pub(super) fn observe(&mut self, view: &PeerView<'_, A>) {
        let now = view.now;
        let is_unopposed = view.has_fresh_records()
            && view.suspected().all(|address| view.recent_member(address).is_some());
        self.unopposed_since = is_unopposed.then(|| self.unopposed_since.unwrap_or(now));
        self.stops_holder_since =
            (!view.awaits_old_pods()).then(|| self.stops_holder_since.unwrap_or(now));
        self.majority =
            lasting_majority(view, self.majority.take()).filter(|_| view.has_fresh_records());
    }

    pub(super) const fn has_majority(&self) -> bool {
        self.majority.is_some()
    }

    /// When the wait ends if the cluster stays unopposed. `None` if the cluster is opposed now.
    pub(super) fn end_unopposed(
        &self,
        view: &PeerView<'_, A>,
        unlisted: Unlisted,
    ) -> Option<Timestamp> {
        let since = self.unopposed_since?;
        let end = match unlisted {
            Unlisted::Ended => since + PING_VALIDITY + MARGIN,
            Unlisted::DeletedByForce => since + unlisted_node_timeout(view),
            Unlisted::MayRun => since + unlisted_node_timeout(view) + view.own.healing.delay,
        };
        is_covered_by_records(view, end).then_some(end)
    }

    /// When the wait ends if the cluster keeps a majority. `None` without a majority.
    pub(super) fn end_in_majority(&self, view: &PeerView<'_, A>) -> Option<Timestamp> {
        let Majority { since, members, most_listed } = self.majority.as_ref()?;
        let end = *since + view.longest_wait();
        // A member that seems to stall may have restarted and joined the other side, so a majority
        // must actually answer at the end.
        let answering = members.keys().filter(|address| view.report(address).is_some());
        let is_answered = view.now < end || answering.count() > most_listed / 2;
        (is_answered && is_covered_by_records(view, end)).then_some(end)
    }

    /// Like [`Self::end_in_majority`], but also outlasts the mandate of the Lease's holder. `None`
    /// while only the end of the suspected pods can end the wait.
    pub(super) fn end_beside_holder(&self, view: &PeerView<'_, A>) -> Option<Timestamp> {
        let holder_ends_at = self.stops_holder_since? + view.longest_wait();
        Some(self.end_in_majority(view)?.max(holder_ends_at))
    }
}

/// Whether a wait is still running, or the records are from its end. Since an earlier lookup, the
/// other cluster may have returned to the records in time to renew its mandate.
fn is_covered_by_records<A: Ord>(view: &PeerView<'_, A>, end: Timestamp) -> bool {
    view.now < end || view.records.is_some_and(|records| records.asked_at + MARGIN >= end)
}

/// How long unlisted nodes may keep granting. A node notices its removal from the records up to one
/// TTL late.
fn unlisted_node_timeout<A: Ord>(view: &PeerView<'_, A>) -> Duration {
    view.ttl() + RECORDS_VALIDITY + MARGIN
}

/// Keeps the timer of `previous` if the nodes that are still members are a majority. Otherwise
/// restarts the timer with all current members, or returns `None` without a majority.
fn lasting_majority<A: Ord + Clone>(
    view: &PeerView<'_, A>,
    previous: Option<Majority<A>>,
) -> Option<Majority<A>> {
    let member_at = |address: &A| {
        // The other side clears the address of a node that has announced a shutdown, so both sides
        // would count that node.
        let stays = |report: &Report| view.is_listed(address) && !report.is_leaving;
        view.recent_member(address).filter(stays).map(|report| report.incarnation)
    };
    let listed = view.listed().count();
    if let Some(Majority { since, mut members, most_listed }) = previous {
        members.retain(|address, member| member_at(address) == Some(*member));
        let most_listed = most_listed.max(listed);
        if members.len() > most_listed / 2 {
            return Some(Majority { since, members, most_listed });
        }
    }
    let members: BTreeMap<A, Incarnation> =
        view.listed().filter_map(|address| Some((address.clone(), member_at(address)?))).collect();
    let is_majority = view.is_majority(members.len());
    is_majority.then_some(Majority { since: view.now, members, most_listed: listed })
}
