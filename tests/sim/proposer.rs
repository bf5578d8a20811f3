//! The proposer of a node: the real queue and batches, and the request in flight.

use turnstile_engine::grant::{Incarnation, ShardCount};
use turnstile_engine::proposals::{Batches, ProposalQueue};

use crate::sim::clock::Moment;

/// A shard, and how often it had crashed when it proposed.
pub type Inbox = (usize, u64);

#[derive(Debug)]
pub struct Proposer {
    pub queue: ProposalQueue<Inbox>,
    pub batches: Batches<Inbox>,
    /// The request in flight: its number, the leader it was sent to, and when.
    pub request: Option<(u64, usize, Moment)>,
}

impl Proposer {
    pub fn new(incarnation: Incarnation, shards: ShardCount) -> Self {
        let (queue, batches) = (ProposalQueue::default(), Batches::new(incarnation, shards));
        Self { queue, batches, request: None }
    }

    pub fn is_idle(&self) -> bool {
        self.queue.is_empty() && !self.batches.is_in_flight()
    }

    /// Begins a batch if none is in flight and `is_due`, even without proposals.
    pub fn begin_batch(&mut self, is_due: bool) -> bool {
        let begins = is_due && self.batches.joined().is_some() && !self.batches.is_in_flight();
        if begins {
            self.batches.begin(self.queue.take_batch());
            self.request = None;
        }
        begins
    }

    /// Ends the membership without an answer.
    pub fn leave(&mut self) {
        let batch = self.batches.leave();
        self.queue.put_back(batch);
        self.request = None;
    }
}
