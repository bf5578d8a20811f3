//! The holders of tickets that are away, and when each of them is expected.
//!
//! ```text
//! deferred ──► away ──► expected ──► overdue ──► forgotten
//!                        ▲ due
//! ```
//!
//! A holder may return in any of these states. Its place is in its ticket, so it keeps that even if
//! it is forgotten.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use super::super::{LedgerClock, Now};
use super::consistency::assert_same_items;
use super::requests::{EntryId, Requests, State};
use super::{AccountId, Lanes, must_exist};
use crate::fault::Fault;
use crate::grant::Sequence;
use crate::incremental_drop::{free_map_step, free_set_step};
use crate::queue::{QueuePosition, Waiter};
use crate::ticket::Ticket;
use crate::time::LedgerTime;

/// For how long an overdue holder keeps the turn of its tenant.
const TURN_KEPT_FOR: Duration = Duration::from_secs(60);

/// The most holders that keep room at the same time.
const MAX_EXPECTED: usize = 1024;

/// When a deferred request is to come back.
#[derive(Debug, Clone)]
pub(in crate::throttle) struct Due {
    pub at: LedgerTime,
    /// The time around this in which it keeps its room.
    pub expected: Range<LedgerTime>,
    /// The account that takes longest.
    pub account: AccountId,
    /// The number of requests before it, waiting or away.
    pub ahead: usize,
}

#[derive(Debug)]
struct Holder {
    id: EntryId,
    expected: Range<LedgerTime>,
    /// Its key in [`Holders::changes`].
    changes_at: LedgerTime,
}

#[derive(Debug, Default)]
pub(super) struct Holders {
    /// Ledger time falls back when the leader changes, and this clock does not follow it. Other
    /// owners order tickets by their times, so a later request must never get an earlier one.
    clock: Option<LedgerClock>,
    by_position: BTreeMap<QueuePosition, Holder>,
    /// When each gets its next state.
    timers: BTreeSet<(LedgerTime, QueuePosition)>,
    expected: BTreeSet<EntryId>,
    /// Whether the limits of a scope have changed since they have joined their gates.
    pub must_rejoin_gates: bool,
}

impl Holders {
    /// See [`Lanes::shed`].
    pub(super) fn free_step(&mut self) -> bool {
        free_map_step(&mut self.by_position) && free_set_step(&mut self.timers)
    }

    pub(super) fn next_change(&self) -> Option<LedgerTime> {
        self.timers.first().map(|(at, _)| *at)
    }

    fn insert(&mut self, position: QueuePosition, holder: Holder) {
        self.timers.insert((holder.changes_at, position));
        self.by_position.insert(position, holder);
    }

    fn remove(&mut self, position: QueuePosition) -> Option<Holder> {
        let holder = self.by_position.remove(&position)?;
        self.timers.remove(&(holder.changes_at, position));
        Some(holder)
    }

    /// Checks the indexes and timers against the deferred requests.
    pub(super) fn assert_consistent(&self, requests: &Requests) {
        let (mut timers, mut expected) = (Vec::new(), Vec::new());
        for (id, entry, _) in requests.iter().filter(|(_, entry, _)| entry.state.index().is_none())
        {
            let holder = self.by_position.get(&entry.position);
            assert_eq!(holder.map(|holder| holder.id), Some(id), "ticket holders by position");
            timers.extend(holder.map(|holder| (holder.changes_at, entry.position)));
            if entry.state == State::Expected {
                expected.push(id);
            }
        }
        assert_eq!(self.by_position.len(), timers.len(), "ticket holders by position");
        assert_same_items(&self.timers, timers, "timers of ticket holders");
        assert_same_items(&self.expected, expected, "expected ticket holders");
    }
}

impl Lanes {
    /// The number of holders that are known.
    pub(in crate::throttle) fn deferred(&self) -> usize {
        self.holders.by_position.len()
    }

