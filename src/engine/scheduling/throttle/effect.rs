//! The inputs and outputs of a throttle.

use std::time::Duration;

use super::deferral::take_position;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::cost::Cost;
use crate::model::grant::{ArrivalNumber, Attempt, Grant, RequestId, Sequence};
use crate::model::label::Label;
use crate::model::rate::RateLimit;
use crate::model::scope::{ScopeName, Scoping};
use crate::model::terms::{Need, Terms};
use crate::model::ticket::Ticket;
use crate::scheduling::acquire_request::AcquireRequest;
use crate::scheduling::attempts::Message;
use crate::scheduling::queue::Waiter;
use crate::scheduling::throttle::Blocker;

pub use crate::scheduling::queue::Patience;

/// The owner's two clocks, read at the same moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Now {
    /// Local time: the owner's monotonic clock.
    pub local: Timestamp,
    /// The owner's estimate of ledger time.
    pub ledger: LedgerTime,
}

impl Now {
    /// The local time at which ledger time reaches `at`.
    #[must_use]
    pub fn local_time_of(self, at: LedgerTime) -> Timestamp {
        self.local + at.saturating_since(self.ledger)
    }
}

/// A request for a slot, as its owner receives it.
#[derive(Debug, Clone)]
pub struct Acquire<T> {
    /// Identifies the request: a retry carries the same id.
    pub request: RequestId,
    /// The priority, cost, limits, scopes and label.
    pub terms: Terms,
    /// The call and message that this acquire came from, if known. A call that sends its request
    /// again has received no answer, so any slot that was granted to the call is reclaimed.
    pub attempt: Option<Attempt>,
    /// How long the request has waited at previous owners. Zero if this is the first.
    pub waited: Duration,
    /// The time by which the request ranks, if that is before its arrival. With `None`, the time is
    /// computed from `waited`.
    pub ranks_by: Option<Timestamp>,
    /// How long the request waits.
    pub patience: Patience,
    /// The ticket that gives the request its queue position. Boxed, because few requests have one.
    pub ticket: Option<Box<Ticket>>,
    /// What the owner needs to answer the request.
    pub reply: T,
}

impl<T> Acquire<T> {
    /// The acquire that a router sends at `now` to an owner on its own node.
    pub fn new(request: &AcquireRequest, message: Message, now: Timestamp, reply: T) -> Self {
        Self {
            request: request.id,
            terms: request.terms.clone(),
            attempt: message.attempt,
            waited: message.began_at.map(|at| now.saturating_since(at)).unwrap_or_default(),
            ranks_by: Some(message.ranks_by),
            patience: request.patience,
            ticket: request.ticket.clone(),
            reply,
        }
    }

    /// The same acquire with other terms, for tests.
    #[doc(hidden)]
    #[must_use]
    pub fn with(mut self, change: impl FnOnce(&mut Terms)) -> Self {
        change(&mut self.terms);
        self
    }

    pub(super) fn into_waiter(
        self,
        arrived_at: Timestamp,
        arrival: ArrivalNumber,
        requeued_at: ArrivalNumber,
        sequence: &Sequence,
    ) -> Waiter<T> {
        let Self { request, attempt, terms, patience, ticket, reply, waited: _, ranks_by: _ } =
            self;
        let mut waiter = Waiter {
            request,
            attempt,
            terms,
            arrived_at,
            arrival,
            requeued_at,
            since: None,
            patience,
            reply,
        };
        if let Some(ticket) = ticket {
            take_position(&mut waiter, &ticket, sequence);
        }
        waiter
    }
}

/// What an owner has to do.
#[derive(Debug)]
pub enum Effect<T> {
    /// Send this grant to the caller.
    Grant {
        /// Where to send the grant.
        reply: T,
        /// The request that was granted.
        request: RequestId,
        /// The grant.
        grant: Grant,
        /// The scopes that were charged too.
        scoping: Option<Scoping>,
        /// The label of the request.
        label: Option<Label>,
    },
    /// Refuse this request.
    Refuse {
        /// Where to send the refusal.
        reply: T,
        /// The reason.
        refusal: Refusal,
    },
}

/// Why a request got no slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Refusal {
    /// No slot is free, or none will be within the time that the request may wait.
    NotNow {
        /// How long to wait before a retry. This is a lower bound, or a polling interval while the
        /// connection is paused without an end.
        retry_after: Duration,
        /// What blocks the request.
        blocked_by: Blocker,
        /// The scope that this concerns. `None` for the connection.
        scope: Option<ScopeName>,
    },
    /// The wait is longer than the request may wait here. The request keeps its queue position.
    Deferred {
        /// The time until its slot is expected.
        retry_after: Duration,
        /// What blocks the request.
        blocked_by: Blocker,
        /// The scope that this concerns. `None` for the connection.
        scope: Option<ScopeName>,
        /// The ticket with the request's queue position.
        ticket: Box<Ticket>,
    },
    /// The ticket of the request was due too long ago.
    TicketOverdue,
    /// The deadline has passed.
    Deadline {
        /// How long the request waited.
        waited: Duration,
    },
    /// The request costs more than a limit allows it in a whole window.
    CostOverLimit {
        /// The cost of the request, in the scope if there is one.
        cost: Cost,
        /// The limit that the request exceeds.
        limit: RateLimit,
        /// The scope that this concerns. `None` for the connection.
        scope: Option<ScopeName>,
    },
    /// A limit counts tokens for which the request states no count.
    MissingTokens {
        /// The limit that cannot count the request.
        limit: RateLimit,
        /// The scope that this concerns. `None` for the connection.
        scope: Option<ScopeName>,
    },
    /// The queue of this connection is full, for the tenant of the request.
    QueueFull {
        /// The most waiters that the queue may have.
        max_waiters: usize,
    },
    /// The callers of this connection state too many different limits.
    TooManyLimits {
        /// How long until the first limit may lapse.
        retry_after: Duration,
        /// The scope that this concerns. `None` for the connection.
        scope: Option<ScopeName>,
    },
    /// The request states other limits than the limits in force, and `strict_limits` forbids this.
    LimitsDiffer {
        /// The limits in force.
        in_force: Vec<RateLimit>,
        /// The scope that this concerns. `None` for the connection.
        scope: Option<ScopeName>,
    },
    /// The request id belongs to a request with other arguments.
    RequestIdReused,
    /// The same request was sent again, and the newer message replaces this one.
    Superseded,
    /// A request with this id was granted already.
    AlreadyGranted,
    /// This owner does not own the connection any more.
    Moved,
}

impl Refusal {
    /// The refusal by a limit that can never grant a request.
    pub(super) const fn by_limit(limit: RateLimit, need: Need, scope: Option<ScopeName>) -> Self {
        if need.unstated.contains(limit.dimension()) {
            Self::MissingTokens { limit, scope }
        } else {
            Self::CostOverLimit { cost: need.cost, limit, scope }
        }
    }
}

/// The settings of an owner for each of its connections.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ThrottleConfig {
    /// The most waiters in one queue.
    pub max_waiters: usize,
    /// Whether to refuse requests that state other limits than the limits in force.
    pub strict_limits: bool,
}

impl<T> Acquire<T> {
    /// Whether the acquire has the same arguments as a waiter with the same id.
    pub(super) fn is_retry_of(&self, waiter: &Waiter<T>) -> bool {
        (self.terms.niceness, self.terms.cost, &self.terms.limits)
            == (waiter.terms.niceness, waiter.terms.cost, &waiter.terms.limits)
            && self.terms.scoping == waiter.terms.scoping
    }
}
