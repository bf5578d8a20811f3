//! A window never counts less than the calls that may have reached the platform within it, however
//! reports and refunds are lost, repeated or reordered.

use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::Index;
use turnstile_engine::accounting::limiter::{CallsReport, Limiter};
use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::cost::{Cost, Dimension};
use turnstile_engine::model::grant::Charge;
use turnstile_engine::model::rate::RateLimit;

const COUNT: u32 = 1_000_000;

/// Times are thousandths of the window.
#[derive(Debug, Clone)]
enum Step {
    Wait(u32),
    /// The tokens of each call.
    Charge(Vec<u64>),
    /// The owner learns the start of a call, and the ledger gets its report immediately or never.
    Report {
        call: Index,
        age: u32,
        is_sent: bool,
    },
    /// The ledger gets any report that the owner has made.
    Deliver(Index),
    Refund {
        call: Index,
        tokens: u64,
    },
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        2 => prop_oneof![0..30u32, 0..700u32].prop_map(Step::Wait),
        2 => prop::collection::vec(1..50u64, 1..9).prop_map(Step::Charge),
        6 => (any::<Index>(), 0..50u32, any::<bool>())
            .prop_map(|(call, age, is_sent)| Step::Report { call, age, is_sent }),
        3 => any::<Index>().prop_map(Step::Deliver),
        3 => (any::<Index>(), 1..50u64).prop_map(|(call, tokens)| Step::Refund { call, tokens }),
    ]
}

struct Call {
    charge: Charge,
    estimate: u64,
    tokens: u64,
    /// `None` while the owner has no report.
    age: Option<Duration>,
}

impl Call {
    /// Until when the platform may count the call.
    fn counts_until(&self, limit: &RateLimit) -> LedgerTime {
        let unreported = self.charge.delivery + limit.delayed_guard();
        self.charge.stamp + self.age.map_or(unreported, |age| age + limit.guard()) + limit.window()
    }
}

/// What the owner reports of a charge after each of its calls.
fn report_of(charge: Charge, calls: &[Call]) -> CallsReport {
    let calls = || calls.iter().filter(|call| call.charge == charge);
    let unreported = calls().filter(|call| call.age.is_none()).map(|call| call.estimate).sum();
    CallsReport {
        charge,
        age: calls().filter_map(|call| call.age).max().unwrap(),
        returned: None,
        excess: Duration::ZERO,
        unreported: Cost::ZERO.with_tokens(unreported),
        lesser_excesses: Vec::new(),
    }
}

fn run(window: Duration, steps: Vec<Step>) {
    let limit = RateLimit::new(COUNT, window).unwrap().counting(Dimension::Tokens);
    let mut limiter = Limiter::default();
    limiter.count_by_call();
    let mut now = LedgerTime::ZERO + window;
    limiter.replace_limits(&limit.into(), now);
    let mut calls = Vec::<Call>::new();
    let mut reports = Vec::new();
    for step in steps {
        now = now + Duration::from_nanos(1);
        match step {
            Step::Wait(time) => now = now + window * time / 1_000,
            Step::Charge(estimates) => {
                let charge = Charge { stamp: now, delivery: window / 20 };
                limiter.charge(charge, Cost::ZERO.with_tokens(estimates.iter().sum()));
                let call = |estimate| Call { charge, estimate, tokens: estimate, age: None };
                calls.extend(estimates.into_iter().map(call));
            }
            Step::Report { call, age, is_sent } if !calls.is_empty() => {
                let call = call.get_mut(&mut calls);
                call.age.get_or_insert(window * age / 1_000);
                let report = report_of(call.charge, &calls);
                if is_sent {
                    limiter.record_report(now, &report);
                }
                reports.push(report);
            }
            Step::Deliver(report) if !reports.is_empty() => {
                limiter.record_report(now, report.get(&reports))
            }
            Step::Refund { call, tokens } if !calls.is_empty() => {
                let call = call.get_mut(&mut calls);
                let tokens = tokens.min(call.tokens);
                call.tokens -= tokens;
                limiter.refund(now, call.charge, Cost::ZERO.with_tokens(tokens));
            }
            Step::Report { .. } | Step::Deliver(_) | Step::Refund { .. } => {}
        }
        let last_moments = calls
            .iter()
            .map(|call| call.counts_until(&limit).saturating_sub(Duration::from_nanos(1)));
        for at in last_moments.filter(|at| *at >= now) {
            let counting = calls.iter().filter(|call| call.counts_until(&limit) > at);
            let real: u64 = counting.map(|call| call.tokens).sum();
            let (_, used) = limiter.usage(at).next().unwrap();
            assert!(used >= real, "{used} of {real} tokens count at {at:?}");
        }
    }
}

proptest! {
    #![proptest_config(super::cases(300))]

    /// A window of ten minutes moves its charges to its history early.
    #[test]
    fn no_order_of_reports_and_refunds_frees_a_slot_early(
        seconds in prop_oneof![Just(2), Just(600)],
        steps in prop::collection::vec(step(), 0..70),
    ) {
        run(Duration::from_secs(seconds), steps);
    }
}