    /// Whether a request was deferred, even if it has come back since.
    pub(in crate::throttle) const fn has_deferred(&self) -> bool {
        self.holders.clock.is_some()
    }

    /// When the holder with this place keeps its room.
    pub(in crate::throttle) fn expected(
        &self,
        position: QueuePosition,
    ) -> Option<Range<LedgerTime>> {
        self.holders.by_position.get(&position).map(|holder| holder.expected.clone())
    }

    /// Issues the ticket of a waiter that leaves the queue next, and keeps it in its lane.
    pub(in crate::throttle) fn defer<T>(
        &mut self,
        now: Now,
        waiter: &Waiter<T>,
        Due { at: due, expected, account, ahead }: Due,
        sequence: &Sequence,
    ) -> Ticket {
        let position = waiter.position();
        let id = self.requests.insert(
            now.ledger,
            &mut self.accounts,
            &waiter.terms,
            position,
            State::Away,
        );
        let blocked_at = self.requests.get(id).and_then(|(_, lane)| {
            let (account_index, _) = lane.find_account(account)?;
            (account_index != lane.connection_index()).then_some(account_index)
        });
        self.requests.mark_blocked(id, blocked_at);
        self.forget_holder(now, position);
        self.holders.insert(position, Holder { id, changes_at: expected.start, expected });
        let clock = self.holders.clock.get_or_insert(LedgerClock::starting(now.ledger, now.local));
        clock.learn(now.ledger, now.local);
        let since = waiter.ticket_since().unwrap_or(clock.now(waiter.arrived_at).ledger);
        let (ahead, arrival) = (u32::try_from(ahead).unwrap_or(u32::MAX), waiter.arrival);
        let owner_generation = sequence.owner_generation();
        Ticket { connection: 0, ahead, owner_generation, arrival, since, due }
    }

    /// Forgets up to `count` holders, those that are due last.
    pub(in crate::throttle) fn forget_last(&mut self, now: Now, count: usize) {
        for _ in 0..count {
            let Some(&(_, position)) = self.holders.timers.last() else { break };
            self.forget_holder(now, position);
        }
    }

    pub(super) fn forget_holder(&mut self, now: Now, position: QueuePosition) {
        if let Some(Holder { id, .. }) = self.holders.remove(position) {
            self.mark_holder_overdue(id);
            self.requests.remove(now.ledger, &mut self.accounts, id);
        }
    }

    /// Ceases to keep room for a holder, and to count it.
    pub(super) fn mark_holder_overdue(&mut self, id: EntryId) {
        if self.holders.expected.remove(&id) {
            self.stop_contending(id);
        }
        self.requests.mark_overdue(id);
    }

    /// Gives one holder its next state, if the time has come. Returns whether it has.
    pub(super) fn advance_holder(&mut self, now: Now) -> bool {
        if std::mem::take(&mut self.holders.must_rejoin_gates) {
            for id in self.holders.expected.clone() {
                self.stop_contending(id);
                self.expect_holder(now, id);
            }
        }
        let due = self.holders.timers.first().filter(|(at, _)| *at <= now.ledger);
        let Some(&(_, position)) = due else { return false };
        let Some(holder @ Holder { id, .. }) = must_exist(self.holders.remove(position)) else {
            return false;
        };
        let (until, forgotten_at) = (holder.expected.end, holder.expected.end + TURN_KEPT_FOR);
        let changes_at = if now.ledger < until {
            if self.holders.expected.len() < MAX_EXPECTED
                && !Fault::HolderNeverExpected.is_planted()
            {
                self.holders.expected.insert(id);
                self.expect_holder(now, id);
            }
            until
        } else {
            self.mark_holder_overdue(id);
            forgotten_at
        };
        self.holders.insert(position, Holder { changes_at, ..holder });
        if forgotten_at <= now.ledger {
            self.forget_holder(now, position);
        }
        true
    }
}
