//! The proposer of a node: the real queue and batches, and the requests in flight.

use std::collections::VecDeque;

use turnstile_engine::accounting::ledger::CommandOutcome;
use turnstile_engine::model::grant::{Incarnation, ShardCount};
use turnstile_engine::scheduling::proposals::{Batches, ProposalQueue};

use crate::sim::clock::Moment;

/// A shard, and how often it had crashed when it proposed.
pub type Inbox = (usize, u64);

#[derive(Debug)]
pub struct Proposer {
    pub queue: ProposalQueue<Inbox>,
    pub batches: Batches<Inbox>,
    /// When each batch in flight began.
    pub began_at: VecDeque<Moment>,
    pub requests: VecDeque<Request>,
}

/// A command that was sent to a leader.
#[derive(Debug)]
pub struct Request {
    pub number: u64,
    pub leader: usize,
    pub sent_at: Moment,
    /// An answer waits here for the answers to earlier requests.
    pub outcome: Option<CommandOutcome>,
}

impl Proposer {
    pub fn new(incarnation: Incarnation, shards: ShardCount) -> Self {
        let queue = ProposalQueue::default();
        let batches = Batches::new(incarnation, shards);
        Self { queue, batches, began_at: VecDeque::new(), requests: VecDeque::new() }
    }

    pub fn is_idle(&self) -> bool {
        self.queue.is_empty() && !self.batches.is_in_flight()
    }

    pub fn may_begin(&self) -> bool {
        self.batches.joined().is_some() && self.batches.may_begin()
    }

    /// Begins a batch, even without proposals.
    pub fn begin_batch(&mut self, now: Moment) {
        self.batches.begin(self.queue.take_batch());
        self.began_at.push_back(now);
    }

    /// Ends the membership without an answer.
    pub fn leave(&mut self) {
        let batch = self.batches.leave();
        self.queue.put_back(batch);
        self.began_at.clear();
        self.requests.clear();
    }

    /// Takes the answer to the oldest request.
    pub fn next_outcome(&mut self) -> Option<CommandOutcome> {
        self.requests.front()?.outcome.as_ref()?;
        self.requests.pop_front()?.outcome
    }
}
