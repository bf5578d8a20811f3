//! A grant, the charge that pays for it, and the report of its call.

use std::time::Duration;

use crate::base::fault::Fault;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::cost::Cost;
use crate::model::hold::{HoldId, HoldTerms};
pub use crate::model::ids::{
    ArrivalNumber, Attempt, ClusterId, Epoch, GrantNumber, Incarnation, LogIndex, NodeId,
    OwnerGeneration, RequestId, Sequence, ShardCount, ShardId,
};
use crate::model::key::ConnectionKey;
use crate::model::rate::Niceness;
use crate::model::scope::Scoping;

/// Identifies slots in the ledger. A refund names the charge whose slots it gives back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Charge {
    /// Ledger time of the entry that charged the slots.
    pub stamp: LedgerTime,
    /// How late a call may start. Until its start is reported, a slot counts from
    /// `stamp + delivery`.
    pub delivery: Duration,
}

impl Charge {
    /// The time from which the window counts the slots.
    #[must_use]
    pub fn counted_from(self) -> LedgerTime {
        if Fault::MarginIgnored.is_planted() {
            return self.stamp;
        }
        self.stamp + self.delivery
    }
}

/// A slot handed to one request, after its charge was committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Grant {
    /// The owner generation that the arrival and grant numbers belong to.
    pub owner_generation: OwnerGeneration,
    /// The request's number in its owner's order of arrival.
    pub arrival: ArrivalNumber,
    /// The arrival number since which the request has waited without a break. This number is later
    /// than `arrival` if a grant came too late to start, or if the request's session was silent for
    /// a while.
    pub requeued_at: ArrivalNumber,
    /// The grant's number in its owner's order of grants.
    pub grant_number: GrantNumber,
    /// The priority of the request.
    pub niceness: Niceness,
    /// The cost that was charged.
    pub cost: Cost,
    /// The charge that the slot belongs to.
    pub charge: Charge,
    /// The margin for network latency between the worker and the platform.
    pub guard: Duration,
    /// When the charge was proposed, by the owner's clock. The age of the grant counts from here.
    pub proposed_at: Timestamp,
    /// When the request arrived, by the owner's clock.
    pub arrived_at: Timestamp,
    /// When the slot was granted to the request, by the owner's clock. The name is that of the
    /// wire's field, and is unrelated to the ledger's `Release`, which gives a slot back.
    pub released_at: Timestamp,
    /// When the owner needs to know that the call has started.
    pub start_report: StartReport,
    /// How long the report of the start may wait for the call to return. Zero if no limit uses the
    /// call's duration.
    pub report_within: Duration,
    /// Set if the call takes a concurrency slot.
    pub hold: Option<HoldTerms>,
    /// Whether a limit of the request follows its platform, so that the owner needs the budgets
    /// that the response reports.
    pub wants_readings: bool,
}

/// What a caller reports about the call of a grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CallReport {
    /// The highest possible age of the grant at the start, counted from the proposal of its charge.
    pub age: Duration,
    /// The longest that the call may have taken until it returned. `None` if the caller does not
    /// see the call end, which then counts as a steadily slow call.
    pub duration: Option<Duration>,
}

impl CallReport {
    /// The duration of a call that is still running or has failed. No guard is longer.
    pub const UNFINISHED: Duration = Duration::from_secs(60);

    /// The report of a caller that knows only the start.
    #[must_use]
    pub const fn started_at(age: Duration) -> Self {
        Self { age, duration: None }
    }
}

/// When an owner needs a report that the call of a grant has started. Until the report, the slot
/// counts from the latest allowed start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StartReport {
    /// Never: no limit counts from the start.
    Unneeded,
    /// With the end of the call, or after `report_within` if the caller sees that the call still
    /// runs.
    AtEnd,
    /// Immediately or after `report_within`, because other requests wait for capacity.
    AtStart,
}

impl Grant {
    /// Each account of the request in which this grant has a concurrency slot, with the id of the
    /// hold.
    pub fn holds(
        &self,
        key: &ConnectionKey,
        scoping: Option<&Scoping>,
    ) -> impl Iterator<Item = (ConnectionKey, HoldId)> {
        let id = HoldId { stamp: self.charge.stamp, grant: self.grant_number };
        let keys = self.hold.map(|terms| terms.select(key.accounts(scoping)));
        keys.into_iter().flatten().map(move |key| (key, id))
    }

    /// Whether it is too late at `now`, by the owner's clock, to start the call.
    #[must_use]
    pub fn is_expired(&self, now: Timestamp) -> bool {
        !self.charge.delivery.is_zero()
            && now.saturating_since(self.proposed_at) > self.charge.delivery
            && !Fault::LateGrantStarted.is_planted()
    }
}
