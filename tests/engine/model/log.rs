//! The replicated log: the messages that may become entries, and the real ledger.
//!
//! Consensus is assumed: entries have one order, and committed entries stay. A message may be
//! committed at any later time, or never, even if its sender has crashed.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{
    Action, Batch, BatchNumber, ChargeStart, Command, CommandOutcome, Demand, Ledger, LedgerEntry,
    Proposal, SlotReturn, Verdict,
};
use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{Charge, Epoch, Incarnation, LogIndex, NodeId, ShardCount};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::rate::{Limits, RateLimit};

use super::node::StartReport;
use super::variant::Variant;

/// The time of the model. All clocks and ledger time share it.
pub type Tick = u8;

/// The only connection and its limit.
#[derive(Debug, Clone)]
pub struct Connection {
    key: ConnectionKey,
    limits: Limits,
    /// How many starts a window allows.
    pub count: u8,
    /// In ticks.
    pub window: Tick,
    /// How late a grant may start, in ticks after its proposal.
    pub delivery: Tick,
}

/// One tick is a millisecond for the ledger.
fn duration(ticks: Tick) -> Duration {
    Duration::from_millis(u64::from(ticks))
}

impl Connection {
    /// Allows `count` starts in `window` ticks.
    pub fn new(count: u8, window: Tick, delivery: Tick) -> Self {
        let limit = RateLimit::new(u32::from(count), duration(window)).unwrap();
        let limit = limit
            .with_guard(Duration::ZERO)
            .unwrap()
            .with_delivery_bound(duration(delivery))
            .unwrap();
        let key = ConnectionKey::new("platform", "one").unwrap();
        Self { key, limits: Limits::new([limit]).unwrap(), count, window, delivery }
    }

    fn action(
        &self,
        give_back: Option<LedgerTime>,
        started: Option<StartReport>,
        demands_slot: bool,
    ) -> Action {
        let delivery = duration(self.delivery);
        let charge = |stamp| Charge { stamp, delivery };
        let returns =
            give_back.map(|stamp| SlotReturn::new(charge(stamp), Cost::ONE)).into_iter().collect();
        let demand = Demand {
            limits: self.limits.clone(),
            delivery,
            least: Cost::ONE,
            most: Cost::ONE,
            class: Default::default(),
        };
        let starts = started
            .map(|StartReport { stamp, age }| ChargeStart {
                charge: charge(stamp),
                age: duration(age),
                returned: None,
                delayed: None,
            })
            .into_iter()
            .collect();
        Action::Slots {
            returns,
            starts,
            demand: demands_slot.then_some(demand),
            reports: Vec::new(),
        }
    }

    /// The number of free slots at `now`.
    fn room(&self, ledger: &Ledger, now: LedgerTime) -> u64 {
        let count = u64::from(self.count);
        ledger
            .limiter(&self.key)
            .map_or(count, |mut limiter| limiter.available(now).units.min(count))
    }
}

/// A message from a run to the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Message {
    /// Asks to become a member.
    Join { run: Incarnation, seen: Epoch },
    /// A batch with one proposal.
    Propose {
        run: Incarnation,
        number: NonZeroU64,
        epoch: Epoch,
        charges_seen: u8,
        give_back: Option<LedgerTime>,
        started: Option<StartReport>,
        demands_slot: bool,
    },
}

/// The ledger's answer, reduced to what the model needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Reply {
    Joined,
    Outdated,
    Charged { stamp: LedgerTime },
    NotBefore,
    Done,
    Moved,
    Superseded,
    NotMember,
}

impl From<&CommandOutcome> for Reply {
    fn from(answer: &CommandOutcome) -> Self {
        match answer {
            CommandOutcome::Joined { .. } => Self::Joined,
            CommandOutcome::Outdated { .. } => Self::Outdated,
            CommandOutcome::Superseded => Self::Superseded,
            CommandOutcome::NotMember => Self::NotMember,
            CommandOutcome::MarkedDown { .. }
            | CommandOutcome::Ticked
            | CommandOutcome::ColdStartWaitBegun
            | CommandOutcome::Saves(_)
            | CommandOutcome::LevelRaised { .. }
            | CommandOutcome::LimitsSet { .. }
            | CommandOutcome::TooManyPolicies { .. }
            | CommandOutcome::ConflictingLimits(())
            | CommandOutcome::LimitsDeleted { .. }
            | CommandOutcome::UpstreamSet { .. }
            | CommandOutcome::TooManyUpstreams { .. }
            | CommandOutcome::UpstreamExists
            | CommandOutcome::Merged(_)
            | CommandOutcome::UpstreamDeleted { .. } => Self::Done,
            CommandOutcome::Verdicts(verdicts) => match verdicts.as_slice() {
                [Verdict::Charged { stamp, .. }] => Self::Charged { stamp: *stamp },
                [Verdict::NotBefore { .. }] => Self::NotBefore,
                [Verdict::Moved { .. }] => Self::Moved,
                _ => Self::Done,
            },
        }
    }
}

/// The effect of a committed message.
#[derive(Debug, Clone, Copy)]
pub struct Applied {
    pub reply: Reply,
    /// The charge that this entry made. `None` if the ledger answered from memory.
    pub charged: Option<LedgerTime>,
    /// The charge of the slot that this entry returned.
    pub returned: Option<LedgerTime>,
}

