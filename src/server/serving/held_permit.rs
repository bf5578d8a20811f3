//! A slot that this node holds for a caller in another process, or for a request of the gateway.

use std::future::poll_fn;
use std::pin::pin;
use std::time::Duration;

use crate::client::PermitRef;
use crate::clock::{self, Clock};
use crate::engine::model::grant::{CallReport, Grant, NodeId, RequestId};
use crate::router::RoutedGrant;

/// A granted slot. Dropping it ends the request, and the slot stays used.
///
/// A drop reports nothing. A worker whose session has ended may still find its grant in the socket,
/// and start the call at any time within the delivery bound.
#[derive(Debug)]
#[must_use = "dropping a permit uses up its slot"]
pub(crate) struct HeldPermit {
    routed: RoutedGrant,
    clock: Clock,
}

impl HeldPermit {
    pub(super) const fn new(routed: RoutedGrant, clock: Clock) -> Self {
        Self { routed, clock }
    }

    pub(crate) const fn grant(&self) -> &Grant {
        self.routed.slot.grant()
    }

    /// The id of the request that was granted.
    pub(crate) const fn request(&self) -> RequestId {
        self.routed.slot.request()
    }

    /// How long the request waited.
    pub(crate) const fn waited(&self) -> Duration {
        self.routed.waited
    }

    /// The time since the charge was proposed.
    pub(crate) fn age(&self) -> Duration {
        self.clock.now().saturating_since(self.grant().proposed_at)
    }

    /// The time since the owner has handed out the slot.
    pub(crate) fn time_since_grant(&self) -> Duration {
        self.clock.now().saturating_since(self.grant().released_at)
    }

    /// The node that owns the connection, if it is another one.
    pub(crate) fn remote_owner(&self) -> Option<NodeId> {
        self.routed.slot.remote_owner()
    }

    /// A reference to the grant, which outlives the permit.
    pub(crate) fn permit_ref(&self) -> PermitRef {
        PermitRef::of(&self.routed.slot)
    }

    /// How soon the call must start. `None` if its limits accept any delay.
    pub(crate) fn start_within(&self) -> Option<Duration> {
        self.start_within_at(self.age())
    }

    /// The same at an age that was just measured.
    pub(crate) fn start_within_at(&self, age: Duration) -> Option<Duration> {
        let delivery = self.grant().charge.delivery;
        (!delivery.is_zero()).then(|| delivery.saturating_sub(age))
    }

    /// Makes the slot count as if the call started `longest` from now, or at the delivery bound if
    /// that is earlier. For callers that cannot report the start.
    ///
    /// Returns how soon the call must start. `None` if the limits accept any delay.
    pub(crate) fn start_within_at_most(&mut self, longest: Duration) -> Option<Duration> {
        let within = self.start_within()?.min(longest);
        self.report(CallReport::started_at(self.age() + within));
        Some(within)
    }

    /// Reports the start of the call. Only the first report counts.
    pub(crate) fn report(&mut self, report: CallReport) {
        self.routed.slot.report_start(report);
    }

    /// Runs a call, and reports its start and its duration. A busy process may write the request
    /// long after the start. `has_arrived` tells from the output whether the platform has answered.
    pub(crate) async fn run_timed<F: Future>(
        self,
        call: F,
        has_arrived: impl FnOnce(&F::Output) -> bool,
    ) -> F::Output {
        let within = self.grant().report_within;
        if within.is_zero() {
            return self.run(call).await;
        }
        let mut call = pin!(call);
        let mut running =
            Running { age: self.age(), duration: CallReport::UNFINISHED, permit: self };
        let Ok(output) = clock::timeout(within, call.as_mut()).await else {
            drop(running);
            return call.await;
        };
        if has_arrived(&output) {
            running.duration = running.permit.age().saturating_sub(running.age);
        }
        output
    }

    /// Runs a call on a connection that is open already, and reports only its start: the end of its
    /// first poll.
    async fn run<F: Future>(mut self, call: F) -> F::Output {
        let mut call = pin!(call);
        let reporting = poll_fn(|context| {
            let polled = call.as_mut().poll(context);
            self.report_started();
            polled
        });
        reporting.await
    }

    /// Reports that the call has started by now, unless there was an earlier report.
    pub(crate) fn report_started(&mut self) {
        if !self.routed.slot.is_reported() {
            self.report(CallReport::started_at(self.age()));
        }
    }

    /// Ends the request and returns its slot, because no call was started.
    pub(crate) fn give_back(mut self) {
        self.routed.slot.give_back();
    }

    /// Drops a grant that arrived too late. The same call is about to be sent again, and its owner
    /// then takes the slot back.
    pub(crate) fn discard(mut self) {
        self.routed.slot.end();
    }
}

/// A call that this node makes itself. A call that is dropped before its end may still be in
/// transit.
struct Running {
    permit: HeldPermit,
    /// The age of the grant at the start.
    age: Duration,
    duration: Duration,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.permit.report(CallReport { age: self.age, duration: Some(self.duration) });
    }
}
