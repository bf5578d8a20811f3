//! Which requests get the slots that the ledger has charged to a connection and its scopes.
//!
//! They go to the requests that are first when the verdict arrives. One that has come meanwhile, and
//! whose scopes were not charged, is passed over, and its room goes back to the ledger for it. If it
//! held up the others instead, a steady flow of urgent requests would starve them in spite of room.

use std::collections::BTreeMap;
use std::time::Duration;

use super::super::Now;
use super::super::in_flight::ChargedSlots;
use super::super::line::is_absent;
use super::super::mirror::Mirror;
use super::lines::{CONNECTION, GateId, Load};
use super::passage::Entry;
use super::proposal::Proposed;
use super::{MAX_AT_ONCE, MAX_AWAITED, Scoped};
use crate::cost::Cost;
use crate::grant::Charge;
use crate::hold::{HoldTerms, Places, ReturnedPlaces};
use crate::ledger::{ScopedVerdict, SlotReturn, Verdict};
use crate::queue::{Queue, Waiter};
use crate::scope::{Scope, ScopeName, Scoping};

/// What the scopes of a charge add to its grants.
#[derive(Debug, Default)]
pub(in crate::throttle) struct Margins {
    /// The longest guard.
    pub guard: Duration,
    /// Set if any of them is short of room: the least time for which a report may wait.
    pub report_within: Option<Duration>,
    scopes: Vec<ScopeName>,
    /// The lease in each scope that has charged places.
    leases: BTreeMap<ScopeName, Duration>,
}

impl Margins {
    /// The hold of a grant with these scopes. `own` are the places of the connection.
    pub(in crate::throttle) fn hold_of(
        &self,
        own: Option<Places>,
        scoping: Option<&Scoping>,
    ) -> Option<HoldTerms> {
        let scopes = Scoping::scopes_of(scoping).iter();
        let of_scopes = scopes.map(|scope| self.leases.get(scope.name()).copied());
        HoldTerms::of([own.map(|places| places.lease)].into_iter().chain(of_scopes))
    }
}

/// How many calls can have a slot with these places.
fn calls_for(places: Option<Places>) -> usize {
    places.and_then(|places| places.count.try_into().ok()).unwrap_or(usize::MAX)
}

/// Takes the place of one call.
fn take_one(places: &mut Option<Places>) {
    places.iter_mut().for_each(|places| places.count = places.count.saturating_sub(1));
}

impl Scoped {
    /// Applies the ledger's answer to the scopes of the proposal in flight. Call
    /// [`Scoped::close_proposal`] when its slots are assigned.
    pub(in crate::throttle) fn verdict(&mut self, verdict: &Verdict, delivery: Duration) {
        let Verdict::Scoped(verdict) = verdict else {
            for Proposed { id, returns, starts, .. } in &mut self.proposed {
                let has_reports = !returns.is_empty() || !starts.is_empty();
                if let Some(gate) = has_reports.then(|| self.gates.for_report(*id)).flatten() {
                    gate.returns.append(returns);
                    gate.starts.append(starts);
                }
            }
            return;
        };
        let ScopedVerdict { stamp, ref scopes, .. } = **verdict;
        for (proposed, charged) in self.proposed.iter_mut().zip(scopes) {
            let Some((gate, (limits, class))) =
                self.gates.get_mut(proposed.id).zip(proposed.demand.as_ref())
            else {
                continue;
            };
            (proposed.slots, proposed.places) = (charged.cost, charged.places);
            charged.places.inspect(|places| gate.mirror.took_places(stamp, *places));
            if charged.cost != Cost::ZERO {
                gate.mirror.charged(limits, Charge { stamp, delivery }, charged.cost);
            }
            if let Some(at) = charged.not_before {
                gate.mirror.refused(stamp, at, *class);
            }
        }
    }

    /// The margins of the scopes that the last verdict has charged.
    pub(in crate::throttle) fn margins(&mut self, now: Now) -> Margins {
        let (mut margins, mut within, mut is_short) = (Margins::default(), Duration::MAX, false);
        for proposed in self.proposed.iter().filter(|proposed| proposed.slots != Cost::ZERO) {
            let Some(gate) = self.gates.get_mut(proposed.id) else { continue };
            margins.leases.extend(proposed.places.map(|it| (gate.name.clone(), it.lease)));
            if gate.mirror.limiter().limits().any(|limit| limit.is_window()) {
                is_short |= !gate.mirror.is_lightly_used(now.ledger);
                margins.guard = margins.guard.max(gate.mirror.limiter().guard());
                within = within.min(gate.mirror.limiter().report_within());
                margins.scopes.push(gate.name.clone());
            }
        }
        Margins { report_within: is_short.then_some(within), ..margins }
    }

    /// Remembers the scopes of a charge until all of its calls have started.
    pub(in crate::throttle) fn await_starts(&mut self, charge: Charge, margins: Margins) {
        if !margins.scopes.is_empty() {
            self.awaited.drain(..self.awaited.len().saturating_sub(MAX_AWAITED - 1));
            self.awaited.push_back((charge, margins.scopes.into()));
        }
    }

