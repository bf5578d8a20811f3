//! The async API of the local limiter. Tasks and threads wait in one queue.

use std::sync::Arc;

use tokio::sync::Notify;

use super::state::{Turn, Wake};
use super::{LocalError, LocalLimiter, LocalPermit};
use crate::engine::model::cost::Cost;

/// Removes a waiting task from the queue when its future is dropped.
struct QueueGuard<'a> {
    limiter: &'a LocalLimiter,
    waiter_id: u64,
}

impl Drop for QueueGuard<'_> {
    fn drop(&mut self) {
        self.limiter.lock().leave(self.waiter_id);
    }
}

impl LocalLimiter {
    /// As [`LocalLimiter::acquire`], for tasks of a tokio runtime with a timer. Dropping the future
    /// leaves the queue, so `tokio::time::timeout` limits the wait. The limiter follows a paused
    /// clock of tokio.
    ///
    /// # Errors
    /// [`LocalError::OverCapacity`] if `amount` exceeds the capacity.
    pub async fn acquire_async(&self, amount: u32) -> Result<LocalPermit<'_>, LocalError> {
        self.acquire_cost_async(self.cost_of(amount)?).await
    }

    /// As [`LocalLimiter::acquire_cost`], for tasks. Dropping the future leaves the queue.
    ///
    /// # Errors
    /// [`LocalError::OverCapacity`] if the cost exceeds the capacity of a limit.
    pub async fn acquire_cost_async(&self, cost: Cost) -> Result<LocalPermit<'_>, LocalError> {
        self.check(cost)?;
        let woken = Arc::new(Notify::new());
        let guard = {
            let (mut state, now) = self.lock_now();
            if state.can_grant_now(now, cost) {
                return Ok(self.grant(&mut state, now, cost));
            }
            QueueGuard {
                limiter: self,
                waiter_id: state.enqueue(cost, Wake::Task(Arc::clone(&woken))),
            }
        };
        loop {
            let wait = {
                let (mut state, now) = self.lock_now();
                match state.turn(guard.waiter_id, now, cost) {
                    Turn::Now => {
                        let permit = self.grant(&mut state, now, cost);
                        // Unlock first: dropping `guard` locks the state to wake the next
                        // waiter.
                        drop(state);
                        return Ok(permit);
                    }
                    Turn::At(at) => Some(at.saturating_since(now)),
                    Turn::Unknown => None,
                }
            };
            match wait {
                // A waiter may be woken early. The loop checks its turn again.
                Some(wait) => drop(tokio::time::timeout(wait, woken.notified()).await),
                None => woken.notified().await,
            }
        }
    }
}
