//! The wait after which the mandate of any other cluster has ended.

use std::collections::BTreeMap;
use std::time::Duration;

use super::{Census, MARGIN, RECORDS_LAST};
use crate::grant::Incarnation;
use crate::time::Timestamp;

/// For how long a node has seen each of the two conditions that stop other clusters.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Wait<A> {
    /// Since when these nodes, a majority, have belonged to the cluster without a restart.
    majority: Option<(Timestamp, BTreeMap<A, Incarnation>)>,
    /// Since when no listed address has been in doubt.
    unopposed_since: Option<Timestamp>,
}

impl<A: Ord + Clone> Wait<A> {
    pub(super) const fn new() -> Self {
        Self { majority: None, unopposed_since: None }
    }

    /// Continues the wait, or begins it again if its condition was interrupted.
    pub(super) fn observe(&mut self, census: &Census<'_, A>, is_unopposed: bool) {
        self.unopposed_since = is_unopposed.then(|| self.unopposed_since.unwrap_or(census.now));
        self.majority =
            lasting_majority(census, self.majority.take()).filter(|_| census.has_fresh_records());
    }

    pub(super) const fn has_majority(&self) -> bool {
        self.majority.is_some()
    }

    /// Whether the node has been unopposed for `unopposed_for`, or in the majority for long enough.
    pub(super) fn is_over(&self, census: &Census<'_, A>, unopposed_for: Duration) -> bool {
        // These records may be one time to live behind, and those of the other side as well.
        let majority_for = census.ttl() + for_unlisted_nodes(census);
        self.unopposed_since.is_some_and(|since| census.now >= since + unopposed_for)
            || self.majority.as_ref().is_some_and(|(since, _)| census.now >= *since + majority_for)
    }
}

/// How long nodes that the records do not list may go on. They learn it up to one time to live
/// later.
pub(super) fn for_unlisted_nodes<A: Ord>(census: &Census<'_, A>) -> Duration {
    census.ttl() + RECORDS_LAST + MARGIN
}

/// Continues with the nodes of `former` that still belong to the cluster, if they are a majority.
/// Otherwise begins again with all that belong to it now.
fn lasting_majority<A: Ord + Clone>(
    census: &Census<'_, A>,
    former: Option<(Timestamp, BTreeMap<A, Incarnation>)>,
) -> Option<(Timestamp, BTreeMap<A, Incarnation>)> {
    let member_at = |address: &A| {
        let report = census.report(address).filter(|_| census.is_listed(address))?;
        // The other side takes a node that leaves for gone.
        (census.is_member(&report) && !report.is_leaving).then_some(report.incarnation)
    };
    if let Some((since, mut members)) = former {
        members.retain(|address, member| member_at(address) == Some(*member));
        if census.is_majority(members.len()) {
            return Some((since, members));
        }
    }
    let members: BTreeMap<A, Incarnation> = census
        .listed()
        .filter_map(|address| Some((address.clone(), member_at(address)?)))
        .collect();
    census.is_majority(members.len()).then_some((census.now, members))
}
