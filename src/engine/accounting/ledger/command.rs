//! The entries of the log: commands for the ledger.

use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::time::Duration;

use super::Policies;
use super::export::StateEntry;
use super::files::FileReport;
use super::import::Import;
use super::level::{Level, UnknownLevel};
use super::restore::Restore;
use super::saves::SaveStep;
use super::scoped::ScopedSlots;
use super::upstreams::{RegisteredUpstream, UpstreamName};
use crate::accounting::allocation::{LeaseRound, ResourceSettings};
use crate::accounting::limiter::{CallsReport, Delayed, Limiter, Returned};
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::LedgerTime;
use crate::model::calendar::{Calendar, Cycle};
use crate::model::cost::Cost;
use crate::model::grant::{Charge, Epoch, Incarnation, RequestId, ShardCount};
use crate::model::hold::{ConcurrencySlots, HoldId, ReturnedConcurrencySlots};
pub use crate::model::ids::PermitId;
use crate::model::key::ConnectionKey;
use crate::model::pattern::LimitPattern;
use crate::model::rate::{Limits, Niceness, RateLimit};

/// One entry of the log: commands that a leader collected under one stamp.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct LedgerEntry {
    /// Ledger time, set by the leader that proposed the entry.
    pub stamp: LedgerTime,
    /// The commands, in the order in which they are applied.
    pub commands: Vec<Command>,
}

impl std::fmt::Display for LedgerEntry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} commands at {} ns", self.commands.len(), self.stamp.as_nanos())
    }
}

impl LedgerEntry {
    /// Checks that this version of Turnstile knows the ledger level that holds after this entry. If
    /// not, the node must apply neither this entry nor any later one.
    ///
    /// # Errors
    /// Fails if the entry raises the ledger to a level that this version does not know.
    pub fn check(&self) -> Result<(), UnknownLevel> {
        self.commands.iter().try_for_each(|command| {
            if let Command::RaiseLevel { to } = command { to.check() } else { Ok(()) }
        })
    }
}

/// One command to the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Command {
    /// Makes a node's run an owner of keys, in place of any earlier run of the same node.
    Join {
        /// The run that joins.
        incarnation: Incarnation,
        /// How many shards it runs.
        shards: ShardCount,
        /// The epoch of the newest ring that the run has applied. If the ring has moved since, the
        /// join is refused, because the message may be outdated.
        seen: Epoch,
    },
    /// Removes a node's run from the ring because it is silent or leaving. A later run of the same
    /// node is not affected.
    MarkDown {
        /// The run to remove.
        incarnation: Incarnation,
    },
    /// Applies the proposals of one node's owners.
    Propose(Batch),
    /// Does nothing but advance ledger time.
    Tick,
    /// Begins the cold-start wait, because earlier charges may be missing from this ledger. Each
    /// connection waits for as long as a charge made now would count against its limits.
    #[cfg_attr(feature = "serde", serde(rename = "Hold"))]
    ColdStartWait {
        /// The longest time that a connection waits. A limit with a longer window may be exceeded
        /// until one window after the wait began.
        at_most: Duration,
    },
    /// Raises the ledger to this level from the next command on. A higher level is kept.
    RaiseLevel {
        /// A level that all replicas know.
        to: Level,
    },
    /// Sets a policy: these limits replace limits of callers for all connections that match the
    /// pattern.
    SetLimits {
        /// The connections that the policy applies to.
        pattern: LimitPattern,
        /// The limits of the policy.
        limits: Limits,
        /// See [`Policy::is_partial`](crate::model::policy::Policy::is_partial).
        #[cfg_attr(feature = "serde", serde(with = "Since::<20>"))]
        is_partial: bool,
    },
    /// Deletes the policy with exactly this pattern. Its limits still apply for one window, beside
    /// the limits that replace them.
    DeleteLimits {
        /// The pattern of the policy.
        pattern: LimitPattern,
    },
    /// Registers an upstream of the gateway, or replaces its definition.
    SetUpstream {
        /// The name of the upstream.
        name: UpstreamName,
        /// The upstream's definition, and a random key, which is used if the name is new.
        upstream: RegisteredUpstream,
        /// Whether an upstream that is registered already keeps its definition.
        only_if_new: bool,
    },
    /// Deletes an upstream of the gateway.
    DeleteUpstream {
        /// The name of the upstream.
        name: UpstreamName,
    },
    /// Sets the limits of one connection, and how clients share them.
    SetResource {
        /// The connection.
        key: ConnectionKey,
        /// The limits of the policy with exactly this key. `None` deletes it.
        limits: Option<Limits>,
        /// How clients share the limits. `None` ends the sharing.
        settings: Option<ResourceSettings>,
    },
    /// Sets parts of the ledger to a given state. In an entry that was migrated from a previous
    /// format, this is the only command, and replaces the original commands. A new cluster also
    /// restores its checkpoint with this command.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<9>::variant",
            deserialize_with = "Since::<9>::deserialize"
        )
    )]
    Restore(Restore),
    /// Reports which settings file a node has. The ledger follows the files of all nodes.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<10>::variant",
            deserialize_with = "Since::<10>::deserialize"
        )
    )]
    Declare(FileReport),
    /// Merges a part of an export.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<10>::variant",
            deserialize_with = "Since::<10>::deserialize"
        )
    )]
    Import(Import),
    /// Sets the bounds of calendar periods. The leader puts this command before the commands that
    /// need the bounds.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<13>::variant",
            deserialize_with = "Since::<13>::deserialize"
        )
    )]
    Calendar(Calendar),
    /// Records a step of saving a checkpoint, or changes the cold-start wait.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<20>::variant",
            deserialize_with = "Since::<20>::deserialize"
        )
    )]
    Save(Box<SaveStep>),
}

