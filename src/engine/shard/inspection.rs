//! Questions about a shard. They change nothing.

use std::ops::Range;

use super::{
    ConnectionReport, MAX_AT_ONCE, QueuePage, QueueReport, ReplyChannel, Shard, Utilization, report,
};
use crate::grant::{RequestId, ShardId};
use crate::key::ConnectionKey;
use crate::ledger::ColdStart;
use crate::queue::Queue;
use crate::throttle::Explained;
use crate::ticket::Ticket;
use crate::time::{LedgerTime, Timestamp};

impl<T: ReplyChannel> Shard<T> {
    /// Explains what a waiting request waits for; `None` if it does not wait here.
    #[must_use]
    pub fn explain(
        &self,
        local: Timestamp,
        key: &ConnectionKey,
        request: RequestId,
    ) -> Option<Explained> {
        self.connections.get(key)?.throttle().explain_all(self.ledger_clock.now(local), request)
    }

    /// As [`Shard::explain`], with the cause of the wait.
    #[must_use]
    pub fn explain_with_cause(
        &self,
        local: Timestamp,
        key: &ConnectionKey,
        request: RequestId,
        cold_start: Option<ColdStart>,
    ) -> Option<Explained> {
        let (now, throttle) = (self.ledger_clock.now(local), self.connections.get(key)?.throttle());
        let index = throttle.queue().find(request)?;
        let waiter = throttle.queue().waiter(index)?;
        let ahead = throttle.queue().cost_ahead_of(waiter);
        let cause = throttle.cause(now, (index, waiter), ahead, cold_start);
        Some(Explained { cause: Some(cause), ..self.explain(local, key, request)? })
    }

    /// When the holder of a ticket keeps its room; `None` if it is not known here.
    #[must_use]
    pub fn expected(&self, key: &ConnectionKey, ticket: &Ticket) -> Option<Range<LedgerTime>> {
        self.connections.get(key)?.throttle().expected(ticket)
    }

    /// A page of a connection's queue; `None` if the connection is not in memory.
    #[must_use]
    pub fn queue_report(
        &self,
        local: Timestamp,
        key: &ConnectionKey,
        page: QueuePage,
        cold_start: Option<ColdStart>,
    ) -> Option<QueueReport> {
        let throttle = self.connections.get(key)?.throttle();
        Some(QueueReport::of(throttle, self.ledger_clock.now(local), page, cold_start))
    }

    /// The report on a connection or a scope; `None` if it is not in memory.
    #[must_use]
    pub fn report(&self, local: Timestamp, key: &ConnectionKey) -> Option<ConnectionReport> {
        let throttle = self.connections.get(&key.without_scope())?.throttle();
        report::report(self.ledger_clock.now(local), key, throttle)
    }

    /// Visits some of the connections in memory, in no order. The visitor gets the queue and the
    /// utilization of the fullest limit.
    ///
    /// The first `cursor` is 0. Returns the next one, or `None` if all connections were visited.
    pub fn scan(
        &self,
        local: Timestamp,
        cursor: usize,
        mut visit: impl FnMut(&ConnectionKey, &Queue<T>, Utilization),
    ) -> Option<usize> {
        let (now, mut visited) = (self.ledger_clock.now(local).ledger, 0);
        let partitions = self.connections.loaded().partitions();
        for (number, partition) in partitions.iter().enumerate().skip(cursor) {
            if visited >= MAX_AT_ONCE {
                return Some(number);
            }
            visited += partition.len();
            partition.iter().for_each(|(key, connection)| {
                let throttle = connection.throttle();
                visit(key, throttle.queue(), report::max_utilization(throttle.limiter(), now));
            });
        }
        None
    }

    /// The id of the shard.
    #[must_use]
    pub const fn id(&self) -> ShardId {
        self.ownership.shard()
    }

    /// The number drawn last. A successor must continue after it.
    #[must_use]
    pub const fn last_number(&self) -> u64 {
        self.sequence.last()
    }

    /// How many connections are in memory.
    #[must_use]
    pub fn loaded(&self) -> usize {
        self.connections.loaded().len()
    }

    /// How many connections and scopes are in memory.
    #[must_use]
    pub fn keys(&self) -> usize {
        self.loaded() + self.connections.scopes()
    }

    /// How many requests wait, over all connections.
    #[must_use]
    pub const fn waiters(&self) -> usize {
        self.connections.waiters()
    }
}
