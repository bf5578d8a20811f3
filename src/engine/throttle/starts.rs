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

use crate::fault::Fault;
use crate::grant::{CallReport, Charge, GrantNumber};
use crate::growth::reserve_one;
use crate::ledger::ChargeStart;
use crate::limiter::{Limiter, Returned};
use crate::time::LedgerTime;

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

/// The charges of one connection whose starts the ledger does not know yet.
#[derive(Debug, Default)]
pub(super) struct Starts {
    /// Charges with missing reports, sorted by stamp.
    pending: VecDeque<PendingCharge>,
    /// Charges with all reports. The next proposal tells the ledger of them.
    unreported: Vec<ChargeStart>,
}

impl Starts {
    /// Adds a charge whose slots were granted under `count` consecutive numbers from `first` on.
    pub(super) fn track(&mut self, charge: Charge, first: GrantNumber, count: usize) {
        if charge.delivery.is_zero() {
            return;
        }
        let words = (0..count.div_ceil(64)).map(|word| match count - word * 64 {
            rest @ 0..64 => (1 << rest) - 1,
            _ => u64::MAX,
        });
        reserve_one(&mut self.pending);
        self.pending.push_back(PendingCharge {
            charge,
            first: first.get(),
            awaited: words.collect(),
            latest: None,
            returned_by: None,
            lacks_duration: false,
        });
        if self.pending.len() > MAX_PENDING {
            self.pending.pop_front();
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pending.is_empty() && self.unreported.is_empty()
    }

    /// Whether reports of this charge's calls are missing.
    pub(super) fn awaits(&self, charge: Charge) -> bool {
        self.position(charge).is_some()
    }

    /// When no charge counts in the ledger any more. Until it learns of a start, it counts that
    /// charge for longer than the mirror's `limiter`.
    pub(super) fn ledger_empty_at(&self, limiter: &Limiter) -> LedgerTime {
        let in_ledger = self.unreported.iter().map(|start| limiter.counts_until(start.charge));
        in_ledger.fold(limiter.empty_at(), Ord::max)
    }

    /// Removes the starts that are complete, for a proposal.
    #[inline]
    pub(super) fn take_unreported(&mut self) -> Vec<ChargeStart> {
        std::mem::take(&mut self.unreported)
    }

    pub(super) const fn has_unreported(&self) -> bool {
        !self.unreported.is_empty()
    }

    /// Keeps the starts of a proposal that the ledger has rejected for the next one.
    pub(super) fn report_again(&mut self, rejected: Vec<ChargeStart>) {
        self.unreported.extend(rejected);
    }

    fn position(&self, charge: Charge) -> Option<usize> {
        let index = self.pending.partition_point(|pending| pending.charge.stamp < charge.stamp);
        self.pending.get(index).is_some_and(|pending| pending.charge == charge).then_some(index)
    }

    /// Records the report of a call, or `None` if its slot was returned. When the last slot of a
    /// charge is reported, returns the charge's last start, and keeps it for the next proposal.
    pub(super) fn slot_ended(
        &mut self,
        charge: Charge,
        grant_number: GrantNumber,
        report: Option<CallReport>,
    ) -> Option<ChargeStart> {
        let index = self.position(charge)?;
        let pending = self.pending.get_mut(index)?;
        let slot = usize::try_from(grant_number.get().checked_sub(pending.first)?).ok()?;
        let (word, bit) = (pending.awaited.get_mut(slot / 64)?, 1 << (slot % 64));
        if *word & bit == 0 {
            return None;
        }
        *word &= !bit;
        if let Some(CallReport { age, duration }) = report {
            let is_faulty = Fault::StartReportedTooEarly.is_planted();
            let age = if is_faulty { Duration::ZERO } else { age.saturating_add(ROUNDING) };
            pending.latest = pending.latest.max(Some(age));
            pending.returned_by =
                pending.returned_by.max(duration.map(|it| age.saturating_add(it)));
            pending.lacks_duration |= duration.is_none();
        }
        if pending.awaited.iter().any(|word| *word != 0) {
            return None;
        }
        let PendingCharge { latest, returned_by, lacks_duration, .. } =
            self.pending.remove(index)?;
        if self.pending.is_empty() {
            // Free the memory: most connections have no call in flight most of the time.
            self.pending = VecDeque::new();
        }
        let returned = returned_by.map(|by| Returned { by, is_complete: !lacks_duration });
        let age = latest.filter(|age| *age < charge.delivery || returned.is_some())?;
        let start = ChargeStart { charge, age, returned };
        if self.unreported.is_empty() {
            self.unreported.reserve_exact(1);
        }
        self.unreported.push(start);
        Some(start)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::grant::Sequence;

    #[test]
    fn a_start_is_kept_from_the_last_report_until_a_proposal_takes_it() {
        let ms = Duration::from_millis;
        let charge = Charge { stamp: LedgerTime::from_nanos(1), delivery: ms(100) };
        let mut sequence = Sequence::default();
        let [first, second, third] = [(); 3].map(|()| sequence.next_grant());
        let mut starts = Starts::default();
        starts.track(charge, first, 3);
        let mut end = |number, age: Option<u64>| {
            starts.slot_ended(charge, number, age.map(|age| CallReport::started_at(ms(age))))
        };
        assert_eq!(end(first, Some(7)), None);
        assert_eq!(end(first, Some(90)), None, "a duplicate");
        assert_eq!(end(second, None), None);
        let start = ChargeStart { charge, age: ms(7) + ROUNDING, returned: None };
        assert_eq!(end(third, Some(3)), Some(start));
        assert!(!starts.awaits(charge) && !starts.is_empty());

        let proposed = starts.take_unreported();
        assert!(starts.is_empty());
        starts.report_again(proposed);
        assert_eq!(starts.take_unreported(), [start]);
    }
}
