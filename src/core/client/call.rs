//! Runs the call of a permit, and reports its start and its duration.
//!
//! Without a report, the ledger assumes that a call takes its whole guard margin to reach the
//! platform. A call that has returned has certainly arrived, so the ledger can use the call's
//! duration instead. One report carries both the start and the duration. The report waits for the
//! end of the call only as long as the owner allows.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::Poll;
use std::time::Duration;

use futures_util::future::{Either, select};
use tokio::time::Sleep;

use super::nesting::OuterCall;
use super::{AcquireError, Connection, Permit};
use crate::clock;
use crate::engine::model::grant::CallReport;

/// A call that has started. Dropping the value sends the report. If the call has not returned by
/// then, the report states that the call may still be on its way.
struct Running<'a> {
    permit: &'a mut Permit,
    /// The age of the grant at the start.
    age: Duration,
    duration: Duration,
}

impl<'a> Running<'a> {
    fn new(permit: &'a mut Permit) -> Self {
        Self { age: permit.age(), duration: CallReport::UNFINISHED, permit }
    }

    fn end(mut self, has_arrived: bool) {
        if has_arrived {
            self.duration = self.permit.age().saturating_sub(self.age);
        }
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.permit.report(CallReport { age: self.age, duration: Some(self.duration) });
    }
}

impl Permit {
    /// Runs the call. The call's start is the end of the first poll, when the request has usually
    /// been written to the socket. `has_arrived` decides from the output whether the platform has
    /// answered. `throttle` counts every output as an answer, even an `Err`.
    ///
    /// # Errors
    /// [`AcquireError::HoldLost`]. The call is not polled any more.
    pub(crate) async fn run<F: Future>(
        mut self,
        connection: &Connection,
        call: F,
        has_arrived: impl FnOnce(&F::Output) -> bool,
    ) -> Result<F::Output, AcquireError> {
        self.run_held(connection, pin!(call), has_arrived).await
    }

    /// Like [`Permit::run`], for a caller that needs the permit afterwards.
    pub(crate) async fn run_held<F: Future>(
        &mut self,
        connection: &Connection,
        call: Pin<&mut F>,
        has_arrived: impl FnOnce(&F::Output) -> bool,
    ) -> Result<F::Output, AcquireError> {
        let lost = self.hold().map(|hold| Box::pin(hold.lost()));
        let outer = OuterCall::of::<F>(self, connection);
        let call = pin!(self.run_reporting(call, has_arrived));
        let Some((lost, outer)) = lost.zip(outer) else { return Ok(call.await) };
        match select(Box::pin(outer.around(call)), lost).await {
            Either::Left((output, _)) => Ok(output),
            Either::Right(_) => Err(AcquireError::HoldLost),
        }
    }

    async fn run_reporting<F: Future>(
        &mut self,
        mut call: Pin<&mut F>,
        has_arrived: impl FnOnce(&F::Output) -> bool,
    ) -> F::Output {
        // The output is never kept across an await, because the output need not be `Send`.
        if let Poll::Ready(output) = poll_once(call.as_mut()).await {
            if !self.report_within().is_zero() {
                Running::new(self).end(has_arrived(&output));
            }
            return output;
        }
        let within = self.report_within();
        if within.is_zero() {
            self.start();
            return call.await;
        }
        let timer = self.timer(within);
        let running = Running::new(self);
        let Some(timer) = timer else {
            let output = call.await;
            running.end(has_arrived(&output));
            return output;
        };
        if let Either::Left((output, _)) = select(call.as_mut(), timer).await {
            running.end(has_arrived(&output));
            return output;
        }
        drop(running);
        call.await
    }

    /// Awaits `preparation` for as long as the call may still start. Returns `None` after that.
    #[cfg(feature = "tower")]
    pub(crate) async fn before_start<F: Future>(&self, preparation: F) -> Option<F::Output> {
        let mut preparation = pin!(preparation);
        if let Poll::Ready(output) = poll_once(preparation.as_mut()).await {
            return Some(output);
        }
        let Some(within) = self.start_within() else { return Some(preparation.await) };
        // The timer is polled first, because a caller that wakes late must not start its call.
        match select(self.timer(within)?, preparation).await {
            Either::Left(_) => None,
            Either::Right((output, _)) => Some(output),
        }
    }

    /// Returns a timer for `span`, boxed because most calls need no timer. Returns `None` if the
    /// span is zero, or if this thread has no timers.
    fn timer(&self, span: Duration) -> Option<Pin<Box<Sleep>>> {
        if span.is_zero() {
            return None;
        }
        Some(Box::pin(clock::timer_of(self.slot().timers()?, span)))
    }

    /// Runs a call that blocks, and returns when its hold has ended.
    pub(super) fn run_blocking<R, C: FnOnce() -> R>(
        &mut self,
        connection: &Connection,
        call: C,
    ) -> R {
        let Some((outer, hold)) = OuterCall::of::<C>(self, connection).zip(self.take_hold()) else {
            return self.run_blocking_reporting(call);
        };
        let output = outer.around_blocking(|| self.run_blocking_reporting(call));
        hold.end_blocking();
        output
    }

    fn run_blocking_reporting<R>(&mut self, call: impl FnOnce() -> R) -> R {
        if self.report_within().is_zero() {
            return call();
        }
        let running = Running::new(self);
        let output = call();
        running.end(true);
        output
    }
}

async fn poll_once<F: Future>(mut call: Pin<&mut F>) -> Poll<F::Output> {
    poll_fn(|context| Poll::Ready(call.as_mut().poll(context))).await
}
