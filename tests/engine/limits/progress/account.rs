//! What a connection or a scope has room for: a list of its charges, which each question scans.

use std::collections::BTreeMap;
use std::time::Duration;

use turnstile_engine::accounting::limiter::LimitState;
use turnstile_engine::base::time::{LedgerTime, LedgerTimeLine};
use turnstile_engine::model::cost::{Cost, Dimension};
use turnstile_engine::model::follow::Source;
use turnstile_engine::model::rate::{Niceness, RateLimit};
use turnstile_engine::model::reading::Reading;

use super::budget::{Budget, Known, Wish};
use super::script::period_of;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rule {
    Limit(RateLimit),
    /// The pace of this limit.
    Pace(RateLimit),
    /// The budget that this limit follows.
    Budget(RateLimit),
}

impl Rule {
    /// The time in which its room returns.
    pub(super) fn returns_in(self) -> Duration {
        match self {
            Self::Limit(limit) | Self::Budget(limit) => limit.window(),
            Self::Pace(limit) => limit.window() / limit.request_count().get(),
        }
    }
}

#[derive(Debug, Clone)]
struct Charge {
    /// The number of its request. An overage has none.
    request: Option<usize>,
    at: LedgerTime,
    cost: Cost,
    /// The time that it has taken of each pace.
    paced: Vec<(RateLimit, Duration)>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Account {
    /// Those of the callers, or of an operator.
    pub(super) limits: Vec<RateLimit>,
    /// Whether an operator has replaced all limits of callers.
    pub(super) ignores_callers: bool,
    pub(super) paused_until: LedgerTime,
    charges: Vec<Charge>,
    /// The end of the lease of each request that has a place.
    holds: BTreeMap<usize, LedgerTime>,
    /// The arithmetic of buckets is the engine's own. It has other oracles.
    buckets: BTreeMap<RateLimit, LimitState<LedgerTimeLine>>,
    /// The next turn in each pace.
    paces: BTreeMap<RateLimit, LedgerTime>,
    /// Each following limit of a scenario has a source of its own.
    budgets: BTreeMap<Source, Budget>,
}

fn source_of(limit: &RateLimit) -> Option<Source> {
    limit.follow()?.source
}

/// Whether two limits have the same kind and window. All quotas here have the same period.
pub(super) fn is_alike(one: &RateLimit, other: &RateLimit) -> bool {
    let kind = |limit: &RateLimit| {
        let window = (!limit.is_concurrent()).then(|| limit.window());
        (limit.dimension(), limit.calendar().is_some(), window)
    };
    kind(one) == kind(other)
}

fn amount(limit: RateLimit, cost: Cost) -> u64 {
    if limit.is_concurrent() { 1 } else { cost.along(limit.dimension()) }
}

fn wish(limit: RateLimit, niceness: Niceness, ahead: u64, own: u64) -> Wish {
    let [ahead, own, reserve] =
        [ahead, own, limit.headroom().kept_from(niceness)].map(u64::cast_signed);
    Wish {
        ahead,
        own,
        reserve,
        is_paced: limit.headroom().pace && limit.headroom().binds(niceness),
    }
}

fn part_of(time: Duration, part: u64, whole: u64) -> Duration {
    time * u32::try_from(part).unwrap() / u32::try_from(whole.max(1)).unwrap()
}

impl Charge {
    /// Whether it is in the window or the period of a limit.
    fn counts_in(&self, limit: RateLimit, now: LedgerTime) -> bool {
        match limit.calendar() {
            Some(_) => period_of(self.at) == period_of(now),
            None => now < self.at + limit.window(),
        }
    }
}

impl Account {
    pub(super) fn new(limits: Vec<RateLimit>) -> Self {
        let buckets = limits.iter().filter(|limit| limit.algorithm().is_bucket());
        let buckets = buckets.map(|limit| (*limit, LimitState::new(limit))).collect();
        let budgets =
            limits.iter().filter_map(source_of).map(|source| (source, Budget::default())).collect();
        Self { limits, buckets, budgets, ..Self::default() }
    }

    /// A partial policy replaces only the limit of the same kind and window, whether callers or an
    /// operator have set that. The headroom of callers stays, unless callers are ignored.
    pub(super) fn set_partially(&mut self, limit: RateLimit) {
        match self.limits.iter_mut().find(|other| is_alike(&limit, other)) {
            Some(other) if self.ignores_callers => *other = limit,
            Some(other) => *other = limit.with_headroom(other.headroom()).unwrap(),
            None => self.limits.push(limit),
        }
    }

