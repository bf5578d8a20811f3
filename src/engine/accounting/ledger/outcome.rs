//! What the ledger answers to its commands.

use std::time::Duration;

use super::ChargeStart;
use super::level::Level;
use super::scoped::ScopedVerdict;
use crate::accounting::limiter::{Reservation, Share};
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::grant::{Charge, Epoch, LogIndex, RequestId};
use crate::model::hold::HoldId;

/// The outcome of a [`Command`](super::Command).
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum CommandOutcome {
    /// The run is a member of the ring.
    Joined {
        /// The epoch of the current ring.
        epoch: Epoch,
    },
    /// Nothing changed, and the command is to be sent again: the ring has moved since a join was
    /// sent, or a batch has overtaken the previous batch.
    Outdated {
        /// The epoch of the current ring.
        epoch: Epoch,
    },
    /// The run is not a member of the ring.
    MarkedDown {
        /// The epoch of the current ring.
        epoch: Epoch,
    },
    /// The verdicts on a batch, one for each proposal, in order.
    Verdicts(Vec<Verdict>),
    /// Nothing changed: a later batch was applied before, or a later run of the node has joined.
    Superseded,
    /// Nothing changed: the node is not a member, because it was marked down.
    NotMember,
    /// Ledger time has advanced.
    Ticked,
    /// The cold-start wait has begun.
    #[cfg_attr(feature = "serde", serde(rename = "Held"))]
    ColdStartWaitBegun,
    /// The ledger has at least the requested level.
    LevelRaised {
        /// The level that holds now.
        level: Level,
    },
    /// The policy was set.
    LimitsSet {
        /// Whether the pattern had other limits before.
        has_replaced: bool,
    },
    /// Nothing changed: there are too many policies.
    TooManyPolicies {
        /// The highest number of policies.
        max: usize,
    },
    /// The pattern has no policy.
    LimitsDeleted {
        /// Whether the pattern had a policy before.
        were_set: bool,
    },
    /// The upstream is registered.
    UpstreamSet {
        /// Whether it was registered before.
        has_replaced: bool,
        /// The log entry of the command.
        at: LogIndex,
    },
    /// The upstream was registered before, and keeps its definition.
    UpstreamExists,
    /// Nothing changed: there are too many upstreams.
    TooManyUpstreams {
        /// The highest number of upstreams.
        max: usize,
    },
    /// The upstream is not registered.
    UpstreamDeleted {
        /// Whether it was registered before.
        was_set: bool,
        /// The log entry of the command.
        at: LogIndex,
    },
    /// The settings of a file or an import were merged.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<10>::variant",
            deserialize_with = "Since::<10>::deserialize"
        )
    )]
    Merged(Merged),
    /// The stamp of the command, and the stamp before which all entries are in the checkpoint.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<20>::variant",
            deserialize_with = "Since::<20>::deserialize"
        )
    )]
    Saves((LedgerTime, LedgerTime)),
    /// Nothing changed: the limits do not go together with those that the pattern would keep.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<20>::variant",
            deserialize_with = "Since::<20>::deserialize"
        )
    )]
    ConflictingLimits(()),
}

/// The result of merging the settings of a file or an import.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Merged {
    /// How many entries of an import were left out on purpose.
    pub skipped: u32,
    /// How many entries were not set, because the ledger has the maximum of their kind.
    pub refused: u32,
    /// The log entry that changed the upstreams last.
    pub upstreams_at: LogIndex,
    /// After an import, the [weight](super::Ledger::weight) of the ledger. 0 at previous levels.
    #[cfg_attr(feature = "serde", serde(with = "Since::<15>"))]
    pub weight: usize,
}

/// The ledger's answer to a [`Proposal`](super::Proposal).
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Verdict {
    /// The slots were charged.
    Charged {
        /// Ledger time of the charge.
        stamp: LedgerTime,
        /// The charged cost, between `least` and `most` of the demand.
        cost: Cost,
    },
    /// Nothing was charged, because there is no capacity before `at`.
    NotBefore {
        /// Current ledger time.
        stamp: LedgerTime,
        /// When to try again.
        at: LedgerTime,
    },
    /// The proposal wanted no slots. Its returns and starts were applied.
    Done {
        /// Current ledger time.
        stamp: LedgerTime,
    },
    /// The adjustment was processed.
    Adjusted {
        /// Current ledger time.
        stamp: LedgerTime,
        /// The outcome of the adjustment.
        adjusted: AdjustmentOutcome,
    },
    /// The leases were changed, as far as there was capacity.
    Leased {
        /// Current ledger time.
        stamp: LedgerTime,
        /// The share of each request of the round.
        shares: Vec<Share>,
        /// What all leases take of the limits.
        reservation: Option<Reservation>,
    },
    /// The proposer does not own the key, or named another ring than the current one. Nothing
    /// changed.
    Moved {
        /// The epoch of the current ring.
        epoch: Epoch,
    },
    /// The calls that fit were charged to the connection and their scopes.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<12>::variant",
            deserialize_with = "Since::<12>::deserialize"
        )
    )]
    Scoped(Box<ScopedVerdict>),
    /// Nothing was charged at this stamp. There is capacity, but a checkpoint must be saved first.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<20>::variant",
            deserialize_with = "Since::<20>::deserialize"
        )
    )]
    AwaitsSave(LedgerTime),
}

impl Verdict {
    /// Whether slots were charged.
    #[must_use]
    pub fn has_charged(&self) -> bool {
        matches!(self, Self::Charged { .. })
            || matches!(self, Self::Scoped(scoped) if scoped.connection.cost != Cost::ZERO)
    }
}

/// The outcome of an [`Adjustment`](super::Adjustment).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum AdjustmentOutcome {
    /// The connection is paused.
    Paused {
        /// The end of this pause: [`LedgerTime::END`] if it lasts until it is resumed. Another
        /// pause may end later.
        until: LedgerTime,
    },
    /// All pauses have ended.
    Resumed,
    /// The actual cost counts instead of the estimate.
    Reconciled {
        /// The charge that the estimate belongs to.
        charge: Charge,
        /// What was given back: at most the surplus of the estimate, and less if part of the
        /// charge has already left its window.
        refunded: Cost,
        /// What was charged in addition because the estimate was too low. The overage is charged
        /// even if the limit has no capacity.
        overage: Cost,
    },
    /// The slot was given back.
    Released {
        /// The request that got the permit.
        request: RequestId,
        /// The charge that the slot belongs to.
        charge: Charge,
        /// What was given back: less than the cost if part of it has already left its window.
        refunded: Cost,
    },
    /// The same adjustment was already applied to the permit. Nothing changed.
    Duplicate,
    /// No open permit matches, and nothing changed. The charge has left its windows, had no token
    /// limit, or the permit has ended otherwise: by a release instead of a reconcile, or the
    /// reverse. For a hold: it has ended, or its lease has run out.
    Unknown,
    /// No charge of the connection counts any more.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<11>::variant",
            deserialize_with = "Since::<11>::deserialize"
        )
    )]
    Reset(()),
    /// The concurrency slot of this hold is free.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<13>::variant",
            deserialize_with = "Since::<13>::deserialize"
        )
    )]
    HoldEnded(HoldId),
    /// A lease of this length has begun for this hold.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<13>::variant",
            deserialize_with = "Since::<13>::deserialize"
        )
    )]
    Renewed((HoldId, Duration)),
    /// This report was applied to its charge.
    #[cfg_attr(
        feature = "serde",
        serde(
            serialize_with = "Since::<18>::variant",
            deserialize_with = "Since::<18>::deserialize"
        )
    )]
    Reported(ChargeStart),
}
