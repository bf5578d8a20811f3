//! The timers of ticket holders: deferred requests whose callers return later with a ticket.
//!
//! ```text
//! deferred ──► away ──► expected ──► overdue ──► forgotten
//!                        ▲ due
//! ```
//!
//! Only an expected holder reserves capacity. A holder may return in any state. The ticket encodes
//! the queue position, so even a forgotten holder keeps the position.
//!
//! The holder that a look makes is a job that has not begun. Jobs wait in a line of their own,
//! which only the estimates of looks read. The calls of a job that has begun are newer than every
//! such ticket, and would stall if a job reserved capacity or took a tenant's turn.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use super::super::deferral::Span;
use super::super::{LedgerClock, Now};
use super::consistency::assert_same_items;
use super::requests::{EntryId, Requests, State};
use super::turns::LevelKey;
use super::{AccountId, CONNECTION, Lanes, must_exist};
use crate::base::fault::Fault;
use crate::base::incremental_drop::{free_map_step, free_set_step};
use crate::base::time::LedgerTime;
use crate::model::grant::Sequence;
use crate::model::ticket::Ticket;
use crate::scheduling::queue::{QueuePosition, Waiter};

/// For how long an overdue holder keeps the turn of its tenant.
const TURN_KEPT_FOR: Duration = Duration::from_secs(60);

/// For how long an overdue job counts in estimates. It may wait for a worker, or have been deleted.
const JOB_KEPT_FOR: Duration = Duration::from_secs(30);

/// The least time between the turns of two jobs, so that a job system delivers them in order.
const JOB_SPACING: Duration = Duration::from_millis(2);

/// The spacing delays a turn by at most this time, or by the lead if that is longer.
const MAX_JOB_DELAY: Duration = Duration::from_secs(1);

/// The most holders that reserve capacity at the same time. The ready queue scans all of them.
const MAX_EXPECTED: usize = 1024;

/// When a deferred request is to come back.
#[derive(Debug, Clone, Copy)]
pub(in crate::scheduling::throttle) struct Due {
    pub at: LedgerTime,
    /// Determines the interval around `at` in which the holder is expected.
    pub span: Span,
    /// The account with the longest estimated wait.
    pub account: AccountId,
    /// The number of requests ahead, waiting or deferred.
    pub ahead: usize,
}

/// The entry of a holder, in the line of calls or in the line of jobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::scheduling::throttle) enum HolderId {
    Call(EntryId),
    Job(EntryId),
}

#[derive(Debug)]
struct Holder {
    id: HolderId,
    due: Due,
    /// When the holder changes state next. Also the key in [`Holders::timers`].
    changes_at: LedgerTime,
}

impl Due {
    fn expected(self) -> Range<LedgerTime> {
        self.span.around(self.at)
    }
}

#[derive(Debug, Default)]
pub(super) struct Holders {
    /// A monotonic clock for the times in tickets, because ledger time can step back when the
    /// leader changes. Other owners order tickets by time, so a later request must never get an
    /// earlier time.
    clock: Option<LedgerClock>,
    by_position: BTreeMap<QueuePosition, Holder>,
    /// When each holder changes state next.
    timers: BTreeSet<(LedgerTime, QueuePosition)>,
    expected: BTreeSet<EntryId>,
    /// Whether the limits of a scope have changed since the expected holders joined their gates.
    pub must_rejoin_gates: bool,
}

impl Holders {
    /// See [`Lanes::free_step`].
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
    pub(super) fn assert_consistent(&self, calls: &Requests, jobs: &Requests) {
        let mut timers = Vec::new();
        let mut expected = Vec::new();
        let calls = calls.iter().map(|(id, entry, _)| (HolderId::Call(id), entry));
        let jobs = jobs.iter().map(|(id, entry, _)| (HolderId::Job(id), entry));
        for (id, entry) in calls.chain(jobs).filter(|(_, entry)| entry.state.index().is_none()) {
            let holder = self.by_position.get(&entry.position);
            assert_eq!(holder.map(|holder| holder.id), Some(id), "ticket holders by position");
            timers.extend(holder.map(|holder| (holder.changes_at, entry.position)));
            if let (HolderId::Call(id), State::Expected) = (id, entry.state) {
                expected.push(id);
            }
        }
        assert_eq!(self.by_position.len(), timers.len(), "ticket holders by position");
        assert_same_items(&self.timers, timers, "timers of ticket holders");
        assert_same_items(&self.expected, expected, "expected ticket holders");
    }
}

