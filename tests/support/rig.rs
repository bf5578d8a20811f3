//! The state that an owner keeps for one connection, for programs that measure its decisions.

use std::hint::black_box;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{Action, Verdict};
use turnstile_engine::accounting::limiter::Limiter;
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{RequestId, Sequence};
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::terms::Terms;
use turnstile_engine::scheduling::throttle::{
    Acquire, Effect, Now, Patience, PromptWorkers, Throttle, ThrottleConfig,
};

const BOUNDS: ThrottleConfig = ThrottleConfig { max_waiters: 1_000_000, strict_limits: false };

/// The state that an owner keeps for one connection, with a clock.
pub(crate) struct Rig {
    throttle: Throttle<u64>,
    limits: Limits,
    sequence: Sequence,
    effects: Vec<Effect<u64>>,
    millis: u64,
    next_request: u128,
}

impl Rig {
    /// The state with a limit per second, and some requests that wait.
    pub(crate) fn new(count: u32, backlog: u64) -> Self {
        let limit = RateLimit::new(count, Duration::from_secs(1))
            .and_then(|limit| limit.with_guard(Duration::ZERO))
            .and_then(|limit| limit.with_delivery_bound(Duration::ZERO));
        let limits = limit.and_then(|limit| Limits::new([limit])).expect("a valid limit");
        let mut rig = Self {
            throttle: Throttle::new(Limiter::default()),
            limits,
            sequence: Sequence::default(),
            effects: Vec::new(),
            millis: 1,
            next_request: 0,
        };
        for _ in 0..backlog {
            rig.enqueue();
        }
        rig
    }

    fn now(&self) -> Now {
        let nanos = self.millis * 1_000_000;
        Now { local: Timestamp::from_nanos(nanos), ledger: LedgerTime::from_nanos(nanos) }
    }

    fn enqueue(&mut self) {
        self.next_request += 1;
        let acquire = Acquire {
            ticket: None,
            // Spreads the ids as random ones would be.
            request: RequestId::new(
                self.next_request.wrapping_mul(0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835),
            ),
            terms: Terms {
                retryable: false,
                is_look: false,
                unstated: Default::default(),
                niceness: Niceness::URGENT,
                cost: Cost::ONE,
                limits: self.limits.clone(),
                scoping: None,
                label: None,
            },
            attempt: None,
            waited: Duration::ZERO,
            ranks_by: None,
            patience: Patience::Endless,
            reply: 0,
        };
        let now = self.now();
        self.throttle.acquire(now, acquire, BOUNDS, &mut self.sequence, &mut self.effects);
    }

    /// Queues one acquire and grants one.
    pub(crate) fn decide(&mut self) {
        self.millis += 2;
        self.enqueue();
        let now = self.now();
        let action = self.throttle.poll(
            now,
            Duration::ZERO,
            &mut self.sequence,
            &mut self.effects,
            &PromptWorkers,
        );
        let Some(Action::Slots { demand: Some(demand), .. }) = &action else {
            unreachable!("there is a free slot: {action:?}")
        };
        let verdict = Verdict::Charged { stamp: now.ledger, cost: demand.least };
        self.throttle.verdict(
            now,
            Duration::ZERO,
            &verdict,
            &mut self.sequence,
            &mut self.effects,
            &PromptWorkers,
        );
        black_box(&self.effects);
        self.effects.clear();
    }
}
