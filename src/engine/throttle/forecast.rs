//! When a request can get its slot at the earliest, and what blocks it until then.

use std::time::Duration;

use super::deferral::Deferrals;
use super::holders::Rank;
use super::mirror::Mirror;
use super::pace::Pace;
use super::scoped::{Due, Outlook, Scoped, Wish};
use super::spares::Spares;
use super::{Blocker, Explained, Explanation, LimitOrigin, Now, Patience, Refusal};
use crate::cost::Cost;
use crate::grant::RequestId;
use crate::limiter::{Availability, Limiter, RETRY_IF_IMPOSSIBLE};
use crate::queue::{Place, Queue, Waiter};
use crate::rate::{Niceness, RateLimit};
use crate::time::{LedgerTime, Timestamp};

/// When to retry while a connection is paused without an end. It may be resumed at any time.
pub(super) const RETRY_WHILE_PAUSED: Duration = Duration::from_secs(5);

/// All that decides how long a request waits, at one moment. It changes nothing.
pub(super) struct Forecast<'a, T> {
    pub now: Now,
    /// When the failover grace ends, or now if there is none.
    pub opens_at: Timestamp,
    pub queue: &'a Queue<T>,
    pub deferrals: &'a Deferrals,
    pub pace: &'a Pace,
    pub mirror: &'a Mirror,
    pub spares: &'a Spares,
    pub scoped: Option<&'a Scoped>,
}

