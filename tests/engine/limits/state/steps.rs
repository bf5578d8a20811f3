//! What callers and operators do to every kind of state.

use std::num::NonZeroU16;
use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::select;
use turnstile_engine::model::algorithm::Algorithm;
use turnstile_engine::model::calendar::{Period, TimeZone};
use turnstile_engine::model::cost::Dimension;
use turnstile_engine::model::rate::{Issuer, Limits, RateLimit};

/// Time passes in multiples of this, and no charge ends near one.
const TICK: Duration = Duration::from_mins(5);
const GUARD: Duration = Duration::from_secs(7);

/// The limits that callers and operators choose from.
#[derive(Debug, Clone)]
pub(super) struct Choices(Vec<Limits>);

impl Choices {
    pub(super) fn get(&self, index: usize) -> Limits {
        self.0[index % self.0.len()].clone()
    }
}

/// One of two connections, or its scope.
#[derive(Debug, Clone, Copy)]
pub(super) struct Target {
    pub(super) connection: u8,
    pub(super) has_scope: bool,
}

#[derive(Debug, Clone)]
pub(super) enum Step {
    Call { target: Target, limits: usize, cost: u64 },
    Wait(Duration),
    SetPolicy { target: Target, is_prefix: bool, limits: usize, is_partial: bool },
    DeletePolicy { target: Target, is_prefix: bool },
    Pause(Target, Option<Duration>),
    Resume(Target),
    Reset(Target),
    Share(Target, usize),
    SetUpstream(u8),
}

const HOURS: [u64; 4] = [1, 24, 30 * 24, 366 * 24];

fn window(hours: u64, dimension: Dimension) -> impl Strategy<Value = RateLimit> {
    (2..9_u32).prop_map(move |count| {
        let limit = RateLimit::new(count, Duration::from_hours(hours)).unwrap();
        limit.with_guard(GUARD).unwrap().counting(dimension)
    })
}

fn any_algorithm() -> impl Strategy<Value = RateLimit> {
    let dimension = select(vec![Dimension::Units, Dimension::Tokens]);
    let limit = (select(HOURS.to_vec()), dimension).prop_flat_map(|(hours, of)| window(hours, of));
    (limit, select(Algorithm::ALL.to_vec()))
        .prop_map(|(limit, algorithm)| limit.with_algorithm(algorithm))
}

fn quota(period: Period) -> impl Strategy<Value = RateLimit> {
    (2..9_u32).prop_map(move |count| RateLimit::per(count, period, TimeZone::UTC).unwrap())
}

fn places() -> impl Strategy<Value = RateLimit> {
    let lease = select(vec![30, 1000, 3500]).prop_map(Duration::from_secs);
    (1..5_u32, lease)
        .prop_map(|(count, lease)| RateLimit::concurrent(count).unwrap().with_lease(lease).unwrap())
}

/// Lists of a main limit and others. Some are those of an upstream, which replace each other.
fn lists(
    main: impl Strategy<Value = RateLimit>,
    other: impl Strategy<Value = RateLimit>,
    count: usize,
) -> impl Strategy<Value = Choices> {
    let list = (main, prop::collection::vec(other, 0..3), prop::bool::weighted(0.3));
    let list = list.prop_map(|(main, others, is_upstreams)| {
        let limits = Limits::new(others.into_iter().chain([main])).unwrap();
        limits.issued_by(is_upstreams.then_some(Issuer(NonZeroU16::MIN)))
    });
    prop::collection::vec(list, count).prop_map(Choices)
}

/// A new limit can only guess what it would have counted if it is longer than the former ones, or
/// follows a bucket or a quota. So limits change within their kind, and keep their longest window.
pub(super) fn choices() -> impl Strategy<Value = Choices> {
    let windows = select(HOURS.to_vec()).prop_flat_map(|hours| {
        let units = Dimension::Units;
        let tokens = Dimension::Tokens;
        let other = prop_oneof![window(1, units), window(hours, tokens), places()];
        lists(window(hours, units), other, 2)
    });
    let any = || prop_oneof![4 => any_algorithm(), 1 => quota(Period::Month), 1 => places()];
    prop_oneof![
        3 => windows,
        1 => lists(quota(Period::Day), places(), 2),
        2 => lists(any(), prop_oneof![any(), quota(Period::Day)], 1),
    ]
}

fn target() -> impl Strategy<Value = Target> {
    (prop::bool::weighted(0.2), prop::bool::weighted(0.25))
        .prop_map(|(is_other, has_scope)| Target { connection: is_other.into(), has_scope })
}

fn span() -> impl Strategy<Value = Duration> {
    prop_oneof![4 => 1..6_u32, 3 => 1..300_u32, 2 => 1..9_000_u32, 1 => 1..110_000_u32]
        .prop_map(|ticks| TICK * ticks)
}

pub(super) fn call() -> impl Strategy<Value = Step> {
    (target(), 0..2_usize, 1..3_u64).prop_map(|(target, limits, cost)| Step::Call {
        target,
        limits,
        cost,
    })
}

pub(super) fn step() -> impl Strategy<Value = Step> {
    let set = (target(), any::<bool>(), 0..2_usize, any::<bool>());
    let set = set.prop_map(|(target, is_prefix, limits, is_partial)| Step::SetPolicy {
        target,
        is_prefix,
        limits,
        is_partial,
    });
    let delete = (target(), any::<bool>())
        .prop_map(|(target, is_prefix)| Step::DeletePolicy { target, is_prefix });
    let pause = (target(), prop::option::weighted(0.8, span().prop_map(|span| span + GUARD)));
    prop_oneof![
        24 => call(),
        12 => span().prop_map(Step::Wait),
        3 => set,
        4 => delete,
        2 => pause.prop_map(|(target, span)| Step::Pause(target, span)),
        2 => target().prop_map(Step::Resume),
        1 => target().prop_map(Step::Reset),
        1 => (target(), 0..2_usize).prop_map(|(target, limits)| Step::Share(target, limits)),
        1 => (0..3_u8).prop_map(Step::SetUpstream),
    ]
}
