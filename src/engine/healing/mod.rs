//! Healing: a cluster that has lost its majority is continued by a new one, and never beside it.
//!
//! If peers are given by name, the DNS records say which nodes exist. They are the authority.
//! Kubernetes supplies the same records, and a [`Roster`] that shortens the waits.
//!
//! ```text
//!   records, pings ──► Census ──┬─► Mandate      may this node's cluster grant?
//!                               └─► Succession   should this node leave its cluster?
//! ```
//!
//! A node belongs to one cluster at a time, and refuses the messages of all others. A cluster gets
//! its [`Mandate`] when more than half of the listed nodes have belonged to it for a while, and
//! loses it when more than half of them may have belonged to another for the *delay*. That alone
//! keeps two clusters from granting. [`Succession`] only has to make progress: the node with the
//! longest ledger founds a new cluster with it, as the *heir*, and the others join as new nodes. If
//! two nodes take themselves for the heir, at most one collects a majority, so they need no round
//! of agreement.
//!
//! `docs/internals/healing.md` has the assumptions and the argument.
//!
//! Promises: two clusters never hold a mandate at the same time, unless one is on probation. Must
//! not: look up names, ping, or change a node's storage.

mod acquisition;
mod candidacy;
mod census;
mod delay;
mod duty;
mod electorate;
mod hand_over;
mod lapse;
mod mandate;
mod predecessor;
mod renewal;
mod roster;
mod step;
mod succession;
mod tenure;
#[cfg(test)]
mod tests;
mod wait;
mod witness;

use std::time::Duration;

pub use self::candidacy::Candidacy;
pub use self::census::{
    Answer, Census, Contact, HealingStatus, LogPosition, PreviousRun, Records, Report,
};
pub use self::duty::Duty;
pub use self::electorate::Electorate;
pub use self::mandate::{Mandate, MandateState};
pub use self::predecessor::Predecessor;
pub use self::roster::{Lease, LeaseVersion, Roster};
pub use self::step::{Obstacle, Origin, Step};
pub use self::succession::Succession;
pub use self::tenure::Taking;

/// How long an answer describes the node that gave it. A node is pinged at least twice a second.
pub const RECENT: Duration = Duration::from_millis(1500);

/// How long after a ping its answer supports a mandate.
pub const CONTACT_LASTS: Duration = Duration::from_secs(4);

/// How long after a lookup its records support a mandate. It covers several lookups, because half
/// of them fail while one of two name servers is down.
pub const RECORDS_LAST: Duration = Duration::from_secs(8);

/// How much longer a new cluster waits than the mandate of a former one lasts. Both sides act on
/// answers that are up to [`RECENT`] old.
pub const MARGIN: Duration = RECENT.saturating_mul(2);

/// The default of [`HealingStatus::delay`]. It outlasts stale records, the start of most pods, and
/// a restart of the name servers.
pub const DEFAULT_DELAY: Duration = Duration::from_secs(120);

/// A node of a new cluster that is silent for less than this does not interrupt its wait. It can't
/// have given the cluster up, and have waited for a mandate in another.
pub const STALL: Duration = LOST_AFTER.saturating_add(CONTACT_LASTS);

/// The longest time to live of a record that is respected.
pub const MAX_TTL: Duration = Duration::from_secs(60);

/// How long Kubernetes may take to list a pod whose node runs.
const REPORTED_WITHIN: Duration = Duration::from_secs(2);

/// How long a node that has taken back its leave stays with its cluster. Nodes that have missed
/// this count its address as vacant.
pub const LEFT_LASTS: Duration = MAX_TTL;

/// How long a cluster must have been without a leader before a node gives it up. An election takes
/// about a second.
pub const LOST_AFTER: Duration = Duration::from_secs(3);

/// The same while the machine of a missing node is up and listed. Its process may be restarting,
/// and waiting for it is cheaper than the hold of a new cluster.
pub const RESTARTING_FOR: Duration = Duration::from_secs(8);

/// The same for a node that has not reached its cluster since it started. When all nodes restart,
/// those with the longest ledgers may be the last.
pub const STARTING_FOR: Duration = Duration::from_secs(30);

/// How long the leader of a new cluster tries to collect a majority before its nodes give it up.
pub const GATHERING_FOR: Duration = Duration::from_secs(8);