    pub(super) fn rules(&self) -> impl Iterator<Item = Rule> {
        let paces = self.limits.iter().copied().filter(|limit| limit.headroom().pace);
        let budgets = self.limits.iter().copied().filter(RateLimit::is_following).map(Rule::Budget);
        self.limits.iter().copied().map(Rule::Limit).chain(paces.map(Rule::Pace)).chain(budgets)
    }

    pub(super) fn budget(&self, limit: RateLimit) -> Option<&Budget> {
        self.budgets.get(&source_of(&limit)?)
    }

    fn known(&self, limit: RateLimit) -> Option<Known> {
        self.budget(limit)?.known
    }

    /// Whether a limit has had its opening probe, but has neither a reading nor a charge to show it.
    pub(super) fn may_forget_probe(&self, now: LedgerTime) -> bool {
        self.limits.iter().any(|&limit| {
            self.budget(limit)
                .is_some_and(|budget| budget.granted_at.is_some() && budget.known.is_none())
                && self.used(limit, now) == 0
        })
    }

    /// Whether no charge, no reading and no awaited report keeps its calls in an owner's memory.
    pub(super) fn may_forget_calls(&self, now: LedgerTime) -> bool {
        self.budgets.values().any(|budget| budget.known.is_none() && budget.is_answered())
            && self.limits.iter().all(|limit| self.used(*limit, now) == 0)
    }

    /// The count that is in force.
    pub(super) fn count(&self, limit: RateLimit) -> u64 {
        let reported = |known: Known| known.size.cast_unsigned().min(limit.highest_count().into());
        self.known(limit).map_or(limit.request_count().get().into(), reported)
    }

    pub(super) fn report(
        &mut self,
        request: usize,
        (readings, max_pause): (&[Reading], Duration),
        now: LedgerTime,
    ) {
        for limit in self.limits.clone() {
            let Some(source) = source_of(&limit) else { continue };
            // The pace of a limit that an operator has replaced may apply again.
            let paced = self.paces.keys().filter(|paced| source_of(paced) == Some(source));
            let previous: Vec<_> = paced.map(|paced| (*paced, self.count(*paced))).collect();
            let reading = readings.iter().find(|reading| reading.source == Some(source));
            let budget = self.budgets.get_mut(&source).unwrap();
            budget.report(limit, request, reading.map(|reading| (reading, max_pause)), now);
            for (limit, count) in previous {
                self.quicken_pace(limit, count, now);
            }
        }
    }

    /// A count that has risen shortens in proportion what calls have taken of its pace.
    fn quicken_pace(&mut self, limit: RateLimit, former: u64, now: LedgerTime) {
        let count = self.count(limit);
        let Some(next) = self.paces.get_mut(&limit).filter(|_| former < count) else { return };
        *next = now + part_of(next.saturating_since(now), former, count);
        let taken = self.charges.iter_mut().flat_map(|charge| &mut charge.paced);
        for (_, time) in taken.filter(|(of, _)| *of == limit) {
            *time = part_of(*time, former, count);
        }
    }

    pub(super) fn is_paused(&self, now: LedgerTime) -> bool {
        now < self.paused_until
    }

    /// What is left of a limit, with its reserve.
    pub(super) fn free(&self, limit: RateLimit, now: LedgerTime) -> u64 {
        self.count(limit).saturating_sub(self.used(limit, now))
    }

    fn used(&self, limit: RateLimit, now: LedgerTime) -> u64 {
        if let Some(bucket) = self.buckets.get(&limit) {
            bucket.used(now)
        } else if limit.is_concurrent() {
            self.holds.values().filter(|until| now < **until).count() as u64
        } else {
            let counting = self.charges.iter().filter(|charge| charge.counts_in(limit, now));
            counting.map(|charge| amount(limit, charge.cost)).sum()
        }
    }