    /// Removes the waiters that get the slots, in order, and takes their cost from these.
    pub(in crate::throttle) fn recipients<T>(
        &mut self,
        now: Now,
        queue: &mut Queue<T>,
        (slots, mirror): (&mut ChargedSlots, &Mirror),
        is_present: &impl Fn(&T, Duration) -> bool,
    ) -> Vec<Waiter<T>> {
        let charged = self.proposed.iter().enumerate().filter(|(_, it)| it.demand.is_some());
        let slots_of = |it: &Proposed| Load { count: calls_for(it.places), cost: it.slots };
        let mut free: Free = charged.map(|(at, it)| (it.id, (at, slots_of(it)))).collect();
        let mut left = Load { count: calls_for(slots.places), cost: slots.cost };
        let mut budget = MAX_AT_ONCE;
        let (mut recipients, mut passed_over) = (Vec::new(), Vec::new());
        while budget > 0 && left.cost != Cost::ZERO && left.count > 0 {
            if let Some(index) = queue.pop_change() {
                budget -= usize::from(self.follow(now, index, queue));
                continue;
            }
            let Some(entry) = self.first(CONNECTION).cloned() else { break };
            let Some(waiter) = queue.waiter(entry.index) else { break };
            if is_absent(waiter, slots.charge.delivery, is_present) {
                queue.suspend(entry.index);
                continue;
            }
            let is_covered = entry.scopes().all(|it| self.left_after(&entry, it, &free).is_some());
            if let Some(position) = self.blocking_position(now, &entry, is_covered) {
                self.set_aside(&mut free, &entry, position);
                self.send_back(&entry, position);
                budget -= 1;
                continue;
            }
            if !waiter.terms.cost.fits_in(left.cost) || !slots.may_go_to(waiter, mirror) {
                break;
            }
            left = left - Load::of(entry.cost);
            self.set_aside(&mut free, &entry, entry.passed);
            let served = self.lines.serve(entry.member());
            if !is_covered {
                passed_over.push(served);
                continue;
            }
            slots.cost = slots.cost - entry.cost;
            take_one(&mut slots.places);
            for (id, scope) in entry.scopes() {
                if let Some(proposed) = free.get(&id).and_then(|(at, _)| self.proposed.get_mut(*at))
                {
                    proposed.slots = proposed.slots - scope.cost_of(entry.cost);
                    take_one(&mut proposed.places);
                }
            }
            self.entries.remove(entry.index as usize);
            self.leave(now, &entry);
            recipients.extend(queue.remove_at(entry.index));
        }
        passed_over.into_iter().rev().for_each(|served| self.lines.put_back(served));
        recipients
    }

    /// What the free slots of a scope leave after a request. `None` if they are not enough, or were
    /// not charged under all of its limits, because they may exceed any other.
    fn left_after(
        &self,
        entry: &Entry,
        (id, scope): (GateId, &Scope),
        free: &Free,
    ) -> Option<Load> {
        let (&(position, slots), cost) = (free.get(&id)?, scope.cost_of(entry.cost));
        let (limits, class) = self.proposed.get(position)?.demand.as_ref()?;
        let mirror = &self.gates.get(id)?.mirror;
        (cost.fits_in(slots.cost)
            && slots.count > 0
            && mirror.limiter().class_of(entry.niceness) <= *class
            && (mirror.policy().is_some() || limits.contains_all(scope.limits())))
        .then(|| slots - Load::of(cost))
    }

    /// Keeps the cost of a request in its first `count` scopes from the requests behind it. Slots
    /// that are of no use to it go to none of them, who would otherwise pass it in their own scope.
    fn set_aside(&self, free: &mut Free, entry: &Entry, count: usize) {
        for (id, scope) in entry.scopes().take(count) {
            let left = self.left_after(entry, (id, scope), free).unwrap_or_default();
            free.entry(id).and_modify(|(_, slots)| *slots = left);
        }
    }

    /// The position of a scope that does not allow a request any more.
    fn blocking_position(&self, now: Now, entry: &Entry, is_covered: bool) -> Option<usize> {
        entry.scopes().position(|(id, _)| {
            let is_closed =
                || self.gates.get(id).is_none_or(|it| it.is_closed(now.ledger, entry.niceness));
            self.lines.has_before((id, entry.niceness, entry.tenant), entry.place)
                || !is_covered && is_closed()
        })
    }

    /// Returns the slots of the scopes that no request has got.
    pub(in crate::throttle) fn close_proposal(&mut self, now: Now, charge: Option<Charge>) {
        for Proposed { id, slots: cost, places, .. } in std::mem::take(&mut self.proposed) {
            let places = ReturnedPlaces::unused(places);
            let is_left = cost != Cost::ZERO || places != ReturnedPlaces::None;
            if let Some(charge) = charge.filter(|_| is_left) {
                self.refund(now, id, SlotReturn { charge, cost, places });
            }
            self.gates.count_user(now.ledger, id, -1);
            self.stir(id);
        }
    }
}

/// For each charged scope: its position in the proposal, and the slots that the next request may
/// have.
type Free = BTreeMap<GateId, (usize, Load)>;
