//! Defers requests that would wait too long, and gives their places back when they return.
//!
//! Promises: a ticket reserves a place, never a slot or a time. Holders that are away are skipped,
//! except that one who is due keeps its room, uncharged, for a moment.

use std::num::NonZeroU64;
use std::time::Duration;

use super::blocker::RETRY_WHILE_PAUSED;
use super::holders::{Holders, Rank};
use super::{Now, Patience, Refusal, Throttle};
use crate::engine::cost::Cost;
use crate::engine::grant::{ArrivalNumber, Sequence};
use crate::engine::queue::{Place, Waiter};
use crate::engine::ticket::{MAX_OVERDUE, Ticket};
use crate::engine::time::LedgerTime;

/// A holder that is due keeps its room for this part of the shortest window, and at most this long.
const HOLDS_PER_WINDOW: u32 = 20;
const LONGEST_HOLD: Duration = Duration::from_secs(5);

/// A slot may become free a little earlier than estimated. So a new request that can be deferred
/// takes none while a holder before it is due within this part of the shortest window.
const LEADS_PER_WINDOW: u32 = 4;

/// A holder that is this much too early waits, because another run of its job would cost more.
const TOLERANCE_FOR_HOLDERS: Duration = Duration::from_millis(200);

impl<T> Throttle<T> {
    /// The number of deferred requests that are known here.
    #[must_use]
    pub fn deferred(&self) -> usize {
        self.holders.as_ref().map_or(0, |holders| holders.len())
    }

    /// Forgets up to `count` deferred requests, those that are due last. Their tickets stay valid.
    pub fn forget_deferred(&mut self, count: usize) {
        if let Some(holders) = &mut self.holders {
            (0..count).for_each(|_| holders.remove_last());
        }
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
        if let Some(holders) = &mut self.holders {
            holders.remove((ticket.niceness, place));
        }
        Ok(place)
    }

    /// Queues an admitted request, or defers it if it would wait longer than it may. `was_due` is
    /// the time of its ticket.
    pub(super) fn queue_or_defer(
        &mut self,
        now: Now,
        mut waiter: Waiter<T>,
        was_due: Option<LedgerTime>,
        max_waiters: usize,
        sequence: &Sequence,
    ) -> Result<(), (T, Refusal)> {
        let Patience::Defer(at) = waiter.patience else {
            self.queue.insert(waiter);
            return Ok(());
        };
        // Only the former owner knew the holders before one who is back long before its time.
        let told = was_due.filter(|due| {
            waiter.arrival == ArrivalNumber::NONE && *due > now.ledger + self.shortest_window()
        });
        let (at, due) =
            (at.max(now.local), self.due_of(now, &waiter).max(told.unwrap_or_default()));
        let tolerance = was_due.map_or(Duration::ZERO, |_| TOLERANCE_FOR_HOLDERS);
        if now.local_time_of(due) <= at + tolerance
            || (told.is_none() && self.may_skip_holders(now, &waiter))
        {
            waiter.patience = Patience::Defer(at);
            self.queue.insert(waiter);
            return Ok(());
        }
        let refusal = if self.queue.len() + self.deferred() >= max_waiters {
            Refusal::QueueFull { max_waiters }
        } else {
            self.defer(now, &waiter, due, sequence)
        };
        Err((waiter.reply, refusal))
    }

    /// Issues the ticket of a request that is not in the queue.
    pub(super) fn defer(
        &mut self,
        now: Now,
        waiter: &Waiter<T>,
        due: LedgerTime,
        sequence: &Sequence,
    ) -> Refusal {
        let &Waiter { niceness, cost, arrival, arrived_at, .. } = waiter;
        let holders = self.holders.get_or_insert_with(|| Box::new(Holders::new(now)));
        holders.insert((niceness, waiter.place()), cost, due);
        let since = waiter.ticket_since().unwrap_or_else(|| holders.time_of(now, arrived_at));
        let owner_generation = sequence.owner_generation();
        let ticket = Ticket { connection: 0, niceness, owner_generation, arrival, since, due };
        Refusal::Deferred {
            retry_after: due.saturating_since(now.ledger),
            blocked_by: self.blocker(now, niceness, &waiter.limits, cost),
            ticket: Box::new(ticket),
        }
    }

    /// When a request is expected to get its slot, if all holders before it come back.
    pub(super) fn due_of(&self, now: Now, waiter: &Waiter<T>) -> LedgerTime {
        // A pause without an end may end at any time. The holders then return one after another.
        let start = match self.limiter.paused_until(now.ledger) {
            Some(LedgerTime::END) => now.ledger + RETRY_WHILE_PAUSED,
            until => until.unwrap_or(now.ledger),
        };
        let rank = (waiter.niceness, waiter.place());
        self.forecast(now, start, rank, waiter.cost, true).unwrap_or(start)
    }

    /// Whether there is a slot now that none of the holders before this request is about to need.
    fn may_skip_holders(&self, now: Now, waiter: &Waiter<T>) -> bool {
        let Some(holders) = &self.holders else { return false };
        let rank = (waiter.niceness, waiter.place());
        let lead = self.shortest_window() / LEADS_PER_WINDOW;
        !holders.due_within(now.ledger, lead).any(|(other, _)| other < rank)
            && self.earliest(now, rank, waiter.cost) <= now.local
    }

    /// The holders that are due, in the order in which they are served.
    pub(super) fn due_holders(&self, now: Now) -> Vec<(Rank, Cost)> {
        let Some(holders) = &self.holders else { return Vec::new() };
        let mut due: Vec<_> = holders.due_within(now.ledger, Duration::ZERO).collect();
        due.sort_unstable_by_key(|(rank, _)| *rank);
        due
    }

    /// The room that is kept for holders who are due and come before this waiter.
    pub(super) fn held_before(&self, now: Now, waiter: &Waiter<T>) -> Cost {
        let Some(holders) = &self.holders else { return Cost::ZERO };
        let due = holders.due_within(now.ledger, Duration::ZERO);
        let before = due.filter(|(rank, _)| *rank < (waiter.niceness, waiter.place()));
        before.fold(Cost::ZERO, |sum, (_, cost)| sum + cost)
    }

    /// Forgets the holders whose room is no longer kept.
    pub(super) fn forget_late_holders(&mut self, now: Now) {
        if self.holders.is_none() {
            return;
        }
        let due = now.ledger.saturating_sub(self.hold());
        self.holders.iter_mut().for_each(|holders| holders.remove_due_by(due));
        self.holders.take_if(|holders| holders.len() == 0);
    }

    /// When the first and the last holder are forgotten.
    pub(super) fn holds_end(&self) -> Option<(LedgerTime, LedgerTime)> {
        let (first, last) = self.holders.as_ref()?.first_and_last_due()?;
        Some((first + self.hold(), last + self.hold()))
    }

    fn hold(&self) -> Duration {
        (self.shortest_window() / HOLDS_PER_WINDOW).min(LONGEST_HOLD)
    }

    fn shortest_window(&self) -> Duration {
        self.limiter.limits().map(|limit| limit.window()).min().unwrap_or_default()
    }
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
