//! Until when a census rules out that another cluster acquires a mandate, without the delay.

use super::{CONTACT_LASTS, Census, MARGIN, Predecessor, RECORDS_LAST, tenure};
use crate::time::Timestamp;

/// The two rules by which a node renews its mandate.
pub(super) struct Renewal<'a, A> {
    pub census: &'a Census<'a, A>,
    pub predecessor: &'a Predecessor<A>,
}

impl<A: Ord> Renewal<'_, A> {
    /// Another cluster needs more than half of the listed nodes, so half of them rule it out.
    pub(super) fn by_majority(&self) -> Option<Timestamp> {
        let (census, records) = (self.census, self.census.records?);
        let mut cleared: Vec<Timestamp> =
            census.listed().filter_map(|address| self.cleared_at(address)).collect();
        cleared.sort_unstable_by(|earlier, later| later.cmp(earlier));
        // If the assumptions were broken and two clusters grant, a tie must not keep both.
        // The Lease decides a tie with a cluster on probation.
        let has_rival = census.listed_reports().any(|report| {
            let has_lost = report.healing.is_on_probation && tenure::is_named(census);
            census.is_foreign(&report) && report.serves && !has_lost
        });
        let listed = records.addresses.len();
        let needed = if has_rival { listed / 2 + 1 } else { listed.div_ceil(2) };
        let oldest = *cleared.get(needed.checked_sub(1)?)?;
        Some((oldest + CONTACT_LASTS).min(records.asked_at + RECORDS_LAST))
    }

    /// Without current records, any number of new nodes may exist, and one missing node is enough
    /// to be their heir. So no node may be missing.
    pub(super) fn by_all(&self) -> Option<Timestamp> {
        let census = self.census;
        let listed_at = census.records.map(|records| records.asked_at);
        // The records may have been too old to list it. It may answer as the heir by now.
        let may_be_new = |address: &&A| {
            let answer = census.answer(address);
            answer.is_some_and(|answer| Some(answer.asked_at + census.lag() + MARGIN) > listed_at)
        };
        let mut all = census.listed().chain(census.contacts.keys().filter(may_be_new));
        let oldest =
            all.try_fold(census.now, |oldest, address| Some(oldest.min(self.cleared_at(address)?)));
        Some(oldest? + CONTACT_LASTS)
    }

    fn cleared_at(&self, address: &A) -> Option<Timestamp> {
        let is_dead = self.predecessor.declares_dead(address);
        if is_dead { Some(self.census.now) } else { self.census.cleared_at(address) }
    }
}
