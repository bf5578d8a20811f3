//! Tracks when the calls of recent charges start.
//!
//! The ledger can't know when a call starts, so it counts a charge from the latest start that the
//! delivery bound allows. Workers report when their calls start. Once every slot of a charge was
//! used or returned, the charge counts from the last reported start:
//!
//! ```text
//! proposed_at      stamp                start of the last call         stamp + delivery
//!      ├─────────────┼────────────────────────┼──────────────────────────────┤
//!      └──────────────── age ─────────────────┘
//!                    └───────────── age ──────────────┘ counts from here, not from the end
//! ```
//!
//! Promises: a charge never counts from a time before the start of one of its calls. A charge with
//! a missing report counts from the latest allowed start. Duplicate reports have no effect.
//! A report may also have the duration of its call: see `limiter::arrival`.

use std::collections::VecDeque;
use std::time::Duration;

use super::Throttle;
use crate::engine::fault::Fault;
use crate::engine::grant::{CallReport, Charge, Grant, GrantNumber};
use crate::engine::growth::reserve_one;
use crate::engine::ledger::ChargeStart;
use crate::engine::limiter::Returned;
use crate::engine::time::LedgerTime;

/// The most charges with missing reports. Beyond this, the oldest are dropped, and count from the
/// latest allowed start.
const MAX_PENDING: usize = 1024;

/// Added to every reported age. Ledger time runs ahead of real time by a nanosecond for each entry
/// that would otherwise share the stamp of the previous one. A limit without a guard has no other
/// margin for this.
const ROUNDING: Duration = Duration::from_micros(1);

/// A charge with slots whose calls have not been reported yet.
#[derive(Debug)]
struct PendingCharge {
    charge: Charge,
    /// The grant number of its first slot. The numbers are consecutive.
    first: u64,
    /// One bit per slot, set until the slot is reported.
    awaited: Vec<u64>,
    /// The highest reported age of a grant at the start of its call.
    latest: Option<Duration>,
    /// The highest age of a grant when its call had returned, of those that report it.
    returned_by: Option<Duration>,
    /// Whether a call was reported without its duration.
    lacks_duration: bool,
}

/// Charges with missing reports, sorted by stamp.
#[derive(Debug, Default)]
pub(super) struct StartTracker(VecDeque<PendingCharge>);

impl StartTracker {
    /// Adds a charge whose slots were granted under `count` consecutive numbers from `first` on.
    pub(super) fn track(&mut self, charge: Charge, first: GrantNumber, count: usize) {
        if charge.delivery.is_zero() {
            return;
        }
        let words = (0..count.div_ceil(64)).map(|word| match count - word * 64 {
            rest @ 0..64 => (1 << rest) - 1,
            _ => u64::MAX,
        });
        reserve_one(&mut self.0);
        self.0.push_back(PendingCharge {
            charge,
            first: first.get(),
            awaited: words.collect(),
            latest: None,
            returned_by: None,
            lacks_duration: false,
        });
        if self.0.len() > MAX_PENDING {
            self.0.pop_front();
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn position(&self, charge: Charge) -> Option<usize> {
        let index = self.0.partition_point(|pending| pending.charge.stamp < charge.stamp);
        self.0.get(index).is_some_and(|pending| pending.charge == charge).then_some(index)
    }

    /// Records the report of a call, or `None` if its slot was returned. When
    /// the last slot of a charge is reported, returns the charge's last start.
    fn slot_ended(
        &mut self,
        charge: Charge,
        grant_number: GrantNumber,
        report: Option<CallReport>,
    ) -> Option<ChargeStart> {
        let index = self.position(charge)?;
        let pending = self.0.get_mut(index)?;
        let slot = usize::try_from(grant_number.get().checked_sub(pending.first)?).ok()?;
        let (word, bit) = (pending.awaited.get_mut(slot / 64)?, 1 << (slot % 64));
        if *word & bit == 0 {
            return None;
        }
        *word &= !bit;
        if let Some(CallReport { age, duration }) = report {
            pending.latest = pending.latest.max(Some(age));
            pending.returned_by =
                pending.returned_by.max(duration.map(|it| age.saturating_add(it)));
            pending.lacks_duration |= duration.is_none();
        }
        if pending.awaited.iter().any(|word| *word != 0) {
            return None;
        }
        let PendingCharge { latest, returned_by, lacks_duration, .. } = self.0.remove(index)?;
        if self.0.is_empty() {
            // Free the memory: most connections have no call in flight most of the time.
            self.0 = VecDeque::new();
        }
        let returned = returned_by.map(|by| Returned { by, is_complete: !lacks_duration });
        let age = latest.filter(|age| *age < charge.delivery || returned.is_some())?;
        Some(ChargeStart { charge, age, returned })
    }
}

impl<T> Throttle<T> {
    /// Whether reports of this charge's calls are missing. Others change nothing.
    pub fn awaits_start(&self, charge: Charge) -> bool {
        self.start_tracker.position(charge).is_some()
    }

    /// Records that the call of a grant started when the grant was at most `age` old. Returns
    /// whether there may be room earlier than before. If so, call [`Throttle::poll`] next.
    pub fn started(&mut self, charge: Charge, grant_number: GrantNumber, age: Duration) -> bool {
        self.reported(charge, grant_number, CallReport::started_at(age))
    }

    /// As [`Throttle::started`], for a report that may have the duration of the call.
    pub fn reported(&mut self, charge: Charge, number: GrantNumber, report: CallReport) -> bool {
        let is_faulty = Fault::StartReportedTooEarly.is_planted();
        let age = if is_faulty { Duration::ZERO } else { report.age.saturating_add(ROUNDING) };
        self.slot_ended(charge, number, Some(CallReport { age, ..report }))
    }

    /// Records that the slot of a grant was returned.
    pub(super) fn returned(&mut self, grant: &Grant) {
        self.slot_ended(grant.charge, grant.grant_number, None);
    }

    pub(super) fn slot_ended(
        &mut self,
        charge: Charge,
        grant_number: GrantNumber,
        report: Option<CallReport>,
    ) -> bool {
        let Some(start) = self.start_tracker.slot_ended(charge, grant_number, report) else {
            return false;
        };
        self.limiter.record_calls(start.charge, start.age, start.returned);
        if self.unreported_starts.is_empty() {
            self.unreported_starts.reserve_exact(1);
        }
        self.unreported_starts.push(start);
        // The ledger's last answer did not include this start.
        self.not_before = LedgerTime::ZERO;
        true
    }
}
