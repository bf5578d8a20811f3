//! One node: its process, its disk, and what it knows about the other nodes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;

use turnstile_engine::accounting::allocation::Allocator;
use turnstile_engine::accounting::ledger::{Command, LeaderClock, Ledger};
use turnstile_engine::base::time::Timestamp;
use turnstile_engine::cluster::membership::{FollowTurn, KnownReplicas, Role};
use turnstile_engine::model::calendar::Timekeeper;
use turnstile_engine::model::grant::NodeId;
use turnstile_engine::model::ring::Ring;
use turnstile_engine::scheduling::shard::Shard;

use crate::sim::clock::{Clock, Moment};
use crate::sim::drain::Drain;
use crate::sim::elections::LeadershipTransfer;
use crate::sim::health::Health;
use crate::sim::log::Log;
use crate::sim::node_status::{NodeStatus, PeerObservation};
use crate::sim::observers::FollowedReplica;
use crate::sim::proposer::Proposer;
use crate::sim::session::Reply;
use crate::sim::wall_clocks::WallClock;
use crate::sim::world::Event;

/// The entry that a leader is writing, and the submitters of its commands.
#[derive(Debug)]
pub struct PendingEntry {
    pub index: usize,
    pub term: u64,
    pub requests: Vec<(usize, u64)>,
}

#[derive(Debug)]
pub struct Node {
    pub id: NodeId,
    pub clock: Clock,
    pub is_up: bool,
    pub is_stopped: bool,
    /// The node and its disk are gone for good.
    pub is_removed: bool,
    pub deferred: Vec<Event>,
    /// The number of this process run.
    pub run: u64,
    pub log: Log,
    pub ledger: Ledger,
    /// The newest ring that it has applied or followed.
    pub ring: Arc<Ring>,
    pub applied: usize,
    pub applied_term: u64,
    pub applied_at: Timestamp,
    pub wall_clock: WallClock,
    /// Its timekeeper as a leader, with the term.
    pub timekeeper: (u64, Timekeeper),
    pub leader_clock: LeaderClock,
    pub inbox: VecDeque<(usize, u64, Command)>,
    pub writing: Option<PendingEntry>,
    pub proposer: Proposer,
    pub shards: Vec<Shard<Reply>>,
    /// How often each shard has crashed.
    pub shard_crashes: Vec<u64>,
    /// The number of calls to the shards, which decides when the lanes are checked.
    pub shard_calls: u64,
    /// The owner generation of shard 0. The other shards count up from it.
    pub first_owner_generation: u64,
    /// Calls that have no owner yet.
    pub unrouted: BTreeSet<usize>,
    /// Its own status, and the last status of each other node.
    pub status: NodeStatus,
    /// Whether it may be an owner.
    pub may_own: bool,
    pub observed: BTreeMap<usize, PeerObservation>,
    pub health: Health,
    pub leader_seen_at: Moment,
    pub election_timeout: Moment,
    pub next_upkeep: Moment,
    pub next_heartbeat: Moment,
    pub pinged: BTreeMap<usize, Moment>,
    pub next_tick: Moment,
    pub next_repair: Moment,
    /// The replica that an observer follows now and the one before it. `follow_turn` selects the
    /// next.
    pub following: Option<FollowedReplica>,
    pub last_followed: Option<usize>,
    pub follow_turn: FollowTurn,
    /// Whether the node is to be drained, and the progress of the drain.
    pub drain_requested: bool,
    /// Whether its pod's grace period has begun, at whose end it is drained.
    pub is_stopping: bool,
    pub drain: Option<Drain>,
    /// The transfer of leadership from this node.
    pub leadership_transfer: Option<LeadershipTransfer>,
    pub next_drain: Moment,
    pub is_disk_slow: bool,
    /// The next disk write fails and crashes the node.
    pub next_write_fails: bool,
    pub next_wake: Option<Moment>,
    pub allocator: Allocator,
}

impl Node {
    /// Whether it is up and its owners and router run.
    pub fn serves(&self) -> bool {
        self.is_up && !self.shards.is_empty()
    }

    /// The role of a node by the newest configuration that this node knows.
    pub fn role_of(&self, node: NodeId) -> Role {
        self.status.known.as_ref().map_or(Role::Observer, |known| known.replicas.role(node))
    }

    /// Its own role, as far as it knows.
    pub fn role(&self) -> Role {
        self.role_of(self.id)
    }

    /// Whether it knows that it has no log.
    pub fn is_observer(&self) -> bool {
        self.status.known.is_some() && self.role() == Role::Observer
    }

    /// Adopts the configuration if it is newer.
    pub fn learn(&mut self, known: Option<&Rc<KnownReplicas>>) {
        if known.map(|known| known.at) > self.status.known.as_ref().map(|known| known.at) {
            self.status.known = known.cloned();
        }
    }

    /// Whether the node had joined, but its current ring does not contain it.
    pub fn is_removed_from_ring(&self) -> bool {
        self.proposer.batches.is_removed_by(&self.ring)
    }

    /// If the node is outside the ring and may not own connections, ends its membership without an
    /// answer from a leader. It might never learn which node leads now.
    pub fn rejoin_if_removed(&mut self, now: Timestamp) {
        if !self.may_own && self.proposer.batches.is_given_up(now, &self.ring) {
            self.proposer.leave();
        }
    }

    /// Whether it is handing leadership over and must not write new entries.
    pub fn is_transferring(&self) -> bool {
        self.leadership_transfer.is_some()
    }

    /// Whether it sends nothing to its followers, so that they elect another leader.
    pub fn is_silent(&self) -> bool {
        self.leadership_transfer.as_ref().is_some_and(|transfer| transfer.is_requested)
    }

    /// The number of connections that its owners have in memory.
    pub fn loaded(&self) -> usize {
        self.shards.iter().map(Shard::loaded).sum()
    }

    pub fn waiters(&self) -> usize {
        self.shards.iter().map(Shard::waiters).sum()
    }
}
