//! Random scenarios for one connection and its scopes. Times are in ticks.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::algorithm::Algorithm;
use turnstile_engine::model::calendar::{Period, TimeZone};
use turnstile_engine::model::cost::Dimension;
use turnstile_engine::model::follow::{Follow, Source};
use turnstile_engine::model::headroom::Headroom;
use turnstile_engine::model::rate::{Niceness, RateLimit};
use turnstile_engine::model::reading::{DEFAULT_MAX_PAUSE, Renewal};

/// The scopes are the accounts before this one.
pub(super) const CONNECTION: usize = 3;

/// No round time, such as a lease, is near a multiple of it.
pub(super) const TICK: Duration = Duration::from_micros(10_371);

/// The length of the shortest window.
pub(super) const SHORTEST_WINDOW: u32 = 8;

/// Every limit has room for this cost beside its reserve.
pub(super) const HIGHEST_COST: u32 = 2;

/// A time that ends shortly before a tick.
pub(super) fn ticks(count: u32) -> Duration {
    (TICK * count).saturating_sub(Duration::from_micros(1_373))
}

/// The period of all quotas. It is short, so that a scenario has several.
pub(super) fn period_of(at: LedgerTime) -> Range<LedgerTime> {
    let length = u64::try_from((TICK * 47).as_nanos()).unwrap();
    let start = at.as_nanos() / length * length;
    LedgerTime::from_nanos(start)..LedgerTime::from_nanos(start + length)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wait {
    Endless,
    Deadline(u32),
    AtMost(u32),
    Never,
    /// A job. If it is punctual, it comes back shortly before it is due.
    Defer {
        after: u32,
        is_punctual: bool,
    },
}

#[derive(Debug, Clone)]
pub(super) struct Ask {
    /// In any order, each with its own cost if it has one.
    pub(super) scopes: Vec<(usize, Option<u32>)>,
    pub(super) units: u32,
    pub(super) tokens: u32,
    pub(super) niceness: u32,
    /// The weight of a tenant is its number.
    pub(super) tenant: Option<u32>,
    pub(super) wait: Wait,
}

/// A number in a step picks one of the waiters, jobs or permits that there are.
#[derive(Debug, Clone)]
pub(super) enum Step {
    Ask(Ask),
    Sleep(u32),
    Cancel(usize),
    ComeBack(usize),
    GiveBack(usize),
    /// With the tokens that were used.
    Reconcile(usize, u32),
    EndHold(usize),
    Renew(usize),
    /// Pauses an account, for ever or for a time.
    Pause(usize, Option<u32>),
    Resume(usize),
    Reset(usize),
    /// An operator sets the limits of an account with so much more room than the least, or deletes
    /// them.
    Limit(usize, Option<u32>),
    /// An operator sets a partial policy: the limit at this position with so much more room than
    /// the least, or else a limit that no caller states.
    PartialLimit(usize, usize, u32),
    /// The response to a call, with its `max_pause`.
    Report(usize, Option<Told>, Duration),
}

/// What a response says about each budget. It need not be true.
#[derive(Debug, Clone, Copy)]
pub(super) struct Told {
    pub(super) size: u32,
    pub(super) used: u32,
    pub(super) renewal: Renewal,
}

#[derive(Debug, Clone)]
pub(super) struct Script {
    /// The limits that callers state for each account.
    pub(super) limits: Vec<Vec<RateLimit>>,
    pub(super) steps: Vec<Step>,
}

/// The same kind of limit with so much more room than the least. Buckets stay as they are.
pub(super) fn with_room(limit: RateLimit, room: u32) -> RateLimit {
    let count =
        limit.headroom().reserve + room + if limit.is_concurrent() { 1 } else { HIGHEST_COST };
    let other = match (limit.lease(), limit.calendar()) {
        _ if limit.algorithm().is_bucket() => return limit,
        (Some(lease), _) => RateLimit::concurrent(count).and_then(|limit| limit.with_lease(lease)),
        (_, Some((period, zone))) => RateLimit::per(count, period, zone).map(without_margins),
        (None, None) => RateLimit::new(count, limit.window()).map(without_margins),
    };
    let other = other.unwrap().counting(limit.dimension()).with_headroom(limit.headroom()).unwrap();
    limit.follow().map_or(other, |mut follow| {
        follow.up_to = follow.up_to.map(|most| most.max(count));
        other.following(follow).unwrap()
    })
}

/// A limit that no caller states, and that is never reached.
pub(super) fn unstated_limit() -> RateLimit {
    without_margins(RateLimit::new(1_000, ticks(SHORTEST_WINDOW - 1)).unwrap())
}

/// A source that no other limit of the scenario has.
pub(super) fn source_for(account: usize, position: usize) -> Source {
    Source::ALL[2 * account + position]
}

fn without_margins(limit: RateLimit) -> RateLimit {
    limit
        .with_guard(Duration::ZERO)
        .and_then(|limit| limit.with_delivery_bound(Duration::ZERO))
        .unwrap()
}

/// At most one limit of each kind, so that they stay different under an operator's counts.
fn limits(random: &mut StdRng, count: usize) -> Vec<RateLimit> {
    let mut kinds = [0, 1, 2, 3, 4];
    kinds.shuffle(random);
    let limit = |kind: &usize| {
        let window = ticks(SHORTEST_WINDOW * [1, 2, 5][random.random_range(0..3)]);
        let base = match kind {
            2 => RateLimit::per(9, Period::Hour, TimeZone::named("UTC").unwrap()),
            3 => {
                RateLimit::concurrent(9).and_then(|limit| limit.with_lease(Duration::from_secs(1)))
            }
            _ => RateLimit::new(9, window),
        };
        let dimension = if *kind == 1 { Dimension::Tokens } else { Dimension::Units };
        let reserve = u32::from(random.random_ratio(1, 5));
        let has_pace = *kind != 3 && random.random_ratio(1, 5);
        let headroom = Headroom::new(reserve, Niceness::new(random.random_range(0..2)), has_pace);
        let base = base.unwrap().counting(dimension).with_headroom(headroom).unwrap();
        let limit = with_room(base, random.random_range(0..if *kind == 3 { 3 } else { 5 }));
        if *kind == 4 {
            limit.with_algorithm(Algorithm::ALL[random.random_range(1..5)])
        } else {
            limit
        }
    };
    kinds.iter().take(count).map(limit).collect()
}

impl Script {
    /// Each scenario leaves some features out, so that the others meet more often.
    pub(super) fn of(seed: u64) -> Self {
        let script = Self::with_fixed_counts(seed);
        let random = &mut StdRng::seed_from_u64(!seed);
        if random.random_ratio(1, 2) { script.following(random) } else { script }
    }

    /// Like [`Script::of`], but most of the operator's policies are partial.
    pub(super) fn with_partial_policies(seed: u64) -> Self {
        let mut script = Self::of(seed);
        let random = &mut StdRng::seed_from_u64(seed.rotate_left(32));
        for step in &mut script.steps {
            if let Step::Limit(account, Some(room)) = *step
                && random.random_ratio(2, 3)
            {
                *step = Step::PartialLimit(account, random.random_range(0..3) % 2, room);
            }
        }
        script
    }

    /// Lets most limits follow their platform, and adds responses.
    fn following(mut self, random: &mut StdRng) -> Self {
        for (account, limits) in self.limits.iter_mut().enumerate() {
            for (position, limit) in limits.iter_mut().enumerate() {
                let mut follow = Follow::new().reading(source_for(account, position));
                follow.leave_percent = [None, Some(0), Some(25)][random.random_range(0..3)];
                follow.up_to = random.random_ratio(1, 4).then(|| limit.request_count().get() + 1);
                if random.random_ratio(2, 3) {
                    *limit = limit.following(follow).unwrap_or(*limit);
                }
            }
        }
        // A quota without a budget leaves memory with its period, and forgets that it has probed.
        let has_quota = self.limits.iter().flatten().any(|limit| limit.calendar().is_some());
        let mut size = random.random_range(1..12);
        let usual = random.random_range(0..3);
        for step in std::mem::take(&mut self.steps) {
            self.steps.push(step);
            while random.random_ratio(1, 3) {
                size = if random.random_ratio(1, 8) { random.random_range(1..12) } else { size };
                let reset = Renewal::Reset(ticks(random.random_range(1..50)));
                let kind =
                    if random.random_ratio(1, 8) { random.random_range(0..3) } else { usual };
                let renewal = [Renewal::Unknown, reset, Renewal::Refill(None)][kind];
                let told = Told { size, used: random.random_range(0..6), renewal };
                let told = (has_quota || random.random_ratio(7, 8)).then_some(told);
                let max_pause =
                    if random.random_ratio(1, 5) { ticks(5) } else { DEFAULT_MAX_PAUSE };
                let pick = random.random_range(0..5_usize).saturating_sub(2);
                self.steps.push(Step::Report(pick, told, max_pause));
            }
        }
        self
    }

    pub(super) fn has_paced_quota(&self) -> bool {
        self.limits
            .iter()
            .flatten()
            .any(|limit| limit.calendar().is_some() && limit.headroom().pace)
    }

    pub(super) fn is_following(&self) -> bool {
        self.limits.iter().flatten().any(RateLimit::is_following)
    }

    fn with_fixed_counts(seed: u64) -> Self {
        let random = &mut StdRng::seed_from_u64(seed);
        let counts = [(); CONNECTION].map(|()| random.random_range(0..6_usize).div_ceil(3));
        let counts = counts.into_iter().chain([random.random_range(1..=2)]).collect::<Vec<_>>();
        let mut limits: Vec<_> = counts.into_iter().map(|count| limits(random, count)).collect();
        let [has_scopes, has_tenants, has_priorities, has_jobs, has_operator] =
            [(); 5].map(|()| random.random_ratio(2, 3));
        if has_scopes && random.random_ratio(1, 3) {
            limits[CONNECTION] =
                vec![without_margins(RateLimit::new(15, ticks(SHORTEST_WINDOW)).unwrap())];
        }
        let ask = |random: &mut StdRng| {
            let mut names = [0, 1, 2];
            names.shuffle(random);
            let names =
                &names[..if has_scopes { random.random_range(0..5_usize).div_ceil(2) } else { 0 }];
            let cost = |random: &mut StdRng| 1 + u32::from(random.random_ratio(1, 4));
            let scope = |name: &usize| (*name, random.random_ratio(1, 5).then(|| cost(random)));
            Ask {
                scopes: names.iter().map(scope).collect(),
                units: cost(random),
                tokens: random.random_range(0..=HIGHEST_COST),
                niceness: if has_priorities { random.random_range(0..3) } else { 2 },
                tenant: Some(random.random_range(0..4)).filter(|tenant| has_tenants && *tenant > 0),
                wait: match random.random_range(0..16) {
                    0 => Wait::Never,
                    1 => Wait::Deadline(random.random_range(1..30)),
                    2 => Wait::AtMost(random.random_range(1..20)),
                    3..10 if has_jobs => Wait::Defer {
                        after: [0, 0, 3, 12][random.random_range(0..4)],
                        is_punctual: random.random_ratio(2, 3),
                    },
                    _ => Wait::Endless,
                },
            }
        };
        let step = |_| {
            let pick = random.random_range(0..8);
            let any = random.random_range(0..=CONNECTION);
            let account = if has_scopes { any } else { CONNECTION };
            match random.random_range(0..if has_operator { 64 } else { 56 }) {
                0..28 => Step::Ask(ask(random)),
                28..39 => Step::Sleep(random.random_range(1..12)),
                39 => Step::Sleep(random.random_range(12..110)),
                40..42 => Step::Cancel(pick),
                42..45 => Step::ComeBack(pick),
                45..48 => Step::GiveBack(pick),
                48..51 => Step::Reconcile(pick, random.random_range(0..4)),
                51..55 => Step::EndHold(pick),
                55 => Step::Renew(pick),
                56..58 => Step::Pause(
                    account,
                    random.random_ratio(3, 4).then(|| random.random_range(1..40)),
                ),
                58..60 => Step::Resume(account),
                60 => Step::Reset(account),
                _ => Step::Limit(
                    account,
                    random.random_ratio(2, 3).then(|| random.random_range(0..6)),
                ),
            }
        };
        Self { limits, steps: (0..20 + seed % 60).map(step).collect() }
    }

    pub(super) fn limits_concurrency(&self) -> bool {
        self.limits.iter().flatten().any(RateLimit::is_concurrent)
    }

    /// The same without buckets in the first accounts.
    pub(super) fn without_buckets(&self, accounts: usize) -> Self {
        let mut other = self.clone();
        for limits in other.limits.iter_mut().take(accounts) {
            limits.retain(|limit| !limit.algorithm().is_bucket());
        }
        other
    }

    pub(super) fn without_scopes(&self) -> Self {
        let mut plain = self.clone();
        for step in &mut plain.steps {
            match step {
                Step::Ask(ask) => ask.scopes.clear(),
                Step::Pause(account, _)
                | Step::Resume(account)
                | Step::Reset(account)
                | Step::Limit(account, _)
                | Step::PartialLimit(account, ..) => {
                    *account = CONNECTION;
                }
                _ => {}
            }
        }
        plain
    }
}

impl fmt::Display for Script {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (account, limits) in self.limits.iter().enumerate() {
            limits.iter().try_for_each(|limit| writeln!(f, "account {account}: {limit}"))?;
        }
        self.steps.iter().try_for_each(|step| writeln!(f, "{step:?}"))
    }
}