    /// Whether the last of these requests has room behind the others. A limit that no longer applies
    /// has room for all.
    pub(super) fn has_room(&self, rule: Rule, all: &[(Niceness, Cost)], now: LedgerTime) -> bool {
        let (Rule::Limit(limit) | Rule::Pace(limit) | Rule::Budget(limit)) = rule;
        let (&(niceness, cost), before) = all.split_last().unwrap();
        let headroom = limit.headroom();
        let own = amount(limit, cost);
        let ahead: u64 = before.iter().map(|(_, cost)| amount(limit, *cost)).sum();
        match rule {
            _ if !self.limits.contains(&limit) => true,
            // No call needs more than all of a count that a reading has lowered. And after
            // `max_pause`, one goes if the stated count has room.
            Rule::Limit(_) => {
                let count = self.count(limit);
                let reserve = headroom.kept_from(niceness);
                let stated = u64::from(limit.request_count().get());
                let is_exception =
                    self.known(limit).is_some_and(|known| known.has_stopped_too_long(limit, now))
                        && ahead == 0
                        && count < stated
                        && self.used(limit, now) + own + reserve <= stated;
                let with_reserve = own + reserve.min(count - 1);
                let needed = ahead + with_reserve.min(count);
                let most = u64::from(limit.highest_count());
                let is_reported = count < most
                    && needed <= count
                    && self.used(limit, now) + ahead + with_reserve <= most
                    && self.known(limit).is_some_and(|known| {
                        known.admits(limit, needed.cast_signed(), ahead == 0, now)
                    });
                ahead + own == 0 || needed <= self.free(limit, now) || is_exception || is_reported
            }
            // A call without a cost waits as the last unit before it does.
            Rule::Budget(_) => {
                let last = if own == 0 { ahead.min(1) } else { own };
                let wish = wish(limit, niceness, ahead + own - last, last);
                let used = self.used(limit, now);
                self.budget(limit).unwrap().has_room(limit, wish, used.cast_signed(), now)
            }
            Rule::Pace(_) => {
                let paced = before.iter().filter(|(niceness, _)| headroom.binds(*niceness));
                let ahead = paced.map(|(_, cost)| amount(limit, *cost)).sum();
                !headroom.binds(niceness) || self.is_turn(limit, ahead, now)
            }
        }
    }

    /// Whether the pace lets a request go behind this amount. It may be a little early.
    pub(super) fn is_turn(&self, limit: RateLimit, ahead: u64, now: LedgerTime) -> bool {
        let slack = (limit.window() / 100).min(Duration::from_millis(100));
        self.turn_after(limit, ahead, now) <= now + slack
    }

    /// A window is spread over its length. What is left of a quota is spread over the time that is
    /// left, and the rest over the next periods. So is a shared budget with a reset, if that is
    /// slower.
    fn turn_after(&self, limit: RateLimit, amount: u64, now: LedgerTime) -> LedgerTime {
        let next = self.paces.get(&limit).map_or(now, |next| now.max(*next));
        let known = self.known(limit).filter(|known| !known.is_bucket);
        let period_end = period_of(now).end;
        let ours = known
            .map_or(u64::MAX, |known| (known.size - known.left_to_others(limit)).cast_unsigned());
        let count = self.count(limit).min(ours);
        let spread = |left: u64, end: LedgerTime| {
            let left = left.saturating_sub(limit.headroom().reserve.into()).max(1);
            part_of(end.saturating_since(next), amount.min(left), left)
                + part_of(limit.window(), amount.saturating_sub(left), count)
        };
        let own = if limit.calendar().is_some() && next < period_end {
            spread(count.saturating_sub(self.used(limit, now)), period_end)
        } else {
            part_of(limit.window(), amount, count)
        };
        let reported = known.filter(|known| known.others > 0).and_then(|known| {
            let left =
                (known.room(limit, now) - known.left_to_others(limit)).max(0).cast_unsigned();
            Some(spread(left, known.resets_at().filter(|at| next < *at)?))
        });
        next + own.max(reported.unwrap_or_default())
    }

