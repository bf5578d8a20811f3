//! Throttle and ledger together: the platform sees no limit exceeded, requests keep their order,
//! every call gets one answer, and no state is left.

use std::collections::BTreeMap;
use std::time::Duration;

use proptest::prelude::*;
use proptest::test_runner::TestCaseResult;
use turnstile_engine::accounting::ledger::Command;
use turnstile_engine::base::time::Timestamp;
use turnstile_engine::model::algorithm::Algorithm;
use turnstile_engine::model::cost::{Cost, Dimension, TokenEstimate};
use turnstile_engine::model::grant::RequestId;
use turnstile_engine::model::rate::{Limits, RateLimit};
use turnstile_engine::model::terms::Terms;
use turnstile_engine::scheduling::throttle::{Acquire, Patience};

use crate::limits::fate::{Delivery, Fate, GrantRecord, Loss, Start};
use crate::limits::world::World;
use crate::limits::{CONNECTION_CASES, cases};

#[derive(Debug, Clone)]
enum Input {
    /// If `halved`, the caller states limits with half the counts.
    Acquire {
        niceness: u32,
        /// What the platform counts.
        cost: Cost,
        has_estimate: bool,
        patience: Option<(Kind, u64)>,
        retryable: bool,
        halved: bool,
    },
    Retry(usize),
    Cancel(usize),
    Disconnect(usize),
    ReconnectAll,
    Pause(u64),
    /// Another node becomes the leader, and ledger time falls behind real time by at most this many
    /// milliseconds.
    MoveLeadership(u64),
}

#[derive(Debug, Clone, Copy)]
enum Kind {
    Deadline,
    MaxWait,
    Try,
}

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn limits() -> impl Strategy<Value = Limits> {
    let margins = prop_oneof![2 => Just(None), 1 => (5..60_u64, 0..20_u64).prop_map(Some)];
    let algorithm = prop_oneof![1 => Just(0), 1 => 1..Algorithm::ALL.len()];
    let limit = (1..9_u32, 20..2_000_u64, margins, prop::bool::weighted(0.25), algorithm);
    let limit = limit.prop_map(|(count, window, margins, tokens, algorithm)| {
        let (count, dimension) =
            if tokens { (count * 20, Dimension::Tokens) } else { (count, Dimension::Units) };
        let limit = RateLimit::new(count, ms(window))
            .unwrap()
            .counting(dimension)
            .with_algorithm(Algorithm::ALL[algorithm]);
        margins.map_or(limit, |(d, g)| {
            limit.with_delivery_bound(ms(d)).unwrap().with_guard(ms(g)).unwrap()
        })
    });
    prop::collection::vec(limit, 1..4).prop_map(|limits| Limits::new(limits).unwrap())
}

/// The same limits with half the counts. While they hold, the original limits hold too.
fn halves(limits: &Limits) -> Limits {
    let halved = limits.iter().map(|limit| {
        let count = limit.request_count().get().div_ceil(2);
        let halved = RateLimit::new(count, limit.window())
            .unwrap()
            .counting(limit.dimension())
            .with_algorithm(limit.algorithm());
        halved
            .with_delivery_bound(limit.delivery_bound())
            .unwrap()
            .with_guard(limit.guard())
            .unwrap()
    });
    Limits::new(halved).unwrap()
}

fn inputs() -> impl Strategy<Value = Vec<(u64, Input)>> {
    let kind = prop_oneof![Just(Kind::Deadline), Just(Kind::MaxWait), Just(Kind::Try)];
    let cost = (prop_oneof![4 => Just(1), 1 => 1..6_u64], 0..50_u64)
        .prop_map(|(units, tokens)| Cost::of(units).with_tokens(tokens));
    let acquire = (
        0..4_u32,
        cost,
        prop::bool::weighted(0.9),
        prop::option::weighted(0.4, (kind, 0..3_000_u64)),
        any::<bool>(),
        prop::bool::weighted(0.1),
    );
    let input = prop_oneof![
        14 => acquire.prop_map(|(niceness, cost, has_estimate, patience, retryable, halved)| {
            Input::Acquire { niceness, cost, has_estimate, patience, retryable, halved }
        }),
        2 => (0..6_usize).prop_map(Input::Retry),
        2 => (0..6_usize).prop_map(Input::Cancel),
        2 => (0..6_usize).prop_map(Input::Disconnect),
        1 => Just(Input::ReconnectAll),
        1 => (1..500_u64).prop_map(Input::Pause),
        1 => (1..300_u64).prop_map(Input::MoveLeadership),
    ];
    let gap = prop_oneof![3 => Just(0), 3 => 0..20_u64, 1 => 0..1_000_u64];
    prop::collection::vec((gap, input), 1..40)
}

