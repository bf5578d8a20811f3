//! Limits for the threads and tasks of one process, without a cluster: [`LocalLimiter`], and
//! [`KeyedLimiter`] for many keys.
//!
//! Promises: waiting threads and tasks are served in arrival order, so a large request at the front
//! holds back small ones behind it. A wait that times out or is dropped leaves no charge. The
//! algorithms run without the margins of a cluster.
//!
//! Must not: read a clock anywhere but in `time_line`, or spin.

#[cfg(feature = "local-async")]
mod asynchronous;
mod keyed;
mod permit;
mod state;
mod time_line;

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use thiserror::Error;

pub use self::keyed::{KeyedLimiter, TooManyKeys};
pub use self::permit::LocalPermit;
use self::state::{LimiterState, Turn, Wake};
use crate::engine::base::time::Timestamp;
use crate::engine::model::cost::Cost;
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::rate::{Limits, RateLimit};

/// The reason why a [`LocalLimiter`] did not grant a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum LocalError {
    /// The request costs more than a limit ever allows.
    #[error("amount is {amount}: must be at most the capacity of {capacity}")]
    OverCapacity {
        /// The cost in the unit that the limit counts.
        amount: u64,
        /// The capacity of the limit.
        capacity: u32,
    },
    /// There is no room now, or other requests are waiting.
    #[error("no room now; try again in {retry_after:?}")]
    NotNow {
        /// The minimum wait.
        retry_after: Duration,
    },
    /// The timeout passed while the request was waiting.
    #[error("no room within {timeout:?}")]
    TimedOut {
        /// The timeout of the request.
        timeout: Duration,
    },
    /// A limit is a calendar quota, counts concurrent calls, or follows its platform. Only a node
    /// keeps these.
    #[error(
        "a local limiter has only windows and buckets with fixed counts: use a node for this limit"
    )]
    NeedsNode,
    /// A limit counts tokens, but the request states only an amount of units.
    #[error(
        "tokens are not set, but the limit of {limit} applies: pass an estimate to acquire_cost, \
         or Cost::of(units) for a call that uses none"
    )]
    MissingTokens {
        /// The limit.
        limit: RateLimit,
    },
}

/// Limits that the threads and tasks of one process share. Put it into an `Arc`, or into the
/// `LazyLock` of a `static`.
///
/// ```
/// # use turnstile_core as turnstile;
/// use std::time::Duration;
/// use turnstile::local::LocalLimiter;
/// use turnstile::{Algorithm, RateLimit};
///
/// let limit = RateLimit::new(3, Duration::from_secs(60)).unwrap();
/// let limit = limit.with_algorithm(Algorithm::TokenBucket);
/// let limiter = LocalLimiter::new(limit);
/// limiter.acquire(2).unwrap();
/// assert!(limiter.try_acquire(2).is_err(), "one is left");
/// assert_eq!(limiter.call(1, || "the answer"), Ok("the answer"));
/// ```
#[derive(Debug)]
pub struct LocalLimiter {
    limits: Limits,
    state: Mutex<LimiterState>,
}

impl LocalLimiter {
    /// Creates an unused limiter. The limit's margins are ignored.
    #[must_use]
    pub fn new(limit: RateLimit) -> Self {
        Self::with_limits(&Limits::from(limit))
    }

    /// Creates an unused limiter with several limits. A request needs room in all of them and is
    /// charged to all.
    #[must_use]
    pub fn with_limits(limits: &Limits) -> Self {
        Self { limits: limits.clone(), state: Mutex::new(LimiterState::new(limits)) }
    }

    /// Returns an unused limiter with one more limit.
    ///
    /// # Errors
    /// [`InvalidInput::LimitCount`] if it already has 8 limits.
    pub fn and_limit(self, limit: RateLimit) -> Result<Self, InvalidInput> {
        Ok(Self::with_limits(&self.limits.union(&Limits::from(limit))?))
    }

