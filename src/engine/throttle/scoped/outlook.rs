//! When a request can get its slot at a connection with scopes or tenants, and what blocks it.

use std::collections::{BTreeMap, BTreeSet};

use super::super::forecast::{Forecast, RETRY_WHILE_PAUSED, blocker_in};
use super::super::mirror::Mirror;
use super::super::pace::Pace;
use super::super::{Acquire, Blocker, Cause, CauseKind};
use super::Scoped;
use super::lines::{CONNECTION, GateId, LaneId, Load};
use super::tenants::{key_of, weight_of};
use crate::cost::Cost;
use crate::ledger::ColdStart;
use crate::queue::{Place, SlabIndex, Waiter};
use crate::rate::{Limits, Niceness, RateLimit};
use crate::scope::{ScopeName, Scoping};
use crate::shedding::{shed_map, shed_set};
use crate::terms::Terms;
use crate::time::LedgerTime;

/// The most horizons of one connection. Further deferred requests are not spread.
const MAX_HORIZONS: usize = 65_536;

/// What a request wants, whether or not it waits already.
#[derive(Debug, Clone, Copy)]
pub(in crate::throttle) struct Wish<'a> {
    pub niceness: Niceness,
    pub place: Place,
    pub cost: Cost,
    pub limits: &'a Limits,
    pub scoping: Option<&'a Scoping>,
}

impl<'a> Wish<'a> {
    pub(in crate::throttle) const fn of_acquire<T>(it: &'a Acquire<T>, place: Place) -> Self {
        let Acquire { terms: Terms { niceness, cost, ref limits, ref scoping, .. }, .. } = *it;
        Self { niceness, place, cost, limits, scoping: scoping.as_ref() }
    }

    pub(in crate::throttle) const fn of_waiter<T>(it: &'a Waiter<T>, place: Place) -> Self {
        let Waiter { terms: Terms { niceness, cost, ref limits, ref scoping, .. }, .. } = *it;
        Self { niceness, place, cost, limits, scoping: scoping.as_ref() }
    }
}

/// When a request may get its slot, and what takes longest until then.
#[derive(Debug)]
pub(in crate::throttle) struct Outlook {
    /// [`LedgerTime::END`] during a pause without an end, `None` if it never fits.
    pub at: Option<LedgerTime>,
    /// When it may expect a place. It can get one earlier, so this is no reason to refuse it.
    pub place_at: LedgerTime,
    pub blocked_by: Blocker,
    pub scope: Option<ScopeName>,
}

/// One line on the way of a request: that of a scope, or of the connection.
struct Stage<'a> {
    gate: GateId,
    name: Option<&'a ScopeName>,
    mirror: &'a Mirror,
    pace: &'a Pace,
    limits: &'a Limits,
    cost: Cost,
}

type HorizonKey = (Option<ScopeName>, Niceness, Box<str>);

/// For each line and tenant, when the next deferred request is due. They are spread at the rate of
/// the limits, so that they do not all come back at once.
#[derive(Debug, Default)]
pub(super) struct Horizons {
    by_key: BTreeMap<HorizonKey, LedgerTime>,
    by_time: BTreeSet<(LedgerTime, HorizonKey)>,
}

impl Horizons {
    /// See [`Scoped::shed`](super::Scoped::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed_map(&mut self.by_key) && shed_set(&mut self.by_time)
    }

    pub(super) fn last(&self) -> LedgerTime {
        self.by_time.last().map(|(at, _)| *at).unwrap_or_default()
    }

    /// Forgets one that has passed. Returns whether there was one.
    pub(super) fn forget_passed(&mut self, now: LedgerTime) -> bool {
        let has_passed = self.by_time.first().is_some_and(|(at, _)| *at <= now);
        if let Some((_, key)) = has_passed.then(|| self.by_time.pop_first()).flatten() {
            self.by_key.remove(&key);
        }
        has_passed
    }

    fn set(&mut self, key: HorizonKey, at: LedgerTime) {
        if let Some(former) = self.by_key.remove(&key) {
            self.by_time.remove(&(former, key.clone()));
        }
        if self.by_key.len() < MAX_HORIZONS {
            self.by_key.insert(key.clone(), at);
            self.by_time.insert((at, key));
        }
    }
}

/// When a deferred request is due, and how it moves the horizons.
#[derive(Debug, Default)]
pub(in crate::throttle) struct Due {
    pub at: LedgerTime,
    horizons: Vec<(HorizonKey, LedgerTime)>,
}