    pub(super) fn charge(
        &mut self,
        (request, niceness): (usize, Niceness),
        cost: Cost,
        now: LedgerTime,
    ) {
        let mut paced = Vec::new();
        for limit in self.limits.clone() {
            if limit.headroom().pace && limit.headroom().binds(niceness) {
                let [turn, next] =
                    [0, amount(limit, cost)].map(|units| self.turn_after(limit, units, now));
                // A reading slows a pace down to one call in `max_pause` at most.
                let stated = limit.request_count().get().into();
                let stated = part_of(limit.window(), amount(limit, cost), stated);
                let most =
                    self.known(limit).map_or(Duration::MAX, |known| known.max_pause.max(stated));
                let time = next.saturating_since(turn).min(most);
                paced.push((limit, time));
                self.paces.insert(limit, turn + time);
            }
            if let Some(source) = source_of(&limit) {
                let own = amount(limit, cost);
                let call = (request, wish(limit, niceness, 0, own));
                let used = self.used(limit, now) + own;
                self.budgets.get_mut(&source).unwrap().grant(limit, call, used.cast_signed(), now);
            }
            self.holds.extend(limit.lease().map(|lease| (request, now + lease)));
        }
        for (limit, bucket) in &mut self.buckets {
            bucket.charge(now, now, amount(*limit, cost).try_into().unwrap());
        }
        self.charges.push(Charge { request: Some(request), at: now, cost, paced });
    }

    /// Counts the `actual` cost of a request instead of the charged one, in the limits and in the
    /// paces, while the charge counts in any limit. One from before a reset is not among the
    /// charges.
    pub(super) fn correct(
        &mut self,
        request: usize,
        actual: impl Fn(Cost) -> Cost,
        now: LedgerTime,
    ) {
        let Some(charge) = self.charges.iter_mut().find(|charge| charge.request == Some(request))
        else {
            return;
        };
        if self.limits.iter().all(|limit| !charge.counts_in(*limit, now)) {
            return;
        }
        let unused = charge.cost - actual(charge.cost);
        let more = actual(charge.cost) - charge.cost;
        let mut refunded = BTreeMap::<Dimension, u64>::new();
        let mut followed = Vec::new();
        for &limit in self.limits.iter().filter(|limit| !limit.is_concurrent()) {
            let [unused, more] =
                [unused, more].map(|cost| u32::try_from(amount(limit, cost)).unwrap());
            let freed = match self.buckets.get_mut(&limit) {
                Some(bucket) => {
                    (
                        bucket.refund(now, charge.at, charge.at, unused),
                        bucket.charge_overage(now, more),
                    )
                        .0
                }
                None => unused * u32::from(charge.counts_in(limit, now)),
            };
            let most = refunded.entry(limit.dimension()).or_default();
            *most = u64::from(freed).max(*most);
            followed.extend(source_of(&limit).map(|source| (source, limit, freed, more)));
        }
        for (source, limit, freed, more) in followed {
            let amounts = [freed.into(), refunded[&limit.dimension()].cast_signed(), more.into()];
            self.budgets.get_mut(&source).unwrap().correct(limit, amounts, now);
        }
        for &(limit, time) in &charge.paced {
            let time_of = |part| part_of(time, part, amount(limit, charge.cost));
            let freed = time_of(refunded[&limit.dimension()]);
            let taken = time_of(amount(limit, more));
            self.paces.insert(limit, self.paces[&limit].max(now).saturating_sub(freed) + taken);
        }
        charge.cost = charge.cost - unused;
        self.charges.push(Charge { request: None, at: now, cost: more, paced: Vec::new() });
    }

    pub(super) fn give_back(&mut self, request: usize, now: LedgerTime) {
        self.correct(request, |_| Cost::ZERO, now);
        self.budgets.values_mut().for_each(|budget| budget.give_back(request));
        self.end_hold(request);
    }

    pub(super) fn end_hold(&mut self, request: usize) {
        self.holds.remove(&request);
    }

    /// Whether the request had a place here, which has lapsed or was reset.
    pub(super) fn has_lost_hold(&self, request: usize, now: LedgerTime) -> bool {
        self.holds.get(&request).is_some_and(|until| *until <= now)
    }

    pub(super) fn renew(&mut self, request: usize, now: LedgerTime) {
        if let Some(until) = self.holds.get_mut(&request).filter(|until| now < **until) {
            *until = now + self.limits.iter().find_map(RateLimit::lease).unwrap();
        }
    }

    /// Forgets everything but the pause. All holds lapse.
    pub(super) fn reset(&mut self) {
        let holds = self.holds.keys().map(|request| (*request, LedgerTime::ZERO)).collect();
        let Self { ignores_callers, paused_until, .. } = *self;
        *self = Self { ignores_callers, paused_until, holds, ..Self::new(self.limits.clone()) };
    }
}
