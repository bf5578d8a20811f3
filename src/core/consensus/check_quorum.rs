//! Check quorum: a leader that no quorum acknowledges stops sending, so that another can be
//! elected.
//!
//! Raft followers keep a leader for as long as they receive its heartbeats, even if none of their
//! replies reach it. A network failure in one direction would then stop the cluster until it is
//! repaired. Raft's author recommends that a leader steps down when an election timeout passes
//! without a round of heartbeats to a quorum (D. Ongaro, "Consensus: Bridging Theory and Practice",
//! 2014, section 6.2). openraft does not implement this. Sending nothing has the same effect.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::watch;

use super::types::{Metrics, Raft};

/// After how many election timeouts without a quorum the leader stops sending. A cluster under load
/// answers late at times.
const SILENT_AFTER: u32 = 4;
/// How many election timeouts the leader then stays silent. Followers start an election after one,
/// and may need more than one attempt.
const SILENT_FOR: u32 = 5;
/// How many election timeouts the leader then sends again. If its log is the longest, no other node
/// can be elected, and nodes that have come back need this leader.
const ACTIVE_FOR: u32 = 2;

/// Tracks whether this node, as a leader, may send and write.
#[derive(Debug)]
pub(super) struct CheckQuorum {
    election_timeout: Duration,
    /// Set after construction, because Raft is created after the network that uses this value.
    metrics: OnceLock<watch::Receiver<Metrics>>,
    /// Whether this node is transferring its leadership. It then writes nothing, because its log
    /// must not become longer than the next leader's.
    is_transferring: AtomicBool,
    /// Whether the transfer has reached the point at which this node also stops sending.
    is_silent: AtomicBool,
}

impl CheckQuorum {
    pub(super) const fn new(election_timeout: Duration) -> Self {
        Self {
            election_timeout,
            metrics: OnceLock::new(),
            is_transferring: AtomicBool::new(false),
            is_silent: AtomicBool::new(false),
        }
    }

    /// Reads quorum acknowledgements from this Raft instance.
    pub(super) fn watch(&self, raft: &Raft) {
        self.metrics.get_or_init(|| raft.metrics());
    }

    /// Begins to transfer leadership: this node writes nothing until the returned value is dropped.
    /// If the transfer is abandoned, this node continues as the leader.
    pub(super) fn begin_transfer(&self) -> TransferGuard<'_> {
        self.is_transferring.store(true, Ordering::Release);
        TransferGuard { check_quorum: self }
    }

    /// Whether this leader must not write to the log.
    pub(super) fn is_transferring(&self) -> bool {
        self.is_transferring.load(Ordering::Acquire)
    }

    /// Whether this leader must not send to its followers.
    pub(super) fn is_silent(&self) -> bool {
        if self.is_silent.load(Ordering::Acquire) {
            return true;
        }
        let since = self.metrics.get().and_then(|metrics| metrics.borrow().millis_since_quorum_ack);
        since.is_some_and(|since| {
            is_silent_phase(Duration::from_millis(since), self.election_timeout)
        })
    }
}

/// A leadership transfer in progress. Dropping it ends the transfer.
#[derive(Debug)]
pub(super) struct TransferGuard<'a> {
    check_quorum: &'a CheckQuorum,
}

impl TransferGuard<'_> {
    /// Stops sending to followers, too.
    pub(super) fn fall_silent(&self) {
        self.check_quorum.is_silent.store(true, Ordering::Release);
    }
}

impl Drop for TransferGuard<'_> {
    fn drop(&mut self) {
        self.check_quorum.is_silent.store(false, Ordering::Release);
        self.check_quorum.is_transferring.store(false, Ordering::Release);
    }
}

/// Whether a leader is in a silent phase, `since` after its last acknowledgement by a quorum.
fn is_silent_phase(since: Duration, election_timeout: Duration) -> bool {
    let Some(over) = since.checked_sub(election_timeout * SILENT_AFTER) else { return false };
    let turn = election_timeout * (SILENT_FOR + ACTIVE_FOR);
    over.as_nanos() % turn.as_nanos() < (election_timeout * SILENT_FOR).as_nanos()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_writes_and_sends_again_after_an_abandoned_transfer() {
        let check_quorum = CheckQuorum::new(Duration::from_millis(200));
        let transfer = check_quorum.begin_transfer();
        transfer.fall_silent();
        assert_eq!((check_quorum.is_transferring(), check_quorum.is_silent()), (true, true));
        drop(transfer);
        assert_eq!((check_quorum.is_transferring(), check_quorum.is_silent()), (false, false));
    }

    /// The heartbeats of a leader that can send but not receive would suppress elections while
    /// nothing is granted (chaos, `DeafLeader`).
    #[test]
    fn a_leader_without_a_quorum_alternates_between_silence_and_sending() {
        // milliseconds since the last acknowledgement, with an election timeout of 200 ms
        for (since, silent) in [
            (0, false),
            (799, false),
            (800, true),
            (1799, true),
            (1800, false),
            (2199, false),
            (2200, true),
        ] {
            assert_eq!(
                is_silent_phase(Duration::from_millis(since), Duration::from_millis(200)),
                silent,
                "{since} ms"
            );
        }
    }
}
