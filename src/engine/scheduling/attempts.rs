//! The attempts of a router to get an answer to one acquire.
//!
//! An owner keeps its queues only in memory, so the router is responsible for a request until the
//! request is answered.
//!
//! 1. The router sends the first [`Message`] to the owner of the request's connection.
//! 2. The router sends another message when the owner is lost, when the connection has moved, and
//!    when a slot arrived too late. That message states when the wait began, so that the request
//!    keeps its rank at any owner.
//! 3. If no owner answers by [`Attempts::end_of`], the router fails the request itself.
//!
//! Promises: each message has a higher number than the messages before it, so an owner can
//! recognise an old message that arrives late.

use std::time::Duration;

use crate::base::remote_clock;
use crate::base::time::Timestamp;
use crate::model::grant::Attempt;
use crate::scheduling::acquire_request::AcquireRequest;
use crate::scheduling::queue::Patience;

/// How long a `try` waits for the owner before it fails as unreachable.
pub const TRY_TIMEOUT: Duration = Duration::from_secs(1);

/// How long after the end of its patience an acquire still waits for the owner's own refusal.
const ANSWER_GRACE: Duration = Duration::from_millis(50);

/// How long after the end of its patience an acquire that can be deferred waits for an owner. The
/// time outlasts a failover, because only an owner can issue the ticket.
pub const DEFERRAL_TIMEOUT: Duration = Duration::from_secs(5);

/// A request that reaches its owner within this time ranks by its arrival, which needs no
/// comparison of clocks. A slower request ranks as if it had taken this time.
const PROMPT_ARRIVAL: Duration = Duration::from_millis(20);

/// The rank of a resent request whose time was converted from another clock.
///
/// The conversion may have made the time later. Still, the request must not fall behind the
/// requests that were made just after it and that rank by their arrival.
pub(crate) fn resent_rank(converted: Timestamp) -> Timestamp {
    converted.saturating_sub(remote_clock::PRECISION)
}

/// The attempts for one acquire.
#[derive(Debug, Clone)]
pub struct Attempts {
    began_at: Timestamp,
    sent: u32,
    /// Whether an owner may know the acquire.
    has_waited: bool,
}

/// The fields that differ between the messages about one acquire.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Message {
    /// Distinguishes the message from the other messages about the same call.
    pub attempt: Option<Attempt>,
    /// When the wait began, if an owner may know the acquire.
    pub began_at: Option<Timestamp>,
    /// The time by which the request ranks, unless the request reaches its owner earlier.
    pub ranks_by: Timestamp,
}

impl Attempts {
    /// Begins the attempts for a request that reaches the router at `now`.
    #[must_use]
    pub fn new(request: &AcquireRequest, now: Timestamp) -> Self {
        let began_at = now.saturating_sub(request.waited);
        Self { began_at, sent: 0, has_waited: !request.waited.is_zero() }
    }

    /// The latest time at which the caller gets an answer, even if no owner responds. `now` is when
    /// the request begins. `None` if the request waits without an end.
    #[must_use]
    pub fn end_of(request: &AcquireRequest, now: Timestamp) -> Option<Timestamp> {
        match request.patience {
            Patience::Never => Some(now + TRY_TIMEOUT),
            Patience::Defer(at) => Some(at + DEFERRAL_TIMEOUT),
            Patience::Endless | Patience::Deadline(_) | Patience::MaxWait(_) => {
                request.patience.ends_at().map(|at| at + ANSWER_GRACE)
            }
        }
    }

    /// When the wait began.
    #[must_use]
    pub const fn began_at(&self) -> Timestamp {
        self.began_at
    }

