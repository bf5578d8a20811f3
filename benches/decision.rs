//! The cost of a decision of the engine: an acquire is queued, charged and granted. Also the cost
//! of each limit algorithm, compared with the GCRA of the crate `governor`.

#![allow(
    clippy::disallowed_methods,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a benchmark reads the clock and panics on an unexpected result"
)]

use std::hint::black_box;
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

use criterion::{Criterion, criterion_group, criterion_main};
use governor::clock::FakeRelativeClock;
use governor::{Quota, RateLimiter};
use turnstile_core::engine::accounting::limiter::{Availability, LimitState};
use turnstile_core::engine::base::time::{LocalTimeLine, Timestamp};
use turnstile_core::engine::model::algorithm::Algorithm;
use turnstile_core::engine::model::rate::RateLimit;

mod machine;
mod rig;

use rig::Rig;

fn decisions(criterion: &mut Criterion) {
    machine::print_size();
    let mut group = criterion.benchmark_group("decision");
    group.bench_function("empty queue", |bencher| {
        let mut rig = Rig::new(1000, 0);
        bencher.iter(|| rig.decide());
    });
    group.bench_function("backlog of 100,000", |bencher| {
        // One slot per decision, so that the backlog stays constant.
        let mut rig = Rig::new(500, 100_000);
        bencher.iter(|| rig.decide());
    });
    group.bench_function("1,000 connections", |bencher| {
        let mut rigs: Vec<Rig> = (0..1000).map(|_| Rig::new(1000, 0)).collect();
        let mut next = 0;
        bencher.iter(|| {
            next = (next + 1) % rigs.len();
            rigs[next].decide();
        });
    });
    group.finish();
}

/// The limit per second, and the interval between two charges. Together they use the whole limit.
const COUNT: u32 = 1000;
const CHARGE_INTERVAL: Duration = Duration::from_millis(1);

/// Charges one unit at a time, as soon as one is free. The window is always full. A bucket stays
/// half full.
fn charge_units(algorithm: Algorithm) -> impl FnMut() {
    let limit = RateLimit::new(COUNT, Duration::from_secs(1))
        .expect("a valid limit")
        .with_algorithm(algorithm);
    let mut state: LimitState<LocalTimeLine> = LimitState::without_margins(&limit);
    let mut now: Timestamp = Timestamp::ZERO;
    if algorithm.is_bucket() {
        state.charge(now, now, COUNT / 2);
    }
    move || {
        now = now + CHARGE_INTERVAL;
        assert_eq!(black_box(state.check(now, 1)), Availability::Ready);
        state.charge(now, now, 1);
    }
}

/// The same for `governor`.
fn charge_governor_units() -> impl FnMut() {
    let clock = FakeRelativeClock::default();
    let quota = Quota::per_second(NonZeroU32::new(COUNT).expect("above 0"));
    let limiter = RateLimiter::direct_with_clock(quota, clock.clone());
    assert!((0..COUNT / 2).all(|_| limiter.check().is_ok()));
    move || {
        clock.advance(CHARGE_INTERVAL);
        assert!(black_box(limiter.check()).is_ok());
    }
}

fn algorithms(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("check and charge");
    for algorithm in Algorithm::ALL {
        group.bench_function(algorithm.name(), |bencher| bencher.iter(charge_units(algorithm)));
    }
    group.bench_function("governor", |bencher| bencher.iter(charge_governor_units()));
    group.finish();
    print_ratios();
}

/// An algorithm, and its cost per decision in nanoseconds.
struct Candidate {
    name: &'static str,
    decide: Box<dyn FnMut()>,
    costs: Vec<f64>,
}

/// Prints median costs. The algorithms take turns, so that a busy period of the machine affects all
/// of them alike.
fn print_ratios() {
    const ROUNDS: usize = 101;
    const DECISIONS: u32 = 10_000;
    let mut all = vec![Candidate {
        name: "governor",
        decide: Box::new(charge_governor_units()),
        costs: Vec::new(),
    }];
    for algorithm in Algorithm::ALL {
        all.push(Candidate {
            name: algorithm.name(),
            decide: Box::new(charge_units(algorithm)),
            costs: Vec::new(),
        });
    }
    for _ in 0..ROUNDS {
        for Candidate { decide, costs, .. } in &mut all {
            let began = Instant::now();
            (0..DECISIONS).for_each(|_| decide());
            costs.push(began.elapsed().as_secs_f64() * 1e9 / f64::from(DECISIONS));
        }
    }
    let median = |costs: &mut Vec<f64>| {
        costs.sort_by(f64::total_cmp);
        costs[ROUNDS / 2]
    };
    let governor = median(&mut all[0].costs);
    for Candidate { name, costs, .. } in &mut all {
        let nanos = median(costs);
        println!("{name:<16} {nanos:>6.1} ns  {:>5.2} times governor", nanos / governor);
    }
}

criterion_group!(benches, decisions, algorithms);
criterion_main!(benches);
