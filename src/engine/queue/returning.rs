//! The position of a request that returns to the queue.
//!
//! There is no free arrival number between two waiters. A request that ranks by its age therefore
//! shares the number of the waiter before it, or has none if it is the oldest.

use super::{Queue, Waiter};
use crate::grant::ArrivalNumber;
use crate::rate::Niceness;
use crate::terms::JobCall;
use crate::time::{LedgerTime, Timestamp};

/// When a request first arrived: by the owner's clock, and by the ledger time of tickets.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Age {
    pub arrived_at: Timestamp,
    pub since: LedgerTime,
}

impl Age {
    fn ranks_behind<T>(self, other: &Waiter<T>) -> bool {
        other.arrived_at <= self.arrived_at
            || other.terms.job_call == JobCall::Later
            || other.ticket_since().is_some_and(|since| since <= self.since)
    }
}

impl<T> Queue<T> {
    /// The last waiter of a niceness that ranks before a request of this age.
    pub(crate) fn predecessor(&self, niceness: Niceness, age: Age) -> Option<&Waiter<T>> {
        let is_older = |index| self.waiter(index).is_some_and(|other| age.ranks_behind(other));
        self.waiter(self.lists.get(&niceness)?.last_where(is_older)?)
    }

    /// The arrival number that ranks a request by its age. `None` if no waiter is younger.
    pub(crate) fn arrival_by_age(&self, niceness: Niceness, age: Age) -> Option<ArrivalNumber> {
        let last = self.waiter(self.lists.get(&niceness)?.iter().next_back()?)?;
        let shared = || self.predecessor(niceness, age).map(|waiter| waiter.arrival);
        (!age.ranks_behind(last)).then(|| shared().unwrap_or(ArrivalNumber::NONE))
    }

    /// Moves a request whose grant came too late before the waiters that share its number by their
    /// age. The request was before them, because they have had no grant.
    pub(crate) fn precede_sharers(&self, returning: &mut Waiter<T>) {
        let list = self.lists.get(&returning.terms.niceness);
        let sharer = list.and_then(|list| self.waiter(list.first_at(returning.position())?));
        if sharer.is_some_and(|sharer| sharer.since.is_none()) {
            returning.arrival = ArrivalNumber::from_wire(returning.arrival.get().saturating_sub(1));
        }
    }
}
