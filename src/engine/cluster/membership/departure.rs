//! How a node leaves its cluster without a failover: it leaves the ring, waits until its waiting
//! requests have moved, hands leadership over, and then leaves the replicas.

use std::time::Duration;

use super::Role;
use crate::base::time::Timestamp;
use crate::model::grant::{Incarnation, NodeId};

/// How long an observer takes to leave. By then all replicas know that it is leaving, and a change
/// that could make it a replica has ended.
const OBSERVER_LEAVE_DELAY: Duration = Duration::from_millis(1500);

/// How long a shutdown may take to hand over connections and replicas.
pub const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(10);

/// The state of a node that is leaving.
#[derive(Debug, Clone, Copy)]
pub struct Departing {
    /// Its role by the newest committed replicas.
    pub role: Role,
    /// Its incarnation that is a member of the ring, by its log. `None` for an observer, because
    /// its log may be outdated.
    pub member: Option<Incarnation>,
    /// Whether the newest ring that it has applied contains it.
    pub is_in_ring: bool,
    /// How many requests wait at its owners.
    pub waiters: usize,
    /// The voter that can lead instead, if this node leads.
    pub next_leader: Option<NodeId>,
}

/// What the node does next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DepartureStep {
    /// Ask the leader to mark this incarnation down, until the log says that it is. Do so between
    /// two batches: a node that leaves asks only briefly for its last verdicts, so a lost answer
    /// could leave slots charged that no request gets.
    MarkDown(Incarnation),
    /// Hand leadership over to this voter.
    TransferLeadership(NodeId),
    /// Wait for other nodes.
    Wait,
    /// The node has left. Its process may end.
    Leave,
}

/// The progress of a node that is leaving.
#[derive(Debug, Default)]
pub struct Departure {
    /// `None` until the node leaves the replicas.
    leaving: Option<Leaving>,
}

#[derive(Debug)]
struct Leaving {
    /// How long it must have been an observer.
    delay: Duration,
    observer_since: Timestamp,
}

impl Departure {
    /// Whether the node must report to the others that it is leaving, so that the leader replaces
    /// it as a replica.
    #[must_use]
    pub const fn is_leaving(&self) -> bool {
        self.leaving.is_some()
    }

    /// The next step. Call it again after the step.
    pub fn next(&mut self, now: Timestamp, node: Departing) -> DepartureStep {
        let transfer = node.next_leader.map(DepartureStep::TransferLeadership);
        let Some(leaving) = &mut self.leaving else {
            // The node may have rejoined with a new incarnation before it was told to leave.
            if let Some(incarnation) = node.member {
                return DepartureStep::MarkDown(incarnation);
            }
            if node.is_in_ring || node.waiters > 0 {
                return DepartureStep::Wait;
            }
            // The others learn this first, or two leaving voters would pass the leadership back and
            // forth.
            let is_observer = node.role == Role::Observer;
            let delay = if is_observer { OBSERVER_LEAVE_DELAY } else { Duration::ZERO };
            self.leaving = Some(Leaving { delay, observer_since: now });
            return DepartureStep::Wait;
        };
        if node.role != Role::Observer {
            leaving.observer_since = now;
        } else if now.saturating_since(leaving.observer_since) >= leaving.delay {
            return DepartureStep::Leave;
        }
        // The only voter can't hand over before it has made another node a voter.
        transfer.unwrap_or(DepartureStep::Wait)
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;

    use super::*;

    const STAYING: Departing = Departing {
        role: Role::Voter,
        member: None,
        is_in_ring: false,
        waiters: 0,
        next_leader: None,
    };

    fn at(millis: u64) -> Timestamp {
        Timestamp::ZERO + Duration::from_millis(millis)
    }

    #[test]
    fn a_leader_hands_everything_over_in_order() {
        let own = NodeId::new(1);
        let other = NodeId::new(2);
        let incarnation = Incarnation { node: own, run: NonZeroU64::MIN };
        let leads = Departing { next_leader: Some(other), ..STAYING };
        let mut departure = Departure::default();
        for (node, step) in [
            (
                Departing { member: Some(incarnation), is_in_ring: true, waiters: 3, ..leads },
                DepartureStep::MarkDown(incarnation),
            ),
            (Departing { is_in_ring: true, waiters: 3, ..leads }, DepartureStep::Wait),
            (Departing { waiters: 1, ..leads }, DepartureStep::Wait),
        ] {
            assert_eq!(departure.next(at(0), node), step, "{node:?}");
            assert!(!departure.is_leaving());
        }
        assert_eq!(departure.next(at(0), leads), DepartureStep::Wait);
        assert!(departure.is_leaving());
        assert_eq!(departure.next(at(0), leads), DepartureStep::TransferLeadership(other));
        assert_eq!(departure.next(at(900), STAYING), DepartureStep::Wait, "it is a replica");
        // It was elected again, because it was the only voter until now.
        assert_eq!(departure.next(at(901), leads), DepartureStep::TransferLeadership(other));
        let removed = Departing { role: Role::Observer, ..STAYING };
        assert_eq!(departure.next(at(902), removed), DepartureStep::Leave);
    }

    /// An observer that ends before the leader knows of its drain can still be made a voter
    /// (simulator, seed 666).
    #[test]
    fn an_observer_leaves_once_no_leader_can_still_make_it_a_replica() {
        let mut departure = Departure::default();
        let observer = Departing { role: Role::Observer, ..STAYING };
        assert_eq!(departure.next(at(0), observer), DepartureStep::Wait);
        assert_eq!(departure.next(at(1_499), observer), DepartureStep::Wait);
        // The leader has made it a replica at the same moment.
        let learner = Departing { role: Role::Learner, ..STAYING };
        assert_eq!(departure.next(at(1_500), learner), DepartureStep::Wait);
        assert_eq!(departure.next(at(2_999), observer), DepartureStep::Wait);
        assert_eq!(departure.next(at(3_000), observer), DepartureStep::Leave);
    }
}
