//! The rules of tickets: the queue position that a ticket restores, and when capacity is kept for
//! the ticket's holder.
//!
//! Promises: a ticket reserves a queue position, never a slot or a time. A holder that is away is
//! skipped. Only around the holder's due time is capacity kept for the holder, without a charge.
//! No capacity is kept for the holder that a look has made.

use std::num::NonZeroU64;
use std::ops::Range;
use std::time::Duration;

use super::{Now, Refusal};
use crate::accounting::ledger::LeaderClock;
use crate::accounting::limiter::SHORTEST_CONCURRENCY_WAIT;
use crate::base::time::LedgerTime;
use crate::model::grant::{ArrivalNumber, Sequence};
use crate::model::ticket::{MAX_OVERDUE, Ticket};
use crate::scheduling::queue::{QueuePosition, Waiter};

/// A slot may become free earlier than estimated. So capacity is kept from a quarter of the span
/// before the holder is due, but for no longer than the longest lead.
const LEADS_PER_SPAN: u32 = 4;
const LONGEST_LEAD: Duration = Duration::from_secs(30);

/// Capacity is kept for a twentieth of the span after the holder is due, but for no longer than the
/// longest grace.
const GRACES_PER_SPAN: u32 = 20;
const LONGEST_GRACE: Duration = Duration::from_secs(5);

/// A holder that returns up to this much too early waits in the queue, because another run of its
/// job would cost more.
pub(super) const TOLERANCE_FOR_HOLDERS: Duration = Duration::from_millis(200);

/// The time in which used capacity becomes free again: the shortest window, or the usual duration
/// of a call.
#[derive(Debug, Clone, Copy)]
pub(super) struct Span(pub Duration);

impl Span {
    pub(super) fn lead(self) -> Duration {
        (self.0 / LEADS_PER_SPAN).clamp(SHORTEST_CONCURRENCY_WAIT, LONGEST_LEAD)
    }

    /// The time in which capacity is kept for a holder that is due at `due`.
    pub(super) fn around(self, due: LedgerTime) -> Range<LedgerTime> {
        due.saturating_sub(self.lead())..due + (self.0 / GRACES_PER_SPAN).min(LONGEST_GRACE)
    }
}

/// Checks the ticket of a request, and returns the request's queue position.
pub(super) fn redeem(
    now: Now,
    ticket: &Ticket,
    sequence: &Sequence,
) -> Result<QueuePosition, Refusal> {
    if ticket.due + MAX_OVERDUE < now.ledger
        && !LeaderClock::may_be_of_previous_cluster(ticket.due, now.ledger)
    {
        return Err(Refusal::TicketOverdue);
    }
    Ok(QueuePosition::of(number_of(ticket, sequence), ticket.since))
}

/// The turn that a previous owner has estimated for the holder of a ticket.
#[derive(Debug, Clone, Copy)]
pub(super) struct InheritedTurn {
    pub due: LedgerTime,
    /// The number of requests that were ahead.
    pub ahead: usize,
}

/// The turn in a ticket of another owner.
///
/// This owner learns of the holders ahead only when they poll, so its own estimate would call the
/// first holder that polls to the front. The inherited turn answers that one poll. By the next
/// poll, most holders ahead have polled too.
pub(super) fn inherit(ticket: &Ticket, sequence: &Sequence) -> Option<InheritedTurn> {
    let ahead = usize::try_from(ticket.ahead).unwrap_or(usize::MAX);
    let is_own = ticket.owner_generation == sequence.owner_generation();
    (!is_own).then_some(InheritedTurn { due: ticket.due, ahead })
}

/// Gives a waiter the queue position of its ticket.
pub(super) fn take_position<T>(waiter: &mut Waiter<T>, ticket: &Ticket, sequence: &Sequence) {
    waiter.arrival = number_of(ticket, sequence);
    waiter.since = Some(NonZeroU64::new(ticket.since.as_nanos()).unwrap_or(NonZeroU64::MIN));
}

/// The arrival number of a ticket at this owner.
fn number_of(ticket: &Ticket, sequence: &Sequence) -> ArrivalNumber {
    let is_own = ticket.owner_generation == sequence.owner_generation();
    if is_own { ticket.arrival } else { ArrivalNumber::NONE }
}
