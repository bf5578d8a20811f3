//! Charges whose calls are reported one by one.
//!
//! A new charge is one run, which counts from the latest possible arrival of its calls. A report
//! splits this **unreported run**: the units of the reported calls move to an earlier run. The
//! times of a charge's reports never decrease, so the unreported run is always the charge's last.
//!
//! A refund names only its charge, and may overtake the report of its own call. These rules keep
//! `used(x) >= real(x)` for every `x`, as in the proof of the parent module:
//!
//! - A report states how many units must stay in the unreported run, and not how many move. So the
//!   units of other calls stay, whatever was refunded before.
//! - A refund takes the earliest units of its charge. If these belong to another call, the refunded
//!   call's own units stand in for them. Those count from a later time, and no report moves them
//!   before the runs that exist.
//! - A charge is not refunded once its first units may have left the window.
//! - All runs of a charge move to the history together. Reports have no effect there.

use std::time::Duration;

use super::{Bounds, MAX_RUNS, Run, SlidingWindow, merged};
use crate::base::time::{Moment, TimeLine};

impl<L: TimeLine> SlidingWindow<L> {
    /// As [`SlidingWindow::charge`], for calls that will be reported.
    #[inline]
    pub(in crate::accounting::limiter) fn charge_unreported(
        &mut self,
        now: Moment<L>,
        from: Moment<L>,
        amount: u32,
    ) {
        self.splits_charges = true;
        self.charge(now, from, amount);
    }

    /// Counts all but `unreported` units of the charge made at `charged_at` from `from` on, unless
    /// they count from an earlier time already.
    pub(in crate::accounting::limiter) fn report(
        &mut self,
        now: Moment<L>,
        charged_at: Moment<L>,
        from: Moment<L>,
        unreported: u64,
    ) {
        let from = self.counts_from(from);
        let Some(index) = self.find_moved(charged_at) else { return };
        let Some(run) = self.runs.get_mut(index).filter(|run| from < run.from) else { return };
        let amount = run.refundable.saturating_sub(unreported);
        if amount == 0 {
            return;
        }
        run.amount -= amount;
        run.refundable -= amount;
        if run.amount == 0 {
            self.runs.remove(index);
        }
        self.splits_charges = true;
        self.insert(Run { from, charged_at, amount, refundable: amount });
        if unreported == 0 || self.runs.len() > MAX_RUNS {
            self.move_reported_to_history(now);
        }
    }

    /// The part of [`SlidingWindow::refund`] for a window that splits its charges.
    pub(super) fn refund_split(
        &mut self,
        now: Moment<L>,
        charged_at: Moment<L>,
        amount: u32,
    ) -> u32 {
        if charged_at + self.span() <= now {
            return 0;
        }
        let is_of_charge = |run: &Run<L>| run.charged_at == charged_at && run.refundable > 0;
        let mut left = u64::from(amount);
        if self.runs.iter().any(is_of_charge) {
            while left > 0
                && let Some(index) = self.runs.iter().position(is_of_charge)
            {
                self.refund_run(index, &mut left);
            }
        } else if let Some(history) = &mut self.history {
            history.refund(charged_at.as_nanos(), &mut left);
            self.used -= u64::from(amount) - left;
        }
        amount - u32::try_from(left).unwrap_or(amount)
    }

    /// As [`SlidingWindow::earliest`], if the awaited reports take `guard` off their runs. A wait
    /// must not be refused because of a margin that is about to end. A report is awaited until the
    /// time from which its run counts, if its charge was made after `reported_through`.
    pub(in crate::accounting::limiter) fn earliest_after_reports(
        &self,
        now: Moment<L>,
        ahead: u64,
        amount: u64,
        guard: Duration,
        reported_through: Moment<L>,
    ) -> Option<Moment<L>> {
        if !self.splits_charges {
            return self.earliest(now, ahead, amount);
        }
        let is_awaited = |run: &&Run<L>| {
            run.charged_at > reported_through && run.from > now.max(run.charged_at + guard)
        };
        let future = self.runs.range(self.runs.partition_point(|run| run.from <= now)..);
        let awaited =
            future.filter(is_awaited).map(|run| (run.from.saturating_sub(guard), run.amount));
        let others =
            self.runs.iter().filter(|run| !is_awaited(run)).map(|run| (run.from, run.amount));
        let runs = merged(self.history_runs(), merged(others, awaited));
        self.earliest_by(now, ahead, amount, |allowed_used| {
            self.falls_with(runs, now, allowed_used)
        })
    }

    /// Moves charges to the history if there are too many runs. A charge with a run in the future
    /// stays, because its reports are awaited, unless there are more than [`MAX_RUNS`].
    pub(super) fn move_reported_to_history(&mut self, now: Moment<L>) {
        let exact_runs = Bounds::of(self.span()).exact_runs;
        if self.runs.len() <= exact_runs {
            return;
        }
        let past = self.runs.partition_point(|run| run.from <= now);
        if past > exact_runs {
            let mut awaited: Vec<_> = self.runs.range(past..).map(|run| run.charged_at).collect();
            awaited.sort_unstable();
            self.move_charges(|charged_at| awaited.binary_search(&charged_at).is_err());
        }
        if self.runs.len() > MAX_RUNS {
            let mut stamps: Vec<_> = self.runs.iter().map(|run| run.charged_at).collect();
            let (_, &mut newest_moved, _) = stamps.select_nth_unstable(MAX_RUNS / 4);
            self.move_charges(|charged_at| charged_at <= newest_moved);
        }
    }

    fn move_charges(&mut self, is_moved: impl Fn(Moment<L>) -> bool) {
        let moved = self.runs.iter().filter(|run| is_moved(run.charged_at));
        let moved: Vec<_> = moved.map(|run| (run.from.as_nanos(), run.amount)).collect();
        if moved.is_empty() {
            return;
        }
        self.runs.retain(|run| !is_moved(run.charged_at));
        // The runs of a single burst must not take memory for the rest of a long window.
        self.runs.shrink_to(2 * self.runs.len());
        self.add_to_history(&moved);
    }
}
