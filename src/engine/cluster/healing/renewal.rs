//! Computes the expiry of a renewed mandate, before the delay is added.
//!
//! Expiries count from the time at which pings and lookups were sent, so a slow answer or a process
//! pause cannot extend a mandate.

use super::{MARGIN, PING_VALIDITY, PeerView, Predecessor, RECORDS_VALIDITY, lease_tracker};
use crate::base::fault::Fault;
use crate::base::time::Timestamp;

/// The two rules for renewing a mandate. Each returns an expiry, which may be in the past.
pub(super) struct Renewal<'a, A> {
    pub view: &'a PeerView<'a, A>,
    pub predecessor: &'a Predecessor<A>,
}

impl<A: Ord> Renewal<'_, A> {
    /// The main rule: another cluster needs more than half of the listed nodes, which is
    /// impossible while half of the listed addresses are cleared.
    pub(super) fn by_half(&self) -> Option<Timestamp> {
        let view = self.view;
        let records = self.view.records?;
        let mut cleared: Vec<Timestamp> =
            view.listed().filter_map(|address| self.cleared_at(address)).collect();
        cleared.sort_unstable_by(|earlier, later| later.cmp(earlier));
        // If broken assumptions have caused a split brain, a tie must not renew both mandates. In a
        // tie with a cluster on probation, the holder of the Lease wins.
        let has_rival = view.listed_reports().any(|report| {
            let has_lost = report.healing.is_on_probation && lease_tracker::holds_lease(view);
            view.is_foreign(&report) && report.serves && !has_lost
        });
        let listed = records.addresses.len();
        let needed = if has_rival { listed / 2 + 1 } else { listed.div_ceil(2) };
        let oldest = *cleared.get(needed.checked_sub(1)?)?;
        Some((oldest + PING_VALIDITY).min(records.asked_at + RECORDS_VALIDITY))
    }

    /// The rule for a node that is not listed, or cannot reach the API server: every known address
    /// must be cleared, because a single missing node could lead any number of new nodes.
    pub(super) fn by_all(&self) -> Option<Timestamp> {
        let view = self.view;
        let listed_at = view.records.map(|records| records.asked_at);
        // An unlisted node may be newer than the records, and could have become a successor too.
        let may_be_new = |address: &&A| {
            let answer = view.answer(address);
            answer.is_some_and(|answer| Some(answer.asked_at + view.lag() + MARGIN) > listed_at)
        };
        let mut all = view.listed().chain(view.contacts.keys().filter(may_be_new));
        let oldest =
            all.try_fold(view.now, |oldest, address| Some(oldest.min(self.cleared_at(address)?)));
        let until = oldest? + PING_VALIDITY;
        // DNS cannot tell new nodes whether this node has ended, so they only wait for a time.
        let from_dns = view.records.filter(|records| records.pod_view.is_none());
        let from_dns = from_dns.filter(|_| !Fault::OldRecordsRenew.is_planted());
        Some(from_dns.map_or(until, |records| until.min(records.asked_at + RECORDS_VALIDITY)))
    }

    fn cleared_at(&self, address: &A) -> Option<Timestamp> {
        let is_dead = self.predecessor.declares_dead(address);
        if is_dead { Some(self.view.now) } else { self.view.cleared_at(address) }
    }
}