/// The ledger after a number of entries. Two logs are equal if their snapshots are.
#[derive(Debug, Clone)]
pub struct Log {
    pub length: u64,
    /// The number of charges so far.
    pub charges: u8,
    ledger: Arc<Ledger>,
    snapshot: Arc<[u8]>,
    /// The hash of the snapshot, computed once for all states that share it.
    digest: u64,
}

impl PartialEq for Log {
    fn eq(&self, other: &Self) -> bool {
        self.length == other.length && self.snapshot == other.snapshot
    }
}

impl Eq for Log {}

impl Hash for Log {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.length, self.digest).hash(state);
    }
}

impl Log {
    pub fn new() -> Self {
        Self {
            length: 0,
            charges: 0,
            ledger: Arc::new(Ledger::new()),
            snapshot: Arc::from([]),
            digest: 0,
        }
    }

    /// The epoch of the current ring.
    pub fn epoch(&self) -> Epoch {
        self.ledger.ring().epoch()
    }

    /// The node that owns the connection.
    pub fn owner(&self, connection: &Connection) -> Option<NodeId> {
        self.ledger.ring().owner(&connection.key).map(|shard| shard.node)
    }

    /// The run of this node that is a member.
    pub fn member(&self, node: NodeId) -> Option<Incarnation> {
        self.ledger.incarnation(node)
    }

    /// Commits a message.
    pub fn commit(
        &mut self,
        connection: &Connection,
        variant: Variant,
        now: Tick,
        message: Message,
    ) -> Applied {
        match message {
            Message::Join { run, seen } => {
                let join = Command::Join {
                    incarnation: variant.identity(run),
                    shards: ShardCount::MIN,
                    seen,
                };
                self.apply_commands(connection, now, vec![join], None)
            }
            Message::Propose { run, number, epoch, give_back, started, demands_slot, .. } => {
                let epoch = variant.stated_epoch(epoch, self.epoch());
                let proposal = Proposal {
                    epoch,
                    key: connection.key.clone(),
                    action: connection.action(give_back, started, demands_slot),
                };
                let owner = variant.identity(run);
                let number = BatchNumber(number);
                let batch = Command::Propose(Batch {
                    owner,
                    number,
                    proposals: vec![proposal],
                    unanswered: 0,
                });
                self.apply_commands(connection, now, vec![batch], give_back)
            }
        }
    }

    /// Marks a member down. In one broken variant this also returns the slot `give_back` in the
    /// member's name.
    pub fn mark_down(
        &mut self,
        connection: &Connection,
        now: Tick,
        member: Incarnation,
        give_back: Option<LedgerTime>,
    ) -> Applied {
        let proposal = Proposal {
            epoch: self.epoch(),
            key: connection.key.clone(),
            action: connection.action(give_back, None, false),
        };
        let in_its_name = Batch {
            owner: member,
            number: BatchNumber(NonZeroU64::MAX),
            proposals: vec![proposal],
            unanswered: 0,
        };
        let given_back = give_back.map(|_| Command::Propose(in_its_name));
        let commands =
            given_back.into_iter().chain([Command::MarkDown { incarnation: member }]).collect();
        self.apply_commands(connection, now, commands, give_back)
    }

    fn apply_commands(
        &mut self,
        connection: &Connection,
        now: Tick,
        commands: Vec<Command>,
        give_back: Option<LedgerTime>,
    ) -> Applied {
        let before = self.clone();
        let answers = self.apply(now, commands);
        let stamp = self.ledger.now();
        let reply = answers.first().map_or(Reply::Done, Reply::from);
        let charged = (reply == Reply::Charged { stamp }).then_some(stamp);
        // The ledger does not report whether it accepted a return. The free slots show it.
        let former_room = connection.room(&before.ledger, stamp);
        let room = connection.room(&self.ledger, stamp);
        let returned = give_back.filter(|_| room + u64::from(charged.is_some()) > former_room);
        let has_no_effect = match reply {
            // There are other commands in the entry.
            _ if answers.len() > 1 => false,
            Reply::Charged { .. } => charged.is_none(),
            Reply::Outdated | Reply::Moved | Reply::Superseded | Reply::NotMember => true,
            Reply::Joined => self.epoch() == before.epoch(),
            Reply::NotBefore | Reply::Done => false,
        };
        if has_no_effect {
            // An entry without effect leaves only its stamp. Dropping it reduces the number of
            // states.
            assert_eq!(
                (room, self.epoch()),
                (former_room, before.epoch()),
                "{reply:?} had an effect"
            );
            assert!(
                self.ledger.members().eq(before.ledger.members()),
                "{reply:?} changed the members"
            );
            *self = before;
        }
        self.charges += u8::from(charged.is_some());
        Applied { reply, charged, returned }
    }

    fn apply(&mut self, now: Tick, commands: Vec<Command>) -> Vec<CommandOutcome> {
        self.length += 1;
        let stamp = LedgerTime::ZERO + duration(now);
        let ledger = Arc::make_mut(&mut self.ledger);
        let answers = ledger.apply(LogIndex(self.length), &LedgerEntry { stamp, commands });
        let mut snapshot = Vec::new();
        ciborium::into_writer(&ledger.snapshot().into_chunks().collect::<Vec<_>>(), &mut snapshot)
            .unwrap();
        let mut digest = DefaultHasher::new();
        snapshot.hash(&mut digest);
        self.snapshot = snapshot.into();
        self.digest = digest.finish();
        answers
    }
}