impl From<SaveStep> for Command {
    fn from(step: SaveStep) -> Self {
        Self::Save(Box::new(step))
    }
}

impl Command {
    /// Adds to `cycles` the cycle of each calendar quota that this command charges under
    /// `policies`.
    pub fn add_cycles(&self, policies: &Policies, cycles: &mut BTreeSet<Cycle>) {
        let mut add = |limit: &RateLimit| cycles.extend(limit.calendar());
        if let Self::Import(import) = self {
            for entry in &import.entries {
                if let StateEntry::Charges(_, charges) = entry {
                    for of_limit in charges {
                        add(&of_limit.limit);
                    }
                }
            }
        }
        let Self::Propose(batch) = self else { return };
        for Proposal { key, action, .. } in &batch.proposals {
            let (demand, scopes) = match action {
                Action::Slots { demand, .. } => (demand, &[][..]),
                Action::Scoped(slots) => (&slots.demand, slots.scopes.as_slice()),
                Action::Adjust(_) | Action::Lease(_) => continue,
            };
            let mut add_all = |key: &ConnectionKey, stated: &Limits| {
                let policy = policies.effective_policy(key).map(|(_, policy)| policy);
                let is_kept = |limit: &&RateLimit| policy.is_none_or(|set| !set.replaces(limit));
                let set = policy.into_iter().flat_map(|policy| &policy.limits);
                for limit in set.chain(stated.iter().filter(is_kept)) {
                    add(limit);
                }
            };
            if let Some(demand) = demand {
                add_all(key, &demand.limits);
            }
            for scope in scopes {
                if let Some((limits, _)) = &scope.demand {
                    add_all(&key.with_scope(&scope.name), limits);
                }
            }
        }
    }
}

/// The number of a batch in the order of its incarnation: 1, 2, 3, …
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct BatchNumber(pub NonZeroU64);

/// The proposals of one node's owners. A batch is applied once, even if it arrives repeatedly.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Batch {
    /// The run of the node that sends the batch.
    pub owner: Incarnation,
    /// The number of the batch.
    pub number: BatchNumber,
    /// The proposals, in order. Each gets its own verdict.
    pub proposals: Vec<Proposal>,
    /// How many of the batches immediately before this batch are still unanswered at the sender.
    /// The ledger applies those batches first, and keeps their verdicts.
    #[cfg_attr(feature = "serde", serde(with = "Since::<18>"))]
    pub unanswered: u8,
}

/// A change that an owner proposes for one connection.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Proposal {
    /// The epoch of the ring by which the proposer owns the connection.
    pub epoch: Epoch,
    /// The connection.
    pub key: ConnectionKey,
    /// The proposed change.
    pub action: Action,
}

