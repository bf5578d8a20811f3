//! Whether a node can tell what has become of every node of its cluster.
//!
//! A cluster may take in new nodes while this one is cut off. A node rules that out by its own
//! pings, or by the pods that Kubernetes has shown it.

use std::collections::BTreeSet;

use super::{Census, Electorate, MandateState, Origin, Predecessor, Report, STALL};
use crate::time::Timestamp;

/// What a node has seen of its cluster since that last granted.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Witness {
    /// Whether the node has reached all nodes of its cluster. Otherwise the cluster may have taken
    /// in nodes that this one has never heard of.
    knows_all: bool,
    /// Whether the node still knows each silent pod that Kubernetes has listed.
    has_watched: bool,
    /// Since when some address has been silent and not listed.
    vanished_at: Option<Timestamp>,
}

impl Witness {
    pub(super) const fn new(origin: Origin) -> Self {
        let knows_all = matches!(
            origin,
            Origin::Following { knows_all: true, .. } | Origin::Heir { knows_all: true }
        );
        Self { knows_all, has_watched: false, vanished_at: None }
    }

    pub(super) const fn knows_all(&self) -> bool {
        self.knows_all
    }

    pub(super) fn observe<A: Ord>(&mut self, census: &Census<'_, A>, was_paused: bool) {
        let members = || census.others().chain([census.own]).filter(|it| census.is_member(it));
        let is_missing = |address: &A| {
            let was_bound = census.answer(address).is_some_and(|it| it.report.cluster.is_some());
            was_bound && census.is_silent(address)
        };
        // If an heir fails before it grants, the next one needs its proof.
        let vouches = |it: Report| it.serves || (it.healing.gathers && it.healing.knows_all);
        self.knows_all = (self.knows_all || members().any(vouches))
            && !was_paused
            && !census.contacts.keys().any(is_missing);
        // A new pod may be known before it is listed. One that was deleted by force stays silent,
        // and its address is forgotten after a while.
        let has_vanished = |address: &A| !census.is_listed(address) && census.is_silent(address);
        let is_unseen = census.roster().is_some() && census.contacts.keys().any(has_vanished);
        self.vanished_at = is_unseen.then(|| self.vanished_at.unwrap_or(census.now));
        self.has_watched = census.roster().is_some()
            && (self.has_watched || members().any(|it| it.serves))
            && census.has_fresh_records()
            && !was_paused
            && self.vanished_at.is_none_or(|at| census.now < at + STALL);
    }

    /// Whether the node's next run knows all nodes, too. It begins with the listed addresses.
    pub(super) fn passes_on<A: Ord + Clone>(&self, census: &Census<'_, A>) -> bool {
        self.knows_all && remaining(census).iter().all(|address| census.is_listed(address))
    }

    /// What the node knows about its cluster if it leaves it now.
    pub(super) fn predecessor<A: Ord + Clone>(
        &self,
        census: &Census<'_, A>,
        electorate: &Electorate,
    ) -> Predecessor<A> {
        let has_only_announced = |address: &A| {
            census.has_left(address)
                && !census.has_refused(address)
                && census.report(address).is_none()
        };
        let is_witnessed = census.roster().is_some()
            && (self.knows_all || self.has_watched)
            && !census.contacts.keys().any(has_only_announced);
        match census.own.cluster {
            Some(cluster) if is_witnessed => {
                let was_bound = |address: &&A| {
                    census.answer(address).is_some_and(|last| last.report.cluster.is_some())
                };
                let bound = census.contacts.keys().filter(was_bound).cloned().collect();
                let mut rest = remaining(census);
                rest.extend(census.in_doubt().chain(census.just_ended()).cloned());
                Predecessor::Witnessed { cluster, rest, bound }
            }
            _ if self.knows_all => Predecessor::Remains(remaining(census)),
            _ => scattered(census, electorate).unwrap_or(Predecessor::MayRun),
        }
    }
}

/// The nodes that must join a successor to prove that this node's cluster has ended. `None` without
/// a mandate, because a third cluster may have begun to grant then.
fn scattered<A: Ord + Clone>(
    census: &Census<'_, A>,
    electorate: &Electorate,
) -> Option<Predecessor<A>> {
    let founder = census.own_run().filter(|_| census.own.healing.mandate == MandateState::Held)?;
    let voters: BTreeSet<_> = electorate.voters().filter(|voter| *voter != founder.node).collect();
    (!voters.is_empty()).then(|| Predecessor::Scattered {
        founder,
        voters,
        rest: remaining(census),
    })
}

/// Where other nodes of any cluster may run. An address that has refused a connection needs no
/// mention: the heir waits while it is listed.
fn remaining<A: Ord + Clone>(census: &Census<'_, A>) -> BTreeSet<A> {
    let remains = |address: &&A| {
        let is_bound = census.report(address).is_some_and(|it| it.cluster.is_some());
        !census.is_own(address) && (is_bound || census.is_silent(address))
    };
    census.contacts.keys().chain(census.listed()).filter(remains).cloned().collect()
}