impl Lanes {
    /// The number of ticket holders that are not forgotten yet.
    pub(in crate::scheduling::throttle) fn deferred(&self) -> usize {
        self.holders.by_position.len()
    }

    /// Whether any request was ever deferred, even if the request has returned since.
    pub(in crate::scheduling::throttle) const fn has_deferred(&self) -> bool {
        self.holders.clock.is_some()
    }

    /// The interval in which the holder with this queue position reserves capacity.
    pub(in crate::scheduling::throttle) fn expected(
        &self,
        position: QueuePosition,
    ) -> Option<Range<LedgerTime>> {
        let holder = self.holders.by_position.get(&position)?;
        matches!(holder.id, HolderId::Call(_)).then(|| holder.due.expected())
    }

    /// Keeps a waiter that has left the queue in its lane, as a ticket holder.
    pub(in crate::scheduling::throttle) fn defer<T>(
        &mut self,
        now: Now,
        waiter: &Waiter<T>,
        due: Due,
    ) {
        let position = waiter.position();
        let id = self.requests.insert(
            now.ledger,
            &mut self.accounts,
            &waiter.terms,
            position,
            State::Away,
        );
        self.forget_holder(now, position);
        self.hold(HolderId::Call(id), position, due);
    }

    /// Puts the job of a look into the line of jobs, in place of the holder of its ticket. Call
    /// [`Lanes::begin_job`] or [`Lanes::hold`] next.
    pub(in crate::scheduling::throttle) fn add_job<T>(
        &mut self,
        now: Now,
        look: &Waiter<T>,
    ) -> EntryId {
        self.used_at = now.ledger;
        self.job_sizes.note_look(now.ledger, look.terms.niceness, !self.jobs.is_empty());
        let position = look.position();
        let id =
            self.jobs.insert(now.ledger, &mut self.accounts, &look.terms, position, State::Away);
        self.forget_holder(now, position);
        id
    }

    /// Takes a job out of the line, and advances the turns of its tenant among the jobs.
    pub(in crate::scheduling::throttle) fn begin_job(&mut self, now: Now, id: EntryId) {
        if let Some((entry, lane, turns)) = self.jobs.get_mut(id) {
            for (account_index, member) in lane.accounts.iter().enumerate() {
                turns.serve(member.share, entry.stride_at(account_index), entry.position, true);
            }
        }
        self.jobs.remove(now.ledger, &mut self.accounts, id);
        self.job_sizes.begun();
    }

    /// Starts the timer of a new holder.
    pub(in crate::scheduling::throttle) fn hold(
        &mut self,
        id: HolderId,
        position: QueuePosition,
        due: Due,
    ) {
        let (line, entry) = match id {
            HolderId::Call(entry) => (&mut self.requests, entry),
            HolderId::Job(entry) => (&mut self.jobs, entry),
        };
        let blocked_at = line.get(entry).and_then(|(_, lane)| {
            let (account_index, _) = lane.find_account(due.account)?;
            (account_index != lane.connection_index()).then_some(account_index)
        });
        line.mark_blocked(entry, blocked_at);
        self.holders.insert(position, Holder { id, due, changes_at: due.expected().start });
    }