    /// Returns the next message to send.
    ///
    /// The message number begins with the time waited at other nodes. A client that has switched to
    /// this node has waited longer, so this node's messages are newer than any that the previous
    /// node still sends.
    pub fn next(&mut self, request: &AcquireRequest) -> Message {
        self.sent = self.sent.saturating_add(1);
        let waited = u32::try_from(request.waited.as_millis()).unwrap_or(u32::MAX);
        let number = (u64::from(waited) << 32) | u64::from(self.sent);
        let has_waited = std::mem::replace(&mut self.has_waited, true);
        let ranks_by = if has_waited {
            // Only a client's time was converted from another clock.
            request.made_at.map_or(self.began_at, resent_rank)
        } else {
            request.made_at.unwrap_or(self.began_at) + PROMPT_ARRIVAL
        };
        Message {
            ranks_by,
            attempt: request.attempt.map(|attempt| attempt.with_message_number(number)),
            began_at: has_waited.then_some(self.began_at),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::cost::Cost;
    use crate::model::grant::RequestId;
    use crate::model::key::ConnectionKey;
    use crate::model::rate::{Limits, Niceness, RateLimit};
    use crate::model::terms::Terms;

    const fn at(millis: u64) -> Timestamp {
        Timestamp::from_nanos(millis * 1_000_000)
    }

    fn request(waited_millis: u64, patience: Patience) -> AcquireRequest {
        AcquireRequest {
            key: ConnectionKey::new("test", "attempts").unwrap(),
            id: RequestId::new(1),
            terms: Terms {
                retryable: false,
                is_look: false,
                unstated: Default::default(),
                niceness: Niceness::URGENT,
                cost: Cost::ONE,
                limits: Limits::new([RateLimit::new(1, Duration::from_secs(1)).unwrap()]).unwrap(),
                scoping: None,
                label: None,
            },
            patience,
            ticket: None,
            waited: Duration::from_millis(waited_millis),
            made_at: None,
            attempt: Attempt::new(7),
        }
    }

    #[test]
    fn later_messages_have_higher_numbers_and_the_age_of_the_first() {
        let here = request(0, Patience::Endless);
        let elsewhere = request(3, Patience::Endless);
        let mut attempts = Attempts::new(&here, at(10));
        let first = attempts.next(&here);
        let second = attempts.next(&here);
        assert_eq!((first.began_at, second.began_at), (None, Some(at(10))));
        assert_eq!([first.ranks_by, second.ranks_by], [at(30), at(10)]);
        let third = Attempts::new(&elsewhere, at(12)).next(&elsewhere);
        assert_eq!(third.began_at, Some(at(9)));
        for (older, newer) in [(first, second), (second, third)] {
            assert_eq!(older.attempt.unwrap().precedes(newer.attempt.unwrap()), Some(true));
        }
    }

    #[test]
    fn a_resent_request_ranks_before_a_younger_one_that_arrived_faster_than_the_clock_expects() {
        let nanos = |millis: u64| at(millis).as_nanos();
        // The first timestamp takes 4 ms. Then the calls of 100 and 101 ms arrive within 1 ms.
        let mut clock = remote_clock::RemoteClock::new(at(4), nanos(0));
        let younger_arrived_at = at(102);
        clock.observe(younger_arrived_at, nanos(101), true);
        let made_at = Some(clock.local_time_of(nanos(100)));
        let resent = AcquireRequest { made_at, ..request(300, Patience::Endless) };
        assert!(Attempts::new(&resent, at(401)).next(&resent).ranks_by < younger_arrived_at);
    }

    /// The older request may hold a ticket, which keeps the time of its arrival.
    #[test]
    fn a_resent_request_of_this_process_ranks_behind_one_that_arrived_just_before_it_was_made() {
        let older_arrived_at = at(100);
        let resent = request(300, Patience::Endless);
        assert!(Attempts::new(&resent, at(401)).next(&resent).ranks_by > older_arrived_at);
    }

    #[test]
    fn a_caller_that_waits_for_a_time_gets_an_answer_soon_after() {
        for (patience, expected) in [
            (Patience::Endless, None),
            (Patience::Deadline(at(500)), Some(at(550))),
            (Patience::MaxWait(at(700)), Some(at(750))),
            (Patience::Defer(at(700)), Some(at(5_700))),
            (Patience::Never, Some(at(1_010))),
        ] {
            assert_eq!(Attempts::end_of(&request(0, patience), at(10)), expected);
        }
    }
}
