//! One caller: it makes one request after another.
//!
//! ```text
//! pause ─► acquire ─► call the platform, if there is one ─► hold ─► return the permit ─► again
//!   └─────────┴─ the load ends: the request leaves the queue. A call that has started is finished.
//! ```

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::OptionFuture;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use tokio::sync::watch;

use super::gateways::{ForwardedCall, NoAnswer};
use super::recorder::{Class, Recorder, Request};
use super::traffic::{Call, Pace, Traffic, Worker};
use crate::client::{AcquireError, Hold, Observation, PermitMargin};
use crate::engine::model::ticket::Ticket;
use crate::platform::CallError;
use crate::{Connection, Niceness, Permit, RateLimit};
use turnstile_cli::time;

/// The pause after a failure, so that a node that refuses is not called in a tight loop.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_millis(100);

/// How long before it is due a deferred request comes back, as the manual advises for jobs.
const RETURN_EARLY_BY: Duration = Duration::from_secs(1);

/// How long a deferred request stays away at least, so that it does not return in a tight loop.
const SHORTEST_ABSENCE: Duration = Duration::from_millis(100);

/// How much longer than the request the reported wait may be. Gateways report milliseconds.
const WAIT_PRECISION: Duration = Duration::from_millis(1);

/// How long a message may take between a gateway and the queue of the owner, on a busy machine.
const MAX_WAY: Duration = Duration::from_millis(200);

/// Makes the requests of one caller.
pub(super) struct Caller {
    /// Its number among all callers.
    pub(super) number: u32,
    /// Its number among the callers of its traffic.
    pub(super) place: u32,
    pub(super) worker: Arc<Worker>,
    pub(super) traffic: Arc<Traffic>,
    pub(super) recorder: Arc<Recorder>,
    pub(super) stopped: watch::Receiver<bool>,
}

impl Caller {
    /// Makes requests until the load ends.
    ///
    /// # Errors
    /// When the platform cannot be called. Failures of the cluster are recorded.
    pub(super) async fn run(mut self, seed: u64) -> Result<(), CallError> {
        // Each caller has random numbers of its own, which do not depend on what others do.
        let stream = u64::from(self.number).wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let mut random = StdRng::seed_from_u64(seed ^ stream);
        let mut begins = match self.traffic.pace {
            Pace::Staggered { apart, .. } => apart * self.place + apart.mul_f64(random.random()),
            Pace::Random { mean } | Pace::Pausing { mean } => exponential(mean, random.random()),
            Pace::Continuous => Duration::ZERO,
        };
        for number in 1_u64.. {
            let pause = begins.saturating_sub(self.recorder.now());
            if self.pause(pause).await || !self.request(number, &mut random).await? {
                break;
            }
            begins = match self.traffic.pace {
                Pace::Staggered { rest, .. } => self.recorder.now() + rest,
                Pace::Random { mean } => begins + exponential(mean, random.random()),
                Pace::Pausing { mean } => self.recorder.now() + exponential(mean, random.random()),
                Pace::Continuous => Duration::ZERO,
            };
        }
        // Otherwise the places of the last calls would stay taken for their leases.
        self.worker.throttler.flush().await;
        Ok(())
    }

    /// Makes one request. Returns false if the load has ended.
    async fn request(&mut self, number: u64, random: &mut StdRng) -> Result<bool, CallError> {
        let Self { recorder, traffic, .. } = self;
        let connection = traffic.connections.get(random.random_range(0..traffic.connections.len()));
        let niceness = traffic.niceness.get(random.random_range(0..traffic.niceness.len()));
        let (Some(connection), Some(niceness)) = (connection, niceness) else { return Ok(false) };
        let connection = connection.clone().with_niceness(Niceness::new(*niceness));
        let mut request = Request {
            name: format!("{}-{number}", self.number + 1),
            worker: self.worker.number,
            class: Class { group: traffic.group, niceness: *niceness },
            enqueued: Duration::ZERO,
            attempt: 0,
        };
        recorder.enqueued(&mut request, &connection);
        if let Call::Gateway(http, path) = &traffic.call {
            let http = http.clone();
            let path = path.clone();
            return Ok(self.forward(&http, &path, &request, &connection).await);
        }
        match self.acquire(&mut request, &connection).await {
            None => Ok(false),
            Some(Ok(permit)) => self.call(&request, permit).await.map(|()| true),
            Some(Err(error)) => {
                self.recorder.failed(&request, &error.to_string());
                Ok(!self.pause(PAUSE_AFTER_FAILURE).await)
            }
        }
    }

    /// Waits for a slot, and comes back with its ticket after each deferral. `None` if the load has
    /// ended.
    async fn acquire(
        &mut self,
        request: &mut Request,
        connection: &Connection,
    ) -> Option<Result<Permit, AcquireError>> {
        let mut ticket: Option<Box<Ticket>> = None;
        loop {
            let mut attempt = self.worker.throttler.request(connection).tokens(0);
            if let Some(defer_after) = self.traffic.defer_after {
                attempt = attempt.defer_after(defer_after);
            }
            if let Some(ticket) = &ticket {
                attempt = attempt.ticket(ticket);
            }
            let acquired = tokio::select! {
                biased;
                // Dropping the acquire takes the request out of the queue.
                () = stopped(&mut self.stopped) => {
                    self.recorder.cancelled(request);
                    return None;
                }
                acquired = attempt.acquire() => acquired,
            };
            let Err(AcquireError::Deferred { retry_after, ticket: next, .. }) =
                acquired.as_ref().map_err(AcquireError::without_scope)
            else {
                return Some(acquired);
            };
            ticket = Some(next.clone());
            self.recorder.deferred(request, *retry_after);
            if self.pause(retry_after.saturating_sub(RETURN_EARLY_BY).max(SHORTEST_ABSENCE)).await {
                self.recorder.stayed_away(request);
                return None;
            }
            self.recorder.enqueued(request, connection);
        }
    }

