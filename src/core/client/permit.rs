//! The permit that a caller holds while it makes a call.

use std::time::Duration;

use super::backend::Slot;
use super::{Hold, Throttler};
use crate::clock::Clock;
use crate::engine::base::time::Timestamp;
use crate::engine::model::cost::Cost;
use crate::engine::model::grant::{
    ArrivalNumber, CallReport, GrantNumber, OwnerGeneration, RequestId,
};

/// The right to make one request now.
///
/// Keep the permit until the call has returned. [`Permit::done`] then ends the request, and so does
/// dropping the permit. The slot stays used, because the request may have reached the platform. If
/// nothing was sent, return the slot with [`Permit::give_back`].
///
/// The end of the permit reports that the call has returned, unless the thread panics. The slot
/// counts against its limit from then, or from the end of its guard if that is earlier.
///
/// Under a limit on concurrent calls, the permit has a [`Hold`], which ends with the permit.
#[derive(Debug)]
#[must_use = "dropping a permit uses up its slot"]
pub struct Permit {
    grant: GrantSummary,
    slot: Slot,
    clock: Clock,
    /// Boxed, because few permits have a hold.
    hold: Option<Box<Hold>>,
    progress: Progress,
}

/// What a permit knows about its call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Progress {
    /// The caller got the permit at this time, and may have started its call since.
    Granted(Timestamp),
    /// The call started at this time. The report waits for its return.
    Started(Timestamp),
    Reported,
}

/// The fields of a grant that a permit needs, in the same form for both backends.
#[derive(Debug, Clone, Copy)]
#[cfg_attr(not(feature = "client"), expect(dead_code, reason = "only a session needs all of it"))]
pub(super) struct GrantSummary {
    pub(super) request: RequestId,
    pub(super) owner_generation: OwnerGeneration,
    pub(super) arrival: ArrivalNumber,
    pub(super) requeued_at: ArrivalNumber,
    pub(super) grant_number: GrantNumber,
    /// The cost that was charged.
    pub(super) cost: Cost,
    pub(super) margin: PermitMargin,
    /// When the charge was proposed at the earliest, by the clock of this process.
    pub(super) proposed_at: Timestamp,
    pub(super) waited: Duration,
    /// Whether other requests are waiting. These requests can start earlier if this call's start is
    /// reported immediately.
    pub(super) others_wait: bool,
    /// How long the start report may wait for the call to return. Zero if the ledger has no use for
    /// the call's duration.
    pub(super) report_within: Duration,
    /// The lease of the grant's hold, if the grant has a hold.
    pub(super) lease: Option<Duration>,
    pub(super) wants_readings: bool,
}

impl GrantSummary {
    /// Whether it is too late to start the call.
    #[cfg(feature = "client")]
    pub(super) fn is_expired(&self, now: Timestamp) -> bool {
        let PermitMargin { delivery, .. } = self.margin;
        !delivery.is_zero() && now.saturating_since(self.proposed_at) > delivery
    }
}

/// The time that the ledger reserves for the latency between a charge and the call's arrival at the
/// platform.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PermitMargin {
    /// How late the grant may reach its worker.
    pub delivery: Duration,
    /// How long the call may take from the worker to the platform.
    pub guard: Duration,
}

impl Permit {
    pub(super) fn new(grant: GrantSummary, slot: Slot, clock: Clock) -> Self {
        Self { grant, slot, progress: Progress::Granted(clock.now()), clock, hold: None }
    }

    /// Makes the throttler renew the grant's hold, if the grant has a hold.
    #[inline]
    pub(super) fn kept_by(mut self, throttler: &Throttler) -> Self {
        if let Some(lease) = self.grant.lease {
            let hold = Hold::new(throttler, self.slot.token(), lease, self.grant.proposed_at);
            self.hold = Some(Box::new(hold));
        }
        self
    }

    /// The call's hold on a concurrency slot, if a limit counts concurrent calls.
    #[must_use]
    pub fn hold(&self) -> Option<&Hold> {
        self.hold.as_deref()
    }

    /// Whether a limit of the request follows its platform, so that [`Permit::observe`] is of use.
    #[must_use]
    pub const fn wants_readings(&self) -> bool {
        self.grant.wants_readings
    }

    /// Takes the hold out of the permit, so that the hold can outlast the permit.
    pub fn take_hold(&mut self) -> Option<Hold> {
        self.hold.take().map(|hold| *hold)
    }

    /// Ends the request, but not its hold. See [`Hold::hand_on`].
    #[must_use]
    pub fn hand_on(mut self) -> Option<String> {
        self.report_unseen();
        self.take_hold().map(Hold::hand_on)
    }

    /// The lease of the grant's hold, whether or not this permit keeps it.
    #[cfg(feature = "cli")]
    #[doc(hidden)]
    pub const fn lease(&self) -> Option<Duration> {
        self.grant.lease
    }

    /// Ends the request and reports that its call has returned, as dropping the permit does. The
    /// slot stays used, whether the call succeeded or not.
    pub fn done(self) {
        drop(self);
    }

