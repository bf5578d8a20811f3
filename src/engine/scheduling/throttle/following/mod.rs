//! Adjusts the limits of one account to the *budgets* (quotas) that the platform reports in its
//! responses. The *stated* limit is the limit that the user has configured.
//!
//! ```text
//! grant ──► calls ──► report ──► attribution ──► budget in the mirror ──► proposal ──► ledger
//!   ▲                                                     │
//!   └──────────────── view: capacity, or a probe ◄────────┘
//! ```
//!
//! A *reading* is the size and the remainder of a budget, as one response reports them. The reading
//! lacks the calls that were made since, so `calls` keeps the recent grants, and `revision`
//! subtracts them. `attribution` checks that the reading describes the right budget, with the
//! evidence of `history`, and `tracker` stores the result. `view` decides which calls have
//! capacity.
//!
//! A budget's size replaces the stated count. With `Authority::Restricts` the remainder can only
//! delay calls, and with `Authority::Decides` the remainder also admits calls beyond that count,
//! within the bounds of `limiter::remainder`.
//!
//! Only the connection's owner has trackers. A new owner starts from the budgets in the ledger.

mod attribution;
mod calls;
mod history;
mod revision;
mod tracker;
mod view;

use std::num::NonZeroU32;
use std::time::Duration;

use self::calls::Calls;
use self::tracker::BudgetTracker;
pub(super) use self::view::{BudgetView, Claim};
use crate::accounting::limiter::{Budget, Budgets, Limiter};
use crate::base::ignored::IgnoredReason;
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::grant::{GrantNumber, RequestId};
use crate::model::rate::{Niceness, RateLimit};
use crate::model::reading::{Reading, ReadingOutcome};

/// One tracker for each budget that has had a grant. A restated limit keeps its tracker.
#[derive(Debug, Default)]
pub(super) struct BudgetTrackers(Box<[BudgetTracker]>);

/// A request that gets a slot.
#[derive(Debug, Clone, Copy)]
pub(super) struct Granted {
    pub request: RequestId,
    pub number: GrantNumber,
}

/// Why a response has no reading for a limit, and the size that the response reports instead.
pub(super) type Mismatch = (IgnoredReason, Option<NonZeroU32>);

/// What the response to one grant means for one following limit.
#[derive(Debug, Clone, Copy)]
pub(super) struct Response<'a> {
    pub limit: RateLimit,
    pub number: GrantNumber,
    pub reading: Result<&'a Reading, Mismatch>,
    pub is_refusal: bool,
    pub max_pause: Duration,
}

/// When the budgets of a limiter let an urgent call go at the earliest, if no reading comes.
pub(crate) fn next_in_budgets(limiter: &Limiter, now: LedgerTime) -> LedgerTime {
    let trackers = BudgetTrackers::of(limiter);
    let next = |limit: RateLimit| {
        let claim = Claim::of(limit.amount_of(Cost::ONE), Niceness::URGENT);
        trackers.view(limiter, limit).earliest(now, claim)
    };
    limiter.followed().map(next).max().unwrap_or(now)
}

impl BudgetTrackers {
    /// The trackers for a limiter that was copied from the ledger.
    pub(super) fn of(limiter: &Limiter) -> Self {
        let restored = |limit| {
            let budget = limiter.budget(&limit);
            let used = limiter.used_of(&limit, LedgerTime::ZERO);
            let changed_at = budget.map(|budget| budget.changed_at);
            let calls = Calls::after(budget.and_then(Budget::ours).unwrap_or(used), changed_at);
            BudgetTracker::new(limit, changed_at.or((used > 0).then_some(LedgerTime::ZERO)), calls)
        };
        Self(limiter.followed().map(restored).collect())
    }

