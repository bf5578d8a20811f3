//! The owner's state for one budget: recent grants, the opening probe, and unsent changes.
//!
//! Promises: the figures of an ignored reading never apply. Ignored readings can only cause a
//! second probe, or withdraw the budget in force, after which the stated limit applies.

use std::num::NonZeroU32;
use std::time::Duration;

use super::attribution;
use super::calls::Calls;
use super::history::History;
use super::revision::Revision;
use super::view::probe_wait;
use super::{Granted, Response};
use crate::accounting::limiter::{Authority, Budget, Limiter};
use crate::base::ignored::{self, IgnoredReason as Reason};
use crate::base::time::LedgerTime;
use crate::model::grant::GrantNumber;
use crate::model::rate::RateLimit;
use crate::model::reading::{Identity, ReadingOutcome};

/// The ledger gets a reading without a charge once the remainder has moved by this part of the
/// budget. So a new owner is wrong by at most 3 %, for at most 32 log entries per spent budget.
const NOTABLE_PART: u64 = 32;

#[derive(Debug)]
pub(super) struct BudgetTracker {
    pub limit: RateLimit,
    pub calls: Calls,
    /// The time of the last grant. `None` if the next call is an opening probe.
    pub granted_at: Option<LedgerTime>,
    /// The last grant, and the value of `granted_at` before that grant.
    last: Option<(Granted, Option<LedgerTime>)>,
    /// The opening probe and the end of the wait for its report.
    pub probe: Option<(GrantNumber, LedgerTime)>,
    history: Option<History>,
    /// The last grant whose reading has failed the attribution.
    doubted: Option<GrantNumber>,
    /// Whether a caller has stated the last reading. Headers then say nothing about this budget.
    is_stated: bool,
    /// See [`Revision::is_prompt`].
    is_prompt: bool,
    /// See [`Revision::others_until`]. `None` before this owner's first reading.
    others_until: Option<LedgerTime>,
    /// How far readings have moved the remainder from the ledger's figure.
    pub drift: i64,
    /// Whether the ledger should learn the budget even without a charge.
    pub has_news: bool,
}

impl BudgetTracker {
    pub(super) fn new(limit: RateLimit, granted_at: Option<LedgerTime>, calls: Calls) -> Self {
        Self {
            limit,
            calls,
            granted_at,
            last: Default::default(),
            probe: Default::default(),
            history: Default::default(),
            doubted: Default::default(),
            is_stated: Default::default(),
            is_prompt: Default::default(),
            others_until: Default::default(),
            drift: Default::default(),
            has_news: Default::default(),
        }
    }

    /// Notes a grant that takes a part of the budget.
    pub(super) fn granted(&mut self, now: LedgerTime, call: Granted, is_opening_probe: bool) {
        self.last = Some((call, self.granted_at.replace(now)));
        if is_opening_probe {
            self.probe = Some((call.number, now + probe_wait(&self.limit)));
        }
    }

    /// Undoes the last grant if its call was not made, so that the next call can be the probe.
    pub(super) fn given_back(&mut self, is_meant: impl Fn(Granted) -> bool) {
        if let Some((_, before)) = self.last.take_if(|(call, _)| is_meant(*call)) {
            self.granted_at = before;
            self.probe = None;
        }
    }

    pub(super) fn read(
        &mut self,
        limiter: &mut Limiter,
        now: LedgerTime,
        response: Response<'_>,
    ) -> ReadingOutcome {
        let Response { limit, number, is_refusal, max_pause, .. } = response;
        self.limit = limit;
        let is_first = self.calls.note_report(number);
        let was_probe = self.probe.take_if(|(probe, _)| is_first && *probe <= number).is_some();
        let (reason, size) = match response.reading {
            Err(mismatch) => mismatch,
            Ok(reading) => {
                let call = match self.calls.find(&limit, number) {
                    Ok(call) => call,
                    Err(outcome) => return outcome,
                };
                let read_at = limiter.budget(&limit).map_or(now, |budget| budget.read_at);
                let revision = Revision {
                    limiter,
                    limit: &limit,
                    now,
                    reading,
                    call,
                    is_refusal,
                    was_prompt: self.is_prompt,
                    others_until: *self.others_until.get_or_insert(read_at + limit.window()),
                };
                // A response that is reported twice must not confirm itself.
                let is_repeated =
                    self.doubted == Some(number) && reading.identity != Identity::Stated;
                if is_repeated || revision.is_outdated() {
                    return ReadingOutcome::Outdated;
                }
                match self.revise(&revision, max_pause) {
                    Ok(budget) => {
                        limiter.revise_budget(&limit, budget, now);
                        return ReadingOutcome::Used;
                    }
                    Err(reason) => {
                        self.doubted = Some(number);
                        (reason, Some(reading.limit))
                    }
                }
            }
        };
        if is_first && !self.is_stated && !self.calls.is_outdated(number) {
            self.ignore(limiter, now, reason, size, is_refusal);
        }
        let is_new = limiter.ignored(&limit).first().is_some_and(|ignored| ignored.in_a_row == 1);
        if was_probe && reason == Reason::Unconfirmed && is_new {
            // The budget may really be empty, so a second probe asks before the backlog goes.
            self.granted_at = None;
        }
        ReadingOutcome::Ignored(reason)
    }

    /// The budget after a reading, if the reading belongs to the limit.
    fn revise(&mut self, revision: &Revision<'_>, max_pause: Duration) -> Result<Budget, Reason> {
        let Revision { limiter, limit, now, reading, call, .. } = *revision;
        let mut budget = revision.budget(max_pause);
        let ignored = limiter.ignored(limit);
        let before = ignored.iter().find(|ignored| ignored.size == Some(reading.limit)).copied();
        let history = *self.history.insert(History::with(self.history, revision));
        self.is_stated = reading.identity == Identity::Stated;
        revision.attribute(&budget, before, history)?;
        budget.ignored = ignored::after_use(ignored, reading.limit);
        self.calls.accept(call, revision.counted());
        self.is_prompt = revision.is_prompt();
        if revision.renews_others() {
            self.others_until = Some(now + limit.window());
        }
        if revision.previous().is_none_or(|previous| previous.size != budget.size) {
            self.calls.note_resize();
        }

        let left = budget.capacity(now);
        let leave = budget.left_to_others(limit);
        let has_capacity = |left: i64| left.saturating_sub_unsigned(leave) > 0;
        let alike = revision
            .previous()
            .filter(|previous| previous.size == budget.size && now < previous.ends_at);
        self.drift += alike.map_or(0, |previous| left - previous.capacity(now));
        self.has_news |= alike
            .is_none_or(|previous| has_capacity(previous.capacity(now)) != has_capacity(left))
            || before.is_some()
            || self.drift.unsigned_abs() * NOTABLE_PART >= budget.size.get().into();
        Ok(budget)
    }

    /// Records an ignored reading, and withdraws the budget if that turns out to be the wrong one.
    fn ignore(
        &mut self,
        limiter: &mut Limiter,
        now: LedgerTime,
        reason: Reason,
        size: Option<NonZeroU32>,
        is_refusal: bool,
    ) {
        let limit = self.limit;
        let mut budget = limiter.stored_budget(&limit).cloned().unwrap_or_else(Budget::absent);
        self.has_news |= ignored::add(&mut budget.ignored, now, reason, size);
        let used = limiter.used_of(&limit, now);
        if budget.is_in_force() && attribution::is_wrong(&budget, &limit, now, used, is_refusal) {
            budget.authority = Authority::Absent;
            budget.read_at = now;
            self.has_news = true;
        }
        limiter.revise_budget(&limit, budget, now);
    }
}