impl Due {
    /// For a connection without scopes and tenants.
    pub(in crate::throttle) const fn at(at: LedgerTime) -> Self {
        Self { at, horizons: Vec::new() }
    }
}

impl Scoped {
    /// The outlook of a request that is not in a line. Its time is a lower bound.
    pub(in crate::throttle) fn outlook<T>(&self, of: &Forecast<'_, T>, wish: Wish<'_>) -> Outlook {
        let now = of.now.ledger;
        let mut bound = Some(now);
        let outlooks = self.stages(of, wish).map(|stage| {
            let at = self.ready_at(now, &stage, wish, false);
            let place_at = self.place_at(now, &stage, wish);
            bound = bound.zip(at).map(|(bound, at)| bound.max(at));
            let expected = at.unwrap_or(LedgerTime::END).max(place_at);
            (expected, self.lines.len(stage.gate) > 0, place_at, stage)
        });
        // The narrowest of those that take longest, or else the first with a line, or the connection.
        let longest = outlooks.reduce(|one, next| {
            if one.0 > next.0 || one.0 == next.0 && (one.0 > now || one.1) { one } else { next }
        });
        let Some((.., place_at, stage)) = longest else {
            return Outlook { at: None, place_at: now, blocked_by: Blocker::Queue, scope: None };
        };
        let (blocked_by, scope) = (stage.blocker(now, wish), stage.name.cloned());
        Outlook { at: bound, place_at, blocked_by, scope }
    }

    /// The outlook of a waiter in the line where it waits, and the requests ahead of it there. With
    /// other tenants in a line, these are estimates.
    pub(in crate::throttle) fn explain<T>(
        &self,
        of: &Forecast<'_, T>,
        index: SlabIndex,
    ) -> Option<(Outlook, Vec<(Niceness, usize)>)> {
        let (now, waiter) = (of.now.ledger, of.queue.waiter(index)?);
        let wish = Wish::of_waiter(waiter, waiter.place());
        let passed = self.entry(index).map_or(0, |entry| entry.passed);
        let stages = || self.stages(of, wish).skip(passed);
        let at =
            stages().try_fold(now, |at, it| Some(at.max(self.ready_at(now, &it, wish, true)?)));
        let stage = stages().next()?;
        let urgent = self.lines.levels(stage.gate).take_while(|(of, _)| *of < wish.niceness);
        let own = (wish.niceness, self.equals_ahead(&stage, wish, true));
        let ahead = urgent.chain([own]).map(|(of, load)| (of, load.count));
        let (blocked_by, scope) = (stage.blocker(now, wish), stage.name.cloned());
        let outlook = Outlook { at, place_at: now, blocked_by, scope };
        Some((outlook, ahead.filter(|(_, count)| *count > 0).collect()))
    }

    /// Why a waiter waits: for a pause on its way, or else for the first line without room.
    pub(in crate::throttle) fn cause<T>(
        &self,
        of: &Forecast<'_, T>,
        (index, waiter): (SlabIndex, &Waiter<T>),
        cold_start: Option<ColdStart>,
    ) -> Cause {
        let passed = self.entry(index).map_or(0, |entry| entry.passed);
        let stages = self.stages(of, Wish::of_waiter(waiter, waiter.place())).skip(passed);
        let causes = stages.map(|Stage { name, mirror, pace, cost, .. }| {
            let cause =
                Cause::at((mirror, pace), (of.now.ledger, cold_start), waiter.terms.niceness, cost);
            Cause { scope: name.filter(|_| cause.kind != CauseKind::ColdStart).cloned(), ..cause }
        });
        let rank = |cause: &Cause| (cause.kind != CauseKind::Pause, cause.kind == CauseKind::Queue);
        causes.min_by_key(rank).unwrap_or(Cause::of(CauseKind::Queue))
    }

    /// When a request is expected to get its slot. A new one comes behind the deferred requests of
    /// its tenant.
    pub(in crate::throttle) fn due<T>(
        &self,
        of: &Forecast<'_, T>,
        wish: Wish<'_>,
        is_new: bool,
    ) -> Due {
        let (now, mut due) = (of.now.ledger, Due::default());
        for stage in self.stages(of, wish) {
            let mut at = match self.ready_at(now, &stage, wish, true).unwrap_or(now) {
                // A pause without an end may end at any time.
                LedgerTime::END => now + RETRY_WHILE_PAUSED,
                at => at,
            };
            let key = (stage.name.cloned(), wish.niceness, key_of(wish.scoping).into());
            if is_new {
                at = at.max(self.horizons.by_key.get(&key).copied().unwrap_or_default());
            }
            if is_new && at > now {
                let limiter = stage.mirror.limiter();
                let time_in = |limit| limiter.time_for(&limit, at, stage.cost, Cost::ZERO);
                // A quota without a pace lets all that is left of it pass at once.
                let is_even = |it: &RateLimit| it.calendar().is_none() || it.headroom().pace;
                let times = limiter.limits().filter(is_even).map(time_in);
                due.horizons.push((key, at + times.max().unwrap_or_default()));
            }
            due.at = due.at.max(at);
        }
        due
    }

