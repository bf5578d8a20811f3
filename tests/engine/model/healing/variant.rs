//! The invariants, the situations that must be reachable, and variants that leave out one rule.
//!
//! Mandates and successions are the real ones in every variant. A variant changes their input, or
//! what the leader does with their result.

use stateright::Property;
use turnstile_engine::cluster::healing::MandateState;

use super::model::{FIRST_CLUSTER, Fleet, HealingModel};

pub const ONE_MANDATE: &str = "at most one cluster holds a mandate";
pub const NO_RETURN: &str = "a cluster that was replaced never grants again";

pub const SUCCESSOR_GRANTS: &str = "the cluster of a successor grants";
pub const EMPTY_GRANTS: &str = "a cluster that began empty grants";
pub const LAPSES: &str = "the mandate of a leader has lapsed";
pub const RESUMES: &str = "the first cluster grants again after it has stopped";
pub const VOTER_RETURNS: &str = "A has joined another cluster as a new node";
pub const SUCCESSOR_YIELDS: &str = "C has inherited, and then joined the first cluster again";
pub const TWO_SUCCESSORS: &str = "two successors gather nodes";

/// The protocol, complete or with one rule or assumption left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Variant {
    Correct,
    /// All nodes have a delay of zero, and so take a refused connection for proof.
    NoDelay,
    /// A successor waits only as long as a mandate lasts without the delay.
    SuccessorSkipsDelay,
    /// The answers of the name server are older than their time to live.
    TtlIgnored,
    /// A failed or empty lookup counts as a confirmation of the last records.
    FailedLookupRenews,
    /// A successor acquires its mandate like a cluster that has restarted.
    SuccessorDoesNotWait,
    /// An empty cluster waits only as long as a mandate lasts without the delay.
    EmptySkipsDelay,
    /// A node without a mandate ignores the time for which it has no fresh records.
    BlindnessIgnored,
    /// A node keeps its proof, however long it has no fresh records.
    ProofIsKept,
    /// Probation ends with any records that still support a mandate.
    OldRecordsEndWait,
    /// A restart forgets that the mandate has lapsed.
    LapseNotStored,
    /// Every node claims that the holder of the Lease knows it.
    StrangersAreMissed,
    /// A and B have healing off, and the other nodes do not refuse that mix.
    MixAllowed,
    /// An empty cluster grants as soon as it has a mandate.
    NoProbation,
    /// Pings and lookups count from the arrival of their answers.
    StampedOnArrival,
    /// The leader grants by the state of its mandate, and does not compare its end with the clock.
    ExpiryUnchecked,
    /// A write of the Lease succeeds, whatever has happened since the node read it.
    NoCompareAndSwap,
    /// A pod that was deleted by force counts as one that has ended.
    VanishedHasEnded,
}

pub fn properties() -> Vec<Property<HealingModel>> {
    vec![
        Property::always(ONE_MANDATE, |model: &HealingModel, fleet: &Fleet| {
            let holders = fleet.awake().filter(|node| fleet.may_grant(*node, model.variant));
            let mut clusters = holders.map(|node| fleet.pods[node].cluster);
            clusters.next().is_none_or(|one| clusters.all(|other| other == one))
        }),
        Property::always(NO_RETURN, |_, fleet: &Fleet| !fleet.has_returned),
        Property::sometimes(SUCCESSOR_GRANTS, |_, fleet: &Fleet| {
            fleet.granted.last().is_some_and(|cluster| cluster.is_inherited)
        }),
        Property::sometimes(EMPTY_GRANTS, |_, fleet: &Fleet| {
            fleet.granted.last().is_some_and(|cluster| cluster.began_on_probation)
        }),
        Property::sometimes(LAPSES, |_, fleet: &Fleet| {
            let has_lapsed = |node| fleet.run(node).mandate.state() == MandateState::Lapsed;
            fleet.awake().any(|node| fleet.leads(node) && has_lapsed(node))
        }),
        Property::sometimes(RESUMES, |_, fleet: &Fleet| {
            fleet.has_stopped && fleet.granting() == Some(FIRST_CLUSTER)
        }),
        Property::sometimes(VOTER_RETURNS, |_, fleet: &Fleet| {
            let cluster = fleet.pods[0].cluster;
            cluster.is_some_and(|cluster| cluster != FIRST_CLUSTER && !cluster.voters.has(0))
        }),
        Property::sometimes(SUCCESSOR_YIELDS, |_, fleet: &Fleet| {
            fleet.pods[2].ids > 0 && fleet.pods[2].cluster == Some(FIRST_CLUSTER)
        }),
        Property::sometimes(TWO_SUCCESSORS, |_, fleet: &Fleet| {
            fleet.awake().filter(|node| fleet.run(*node).mandate.gathers()).count() > 1
        }),
    ]
}
