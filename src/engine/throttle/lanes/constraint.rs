//! What may hold a request back in one account, and whether it does.

use std::cmp::Reverse;
use std::time::Duration;

use super::super::following::Claim;
use super::super::load::{Load, Loads};
use super::super::mirror::Mirror;
use crate::cost::Cost;
use crate::limiter::{Availability, Limiter};
use crate::rate::{Limits, Niceness, RateLimit};
use crate::time::LedgerTime;

/// One condition that a request must meet in an account. In a scope, each can have a gate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Constraint {
    /// A pause, or the ledger's answer that there is no room.
    Closed,
    Limit(RateLimit),
    /// The pace of this limit.
    Pace(RateLimit),
    /// The budget that this limit follows.
    Budget(RateLimit),
}

/// What the calls of a proposal take of one account. Its mirror does not count them yet.
#[derive(Debug, Default)]
pub(super) struct PlannedCost {
    pub loads: Loads,
    /// The limits and the class under which the calls are charged. `None` without calls.
    pub demand: Option<ChargeTerms>,
    /// The position of a scope in the proposal.
    pub proposal_index: usize,
    /// What the mirror counts already, while the calls of a verdict are chosen again.
    pub credit: Load,
}

/// The terms under which the ledger charges all calls of one proposal to one account.
#[derive(Debug, Clone)]
pub(super) struct ChargeTerms {
    pub limits: Limits,
    /// The priority class of the least urgent call, which decides how much headroom must stay free.
    pub class: Niceness,
}

impl Constraint {
    /// The obstacles of an account, apart from its closure.
    pub(super) fn all_of(limiter: &Limiter) -> impl Iterator<Item = Self> {
        let (mut limits, mut pace, mut budget) = (limiter.limits(), None, None);
        std::iter::from_fn(move || {
            pace.take().or_else(|| budget.take()).or_else(|| {
                let limit = limits.next()?;
                pace = limit.headroom().pace.then_some(Self::Pace(limit));
                budget = limit.is_following().then_some(Self::Budget(limit));
                Some(Self::Limit(limit))
            })
        })
    }

    /// Sorts obstacles by the time that their room takes to return, longest first.
    pub(super) fn order(self) -> (Reverse<Duration>, Self) {
        let time = match self {
            Self::Closed => Duration::MAX,
            Self::Limit(limit) | Self::Budget(limit) => limit.window(),
            Self::Pace(limit) => limit.window() / limit.request_count().get(),
        };
        (Reverse(time), self)
    }

    /// The room that these requests take.
    #[inline]
    pub(super) fn amount(&self, niceness: Niceness, load: Load) -> u64 {
        match self {
            Self::Limit(limit) if limit.is_concurrent() => load.count as u64,
            Self::Limit(limit) | Self::Budget(limit) => limit.amount_of(load.cost),
            Self::Pace(limit) if limit.headroom().binds(niceness) => limit.amount_of(load.cost),
            Self::Pace(_) | Self::Closed => 0,
        }
    }

    #[inline]
    pub(super) fn amount_of_all(&self, loads: &Loads) -> u64 {
        loads.iter().map(|(niceness, load)| self.amount(niceness, load)).sum()
    }

    /// Whether it lets a request with the amount `own` pass, behind the planned calls and the
    /// amount `kept`. If not, returns when it may.
    pub(super) fn check(
        &self,
        mirror: &Mirror,
        planned_cost: &PlannedCost,
        now: LedgerTime,
        reserved: u64,
        own: u64,
        niceness: Niceness,
    ) -> Availability<LedgerTime> {
        let (limiter, planned) = (mirror.limiter(), self.amount_of_all(&planned_cost.loads));
        let at = match self {
            // The ledger has charged the slots before it has closed the account.
            Self::Closed if planned_cost.credit.cost != Cost::ZERO => now,
            Self::Closed => {
                limiter.paused_until(now).unwrap_or(now).max(mirror.not_before_for(niceness))
            }
            Self::Limit(_) if reserved + own == 0 => now,
            Self::Limit(limit) => {
                let credit = self.amount(niceness, planned_cost.credit);
                return match (planned + reserved + own).saturating_sub(credit) {
                    0 => Availability::Ready,
                    needed if limit.is_following() => {
                        let amounts = (needed.saturating_sub(own), needed.min(own));
                        limiter.check_following(limit, now, amounts, niceness)
                    }
                    needed => limiter.check_in(limit, now, needed, niceness),
                };
            }
            Self::Budget(limit) if limiter.limits().any(|of| of == *limit) => {
                let credit = self.amount(niceness, planned_cost.credit);
                // A gate checks only its last keeper. One without a cost answers for the others.
                let last = if own == 0 { reserved.min(1) } else { own };
                let (reserved, own) = (reserved + own - last, last);
                let claim = Claim { planned, kept: reserved, own, credit, niceness };
                return mirror.budget_view(*limit).check(now, claim);
            }
            Self::Pace(it)
                if it.headroom().binds(niceness) && limiter.limits().any(|of| of == *it) =>
            {
                let urgent = it.amount_of(planned_cost.loads.total().cost) - planned;
                mirror.pace().turn_in((limiter, it), now, (planned + reserved, urgent))
            }
            Self::Pace(_) | Self::Budget(_) => now,
        };
        if at > now { Availability::NotBefore(at) } else { Availability::Ready }
    }
}