    /// Notes that a request was deferred.
    pub(in crate::throttle) fn deferred(&mut self, due: Due) {
        due.horizons.into_iter().for_each(|(key, at)| self.horizons.set(key, at));
    }

    fn stages<'a, T>(
        &'a self,
        of: &Forecast<'a, T>,
        wish: Wish<'a>,
    ) -> impl Iterator<Item = Stage<'a>> {
        let scopes = Scoping::scopes_of(wish.scoping).iter().filter_map(move |scope| {
            let id = self.gates.find(scope.name())?;
            let (gate, limits, cost) =
                (self.gates.get(id)?, scope.limits(), scope.cost_of(wish.cost));
            let (name, mirror, pace) = (Some(&gate.name), &gate.mirror, &gate.pace);
            Some(Stage { gate: id, name, mirror, pace, limits, cost })
        });
        let (Forecast { mirror, pace, .. }, Wish { limits, cost, .. }) = (of, wish);
        scopes.chain([Stage { gate: CONNECTION, name: None, mirror, pace, limits, cost }])
    }

    /// The requests of the same niceness that come first in a line. Those of other tenants count
    /// only in an estimate.
    fn equals_ahead(&self, stage: &Stage<'_>, wish: Wish<'_>, estimates: bool) -> Load {
        let lane: LaneId = (stage.gate, wish.niceness, self.tenants.find(key_of(wish.scoping)).0);
        if !estimates {
            return self.lines.before(lane, wish.place);
        }
        let own = self.lines.estimate_before(lane, wish.place);
        let units = (own.cost + stage.cost).units;
        let others = self.lines.turns_of_others(lane, weight_of(wish.scoping), units);
        own + others
    }

    /// When one line may have room for a request.
    fn ready_at(
        &self,
        now: LedgerTime,
        stage: &Stage<'_>,
        wish: Wish<'_>,
        estimates: bool,
    ) -> Option<LedgerTime> {
        let (limiter, niceness) = (stage.mirror.limiter(), wish.niceness);
        let start = limiter.paused_until(now).unwrap_or(now);
        if start == LedgerTime::END {
            return Some(start);
        }
        let equals = self.equals_ahead(stage, wish, estimates).cost;
        let waiting = |up_to: Niceness| {
            let urgent = self.lines.levels(stage.gate);
            let urgent = urgent.take_while(|(of, _)| *of < niceness && *of <= up_to);
            let own = if up_to >= niceness { equals } else { Cost::ZERO };
            urgent.fold(own, |sum, (_, load)| sum + load.cost)
        };
        let ahead =
            |up_to| waiting(up_to) + self.gates.kept_against(stage.gate, up_to.min(niceness)).cost;
        let start = start.max(stage.mirror.not_before_for(niceness));
        let ready = limiter.earliest_for(start, &ahead, stage.cost, niceness)?;
        let turn = stage.pace.turn(limiter, start, &waiting, niceness);
        let place_at = if estimates { self.place_at(now, stage, wish) } else { now };
        Some(turn.map_or(ready, |(turn, _)| turn.max(ready)).max(place_at))
    }

    /// When a request may expect a place in one line. `now` if it needs none, or one is free.
    fn place_at(&self, now: LedgerTime, stage: &Stage<'_>, wish: Wish<'_>) -> LedgerTime {
        let (limiter, niceness) = (stage.mirror.limiter(), wish.niceness);
        if !limiter.has_places() {
            return now;
        }
        let urgent = self.lines.levels(stage.gate).take_while(|(of, _)| *of < niceness);
        let own =
            self.equals_ahead(stage, wish, true) + self.gates.kept_against(stage.gate, niceness);
        let ahead = urgent.fold(own, |sum, (_, load)| sum + load);
        limiter.expected_place(now, ahead.count, niceness).map_or(now, |(at, _)| at)
    }
}

impl Stage<'_> {
    fn blocker(&self, now: LedgerTime, wish: Wish<'_>) -> Blocker {
        blocker_in(
            self.mirror,
            self.pace,
            now,
            Wish { limits: self.limits, cost: self.cost, ..wish },
        )
    }
}
