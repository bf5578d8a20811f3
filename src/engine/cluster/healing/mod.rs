//! Healing replaces a Raft cluster that has lost its quorum, without causing split brain.
//!
//! Raft cannot recover when most voters are gone for good, for example with their pods. The
//! surviving nodes can found a new cluster, but the missing voters may only be partitioned, and two
//! clusters would each grant the full limit. So a cluster grants only while holding a *mandate*,
//! which is a lease to grant, and a new cluster waits until the old mandate must have expired.
//!
//! # Terms
//!
//! - The *records* are the addresses of all nodes according to DNS or Kubernetes. An address in the
//!   records is *listed*. Mandates count majorities of listed addresses, not of Raft voters,
//!   because the old and the new cluster share the records but have different voters.
//! - An address is *cleared* if a recent ping shows that no node of another cluster runs there,
//!   or if its node is known to have ended. Any other address, such as a silent address, is
//!   *suspected*.
//! - The *ledger* is the replicated state: limits and charges. A *successor* is a new cluster that
//!   inherits a ledger, or the node that founds such a cluster. An *empty* cluster has no ledger.
//! - A *run* is the time that a node spends in one cluster. During a run, the node refuses the
//!   messages of all other clusters, and so counts towards only one majority.
//!
//! # How a cluster is replaced
//!
//! 1. Each replica renews the mandate while its records are fresh, and at least half of the listed
//!    addresses are cleared. When renewals fail, the mandate expires after a few seconds plus the
//!    *delay* (`heal_delay`), which bridges ordinary outages.
//! 2. A node abandons a cluster that has not granted for [`ABANDON_AFTER`], and cannot elect a
//!    leader.
//! 3. When most listed nodes have abandoned the cluster or have no cluster, the node with the
//!    most up-to-date log founds the successor. The other nodes join as new nodes.
//! 4. The successor acquires a mandate after keeping that majority for longer than the old mandate
//!    can last. Evidence that the old nodes have stopped ([`Predecessor`]) shortens the wait.
//! 5. The inherited log may lack the last charges, so each limit then grants nothing for its
//!    window, up to `cold_start_hold`. This time is the *cold-start wait*.
//!
//! An empty cluster may also have an unseen predecessor. Such a cluster gets a mandate early, but
//! stays on *probation*, which postpones the cold-start wait until any predecessor has stopped.
//!
//! Kubernetes adds a [`PodView`], which shows that pods have ended, and a [`Lease`] object, which a
//! cluster takes by compare-and-swap before granting. The Lease is not the mandate: the Lease never
//! expires, and serves for fencing and for skipping waits. The holder needs no fresh records while
//! all nodes that it knows are cleared, so other nodes wait for the end of the holder's pods.
//!
//! # Structure
//!
//! ```text
//!   records, pings ──► PeerView ──┬─► Mandate      safety: may this node's cluster grant?
//!                                 └─► Succession   liveness: should this node leave its cluster?
//! ```
//!
//! The caller passes a fresh [`PeerView`] to [`Mandate::update`] and [`Succession::next`] several
//! times a second, and performs the returned [`Step`]. Succession needs no consensus: if two nodes
//! each found a successor, at most one successor collects a majority.
//!
//! Promises: two clusters never hold a mandate at the same time, unless one cluster is on
//! probation or was forced by an operator. `docs/internals/healing.md` has the argument, the
//! assumptions and the exceptions.
//! Must not: look up names, ping, or change a node's storage.

mod acquisition;
mod candidacy;
mod delay;
mod hand_over;
mod lapse;
mod lease_tracker;
mod mandate;
mod node_tracker;
mod peer_view;
mod pod_view;
mod predecessor;
mod raft_status;
mod renewal;
mod step;
mod strangers;
mod succession;
#[cfg(test)]
mod tests;
mod voter_sets;
mod wait;

use std::time::Duration;

pub use self::candidacy::Candidacy;
pub use self::lease_tracker::LeaseWrite;
pub use self::mandate::{Mandate, MandateState};
pub use self::peer_view::{
    Answer, Contact, HealingStatus, LogPosition, PeerView, PreviousRun, Records, Report, Rival,
};
pub use self::pod_view::{ExpectedLease, Lease, LeaseVersion, PodView};
pub use self::predecessor::Predecessor;
pub use self::raft_status::RaftStatus;
pub use self::step::{Obstacle, Origin, Step};
pub use self::succession::Succession;
pub use self::voter_sets::VoterSets;

/// How long the answer to a ping counts as current. A node is pinged at least twice a second, so
/// the period spans several pings.
pub const MAX_ANSWER_AGE: Duration = Duration::from_millis(1500);

/// How long a mandate lasts after the ping that renews it, without the delay. The period spans
/// several pings, but is kept short because a successor with proof still waits this long.
pub const PING_VALIDITY: Duration = Duration::from_secs(4);

/// How long after a lookup the records can support a mandate. The period spans several lookups,
/// because half of all lookups fail while one of two name servers is down.
pub const RECORDS_VALIDITY: Duration = Duration::from_secs(8);

/// The safety margin between the expiry of an old cluster's mandate and the end of a new cluster's
/// wait. Each of the two sides acts on answers that are up to [`MAX_ANSWER_AGE`] old.
pub const MARGIN: Duration = MAX_ANSWER_AGE.saturating_mul(2);

/// The default of [`HealingStatus::delay`]. Two minutes outlast stale records, the start of most
/// pods, and a restart of the name servers.
pub const DEFAULT_DELAY: Duration = Duration::from_secs(120);

/// How long a member may be silent without restarting a new cluster's wait. In less time, the
/// member cannot have both abandoned this cluster and waited for a mandate in another cluster.
pub const MAX_STALL: Duration = ABANDON_AFTER.saturating_add(PING_VALIDITY);

/// The cap on a record's time to live. Waits grow with the TTL, so the cap bounds the outage.
pub const MAX_TTL: Duration = Duration::from_secs(60);

/// How long Kubernetes is assumed to take at most to list a pod whose node runs. A successor that
/// has seen the last old pod end waits this long for unknown pods to appear.
const MAX_POD_LAG: Duration = Duration::from_secs(2);

/// How long a node that has cancelled its shutdown must stay with its cluster. Peers that have
/// missed the cancellation still count the address as vacant, for a time that depends on the TTL.
pub const LEAVE_VALIDITY: Duration = MAX_TTL;

/// How long a cluster must have failed to grant before a node abandons the cluster. An election
/// takes about a second, and must not trigger healing.
pub const ABANDON_AFTER: Duration = Duration::from_secs(3);

/// How long healing is postponed while a missing node's machine is up and listed. The process may
/// be restarting, and waiting for the restart is cheaper than a new cluster's cold-start wait.
pub const RESTART_GRACE: Duration = Duration::from_secs(8);

/// Replaces [`ABANDON_AFTER`] for a node that has not reached its cluster since starting. When all
/// nodes restart, the nodes with the longest ledgers may come up last.
pub const STARTUP_GRACE: Duration = Duration::from_secs(30);

/// How long the leader of a new cluster tries to collect a majority. The timeout lets the nodes of
/// competing successors abandon their clusters, and choose again.
pub const GATHERING_TIMEOUT: Duration = Duration::from_secs(8);