impl Proposal {
    /// Whether both proposals may adjust the same permit, so that no charge must come between them.
    #[must_use]
    pub fn is_applied_with(&self, next: &Self) -> bool {
        matches!((&self.action, &next.action), (Action::Adjust(_), Action::Adjust(_)))
            && self.key.without_scope() == next.key.without_scope()
    }
}

/// The change of a [`Proposal`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Action {
    /// Gives slots back, then reports started calls, then charges new slots.
    Slots {
        /// Slots that this owner charged but handed to no request.
        returns: Vec<SlotReturn>,
        /// Takes the role of `reports` in stored logs of the levels up to 11.
        starts: Vec<ChargeStart>,
        /// The slots to charge, if any.
        demand: Option<Demand>,
        /// The calls that have started since the last proposal.
        #[cfg_attr(feature = "serde", serde(with = "Since::<19>"))]
        reports: Vec<CallsReport>,
    },
    /// Changes what counts, without charging slots for waiting requests.
    Adjust(Adjustment),
    /// Changes the shares that clients may use without acquiring slots.
    Lease(LeaseRound),
    /// As `Slots`, for the connection and some of its scopes.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<12>::variant",
            deserialize_with = "Since::<12>::deserialize"
        )
    )]
    Scoped(Box<ScopedSlots>),
}

impl Action {
    /// The size of this action in the log, and its work, measured in proposals without scopes.
    #[must_use]
    pub fn weight(&self) -> usize {
        match self {
            Self::Slots { reports, .. } => 1 + reports.len() / 8,
            Self::Scoped(slots) => slots.weight(),
            Self::Adjust(_) | Self::Lease(_) => 1,
        }
    }

    /// Removes what a ledger below [`Level::of_equal_guards`] cannot store. Every window then
    /// counts the reported calls with the highest excess.
    pub fn drop_lesser_excesses(&mut self) {
        let (reports, scopes) = match self {
            Self::Slots { reports, .. } => (reports, None),
            Self::Scoped(slots) => (&mut slots.reports, Some(&mut slots.scopes)),
            Self::Adjust(_) | Self::Lease(_) => return,
        };
        let of_scopes = scopes.into_iter().flatten().flat_map(|scope| &mut scope.reports);
        for report in reports.iter_mut().chain(of_scopes) {
            report.lesser_excesses.clear();
        }
    }
}

/// A change of a connection's limiter other than charging slots for waiting requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Adjustment {
    /// Pauses the connection for this long, counted from the stamp of the entry.
    Penalize(Duration),
    /// Pauses the connection until it is resumed.
    Pause,
    /// Ends all pauses.
    Resume,
    /// Counts the actual cost of a call instead of its estimate.
    Reconcile(Reconcile),
    /// Gives back a slot whose call was not started. The connection may have a new owner by now.
    Release(Release),
    /// Forgets all charges and holds of the connection. Its pauses and leases stay.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<11>::variant",
            deserialize_with = "Since::<11>::deserialize"
        )
    )]
    Reset(()),
    /// Frees the concurrency slot of a hold whose call has ended.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<13>::variant",
            deserialize_with = "Since::<13>::deserialize"
        )
    )]
    EndHold(HoldId),
    /// Restarts the lease of a hold.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<13>::variant",
            deserialize_with = "Since::<13>::deserialize"
        )
    )]
    Renew(HoldId),
    /// Counts a charge of the previous owner for longer, because its calls were slow. Only stored
    /// logs of level 11 have this.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<18>::variant",
            deserialize_with = "Since::<18>::deserialize"
        )
    )]
    Report(ChargeStart),
}

impl Adjustment {
    /// Whether this adjustment ends or renews a hold. Applying such an adjustment twice does no
    /// harm.
    #[must_use]
    pub const fn is_of_hold(&self) -> bool {
        matches!(self, Self::EndHold(_) | Self::Renew(_))
    }
}

/// Gives the slot of a permit back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Release {
    /// The permit. It can be released once.
    pub permit: PermitId,
    /// The request that got the permit.
    pub request: RequestId,
    /// The charge that the slot belongs to.
    pub charge: Charge,
    /// The cost that was charged.
    pub cost: Cost,
}

