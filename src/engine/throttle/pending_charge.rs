//! One charge whose calls have not all been reported, and what the reports so far add up to.

use std::time::Duration;

use crate::cost::{Cost, Dimension};
use crate::grant::{CallReport, Charge, GrantNumber};
use crate::ledger::ChargeStart;
use crate::limiter::{Delayed, GuardTimes, Returned};
use crate::time::{LedgerTime, nanos_of};

/// Delayed calls are grouped by their delay in steps of this part of the window. That bounds the
/// size of a proposal, and a call counts too long by at most one step.
const STEPS_PER_WINDOW: u64 = 32;

/// Up to 64 grants from the number `first` on. A bit is set until its grant is reported.
#[derive(Debug)]
struct AwaitedGrants {
    first: u64,
    bits: u64,
}

/// Calls with about the same delay. Each time is the highest of the group.
#[derive(Debug, Default)]
struct DelayedGroup {
    step: u64,
    calls: u64,
    age: Duration,
    returned_by: Duration,
    excess: Duration,
}

#[derive(Debug)]
pub(super) struct PendingCharge {
    pub charge: Charge,
    pub times: GuardTimes,
    /// Whether the charge has prefetched slots, whose ages include the wait for a request.
    pub is_prefetched: bool,
    /// Whether more of its slots may be granted.
    pub is_open: bool,
    /// Sorted by number.
    awaited: Vec<AwaitedGrants>,
    missing: usize,
    /// The most that one of its calls costs in any account.
    highest_cost: Cost,
    /// The highest reported age of a grant at the start of its call.
    latest: Option<Duration>,
    /// The highest age of a grant when its call had returned, of those that report it.
    returned_by: Option<Duration>,
    /// Whether a call was reported without its duration.
    lacks_duration: bool,
    /// Sorted by step.
    delayed: Vec<DelayedGroup>,
}

impl PendingCharge {
    pub(super) const fn new(charge: Charge, times: GuardTimes, is_prefetched: bool) -> Self {
        Self {
            charge,
            times,
            is_prefetched,
            is_open: is_prefetched,
            awaited: Vec::new(),
            missing: 0,
            highest_cost: Cost::ZERO,
            latest: None,
            returned_by: None,
            lacks_duration: false,
            delayed: Vec::new(),
        }
    }

    /// Awaits the report of a grant, whose number is higher than all before.
    #[inline]
    pub(super) fn add_grant(&mut self, number: GrantNumber, cost: Cost) {
        let number = number.get();
        match self.awaited.last_mut().filter(|last| number - last.first < 64) {
            Some(last) => last.bits |= 1 << (number - last.first),
            None => self.awaited.push(AwaitedGrants { first: number, bits: 1 }),
        }
        self.missing += 1;
        self.highest_cost = self.highest_cost.max(cost);
    }

    /// Stops awaiting a grant. Returns false if the grant was not awaited.
    #[inline]
    pub(super) fn remove_grant(&mut self, number: GrantNumber) -> bool {
        let after = self.awaited.partition_point(|grants| grants.first <= number.get());
        let Some(grants) = self.awaited.get_mut(after.wrapping_sub(1)) else { return false };
        let offset = number.get() - grants.first;
        if offset >= 64 || grants.bits & (1 << offset) == 0 {
            return false;
        }
        grants.bits &= !(1 << offset);
        self.missing -= 1;
        true
    }

    /// Adds the report of a call, which may have been delayed by `excess`.
    #[inline]
    pub(super) fn record(&mut self, CallReport { age, duration }: CallReport, excess: Duration) {
        let returned_by = duration.map(|duration| age.saturating_add(duration));
        self.latest = self.latest.max(Some(age));
        self.returned_by = self.returned_by.max(returned_by);
        self.lacks_duration |= duration.is_none();
        let guarded_until = age.min(self.charge.delivery) + self.times.long_window_guard;
        // A small excess is the jitter of answers, for which the steady guard has room.
        if let Some(returned_by) = returned_by
            && (excess.saturating_mul(4) > self.times.covered
                || returned_by.min(guarded_until) > self.charge.delivery)
        {
            self.record_delay(age.min(self.charge.delivery), returned_by, excess);
        }
    }

    /// Counts each call without a report as if the call had started at the delivery bound, and were
    /// still running.
    pub(super) fn assume_unfinished(&mut self, excess: Duration) {
        let report =
            CallReport { age: self.charge.delivery, duration: Some(CallReport::UNFINISHED) };
        (0..self.missing).for_each(|_| self.record(report, excess));
    }

    fn record_delay(&mut self, age: Duration, returned_by: Duration, excess: Duration) {
        let delay = age + excess.min(self.times.window);
        let step = nanos_of(delay) / nanos_of(self.times.window).div_ceil(STEPS_PER_WINDOW).max(1);
        let index = self.delayed.partition_point(|group| group.step < step);
        if self.delayed.get(index).is_none_or(|group| group.step != step) {
            self.delayed.insert(index, DelayedGroup { step, ..DelayedGroup::default() });
        }
        if let Some(group) = self.delayed.get_mut(index) {
            group.calls += 1;
            group.age = group.age.max(age);
            group.returned_by = group.returned_by.max(returned_by);
            group.excess = group.excess.max(excess);
        }
    }

    #[inline]
    pub(super) const fn is_complete(&self) -> bool {
        self.missing == 0 && !self.is_open
    }

    /// When missing reports must no longer hold up those of slow calls, because the charge is about
    /// to leave the window. `None` if no call has outlasted the delivery bound.
    #[inline]
    pub(super) fn overdue_at(&self) -> Option<LedgerTime> {
        (self.returned_by > Some(self.charge.delivery))
            .then(|| self.charge.counted_from() + self.times.window)
    }

    /// Appends what the ledger must learn: the start of the whole charge, and then its delayed
    /// calls, the latest first. A call without a report counts from the latest allowed start.
    pub(super) fn conclude(self, starts: &mut Vec<ChargeStart>) {
        let (charge, has_all) = (self.charge, self.is_complete());
        let is_complete = has_all && !self.lacks_duration && !self.times.has_fixed_guard;
        let returned = self.returned_by.map(|by| Returned { by, is_complete });
        let latest = if has_all { self.latest } else { Some(charge.delivery) };
        let Some(age) = latest.filter(|age| *age < charge.delivery || returned.is_some()) else {
            return;
        };
        if starts.is_empty() {
            starts.reserve_exact(1);
        }
        starts.push(ChargeStart { charge, age, returned, delayed: None });
        starts.extend(self.delayed.iter().rev().map(|group| {
            let cost = Dimension::ALL.into_iter().fold(Cost::ZERO, |cost, dimension| {
                cost.with(dimension, self.highest_cost.along(dimension).saturating_mul(group.calls))
            });
            ChargeStart {
                charge,
                age: group.age,
                returned: Some(Returned { by: group.returned_by, is_complete: true }),
                delayed: Some(Delayed { cost, excess: group.excess }),
            }
        }));
    }
}
