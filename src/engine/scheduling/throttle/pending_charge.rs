//! One charge whose calls have not all been reported, and what the reports so far add up to.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use crate::accounting::limiter::{CallsReport, GuardTimes, Returned, WindowExcess};
use crate::base::time::{Nanos, nanos_of};
use crate::model::cost::Cost;
use crate::model::grant::{Charge, GrantNumber};
use crate::model::scope::{ScopeName, Scoping};

/// Reported times are rounded up to this part of the window, so that calls with similar times share
/// one report and one run in the ledger.
const STEPS_PER_WINDOW: u32 = 1024;
const SHORTEST_STEP: Duration = Duration::from_millis(1);
const LONGEST_STEP: Duration = Duration::from_millis(10);

/// The calls of prefetched slots start one by one, so fine steps would give each call a report of
/// its own. Their limits are at most half used, and can afford this few steps for a whole charge.
const STEPS_PER_PREFETCH: u32 = 2;

/// A grant without a report.
#[derive(Debug)]
pub(super) struct AwaitedCall {
    pub number: GrantNumber,
    pub cost: Cost,
    pub scoping: Option<Scoping>,
}

#[derive(Debug)]
pub(super) struct PendingCharge {
    pub charge: Charge,
    pub times: GuardTimes,
    /// For how long the slots may be kept as prefetched slots. Zero if they were not prefetched.
    kept_for: Nanos,
    /// Sorted by number.
    awaited: VecDeque<AwaitedCall>,
    /// The cost of the awaited calls, and of the slots that may still be granted.
    unreported: Cost,
    /// The cost of the awaited calls in each scope.
    unreported_in_scopes: BTreeMap<ScopeName, Cost>,
    /// The highest reported age of a grant at the start of its call.
    latest: Option<Duration>,
    /// The highest age of a grant when its call had returned.
    returned_by: Option<Duration>,
    /// The most by which a reported call may have been delayed.
    excess: Duration,
    /// See [`CallsReport::lesser_excesses`].
    lesser_excesses: Vec<WindowExcess>,
    /// Whether the gateway makes a call. A stated guard then counts in full, because a platform may
    /// count a call only after its response has begun.
    pub has_forwarded_call: bool,
}

impl PendingCharge {
    pub(super) fn new(charge: Charge, cost: Cost, times: GuardTimes, kept_for: Duration) -> Self {
        Self {
            charge,
            times,
            kept_for: kept_for.into(),
            awaited: VecDeque::new(),
            unreported: cost,
            unreported_in_scopes: BTreeMap::new(),
            latest: None,
            returned_by: None,
            excess: Duration::ZERO,
            lesser_excesses: Vec::new(),
            has_forwarded_call: false,
        }
    }

    /// Awaits the report of a grant, whose number must be higher than all earlier numbers.
    #[inline]
    pub(super) fn add_call(&mut self, call: AwaitedCall) {
        for scope in Scoping::scopes_of(call.scoping.as_ref()) {
            let unreported = self.unreported_in_scopes.entry(scope.name().clone()).or_default();
            *unreported = *unreported + scope.cost_of(call.cost);
        }
        self.awaited.push_back(call);
    }

    /// Stops awaiting a grant. Returns `None` if the grant was not awaited.
    #[inline]
    pub(super) fn remove_call(&mut self, number: GrantNumber) -> Option<AwaitedCall> {
        let call = match self.awaited.pop_front_if(|first| first.number == number) {
            Some(first) => first,
            None => {
                let index = self.awaited.binary_search_by_key(&number, |call| call.number).ok()?;
                self.awaited.remove(index)?
            }
        };
        self.remove_unused(call.cost);
        for scope in Scoping::scopes_of(call.scoping.as_ref()) {
            if let Some(unreported) = self.unreported_in_scopes.get_mut(scope.name()) {
                *unreported = *unreported - scope.cost_of(call.cost);
            }
        }
        Some(call)
    }

    /// Notes that slots of this cost will not be granted.
    #[inline]
    pub(super) fn remove_unused(&mut self, cost: Cost) {
        self.unreported = self.unreported - cost;
    }

    fn fine_step(&self) -> Duration {
        (self.times.window / STEPS_PER_WINDOW).clamp(SHORTEST_STEP, LONGEST_STEP)
    }

    /// Adds a call that started when its grant had this `age`, and took at most `duration`.
    #[inline]
    pub(super) fn record(&mut self, age: Duration, duration: Duration) {
        let step = self.fine_step().max(self.kept_for.get() / STEPS_PER_PREFETCH);
        self.latest = Some(raised(self.latest, age, step));
        self.returned_by = Some(raised(self.returned_by, age.saturating_add(duration), step));
    }

    /// Adds by how much a call may have been delayed, according to the history of each window.
    #[inline]
    pub(super) fn record_excesses(&mut self, excesses: impl Iterator<Item = WindowExcess> + Clone) {
        let highest = excesses.clone().map(|each| each.excess).max().unwrap_or_default();
        if highest.is_zero() {
            return;
        }
        let step = self.fine_step();
        let highest = raised(Some(self.excess), highest, step);
        let with_earlier_calls = |WindowExcess { window, excess }| {
            let earlier = WindowExcess::find(&self.lesser_excesses, window).unwrap_or(self.excess);
            WindowExcess { window, excess: raised(Some(earlier), excess, step) }
        };
        let lesser = excesses.map(with_earlier_calls).filter(|each| each.excess < highest);
        self.lesser_excesses = lesser.collect();
        self.excess = highest;
    }

    #[inline]
    pub(super) fn is_complete(&self) -> bool {
        self.unreported == Cost::ZERO
    }

    /// The report for the connection's account.
    #[inline]
    pub(super) fn report(&self) -> CallsReport {
        let is_complete = !self.has_forwarded_call;
        CallsReport {
            charge: self.charge,
            age: self.latest.unwrap_or_default(),
            returned: self.returned_by.map(|by| Returned { by, is_complete }),
            excess: self.excess,
            unreported: self.unreported,
            lesser_excesses: self.lesser_excesses.clone(),
        }
    }

    /// The report for the account of a scope.
    pub(super) fn report_in(&self, scope: &ScopeName) -> Option<CallsReport> {
        let unreported = *self.unreported_in_scopes.get(scope)?;
        Some(CallsReport { unreported, ..self.report() })
    }
}

/// The maximum of `highest` and `time`. The first time is exact, and later increases are rounded up
/// to a step.
#[inline]
fn raised(highest: Option<Duration>, time: Duration, step: Duration) -> Duration {
    match highest {
        None => time,
        Some(highest) if time <= highest => highest,
        Some(_) => {
            let rounded = nanos_of(time).checked_next_multiple_of(nanos_of(step));
            rounded.map_or(time, Duration::from_nanos)
        }
    }
}
