//! When a leader without a mandate has waited for long enough, and when probation ends.

use std::time::Duration;

use super::wait::{Unlisted, Wait};
use super::{Census, Duty, Predecessor};
use crate::time::Timestamp;

/// The rules that choose which wait applies to a node.
pub(super) struct Acquisition<'a, A> {
    pub census: &'a Census<'a, A>,
    pub duty: Duty,
    pub predecessor: &'a Predecessor<A>,
    pub wait: &'a Wait<A>,
}

impl<A: Ord + Clone> Acquisition<'_, A> {
    /// Whether no listed address stands against a mandate.
    pub(super) fn is_unopposed(&self) -> bool {
        let (census, duty) = (self.census, self.duty);
        if duty.is_heir && !self.predecessor.is_declared_dead() {
            let is_clear = census.has_fresh_records() && census.in_doubt().next().is_none();
            return is_clear || self.predecessor.is_over(census);
        }
        // Records that list no node of this cluster may be too old to list another one.
        let is_known =
            duty.is_only_voter || census.listed_reports().any(|report| census.is_member(&report));
        // Pods that are starting must not hold up a cluster that has probation ahead of it, or that
        // most nodes would continue.
        let cleared = census.listed().count() - census.in_doubt().count();
        let trusts_refusals = duty.is_new || census.is_majority(cleared);
        let is_vacant = |address: &A| {
            self.predecessor.declares_dead(address) || (trusts_refusals && census.refuses(address))
        };
        (self.predecessor.is_declared_dead() || is_known) && census.in_doubt().all(is_vacant)
    }

    /// When the mandate of any other cluster has ended, or will have.
    pub(super) fn claim_ends_at(&self) -> Option<Timestamp> {
        let (census, duty) = (self.census, self.duty);
        let unopposed = if duty.is_heir && self.predecessor.is_over(census) {
            Some(census.now)
        } else if duty.is_heir && !self.predecessor.is_declared_dead() {
            let has_proof = self.predecessor.is_accounted_for();
            let unlisted = if has_proof { Unlisted::Ended } else { Unlisted::MayRun };
            self.wait.end_unopposed(census, unlisted).filter(|_| census.has_fresh_records())
        } else {
            self.is_unopposed().then_some(census.now)
        };
        // Probation waits out the delay, unless the operator has ruled out a former cluster.
        let delay = if duty.is_empty() { Duration::ZERO } else { census.own.healing.delay };
        unopposed.into_iter().chain(self.wait.end_in_majority(&census.with_delay(delay))).min()
    }

    /// When an empty cluster has waited like an heir.
    pub(super) fn probation_ends_at(&self) -> Option<Timestamp> {
        let census = self.census;
        let unlisted = if census.doubts_former() { Unlisted::MayRun } else { Unlisted::Unknown };
        let unopposed = self.wait.end_unopposed(census, unlisted);
        unopposed.into_iter().chain(self.wait.end_in_majority(census)).min()
    }
}
