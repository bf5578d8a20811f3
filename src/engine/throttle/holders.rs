//! The holders of tickets that are away: their places, their costs, and when they are due.
//!
//! It serves estimates, and keeps room for those who are due. A place itself is in the ticket, so
//! nothing but accuracy is lost with an entry.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::{LedgerClock, Now};
use crate::cost::Cost;
use crate::queue::Place;
use crate::rate::Niceness;
use crate::time::{LedgerTime, Timestamp};

/// The position of a request among all others of its connection.
pub(super) type Rank = (Niceness, Place);

#[derive(Debug, Clone, Copy)]
struct Holder {
    cost: Cost,
    due: LedgerTime,
}

/// The deferred requests of one connection.
#[derive(Debug)]
pub(super) struct Holders {
    /// Ledger time falls back when the leader changes, and this clock does not follow it. Other
    /// owners order tickets by their times, so a later request must never get an earlier one.
    clock: LedgerClock,
    by_rank: BTreeMap<Rank, Holder>,
    by_due: BTreeSet<(LedgerTime, Rank)>,
    /// The number and the total cost of each niceness that has any.
    totals: BTreeMap<Niceness, (usize, Cost)>,
}

impl Holders {
    pub(super) fn new(now: Now) -> Self {
        let (by_rank, by_due, totals) = Default::default();
        Self { clock: LedgerClock::starting(now.ledger, now.local), by_rank, by_due, totals }
    }

    /// The time for the ticket of a request that has arrived at this local time.
    pub(super) fn time_of(&mut self, now: Now, arrived_at: Timestamp) -> LedgerTime {
        self.clock.learn(now.ledger, now.local);
        self.clock.now(arrived_at).ledger
    }

    pub(super) fn len(&self) -> usize {
        self.by_rank.len()
    }

    /// Adds a holder, in the place of one with the same rank.
    pub(super) fn insert(&mut self, rank: Rank, cost: Cost, due: LedgerTime) {
        self.remove(rank);
        self.by_rank.insert(rank, Holder { cost, due });
        self.by_due.insert((due, rank));
        let (count, total) = self.totals.entry(rank.0).or_default();
        (*count, *total) = (*count + 1, *total + cost);
    }

    pub(super) fn remove(&mut self, rank: Rank) {
        let Some(Holder { cost, due }) = self.by_rank.remove(&rank) else { return };
        self.by_due.remove(&(due, rank));
        let (count, total) = self.totals.remove(&rank.0).unwrap_or_default();
        if count > 1 {
            self.totals.insert(rank.0, (count - 1, total - cost));
        }
    }

    /// Forgets those who were due at `due` or earlier.
    pub(super) fn remove_due_by(&mut self, due: LedgerTime) {
        while let Some(&(_, rank)) = self.by_due.first().filter(|(at, _)| *at <= due) {
            self.remove(rank);
        }
    }

    /// Forgets the one who is due last.
    pub(super) fn remove_last(&mut self) {
        if let Some(&(_, rank)) = self.by_due.last() {
            self.remove(rank);
        }
    }

    /// When the first and the last are due.
    pub(super) fn first_and_last_due(&self) -> Option<(LedgerTime, LedgerTime)> {
        Some((self.by_due.first()?.0, self.by_due.last()?.0))
    }

    /// The number and the total cost of those before `rank`, for each niceness.
    pub(super) fn before(&self, rank: Rank) -> impl Iterator<Item = (Niceness, usize, Cost)> {
        self.totals.range(..=rank.0).map(move |(&niceness, &(count, total))| {
            if niceness < rank.0 {
                return (niceness, count, total);
            }
            // From both sides at once: most requests are near the front or at the back.
            let before = self.by_rank.range(..rank).rev();
            let mut before = before.take_while(|((of, _), _)| *of == niceness);
            let mut behind = self.by_rank.range(rank..=(niceness, Place::LAST));
            let (mut counted, mut costs) = (0, (Cost::ZERO, Cost::ZERO));
            loop {
                match (before.next(), behind.next()) {
                    (None, _) => return (niceness, counted, costs.0),
                    (_, None) => return (niceness, count - counted, total - costs.1),
                    (Some((_, one)), Some((_, other))) => {
                        (counted, costs) =
                            (counted + 1, (costs.0 + one.cost, costs.1 + other.cost));
                    }
                }
            }
        })
    }

    /// The ranks and costs of those who are due within `span` after `now`, or were before.
    pub(super) fn due_within(
        &self,
        now: LedgerTime,
        span: Duration,
    ) -> impl Iterator<Item = (Rank, Cost)> {
        let due = self.by_due.iter().take_while(move |(due, _)| *due <= now + span);
        due.filter_map(|(_, rank)| Some((*rank, self.by_rank.get(rank)?.cost)))
    }
}