    /// The turn of a job, just after that of the tenant's previous job if the two are close. A
    /// sliding window frees the capacity for many jobs at one moment.
    pub(in crate::scheduling::throttle) fn after_previous_job<T>(
        &self,
        look: &Waiter<T>,
        due: &Due,
    ) -> LedgerTime {
        let previous = || {
            let tenant = self.jobs.tenants().find(look.terms.scoping.as_ref())?;
            let level = LevelKey { account: CONNECTION, niceness: look.terms.niceness };
            let (share, _) = self.jobs.turns().find(level, tenant)?;
            let (entry, _) =
                self.jobs.between(share, QueuePosition::FIRST..look.position()).next_back()?;
            self.holders.by_position.get(&entry.position).map(|holder| holder.due)
        };
        let latest = due.at + due.span.lead().max(MAX_JOB_DELAY);
        let previous = previous().filter(|other| other.account == due.account && other.at < latest);
        previous.map_or(due.at, |other| due.at.max(other.at + JOB_SPACING))
    }

    pub(in crate::scheduling::throttle) fn issue_ticket<T>(
        &mut self,
        now: Now,
        waiter: &Waiter<T>,
        &Due { at: due, ahead, .. }: &Due,
        sequence: &Sequence,
    ) -> Ticket {
        let clock = self.holders.clock.get_or_insert(LedgerClock::starting(now.ledger, now.local));
        clock.learn(now.ledger, now.local);
        let ranks_by = waiter.arrived_at.min(waiter.arrival.time());
        let since = waiter.ticket_since().unwrap_or(clock.now(ranks_by).ledger);
        let ahead = u32::try_from(ahead).unwrap_or(u32::MAX);
        let arrival = waiter.arrival;
        let owner_generation = sequence.owner_generation();
        Ticket { connection: 0, ahead, owner_generation, arrival, since, due }
    }

    /// Forgets up to `count` holders, beginning with the holder whose timer is due last.
    pub(in crate::scheduling::throttle) fn forget_last(&mut self, now: Now, count: usize) {
        for _ in 0..count {
            let Some(&(_, position)) = self.holders.timers.last() else { break };
            self.forget_holder(now, position);
        }
    }

    pub(super) fn forget_holder(&mut self, now: Now, position: QueuePosition) {
        match self.holders.remove(position).map(|holder| holder.id) {
            Some(HolderId::Call(id)) => {
                self.mark_holder_overdue(id);
                self.requests.remove(now.ledger, &mut self.accounts, id);
            }
            Some(HolderId::Job(id)) => self.jobs.remove(now.ledger, &mut self.accounts, id),
            None => {}
        }
    }

    /// Releases the reservations of a holder, and removes the holder from estimates.
    pub(super) fn mark_holder_overdue(&mut self, id: EntryId) {
        if self.holders.expected.remove(&id) {
            self.stop_contending(id);
        }
        self.requests.set_holder_state(id, State::Overdue);
    }

    /// Moves one holder whose timer is due to the next state. Returns whether a timer was due.
    pub(super) fn advance_holder(&mut self, now: Now) -> bool {
        if std::mem::take(&mut self.holders.must_rejoin_gates) {
            for id in self.holders.expected.clone() {
                self.stop_contending(id);
                self.expect_holder(now, id);
            }
        }
        let due = self.holders.timers.first().filter(|(at, _)| *at <= now.ledger);
        let Some(&(_, position)) = due else { return false };
        let Some(holder) = must_exist(self.holders.remove(position)) else { return false };
        let until = holder.due.expected().end;
        let is_due = now.ledger < until;
        let kept_for = match holder.id {
            HolderId::Call(id) => {
                if !is_due {
                    self.mark_holder_overdue(id);
                } else if self.holders.expected.len() < MAX_EXPECTED
                    && !Fault::HolderNeverExpected.is_planted()
                {
                    self.holders.expected.insert(id);
                    self.expect_holder(now, id);
                }
                TURN_KEPT_FOR
            }
            HolderId::Job(id) => {
                self.jobs.set_holder_state(id, if is_due { State::DueJob } else { State::Away });
                JOB_KEPT_FOR
            }
        };
        let forgotten_at = until + kept_for;
        let changes_at = if is_due { until } else { forgotten_at };
        self.holders.insert(position, Holder { changes_at, ..holder });
        if forgotten_at <= now.ledger {
            self.forget_holder(now, position);
        }
        true
    }
}
