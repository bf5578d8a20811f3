//! What a connection passes on when it moves to another owner: its waiters, its unused holds, and
//! the reports of its slow calls.

use super::lanes::Lanes;
use super::{Effect, Now, Throttle};
use crate::hold::HoldId;
use crate::ledger::ChargeStart;
use crate::scope::ScopeName;

impl<T> Throttle<T> {
    /// Refuses all waiters with `Refusal::Moved`, so that they go to the new owner. Must not be
    /// called while a proposal is in flight, because the slots that it charges belong to these
    /// waiters.
    ///
    /// A large connection needs several steps. Until this returns `true`, call it again, and nothing
    /// else.
    pub fn hand_over(&mut self, effects: &mut Vec<Effect<T>>) -> bool {
        self.line.hand_over(effects)
    }

    /// The places of unused slots that the ledger still counts, each with its scope. If the
    /// connection moves, its new owner must end these holds.
    pub fn unreturned_holds(&self) -> impl Iterator<Item = (Option<&ScopeName>, HoldId)> {
        let of_scopes = self.line.lanes().into_iter().flat_map(Lanes::returns);
        let all = self.supply.returns().map(|slot| (None, slot));
        let all = all.chain(of_scopes.map(|(name, slot)| (Some(name), slot)));
        all.flat_map(|(name, slot)| slot.places.ids(slot.charge.stamp).map(move |id| (name, id)))
    }

    /// Stops waiting for reports, and returns the starts without which the next owner would free
    /// slots too early, each with its scope. Call [`Throttle::hand_over`] next.
    pub(crate) fn abandon_calls(&mut self, now: Now) -> Vec<(Option<&ScopeName>, ChargeStart)> {
        // A move of many quiet connections must not cost a proposal for each.
        if self.queue().is_empty() && self.supply.is_lightly_used() && self.line.lanes().is_none() {
            return Vec::new();
        }
        while self.supply.starts().has_pending() {
            let starts = self.supply.abandon_newest(now);
            if let Some(lanes) = self.line.lanes_mut() {
                lanes.started(starts);
            }
        }
        let own = self.supply.starts().unreported().iter().map(|start| (None, *start));
        let of_scopes = self.line.lanes().into_iter().flat_map(Lanes::unreported_starts);
        let all = own.chain(of_scopes.map(|(name, start)| (Some(name), *start)));
        all.filter(|(_, start)| start.may_postpone()).collect()
    }
}