fn fates() -> impl Strategy<Value = Vec<Fate>> {
    let loss = prop_oneof![
        8 => Just(Loss::Nothing),
        1 => Just(Loss::Proposal),
        1 => Just(Loss::Answer),
        1 => Just(Loss::Repeated),
    ];
    let delay =
        || prop_oneof![4 => 0..3_000_u64, 1 => 0..60_000_u64].prop_map(Duration::from_micros);
    let fate = (delay(), delay(), loss).prop_map(|(commit_after, answer_after, loss)| Fate {
        commit_after,
        reply_after: answer_after,
        loss,
    });
    prop::collection::vec(fate, 0..30)
}

fn deliveries() -> impl Strategy<Value = Vec<Delivery>> {
    let after = prop_oneof![5 => 0..15_000_u64, 1 => 0..90_000_u64].prop_map(Duration::from_micros);
    let latency_per_mille = prop_oneof![Just(0), Just(1000), 0..1000_u32];
    let reported_after =
        prop_oneof![4 => Just(Some(0)), 2 => (0..90_000_u64).prop_map(Some), 1 => Just(None)];
    let delivery = (after, latency_per_mille, prop::bool::weighted(0.1), reported_after);
    let delivery =
        delivery.prop_map(|(after, latency_per_mille, unused, reported_after)| Delivery {
            after,
            latency_per_mille,
            unused,
            reported_after: reported_after.map(Duration::from_micros),
        });
    prop::collection::vec(delivery, 0..40)
}

/// The first rolling window in which the platform sees more than the limit allows: its end, and the
/// amount.
pub(crate) fn overfull_window(starts: &[Start], limit: &RateLimit) -> Option<(Timestamp, u64)> {
    let mut arrivals: Vec<(Timestamp, u64)> = starts
        .iter()
        .map(|start| (start.reached_at, start.cost.along(limit.dimension())))
        .collect();
    arrivals.sort_unstable();
    let mut oldest = 0;
    let mut held = 0;
    for &(at, amount) in &arrivals {
        held += amount;
        while arrivals[oldest].0 + limit.window() <= at {
            held -= arrivals[oldest].1;
            oldest += 1;
        }
        if held > u64::from(limit.request_count().get()) {
            return Some((at, held));
        }
    }
    None
}

/// The first span in which the platform sees more than a bucket allows, which is its count plus
/// what was refilled: the end of the span, and the amount.
fn overfull_span(starts: &[Start], limit: &RateLimit) -> Option<(Timestamp, u64)> {
    let count = u128::from(limit.request_count().get());
    let window = limit.window().as_nanos();
    let mut arrivals: Vec<(Timestamp, u64)> = starts
        .iter()
        .map(|start| (start.reached_at, start.cost.along(limit.dimension())))
        .collect();
    arrivals.sort_unstable();
    (0..arrivals.len()).find_map(|first| {
        let mut held = 0;
        arrivals[first..].iter().find_map(|&(at, amount)| {
            held += amount;
            let span = at.saturating_since(arrivals[first].0).as_nanos();
            (u128::from(held) * window > count * (window + span)).then_some((at, held))
        })
    })
}

/// Two grants in the wrong order: the second request was already waiting and should have gone
/// first.
fn inversion(grants: &[GrantRecord]) -> Option<(GrantRecord, GrantRecord)> {
    let pairs = grants.iter().flat_map(|a| grants.iter().map(move |b| (*a, *b)));
    pairs.into_iter().find(|(a, b)| {
        let waited_then = b.requeued_at < a.grant_number && a.grant_number < b.grant_number;
        waited_then && (b.niceness, b.arrival) < (a.niceness, a.arrival)
    })
}

/// What the platform counts for each request.
type Costs = BTreeMap<RequestId, Cost>;

