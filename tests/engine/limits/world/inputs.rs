//! Inputs from outside: calls, disconnected workers, pauses, and changes of the leader.

use std::time::Duration;

use turnstile_engine::accounting::ledger::{Action, Adjustment, AdjustmentOutcome, Command};
use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::RequestId;
use turnstile_engine::model::rate::{Limits, Niceness};
use turnstile_engine::model::terms::Terms;
use turnstile_engine::scheduling::throttle::PromptWorkers;
use turnstile_engine::scheduling::throttle::{Acquire, Patience, ThrottleConfig};

use super::World;

impl World {
    /// Makes a new call. Its reply is its index.
    pub(crate) fn acquire(&mut self, acquire: Acquire<usize>) {
        self.acquires.push(acquire.clone());
        self.reply_counts.push(0);
        let now = self.clocks();
        let mut effects = Vec::new();
        let bounds = ThrottleConfig { max_waiters: 5000, strict_limits: false };
        self.throttle.acquire(now, acquire, bounds, &mut self.sequence, &mut effects);
        self.run_owner(effects);
    }

    /// Sends a call again with its request id. `back` counts from the last call.
    pub(crate) fn retry(&mut self, back: usize) {
        let sent = self.acquires.iter().rev().nth(back).filter(|acquire| acquire.terms.retryable);
        if let Some(acquire) = sent.cloned() {
            self.acquire(Acquire { reply: self.acquires.len(), ..acquire });
        }
    }

    pub(crate) fn cancel(&mut self, back: usize) {
        let Some(request) = self.acquires.iter().rev().nth(back).map(|acquire| acquire.request)
        else {
            return;
        };
        if let Some(reply) = self.throttle.cancel(request, |_| true) {
            self.answer(reply);
        }
        self.run_owner(Vec::new());
    }

    /// The worker that made this call is disconnected.
    pub(crate) fn disconnect(&mut self, back: usize) {
        self.silent.extend(self.acquires.len().checked_sub(back + 1));
    }

    /// All workers are connected again.
    pub(crate) fn reconnect_all(&mut self) {
        self.silent.clear();
        let slowest = self.slowest.get(self.now);
        self.throttle.recall(self.clocks(), slowest, &mut self.sequence, &PromptWorkers);
        self.run_owner(Vec::new());
    }

    /// The ledger commits a pause, and the owner learns of it.
    pub(crate) fn pause(&mut self, pause: Duration) {
        // A node has one batch in flight at a time.
        if self.is_proposal_pending() {
            return;
        }
        let batch = self.batch(Action::Adjust(Adjustment::Penalize(pause)));
        self.apply(Command::Propose(batch));
        let stamp = self.ledger.now();
        let until = self.ledger.now() + pause;
        self.throttle.adjusted(stamp, &AdjustmentOutcome::Paused { until });
        self.run_owner(Vec::new());
    }

    /// Another node becomes the leader. Ledger time continues from the newest stamp, so up to
    /// `lost` is not counted.
    pub(crate) fn move_leadership(&mut self, lost: Duration) {
        let uncounted =
            LedgerTime::from_nanos(self.now.as_nanos()).saturating_since(self.ledger.now());
        self.lag = uncounted.min(self.lag + lost);
    }

    /// A call with default options. It arrives after all others of its niceness.
    pub(crate) fn simple_acquire(
        &self,
        niceness: u32,
        cost: Cost,
        limits: &Limits,
        patience: Patience,
    ) -> Acquire<usize> {
        Acquire {
            ticket: None,
            request: RequestId::new(
                u128::try_from(self.acquires.len()).expect("usize is narrower"),
            ),
            terms: Terms {
                retryable: false,
                is_look: false,
                unstated: Default::default(),
                niceness: Niceness::new(niceness),
                cost,
                limits: limits.clone(),
                scoping: None,
                label: None,
            },
            attempt: None,
            waited: Duration::ZERO,
            ranks_by: None,
            patience,
            reply: self.acquires.len(),
        }
    }
}
