//! One scope or connection as the model sees it: a list of all that has happened there.

use std::time::Duration;

use turnstile_engine::time::LedgerTime;

use super::script::Stated;
use crate::limits::ledger_oracle::ms;

/// Units and tokens.
pub(super) type Amount = [u64; 2];

const UNLIMITED: u64 = u64::MAX / 2;

/// Stamps of one moment differ by nanoseconds. An owner that is early by them is refused by the
/// ledger, and tries again within this time.
const PRECISION: Duration = Duration::from_micros(250);

pub(super) fn sum(amounts: impl Iterator<Item = Amount>) -> Amount {
    amounts.fold([0; 2], |sum, more| [sum[0] + more[0], sum[1] + more[1]])
}

pub(super) const fn fits(amount: Amount, room: Amount) -> bool {
    amount[0] <= room[0] && amount[1] <= room[1]
}

#[derive(Debug)]
pub(super) struct Account {
    pub(super) stated: Stated,
    /// The granted slots that were not returned, each with the number of its request.
    pub(super) slots: Vec<(usize, LedgerTime, Amount)>,
    /// Since when the account is paused until when, in order.
    pub(super) pauses: Vec<(LedgerTime, LedgerTime)>,
    /// Since when the operator allows how many units, in order.
    pub(super) policies: Vec<(LedgerTime, Option<u32>)>,
}

impl Account {
    pub(super) const fn new(stated: Stated) -> Self {
        Self { stated, slots: Vec::new(), pauses: Vec::new(), policies: Vec::new() }
    }

    pub(super) fn paused_until(&self, at: LedgerTime) -> LedgerTime {
        let last = self.pauses.iter().rfind(|(since, _)| *since <= at);
        last.map_or(LedgerTime::ZERO, |(_, until)| *until)
    }

    /// What a window may hold at this time.
    pub(super) fn capacity(&self, at: LedgerTime) -> Amount {
        let policy = self.policies.iter().rfind(|(since, _)| *since <= at);
        let units = policy.and_then(|(_, units)| *units).or(self.stated.units);
        [units, self.stated.tokens].map(|count| count.map_or(UNLIMITED, u64::from))
    }

    /// The smallest capacity since a time.
    pub(super) fn least_capacity(&self, since: LedgerTime) -> Amount {
        let changes = self.policies.iter().map(|(at, _)| *at).filter(|at| *at > since);
        changes.chain([since]).map(|at| self.capacity(at)).min().unwrap()
    }

    /// The slots in the window that ends at `at`. Later ones count too.
    pub(super) fn used(&self, at: LedgerTime) -> Amount {
        self.used_since(LedgerTime::ZERO, at)
    }

    fn used_since(&self, since: LedgerTime, at: LedgerTime) -> Amount {
        let counts = |stamp: LedgerTime| stamp >= since && stamp + ms(self.stated.window) > at;
        sum(self.slots.iter().filter(|(_, stamp, _)| counts(*stamp)).map(|(.., amount)| *amount))
    }

    /// The most that a charge with this stamp may take.
    pub(super) fn most_room(&self, at: LedgerTime) -> Amount {
        // A scope counts nothing while it has no limit.
        let unlimited = self.policies.iter().rposition(|(_, units)| units.is_none());
        let limited = self.policies.get(unlimited.map_or(0, |last| last + 1));
        let since = limited.filter(|_| self.stated.units.is_none()).map(|(since, _)| *since);
        self.room(self.capacity(at), self.used_since(since.unwrap_or_default(), at), at)
    }

    /// The room that the owner must know of. A deleted limit may stay in force for a while.
    pub(super) fn least_room(&self, now: LedgerTime) -> Amount {
        let at = now.saturating_sub(PRECISION);
        let ends_now =
            |stamp: LedgerTime| (at..now + PRECISION).contains(&(stamp + ms(self.stated.window)));
        if self.paused_until(now + PRECISION) > at || self.slots.iter().any(|slot| ends_now(slot.1))
        {
            return [0; 2];
        }
        let has_deleted = self.policies.iter().any(|(_, units)| units.is_none());
        let capacity = self.least_capacity(if has_deleted { LedgerTime::ZERO } else { at });
        self.room(capacity, self.used(at), now + PRECISION)
    }

    /// The room that the owner may believe in.
    pub(super) fn possible_room(&self, now: LedgerTime) -> Amount {
        self.most_room(now + PRECISION)
    }

    fn room(&self, capacity: Amount, used: Amount, at: LedgerTime) -> Amount {
        let free = [0, 1].map(|along| capacity[along].saturating_sub(used[along]));
        if self.paused_until(at) > at { [0; 2] } else { free }
    }
}