fn feed(world: &mut World, costs: &mut Costs, limits: &Limits, input: Input) {
    match input {
        Input::Acquire { niceness, cost, has_estimate, patience, retryable, halved } => {
            let patience = match patience {
                None => Patience::Endless,
                Some((Kind::Deadline, after)) => Patience::Deadline(world.now + ms(after)),
                Some((Kind::MaxWait, after)) => Patience::MaxWait(world.now + ms(after)),
                Some((Kind::Try, _)) => Patience::Never,
            };
            let limits = if halved { &halves(limits) } else { limits };
            let acquire = world.simple_acquire(niceness, cost, limits, patience);
            costs.insert(acquire.request, cost);
            let mut terms = Terms { retryable, ..acquire.terms };
            if !has_estimate {
                terms.cost = TokenEstimate::default().cost(cost.units);
                terms.unstated = TokenEstimate::default().unstated();
            }
            world.acquire(Acquire { terms, ..acquire });
        }
        Input::Retry(back) => world.retry(back),
        Input::Cancel(back) => world.cancel(back),
        Input::Disconnect(back) => world.disconnect(back),
        Input::ReconnectAll => world.reconnect_all(),
        Input::Pause(millis) => world.pause(ms(millis)),
        Input::MoveLeadership(millis) => world.move_leadership(ms(millis)),
    }
}

proptest! {
    #![proptest_config(cases(CONNECTION_CASES))]

    // Limits without a guard need the microsecond that is added to each reported age, because
    // ledger time gains a nanosecond whenever two entries would have the same stamp.
    #[test]
    fn limits_and_order_hold_and_no_slot_is_lost(
        limits in limits(),
        inputs in inputs(),
        fates in fates(),
        deliveries in deliveries(),
    ) {
        check_run((limits, inputs, fates, deliveries))?;
    }
}

/// Whether the property fails for one of a fixed series of cases.
#[cfg(feature = "planted-faults")]
pub(super) fn finds_fault() -> bool {
    use proptest::strategy::ValueTree as _;

    let runner = &mut proptest::test_runner::TestRunner::deterministic();
    let runs = (limits(), inputs(), fates(), deliveries());
    (0..CONNECTION_CASES).any(|_| check_run(runs.new_tree(runner).unwrap().current()).is_err())
}

/// The limits, the inputs after so many milliseconds each, and what happens on the way.
type Run = (Limits, Vec<(u64, Input)>, Vec<Fate>, Vec<Delivery>);

fn check_run((limits, inputs, fates, deliveries): Run) -> TestCaseResult {
    let mut world = World::new(&limits);
    let mut costs = Costs::new();
    world.fates.extend(fates);
    world.deliveries.extend(deliveries);
    for (gap, input) in inputs {
        world.run_until(world.now + ms(gap));
        feed(&mut world, &mut costs, &limits, input);
    }
    // First without the disconnected workers, then with them.
    world.run_to_end();
    world.reconnect_all();
    world.run_to_end();

    let counted = |start: &Start| Start { cost: costs[&start.request], ..*start };
    let calls: Vec<Start> = world.starts.iter().map(counted).collect();
    for limit in &limits {
        let overfull = if limit.algorithm().is_bucket() { overfull_span } else { overfull_window };
        prop_assert_eq!(overfull(&calls, limit), None, "{:?}: {:?}", limit, &calls);
    }
    prop_assert!(inversion(&world.grants).is_none(), "{:?}", inversion(&world.grants));
    prop_assert!(
        world.reply_counts.iter().all(|count| *count == 1),
        "answers {:?}",
        &world.reply_counts
    );
    let started = world.starts.iter().fold(Cost::ZERO, |sum, start| sum + start.cost);
    prop_assert_eq!(world.charged, started + world.returned, "charged slots are used or returned");
    let longest = limits.iter().map(|limit| limit.window()).max().unwrap();
    let is_counted =
        |start: &Start| limits.iter().any(|limit| start.cost.along(limit.dimension()) > 0);
    for (at, start) in world.starts.iter().enumerate().filter(|(_, start)| is_counted(start)) {
        let again = world.starts[..at].iter().find(|other| other.request == start.request);
        let is_once = again.is_none_or(|first| first.reached_at + longest <= start.reached_at);
        prop_assert!(is_once, "{:?} started twice: {:?}", start, again);
    }

    // There are no more wakes, so no state may be left.
    prop_assert!(world.is_idle());
    world.now = world.now + Duration::from_secs(60);
    world.apply(Command::Tick);
    prop_assert_eq!(world.ledger.tracked(), 0);
    Ok(())
}