    /// Waits until `amount` units are free and all earlier requests were served. An amount of 0 is
    /// granted at once.
    ///
    /// # Errors
    /// [`LocalError::OverCapacity`] if `amount` exceeds the capacity, and
    /// [`LocalError::MissingTokens`] if a limit counts tokens.
    pub fn acquire(&self, amount: u32) -> Result<LocalPermit<'_>, LocalError> {
        self.wait(self.cost_of(amount)?, None)
    }

    /// As [`LocalLimiter::acquire`], for at most `timeout`.
    ///
    /// # Errors
    /// [`LocalError::OverCapacity`], or [`LocalError::TimedOut`]; nothing is charged then.
    pub fn acquire_timeout(
        &self,
        amount: u32,
        timeout: Duration,
    ) -> Result<LocalPermit<'_>, LocalError> {
        self.wait(self.cost_of(amount)?, Some(timeout))
    }

    /// Waits for units and tokens together. The tokens are an estimate, which
    /// [`LocalPermit::reconcile`] corrects.
    ///
    /// # Errors
    /// [`LocalError::OverCapacity`] if the cost exceeds the capacity of a limit.
    pub fn acquire_cost(&self, cost: Cost) -> Result<LocalPermit<'_>, LocalError> {
        self.wait(cost, None)
    }

    /// As [`LocalLimiter::acquire_cost`], for at most `timeout`.
    ///
    /// # Errors
    /// [`LocalError::OverCapacity`], or [`LocalError::TimedOut`]; nothing is charged then.
    pub fn acquire_cost_timeout(
        &self,
        cost: Cost,
        timeout: Duration,
    ) -> Result<LocalPermit<'_>, LocalError> {
        self.wait(cost, Some(timeout))
    }

    /// Takes `amount` units if they are free now and no request is waiting.
    ///
    /// # Errors
    /// [`LocalError::OverCapacity`], [`LocalError::NotNow`].
    pub fn try_acquire(&self, amount: u32) -> Result<LocalPermit<'_>, LocalError> {
        self.try_acquire_cost(self.cost_of(amount)?)
    }

    /// Takes units and tokens together if they are free now and no request is waiting.
    ///
    /// # Errors
    /// [`LocalError::OverCapacity`], [`LocalError::NotNow`].
    pub fn try_acquire_cost(&self, cost: Cost) -> Result<LocalPermit<'_>, LocalError> {
        self.check(cost)?;
        let (mut state, now) = self.lock_now();
        if state.can_grant_now(now, cost) {
            return Ok(self.grant(&mut state, now, cost));
        }
        Err(LocalError::NotNow { retry_after: state.earliest(now, cost).saturating_since(now) })
    }

    /// Waits for `amount` units and then runs `call`.
    ///
    /// # Errors
    /// [`LocalError::OverCapacity`] if `amount` exceeds the capacity; `call` has not run.
    pub fn call<T>(&self, amount: u32, call: impl FnOnce() -> T) -> Result<T, LocalError> {
        let _permit = self.acquire(amount)?;
        Ok(call())
    }

    /// Whether there are no waiters and no charges that still count.
    fn is_idle(&self) -> bool {
        let (state, now) = self.lock_now();
        state.is_idle(now)
    }

    /// The cost of `amount` units. Fails if a limit counts tokens, because an amount states none.
    fn cost_of(&self, amount: u32) -> Result<Cost, LocalError> {
        match self.limits.iter().find(|limit| limit.dimension().is_estimated()) {
            Some(&limit) if amount > 0 => Err(LocalError::MissingTokens { limit }),
            _ => Ok(Cost::of(amount.into())),
        }
    }

    /// Fails if the cost exceeds the capacity of a limit, or a limit is no window.
    fn check(&self, cost: Cost) -> Result<(), LocalError> {
        if !self.limits.iter().all(|limit| limit.is_window() && !limit.is_following()) {
            return Err(LocalError::NeedsNode);
        }
        match self.limits.iter().find(|limit| limit.is_exceeded_by(cost)) {
            Some(limit) => {
                let amount = cost.along(limit.dimension());
                let capacity = limit.request_count().get();
                Err(LocalError::OverCapacity { amount, capacity })
            }
            None => Ok(()),
        }
    }

    fn wait(&self, cost: Cost, timeout: Option<Duration>) -> Result<LocalPermit<'_>, LocalError> {
        self.check(cost)?;
        let (mut state, mut now) = self.lock_now();
        if cost == Cost::ZERO {
            return Ok(self.grant(&mut state, now, cost));
        }
        let deadline = timeout.map(|timeout| (timeout, now + timeout));
        let waiter_id = state.enqueue(cost, Wake::Thread(thread::current()));
        loop {
            let turn = state.turn(waiter_id, now, cost);
            if turn == Turn::Now {
                state.leave(waiter_id);
                return Ok(self.grant(&mut state, now, cost));
            }
            let mut until = turn.at();
            if let Some((timeout, deadline)) = deadline {
                if deadline <= now {
                    state.leave(waiter_id);
                    return Err(LocalError::TimedOut { timeout });
                }
                until = Some(until.map_or(deadline, |at| at.min(deadline)));
            }
            drop(state);
            let parked = time_line::measure(|| match until {
                Some(at) => thread::park_timeout(at.saturating_since(now)),
                None => thread::park(),
            });
            state = self.lock();
            now = state.time.now_after(now + parked);
        }
    }

    fn grant(&self, state: &mut LimiterState, now: Timestamp, cost: Cost) -> LocalPermit<'_> {
        state.charge(now, cost);
        LocalPermit::new(self, cost, now)
    }

    /// Locks the state and then reads the time, so that charges are in the order of their times.
    fn lock_now(&self) -> (MutexGuard<'_, LimiterState>, Timestamp) {
        let mut state = self.lock();
        let now = state.time.now();
        (state, now)
    }

    /// Locks the state. A poisoned lock is usable, because no panic can leave the state half
    /// changed.
    fn lock(&self) -> MutexGuard<'_, LimiterState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests;