    pub(super) fn view<'a>(&self, limiter: &'a Limiter, limit: RateLimit) -> BudgetView<'a> {
        let own = self.0.iter().find(|tracker| tracker.limit.follows_with(&limit));
        let granted_at = own.and_then(|tracker| tracker.granted_at);
        let probing_until =
            own.and_then(|tracker| tracker.probe).map_or(LedgerTime::ZERO, |(_, until)| until);
        BudgetView { limiter, limit, budget: limiter.budget(&limit), granted_at, probing_until }
    }

    /// Counts a grant. `charged` is what the limiter counts of this request and the requests
    /// behind.
    pub(super) fn count(
        &mut self,
        limiter: &Limiter,
        now: LedgerTime,
        call: Granted,
        cost: Cost,
        charged: Cost,
    ) {
        for limit in limiter.followed() {
            let is_opening_probe = self.view(limiter, limit).needs_opening_probe(now);
            let amount = limit.amount_of(cost);
            let before = limiter.used_of(&limit, now).saturating_sub(limit.amount_of(charged));
            if self.find(&limit).is_none() {
                self.add(limiter, BudgetTracker::new(limit, None, Calls::after(before, None)));
            }
            let Some(tracker) = self.find(&limit) else { continue };
            tracker.calls.add(&limit, now, call.number, amount, before + amount);
            if amount > 0 {
                tracker.granted(now, call, is_opening_probe);
            }
        }
    }

    fn find(&mut self, limit: &RateLimit) -> Option<&mut BudgetTracker> {
        self.0.iter_mut().find(|tracker| tracker.limit.follows_with(limit))
    }

    /// Adds a tracker, and drops the trackers of limits that no longer apply.
    fn add(&mut self, limiter: &Limiter, tracker: BudgetTracker) {
        let applies =
            |tracker: &BudgetTracker| limiter.limits().any(|of| of.follows_with(&tracker.limit));
        self.0 = std::mem::take(&mut self.0).into_iter().filter(applies).chain([tracker]).collect();
    }

    /// Corrects the grants of the charge at `stamp` by what their calls have not used, and by what
    /// the calls have used beyond their estimates.
    pub(super) fn correct(
        &mut self,
        limiter: &Limiter,
        stamp: LedgerTime,
        unused: Cost,
        more: Cost,
    ) {
        for BudgetTracker { limit, calls, .. } in &mut self.0 {
            // The refund would make as many of our later calls look like the use of other programs.
            let unused =
                if limiter.has_restarted_since(limit, stamp) { Cost::ZERO } else { unused };
            calls.correct(limit.amount_of(unused), limit.amount_of(more));
        }
    }

    /// Takes back the slot of a call that was not made.
    pub(super) fn given_back(
        &mut self,
        limiter: &Limiter,
        stamp: LedgerTime,
        cost: Cost,
        is_meant: impl Fn(Granted) -> bool,
    ) {
        self.correct(limiter, stamp, cost, Cost::ZERO);
        for tracker in &mut self.0 {
            tracker.given_back(&is_meant);
        }
    }

    /// Applies a response to the budget of one limit.
    pub(super) fn read(
        &mut self,
        limiter: &mut Limiter,
        now: LedgerTime,
        response: Response<'_>,
    ) -> ReadingOutcome {
        let tracker = self.find(&response.limit);
        tracker
            .map_or(ReadingOutcome::UnknownPermit, |tracker| tracker.read(limiter, now, response))
    }

    /// Whether the ledger should learn a budget even without a charge.
    #[inline]
    pub(super) fn have_news(&self) -> bool {
        self.0.iter().any(|tracker| tracker.has_news)
    }

    /// The budgets for the next proposal.
    #[inline]
    pub(super) fn take_budgets(&mut self, limiter: &Limiter) -> Budgets {
        for tracker in &mut self.0 {
            tracker.drift = 0;
            tracker.has_news = false;
        }
        if limiter.is_following() { limiter.budgets() } else { Budgets::new() }
    }

    /// From when on no report is expected any more.
    #[inline]
    pub(super) fn ends_at(&self) -> LedgerTime {
        self.0
            .iter()
            .map(|tracker| tracker.calls.awaited_until(&tracker.limit))
            .max()
            .unwrap_or_default()
    }
}
