//! When a node without a cluster may compete for the right to found one in Kubernetes.
//!
//! The candidates write themselves into the Lease as its founder, by compare-and-swap. The winner
//! founds the cluster, and the others join. The holder of the Lease stays, because the new cluster
//! may have to wait for that holder's end.
//!
//! Promises: a second cluster is founded only by a majority of the listed nodes, which has not
//! reached the first cluster for [`PATIENCE`]. Must not: be relied on for safety. That is the job
//! of the mandate.

use std::time::Duration;

use super::{Census, GATHERING_FOR, Lease, LeaseVersion};
use crate::time::Timestamp;

/// How long a founder or a holder may stay out of reach. A new leader has as long to be found.
const PATIENCE: Duration = GATHERING_FOR;

/// The wait of a node that reaches no node with a cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Candidacy {
    /// The last reading of the Lease, and since when it is unchanged.
    seen: Option<((Lease, LeaseVersion), Timestamp)>,
}

impl Candidacy {
    /// The reading of the Lease that the node may replace by its claim. `None` while it must wait.
    pub fn claim<A: Ord>(&mut self, census: &Census<'_, A>) -> Option<(Lease, LeaseVersion)> {
        let roster = census.roster().filter(|_| census.has_fresh_records())?;
        let reading = (roster.lease, roster.version);
        self.seen.take_if(|(seen, _)| *seen != reading);
        let (_, since) = *self.seen.get_or_insert((reading, census.now));
        let is_contested = match roster.version.founder {
            Some(founder) => founder != census.own.incarnation.node,
            None => !roster.lease.is_vacant() && census.in_doubt().next().is_some(),
        };
        let has_waited =
            census.now >= since + PATIENCE && census.is_majority(census.listed_reports().count());
        (!is_contested || has_waited).then_some(reading)
    }
}