impl<T> Forecast<'_, T> {
    /// The earliest time at which a request of this rank and cost may get a slot.
    fn earliest(&self, rank: Rank, cost: Cost) -> Timestamp {
        let start = self.paused_until().unwrap_or(self.now.ledger);
        let ready = self.lower_bound(start, rank, cost, false).unwrap_or(self.now.ledger);
        self.now.local_time_of(ready).max(self.opens_at)
    }

    /// When a request is expected to get its slot, if all holders before it come back.
    pub(super) fn due_of(&self, waiter: &Waiter<T>) -> Due {
        if let Some(scoped) = self.scoped {
            return scoped.due(
                self,
                Wish::of_waiter(waiter, waiter.place()),
                waiter.since.is_none(),
            );
        }
        // A pause without an end may end at any time. The holders then return one after another.
        let start = match self.paused_until() {
            Some(LedgerTime::END) => self.now.ledger + RETRY_WHILE_PAUSED,
            until => until.unwrap_or(self.now.ledger),
        };
        let rank = (waiter.terms.niceness, waiter.place());
        Due::at(self.lower_bound(start, rank, waiter.terms.cost, true).unwrap_or(start))
    }

    /// Whether there is a slot now that none of the holders before this request is about to need.
    pub(super) fn may_skip_holders(&self, waiter: &Waiter<T>) -> bool {
        let rank = (waiter.terms.niceness, waiter.place());
        self.scoped.is_none()
            && self.deferrals.let_pass(self.now, rank, self.mirror.limiter())
            && self.earliest(rank, waiter.terms.cost) <= self.now.local
    }

    /// When the first waiter may get its slot.
    pub(super) fn ready_at(&self, first: &Waiter<T>) -> LedgerTime {
        let (now, limiter) = (self.now, self.mirror.limiter());
        let room_at = |cost| match limiter.check_for(now.ledger, cost, first.terms.niceness) {
            Availability::Ready => now.ledger,
            Availability::NotBefore(at) => at,
            // Another limit may apply by then.
            Availability::Never => now.ledger + RETRY_IF_IMPOSSIBLE,
        };
        let mut ready = room_at(first.terms.cost + self.deferrals.held_before(now, first));
        if let Some((first_end, _)) = self.deferrals.holds_end(limiter) {
            ready = ready.min(first_end.max(room_at(first.terms.cost)));
        }
        if let Availability::NotBefore(at) =
            limiter.check_places(now.ledger, 1, first.terms.niceness)
        {
            ready = ready.max(at);
        }
        let turn = self.pace.turn(limiter, now.ledger, &|_| Cost::ZERO, first.terms.niceness);
        let turn = turn.map(|(turn, _)| turn).unwrap_or_default();
        ready.max(turn).max(self.mirror.not_before_for(first.terms.niceness))
    }

    /// As [`Forecast::ready_at`], where no room is kept for the holders of tickets.
    pub(super) fn ready_without_holders(&self, first: &Waiter<T>) -> LedgerTime {
        Forecast { deferrals: &Deferrals::default(), ..*self }.ready_at(first)
    }

    /// The earliest slot of a request that is not in the queue, and what blocks it until then.
    pub(super) fn outlook(&self, wish: Wish<'_>) -> Outlook {
        if let Some(scoped) = self.scoped {
            return scoped.outlook(self, wish);
        }
        let start = self.paused_until().unwrap_or(self.now.ledger);
        let at = match start {
            LedgerTime::END => Some(start),
            _ => self.lower_bound(start, (wish.niceness, wish.place), wish.cost, false),
        };
        let place = self.mirror.limiter().expected_place(self.now.ledger, 0, wish.niceness);
        Outlook {
            at,
            place_at: place.map(|(at, _)| at).unwrap_or_default(),
            blocked_by: blocker_in(self.mirror, self.pace, self.now.ledger, wish),
            scope: None,
        }
    }

    /// The local time of an outlook's slot.
    pub(super) fn earliest_by(&self, outlook: &Outlook) -> Timestamp {
        self.now.local_time_of(outlook.at.unwrap_or(self.now.ledger)).max(self.opens_at)
    }

    /// The refusal of a request with this outlook.
    pub(super) fn not_now(&self, outlook: Outlook) -> Refusal {
        let retry_after = match outlook.at {
            Some(LedgerTime::END) => RETRY_WHILE_PAUSED,
            Some(_) | None => (self.earliest_by(&outlook).saturating_since(self.now.local))
                .max(outlook.place_at.saturating_since(self.now.ledger)),
        };
        Refusal::NotNow { retry_after, blocked_by: outlook.blocked_by, scope: outlook.scope }
    }

    /// The refusal of a waiter that has left the queue, as if it arrived again.
    pub(super) fn not_now_for(&self, waiter: &Waiter<T>) -> Refusal {
        self.not_now(self.outlook(Wish::of_waiter(waiter, Place::LAST)))
    }

    /// The position and the estimated wait of a request, or `None` if it does not wait here.
    pub(super) fn explain(&self, request: RequestId) -> Option<Explained> {
        let (now, index) = (self.now, self.queue.find(request)?);
        let waiter = self.queue.waiter(index)?;
        let rank = (waiter.terms.niceness, waiter.place());
        let (Outlook { at: earliest, blocked_by, scope, .. }, ahead) = match self.scoped {
            Some(scoped) => scoped.explain(self, index)?,
            None => {
                let start = self.paused_until().unwrap_or(now.ledger);
                let can_be_deferred = matches!(waiter.patience, Patience::Defer(_));
                let at = self.lower_bound(start, rank, waiter.terms.cost, can_be_deferred);
                let wish = Wish::of_waiter(waiter, rank.1);
                let blocked_by = blocker_in(self.mirror, self.pace, now.ledger, wish);
                let ahead =
                    self.queue.ahead_of(waiter).map(|(niceness, count, _)| (niceness, count));
                (Outlook { at, place_at: now.ledger, blocked_by, scope: None }, ahead.collect())
            }
        };
        let explanation = Explanation {
            position: 1 + ahead.iter().map(|(_, count)| count).sum::<usize>(),
            ahead,
            estimated_wait: earliest
                .filter(|at| *at < LedgerTime::END)
                .map(|at| now.local_time_of(at).saturating_since(now.local)),
            waited: now.local.saturating_since(waiter.arrived_at),
        };
        let deferred_ahead = self.deferrals.before(rank).map(|(_, count, _)| count).sum();
        Some(Explained {
            explanation,
            deferred_ahead,
            blocked_by: Some(blocked_by),
            scope,
            cause: None,
        })
    }

    /// A lower bound for the slot of a request, if nothing is granted before `start`. `None` if it
    /// never fits. With `counts_holders`, the deferred requests before it are served first.
    fn lower_bound(
        &self,
        start: LedgerTime,
        rank @ (niceness, place): Rank,
        cost: Cost,
        counts_holders: bool,
    ) -> Option<LedgerTime> {
        let (now, limiter) = (self.now.ledger, self.mirror.limiter());
        let deferrals = counts_holders.then_some(self.deferrals);
        let sum = |sum, (_, _, cost): (Niceness, usize, Cost)| sum + cost;
        let ahead_up_to = |up_to: Niceness| {
            let is_counted = |(of, ..): &(Niceness, usize, Cost)| *of <= up_to;
            let waiting = self.queue.before(niceness, place).take_while(is_counted);
            let away = deferrals.iter().flat_map(|deferrals| deferrals.before(rank));
            waiting.chain(away.take_while(is_counted)).fold(Cost::ZERO, sum)
        };
        let all = ahead_up_to(niceness);
        let ahead = |up_to| if up_to >= niceness { all } else { ahead_up_to(up_to) };
        let start = start.max(self.mirror.not_before_for(niceness));
        let ready_in = |limiter: &Limiter| limiter.earliest_for(start, &ahead, cost, niceness);
        let mut ready = ready_in(limiter)?;
        if ready > now && !self.spares.is_empty() {
            // The mirror counts spare slots as used, but they are granted or returned first.
            ready = ready_in(&self.spares.refunded_in(limiter, now))?;
        }
        let turn = self.pace.turn(limiter, start, &ahead, niceness);
        Some(turn.map_or(ready, |(turn, _)| turn.max(ready)))
    }

    fn paused_until(&self) -> Option<LedgerTime> {
        self.mirror.limiter().paused_until(self.now.ledger)
    }
}

/// What blocks a request at a connection or a scope with this mirror and pace.
pub(super) fn blocker_in(mirror: &Mirror, pace: &Pace, now: LedgerTime, wish: Wish<'_>) -> Blocker {
    let (limiter, Wish { niceness, cost, limits, .. }) = (mirror.limiter(), wish);
    if limiter.paused_until(now).is_some() {
        return Blocker::Pause;
    }
    let origin = |limit: &RateLimit| match mirror.policy() {
        Some(_) => LimitOrigin::Operator,
        None if limits.contains(limit) => LimitOrigin::Request,
        None => LimitOrigin::OtherCaller,
    };
    let pacing = || {
        let turn = pace.turn(limiter, now, &|_| Cost::ZERO, niceness);
        turn.filter(|(at, _)| *at > now).map(|(_, limit)| limit)
    };
    let binding = limiter.blocking_limit_for(now, cost, niceness).or_else(pacing);
    binding.map_or(Blocker::Queue, |limit| Blocker::Limit { limit, origin: origin(&limit) })
}