    /// Ends the request and returns its slot, so that the next request need not wait for the
    /// window.
    ///
    /// Call this method only if nothing was sent and nothing will be sent, because the platform
    /// counts every request that arrives.
    ///
    /// ```
    /// # use turnstile_core as turnstile;
    /// # use std::time::Duration;
    /// # use turnstile::{Connection, RateLimit, Throttler};
    /// # async fn example(throttler: Throttler) -> Result<(), Box<dyn std::error::Error>> {
    /// let limit = RateLimit::new(1, Duration::from_secs(3600))?;
    /// let hourly = Connection::new("slack", "acme", limit)?;
    /// let permit = throttler.acquire(&hourly).await?;
    /// permit.give_back();
    /// // This waits until the ledger has the slot back, not for an hour.
    /// let again = throttler.acquire(&hourly).await?;
    /// again.done();
    /// # Ok(())
    /// # }
    /// ```
    pub fn give_back(mut self) {
        if !matches!(self.progress, Progress::Started(_)) {
            self.slot.give_back();
        }
    }

    /// Reports that the request starts now. Call this method right before you send the request,
    /// while you hold the permit.
    ///
    /// The next request can then start earlier, by the time that was left of
    /// [`Permit::start_within`]. [`Throttler::throttle`](crate::Throttler::throttle) reports the
    /// start for you.
    pub fn start(&mut self) {
        if self.grant.report_within.is_zero() {
            self.report_unseen();
        } else if let Progress::Granted(_) = self.progress {
            self.progress = Progress::Started(self.clock.now());
        }
    }

    /// Reports the return of the call, unless the call was reported before. Without
    /// [`Permit::start`], the call may have started at any time since the caller got the permit.
    pub(super) fn report_return(&mut self) {
        let (started_after, started_by) = match self.progress {
            Progress::Reported => return,
            Progress::Granted(at) => (at, self.grant.proposed_at + self.grant.margin.delivery),
            Progress::Started(at) => (at, at),
        };
        if self.grant.report_within.is_zero() {
            return self.report_unseen();
        }
        let now = self.clock.now();
        let duration = if std::thread::panicking() {
            CallReport::UNFINISHED
        } else {
            now.saturating_since(started_after)
        };
        let age = started_by.min(now).saturating_since(self.grant.proposed_at);
        self.report(CallReport { age, duration: Some(duration) });
    }

    /// Reports that the call has started by now, and that its end will not be seen.
    fn report_unseen(&mut self) {
        self.report(CallReport::started_at(self.age()));
    }

    /// Reports the call's start and, if known, its duration. Only the first report counts.
    #[doc(hidden)]
    pub fn report(&mut self, report: CallReport) {
        self.progress = Progress::Reported;
        self.slot.report_start(report);
    }

    /// How long the start report may wait for the request to return. Zero if the ledger has no use
    /// for the request's duration.
    #[doc(hidden)]
    pub const fn report_within(&self) -> Duration {
        self.grant.report_within
    }

    pub(super) const fn slot(&self) -> &Slot {
        &self.slot
    }

    #[doc(hidden)]
    pub const fn request_id(&self) -> RequestId {
        self.grant.request
    }

    /// The cost that was charged.
    pub(crate) const fn cost(&self) -> Cost {
        self.grant.cost
    }

    /// Identifies the owner that numbered this grant. Arrival and grant numbers of a connection are
    /// comparable only within one owner generation.
    #[must_use]
    pub const fn owner_generation(&self) -> OwnerGeneration {
        self.grant.owner_generation
    }

    /// The request's number in its owner's order of arrival. A request that was delayed on its way
    /// is numbered by the time at which it was made. The number is 0 if the request has its queue
    /// position from a ticket of another owner.
    #[must_use]
    pub const fn arrival(&self) -> ArrivalNumber {
        self.grant.arrival
    }

    /// The arrival number since which the request has waited without interruption.
    ///
    /// This number is later than [`Permit::arrival`] if the request was delayed, got a slot too
    /// late, or was passed over. Requests that were granted before this number did not overtake the
    /// request.
    #[must_use]
    pub const fn requeued_at(&self) -> ArrivalNumber {
        self.grant.requeued_at
    }

    /// The grant's number in its owner's order of grants. Arrivals and grants are numbered by the
    /// same counter.
    #[must_use]
    pub const fn grant_number(&self) -> GrantNumber {
        self.grant.grant_number
    }

    /// How long the request waited.
    #[must_use]
    pub const fn waited(&self) -> Duration {
        self.grant.waited
    }

    /// The margin that the ledger reserved for this grant.
    #[must_use]
    pub const fn margin(&self) -> PermitMargin {
        self.grant.margin
    }

    /// How soon the request must start to stay within the limit. `None` if its limits accept any
    /// delay.
    #[must_use]
    pub fn start_within(&self) -> Option<Duration> {
        let PermitMargin { delivery, .. } = self.grant.margin;
        (!delivery.is_zero()).then(|| delivery.saturating_sub(self.age()))
    }

    /// The time since the charge was proposed.
    #[doc(hidden)]
    pub fn age(&self) -> Duration {
        self.clock.now().saturating_since(self.grant.proposed_at)
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.report_return();
    }
}
