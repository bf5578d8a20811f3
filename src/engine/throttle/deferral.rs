//! Defers requests that would wait too long, and gives their places back when they return.
//!
//! Promises: a ticket reserves a place, never a slot or a time. Holders that are away are skipped,
//! except that one who is due keeps its room, uncharged, for a moment.

use std::num::NonZeroU64;
use std::time::Duration;

use super::holders::{Holders, Rank};
use super::{Now, Refusal};
use crate::cost::Cost;
use crate::grant::{ArrivalNumber, Sequence};
use crate::limiter::Limiter;
use crate::queue::{Place, Waiter};
use crate::rate::Niceness;
use crate::terms::Terms;
use crate::ticket::{MAX_OVERDUE, Ticket};
use crate::time::LedgerTime;

/// A holder that is due keeps its room for this part of the shortest window, and at most this long.
const HOLDS_PER_WINDOW: u32 = 20;
const LONGEST_HOLD: Duration = Duration::from_secs(5);

/// A slot may become free a little earlier than estimated. So a new request that can be deferred
/// takes none while a holder before it is due within this part of the shortest window.
const LEADS_PER_WINDOW: u32 = 4;

/// A holder that is this much too early waits, because another run of its job would cost more.
pub(super) const TOLERANCE_FOR_HOLDERS: Duration = Duration::from_millis(200);

/// The deferred requests of one connection. Most have none, and then it allocates nothing.
#[derive(Debug, Default)]
pub(super) struct Deferrals(Option<Box<Holders>>);

impl Deferrals {
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.0.as_ref().map_or(0, |holders| holders.len())
    }

    /// Whether requests are deferred, or the last one has only just come back.
    #[inline]
    pub(super) const fn is_in_use(&self) -> bool {
        self.0.is_some()
    }

    /// Issues the ticket of a request, and notes that its holder is expected at `due`.
    pub(super) fn issue<T>(
        &mut self,
        now: Now,
        waiter: &Waiter<T>,
        due: LedgerTime,
        sequence: &Sequence,
    ) -> Ticket {
        let &Waiter { terms: Terms { niceness, cost, .. }, arrival, arrived_at, .. } = waiter;
        let holders = self.0.get_or_insert_with(|| Box::new(Holders::new(now)));
        holders.insert((niceness, waiter.place()), cost, due);
        let since = waiter.ticket_since().unwrap_or_else(|| holders.time_of(now, arrived_at));
        let owner_generation = sequence.owner_generation();
        Ticket { connection: 0, niceness, owner_generation, arrival, since, due }
    }

    /// Checks the ticket of a request, and notes that its holder is back. Returns its place.
    pub(super) fn redeem(
        &mut self,
        now: Now,
        ticket: &Ticket,
        sequence: &Sequence,
    ) -> Result<Place, Refusal> {
        if ticket.due + MAX_OVERDUE < now.ledger {
            return Err(Refusal::TicketOverdue);
        }
        let place = Place::of(number_of(ticket, sequence), ticket.since);
        if let Some(holders) = &mut self.0 {
            holders.remove((ticket.niceness, place));
        }
        Ok(place)
    }

    /// Forgets up to `count` holders, those that are due last. Their tickets stay valid.
    #[inline]
    pub(super) fn forget_last(&mut self, count: usize) {
        if let Some(holders) = &mut self.0 {
            (0..count).for_each(|_| holders.remove_last());
        }
    }

    /// Forgets the holders whose room is no longer kept.
    #[inline]
    pub(super) fn forget_late(&mut self, now: Now, limiter: &Limiter) {
        let Some(holders) = &mut self.0 else { return };
        holders.remove_due_by(now.ledger.saturating_sub(hold(limiter)));
        self.0.take_if(|holders| holders.len() == 0);
    }

    /// The number and the total cost of the holders before `rank`, for each niceness.
    pub(super) fn before(&self, rank: Rank) -> impl Iterator<Item = (Niceness, usize, Cost)> {
        self.0.iter().flat_map(move |holders| holders.before(rank))
    }

    /// Whether there are holders to pass, and none of those before `rank` is about to be due.
    pub(super) fn let_pass(&self, now: Now, rank: Rank, limiter: &Limiter) -> bool {
        let Some(holders) = &self.0 else { return false };
        let lead = shortest_window(limiter) / LEADS_PER_WINDOW;
        !holders.due_within(now.ledger, lead).any(|(other, _)| other < rank)
    }

    /// The holders that are due, in the order in which they are served.
    #[inline]
    pub(super) fn due(&self, now: Now) -> Vec<(Rank, Cost)> {
        let Some(holders) = &self.0 else { return Vec::new() };
        let mut due: Vec<_> = holders.due_within(now.ledger, Duration::ZERO).collect();
        due.sort_unstable_by_key(|(rank, _)| *rank);
        due
    }

    /// The room that is kept for holders who are due and come before this waiter.
    pub(super) fn held_before<T>(&self, now: Now, waiter: &Waiter<T>) -> Cost {
        let Some(holders) = &self.0 else { return Cost::ZERO };
        let due = holders.due_within(now.ledger, Duration::ZERO);
        let before = due.filter(|(rank, _)| *rank < (waiter.terms.niceness, waiter.place()));
        before.fold(Cost::ZERO, |sum, (_, cost)| sum + cost)
    }

    /// When the first and the last holder are forgotten.
    pub(super) fn holds_end(&self, limiter: &Limiter) -> Option<(LedgerTime, LedgerTime)> {
        let (first, last) = self.0.as_ref()?.first_and_last_due()?;
        Some((first + hold(limiter), last + hold(limiter)))
    }
}

fn hold(limiter: &Limiter) -> Duration {
    (shortest_window(limiter) / HOLDS_PER_WINDOW).min(LONGEST_HOLD)
}

pub(super) fn shortest_window(limiter: &Limiter) -> Duration {
    limiter.limits().map(|limit| limit.window()).min().unwrap_or_default()
}

/// Gives a waiter the place of its ticket.
pub(super) fn take_place<T>(waiter: &mut Waiter<T>, ticket: &Ticket, sequence: &Sequence) {
    waiter.arrival = number_of(ticket, sequence);
    waiter.since = Some(NonZeroU64::new(ticket.since.as_nanos()).unwrap_or(NonZeroU64::MIN));
}

/// The arrival number of a ticket at this owner.
fn number_of(ticket: &Ticket, sequence: &Sequence) -> ArrivalNumber {
    let is_own = ticket.owner_generation == sequence.owner_generation();
    if is_own { ticket.arrival } else { ArrivalNumber::NONE }
}