    /// Makes the call of a request that was granted.
    async fn call(&mut self, request: &Request, mut permit: Permit) -> Result<(), CallError> {
        let Self { recorder, traffic, stopped: stop, .. } = self;
        // Read before the start is reported, because the slot counts from the report on.
        let at = recorder.now();
        let age = permit.age();
        permit.start();
        recorder.granted(request, at, age, permit.margin(), Some(&permit));
        let answer = match &traffic.call {
            Call::Platform(platform, path) => {
                let due = recorder.machine_time(at + permit.margin().guard);
                Some(platform.call(path, &request.name, due).await?)
            }
            Call::Nothing | Call::Gateway(..) => None,
        };
        // These calls learn no budget, but the report ends the wait of others for a probe.
        permit.observe(Observation::default());
        if !traffic.hold.is_zero() {
            let lost = OptionFuture::from(permit.hold().map(Hold::lost));
            tokio::select! {
                // All of them only wait.
                () = time::sleep((at + traffic.hold).saturating_sub(recorder.now())) => {}
                () = stopped(stop) => {}
                Some(()) = lost => {}
            }
        }
        recorder.done(request, answer, permit.hold());
        Ok(())
    }

    /// Makes one request through the gateway. Returns false if the load has ended.
    async fn forward(
        &mut self,
        http: &reqwest::Client,
        path: &str,
        request: &Request,
        connection: &Connection,
    ) -> bool {
        let recorder = &self.recorder;
        let gateways = &self.worker.gateways;
        let called = tokio::select! {
            biased;
            () = stopped(&mut self.stopped) => {
                recorder.cancelled(request);
                return false;
            }
            called = gateways.call(http, path, request.class.niceness, &request.name) => called,
        };
        match called {
            Ok(ForwardedCall { counted, waited }) => {
                let at = recorder.load_time(counted.at());
                let AtOwner { queued, age, delivery } =
                    AtOwner::infer(request.enqueued, waited, at);
                let guard = connection.limits().iter().map(RateLimit::guard).max();
                let margin = PermitMargin { delivery, guard: guard.unwrap_or_default() };
                if let Some(queued) = queued {
                    recorder.queued(request, queued);
                }
                recorder.granted(request, at, age, margin, None);
                recorder.done(request, Some(counted.answer), None);
                true
            }
            Err(NoAnswer::NodeLost) => {
                recorder.cancelled(request);
                !self.pause(PAUSE_AFTER_FAILURE).await
            }
            Err(NoAnswer::Refused(message)) => {
                recorder.failed(request, &message);
                !self.pause(PAUSE_AFTER_FAILURE).await
            }
        }
    }

    /// Waits. Returns true if the load ended meanwhile.
    async fn pause(&mut self, pause: Duration) -> bool {
        if pause.is_zero() {
            // A timer would take until the next millisecond.
            return *self.stopped.borrow();
        }
        tokio::select! {
            biased;
            () = stopped(&mut self.stopped) => true,
            () = time::sleep(pause) => false,
        }
    }
}

/// What is certain about the stay of a forwarded request at its owner.
struct AtOwner {
    /// It was in the queue by then. `None` if its wait was too short to tell.
    queued: Option<Duration>,
    /// How long before its call the grant had reached the gateway, at most.
    age: Duration,
    /// How long before its call it had left the queue, at most.
    delivery: Duration,
}

impl AtOwner {
    /// The wait that a gateway reports lies between `sent` and `called`. It includes the way of the
    /// request to the owner, and the way of the grant back.
    fn infer(sent: Duration, waited: Duration, called: Duration) -> Self {
        let waited = waited.saturating_sub(WAIT_PRECISION);
        let age = called.saturating_sub(sent + waited);
        let queued = waited.checked_sub(MAX_WAY).map(|since| called.saturating_sub(since));
        Self { queued, age, delivery: age + waited.min(MAX_WAY) }
    }
}

/// Returns when the load ends. Cancel-safe.
async fn stopped(stop: &mut watch::Receiver<bool>) {
    // An error means that the load was dropped.
    stop.wait_for(|stop| *stop).await.ok();
}

/// An exponentially distributed time, from a uniform number in [0, 1).
fn exponential(mean: Duration, uniform: f64) -> Duration {
    // Ten means are the maximum: one pause in twenty thousand would be longer.
    mean.mul_f64((-(1.0 - uniform).ln()).clamp(0.0, 10.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Otherwise it would count as passed over by the grants that are made meanwhile.
    #[test]
    fn a_request_does_not_wait_while_it_or_its_grant_travels() {
        let ms = Duration::from_millis;
        for (there, back) in [(0, 0), (150, 1), (1, 150), (199, 199)] {
            let sent = 1_000;
            let queued = 1_001 + there;
            let granted = queued + 700;
            let called = queued + 700 + back + 2;
            let known = AtOwner::infer(ms(sent), ms(there + 700 + back), ms(called));
            let left = ms(called).saturating_sub(known.delivery);
            let stay = known.queued.unwrap()..left;
            assert!(
                ms(queued) <= stay.start && stay.end <= ms(granted),
                "{there} {back}: {stay:?}"
            );
            assert!(!stay.is_empty(), "{there} {back}: {stay:?}");
        }
    }
}
