//! A waiting request, and how long it waits.

use std::num::NonZeroU64;
use std::time::Duration;

use super::QueuePosition;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::grant::{ArrivalNumber, Attempt, RequestId};
use crate::model::terms::Terms;

/// How long a request still waits after its `Patience::Defer` time, before the request is deferred.
/// The request's slot was estimated to come in time, and a charge takes a moment.
const DEFERRAL_GRACE: Duration = Duration::from_millis(250);

// A queue holds up to 100,000 waiters.
const _: () = assert!(size_of::<Waiter<()>>() <= 152);

/// A waiting request.
#[derive(Debug, Clone)]
pub struct Waiter<T> {
    /// Identifies the request: a retry carries the same id.
    pub request: RequestId,
    /// The call and message that this acquire came from, if known.
    pub attempt: Option<Attempt>,
    /// The priority, cost, limits, scopes and label.
    pub terms: Terms,
    /// The local time at which the request arrived at its first owner. If that was another owner,
    /// the time is computed from the wait so far.
    pub arrived_at: Timestamp,
    /// The waiter's rank within its niceness: the number of its arrival, or of the earlier time
    /// that its router states.
    pub arrival: ArrivalNumber,
    /// The number since which the request has waited without a break. Grants between `arrival` and
    /// this number did not overtake the request, because the request was away or suspended.
    pub requeued_at: ArrivalNumber,
    /// The ledger time of the request's first arrival in nanoseconds, if the request has a ticket.
    pub since: Option<NonZeroU64>,
    /// How long the request waits.
    pub patience: Patience,
    /// What the owner needs to answer the request.
    pub reply: T,
}

impl<T> Waiter<T> {
    /// When the request first arrived, if the request has a ticket.
    #[must_use]
    pub fn ticket_since(&self) -> Option<LedgerTime> {
        self.since.map(|nanos| LedgerTime::from_nanos(nanos.get()))
    }

    /// Whether the request is a try, which is granted or refused without a wait.
    #[must_use]
    pub fn is_try(&self) -> bool {
        self.patience == Patience::Never
    }

    /// The waiter's queue position among the requests of its niceness.
    #[must_use]
    pub fn position(&self) -> QueuePosition {
        QueuePosition::of(self.arrival, self.ticket_since().unwrap_or_default())
    }
}

/// How long a request waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Patience {
    /// Until the request is granted.
    Endless,
    /// Until this deadline.
    Deadline(Timestamp),
    /// Until this time. The request is refused immediately if its wait is known to be longer.
    MaxWait(Timestamp),
    /// Until about this time. If the wait is longer, the request is deferred with a ticket.
    Defer(Timestamp),
    /// Not at all: the request is granted or refused immediately.
    Never,
}

impl Patience {
    /// The time at which the wait ends without a grant, if there is one.
    #[must_use]
    pub fn ends_at(self) -> Option<Timestamp> {
        match self {
            Self::Endless | Self::Never => None,
            Self::Deadline(at) | Self::MaxWait(at) => Some(at),
            Self::Defer(at) => Some(at + DEFERRAL_GRACE),
        }
    }
}