/// The estimated and the actual cost of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Reconcile {
    /// The permit of the call. Only its first reconcile counts.
    pub permit: PermitId,
    /// The charge that the estimate belongs to.
    pub charge: Charge,
    /// The cost that was charged.
    pub estimate: Cost,
    /// The actual cost. Its units are ignored: those of the estimate stay charged.
    pub actual: Cost,
}

/// Slots that an owner gives back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SlotReturn {
    /// The charge that the slots belong to.
    pub charge: Charge,
    /// The cost to give back.
    pub cost: Cost,
    /// The concurrency slots to give back.
    #[cfg_attr(feature = "serde", serde(rename = "places", with = "Since::<13>"))]
    pub concurrency_slots: ReturnedConcurrencySlots,
}

impl SlotReturn {
    /// A return without concurrency slots.
    #[must_use]
    pub const fn new(charge: Charge, cost: Cost) -> Self {
        Self { charge, cost, concurrency_slots: ReturnedConcurrencySlots::None }
    }

    /// The returns for all that is left of a charge.
    ///
    /// Each concurrency slot returns under an id, which makes its return idempotent. An owner that
    /// is marked down cannot know whether the ledger has applied its last proposal, and frees the
    /// same concurrency slots again through the next owner.
    pub(crate) fn unused(
        charge: Charge,
        cost: Cost,
        concurrency_slots: Option<ConcurrencySlots>,
    ) -> impl Iterator<Item = Self> {
        let ids =
            ReturnedConcurrencySlots::Unused(concurrency_slots.map_or(0, |taken| taken.count))
                .ids(charge.stamp);
        let concurrency_slots = ids.map(move |id| Self {
            charge,
            cost: Cost::ZERO,
            concurrency_slots: ReturnedConcurrencySlots::Of(id.grant),
        });
        (cost != Cost::ZERO).then_some(Self::new(charge, cost)).into_iter().chain(concurrency_slots)
    }

    /// Whether the two returns can be merged into one.
    #[must_use]
    pub fn merges_with(&self, other: &Self) -> bool {
        self.charge == other.charge
            && [self.concurrency_slots, other.concurrency_slots]
                == [ReturnedConcurrencySlots::None; 2]
    }
}

/// Reports to a ledger of a level up to 11 that all calls of a charge have started. Its slots count
/// from the last start instead of the latest allowed start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ChargeStart {
    /// The charge.
    pub charge: Charge,
    /// The age of the grant whose call started last, counted from the proposal of the charge. The
    /// charge was stamped after its proposal, so all calls had started by `charge.stamp + age`.
    pub age: Duration,
    /// When the calls had returned, if any of them has reported its duration.
    #[cfg_attr(feature = "serde", serde(with = "Since::<11>"))]
    pub returned: Option<Returned>,
    /// Set if this report is only about some slow calls. It follows the report of the whole charge.
    #[cfg_attr(feature = "serde", serde(with = "Since::<18>"))]
    pub delayed: Option<Delayed>,
}

impl ChargeStart {
    /// Applies this report to the charge in `limiter`.
    #[inline]
    pub(crate) fn apply_to(&self, limiter: &mut Limiter) {
        let Self { charge, age, returned, delayed } = *self;
        match returned.zip(delayed) {
            Some((returned, delayed)) => limiter.record_delay(charge, age, returned, delayed),
            None => limiter.record_calls(charge, age, returned),
        }
    }

    /// Applies the report of a previous owner. No unit moves to an earlier time, so such reports
    /// may be lost, repeated or reordered.
    pub(crate) fn postpone_in(&self, limiter: &mut Limiter) {
        let Self { charge, age, returned: Some(returned), delayed } = *self else { return };
        match delayed {
            Some(delayed) => limiter.record_delay(charge, age, returned, delayed),
            None => limiter.postpone_calls(charge, age, returned.by),
        }
    }
}

/// The slots that an owner wants for its waiting requests.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Demand {
    /// The limits that these requests declare.
    pub limits: Limits,
    /// How late their calls may start.
    pub delivery: Duration,
    /// The cost of the first request. Charging less would be useless.
    pub least: Cost,
    /// The total cost of the requests. Charging more would be useless.
    pub most: Cost,
    /// The class of these requests: the lowest niceness that must leave the same reserves.
    #[cfg_attr(feature = "serde", serde(with = "Since::<11>"))]
    pub class: Niceness,
}
