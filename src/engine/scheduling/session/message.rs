//! The messages that a router sends to the owners on another node.

use std::time::Duration;

use super::worker::WorkerId;
use crate::base::time::Timestamp;
use crate::model::grant::{Attempt, CallReport, Epoch, RequestId};
use crate::model::key::ConnectionKey;
use crate::model::terms::Terms;
use crate::model::ticket::Ticket;
use crate::scheduling::acquire_request::AcquireRequest;
use crate::scheduling::attempts::Message;
use crate::scheduling::queue::Patience;

/// The remaining time that an acquire waits, counted from its sending by the router.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PatienceLeft {
    /// The acquire waits until it is granted.
    Endless,
    /// The acquire fails after this time.
    Deadline(Duration),
    /// The acquire is refused when its wait is known to be longer than this.
    MaxWait(Duration),
    /// The acquire is deferred when its wait is longer than this.
    Defer(Duration),
    /// The acquire does not wait: it is a try.
    Never,
}

impl PatienceLeft {
    /// The time that is left of `patience` at `now`. Both times are by the same clock.
    #[must_use]
    pub fn of(patience: Patience, now: Timestamp) -> Self {
        match patience {
            Patience::Endless => Self::Endless,
            Patience::Deadline(at) => Self::Deadline(at.saturating_since(now)),
            Patience::MaxWait(at) => Self::MaxWait(at.saturating_since(now)),
            Patience::Defer(at) => Self::Defer(at.saturating_since(now)),
            Patience::Never => Self::Never,
        }
    }

    /// Converts the remaining time to a patience by a clock that shows `now`.
    #[must_use]
    pub fn at(self, now: Timestamp) -> Patience {
        match self {
            Self::Endless => Patience::Endless,
            Self::Deadline(left) => Patience::Deadline(now + left),
            Self::MaxWait(left) => Patience::MaxWait(now + left),
            Self::Defer(left) => Patience::Defer(now + left),
            Self::Never => Patience::Never,
        }
    }
}

/// An acquire on its way from a router to the owner on another node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoutedAcquire {
    /// The connection to call.
    pub key: ConnectionKey,
    /// Epoch of the ring by which the router found the owner.
    pub epoch: Epoch,
    /// Identifies the request across retries.
    pub id: RequestId,
    /// Identifies the call among the calls with the same request id.
    pub attempt: Option<Attempt>,
    /// The priority, cost, limits, scopes and label.
    pub terms: Terms,
    /// Start of the wait by the router's clock. Set only if the acquire has already waited at an
    /// earlier owner.
    pub began_at: Option<Timestamp>,
    /// The time by which the request ranks, by the router's clock.
    pub ranks_by: Option<Timestamp>,
    /// How much longer the caller waits.
    pub patience: PatienceLeft,
    /// The ticket that gives the request its queue position.
    pub ticket: Option<Box<Ticket>>,
    /// The worker that starts the call, if the router watches one.
    pub worker: Option<WorkerId>,
}

impl RoutedAcquire {
    /// The message about `request` that a router sends at `now`.
    #[must_use]
    pub fn new(request: &AcquireRequest, now: Timestamp, epoch: Epoch, message: Message) -> Self {
        let Message { attempt, began_at, ranks_by } = message;
        Self {
            key: request.key.clone(),
            epoch,
            id: request.id,
            attempt,
            // The router retries if the session is lost.
            terms: Terms { retryable: true, ..request.terms.clone() },
            began_at,
            ranks_by: Some(ranks_by),
            patience: PatienceLeft::of(request.patience, now),
            ticket: request.ticket.clone(),
            worker: None,
        }
    }
}

/// A message about one request. `C` is a request that needs no slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ToOwner<C> {
    /// Queue this acquire.
    Acquire(RoutedAcquire),
    /// Answer this request.
    Control(C),
    /// The caller is gone.
    Cancel,
    /// The slot arrived too late. The acquire waits again in its old position.
    TooLate,
    /// No call was started with the slot.
    GiveBack,
    /// The call has started. The report has its times, if they are known.
    Done(Option<CallReport>),
}
