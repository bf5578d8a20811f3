//! The timeouts of elections, and the transfer of leadership.
//!
//! Candidates and voters save each vote, and followers save each entry, before they reply. With
//! timeouts shorter than that, no leader could ever be elected.

use std::ops::Range;
use std::time::Duration;

use crate::time::Timestamp;

/// The shortest time that a follower waits for a leader before it starts an election, with a fast
/// disk.
const ELECTION_TIMEOUT: Duration = Duration::from_millis(200);

/// How long a leader waits for a reply, with a fast disk.
const REPLY_TIMEOUT: Duration = Duration::from_millis(66);

/// How long the next leader may take to receive the whole log.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(500);

/// How long the next leader must have had the whole log. An entry may still be on its way to this
/// leader's own log.
const SETTLED_AFTER: Duration = Duration::from_millis(20);

/// How long the next leader may take to be elected.
const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(1);

/// The timeouts of elections, scaled to the speed of a node's disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ElectionTimeouts {
    reply: Duration,
    election: Duration,
}

impl ElectionTimeouts {
    /// The timeouts for a disk that replaces a small file within `write_latency`. Replacing a file
    /// takes two syncs.
    #[must_use]
    pub fn for_disk(write_latency: Duration) -> Self {
        Self {
            // Saving an entry takes one sync. The time of the other one is left for the network.
            reply: REPLY_TIMEOUT.max(write_latency),
            // Two votes are saved one after the other. The same time again is reserve.
            election: ELECTION_TIMEOUT.max(4 * write_latency),
        }
    }

    /// Whether they are longer than usual, because the disk is slow.
    #[must_use]
    pub fn are_extended(self) -> bool {
        self.election > ELECTION_TIMEOUT
    }

    /// How long a leader waits for a reply.
    #[must_use]
    pub const fn reply(self) -> Duration {
        self.reply
    }

    /// The longest time between two messages of a leader to a follower: at least two before the
    /// follower starts an election.
    #[must_use]
    pub fn heartbeat_interval(self) -> Duration {
        // The next message is sent one and a half reply timeouts after the last.
        self.reply * 3 / 2
    }

    /// How long a follower waits for a leader before it starts an election: a random time in this
    /// range. It is wide enough that two followers rarely start an election at the same moment.
    #[must_use]
    pub fn election(self) -> Range<Duration> {
        self.election..self.lease()
    }

    /// The longest time that a follower waits for a leader. For as long it rejects other candidates
    /// after a heartbeat.
    #[must_use]
    pub fn lease(self) -> Duration {
        self.election * 6 / 5
    }

    /// How recently a majority must have acknowledged a leader for it to count as one.
    #[must_use]
    pub fn quorum(self) -> Duration {
        2 * self.election
    }
}

/// A transfer of leadership to another voter.
///
/// The leader writes nothing until the other voter has the whole log, because its own vote may be
/// needed, and it rejects candidates with a shorter log. Then it sends nothing until its followers
/// accept another leader, and asks the other voter to start an election.
#[derive(Debug, Clone, Copy)]
pub struct LeadershipTransfer {
    phase: Phase,
    /// When the phase ends.
    until: Timestamp,
    /// Since when the other voter has had the whole log.
    complete_since: Option<Timestamp>,
    lease: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    CatchingUp,
    Silent,
    Requested,
}

/// What the leader does next for a transfer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TransferStep {
    /// Wait for the other voter.
    Wait,
    /// Ask the other voter to start an election.
    RequestElection,
    /// The transfer has ended: either another node leads, or this one continues.
    End,
}

impl LeadershipTransfer {
    /// Begins a transfer.
    #[must_use]
    pub fn begin(now: Timestamp, timeouts: ElectionTimeouts) -> Self {
        Self {
            phase: Phase::CatchingUp,
            until: now + CATCH_UP_TIMEOUT,
            complete_since: None,
            lease: timeouts.lease(),
        }
    }

    /// Whether the leader must send nothing to its followers.
    #[must_use]
    pub fn is_silent(&self) -> bool {
        self.phase != Phase::CatchingUp
    }

    /// The next step. `leads` tells whether this node still leads, and `lag` how many entries the
    /// other voter lacks, if that is known.
    pub fn next(&mut self, now: Timestamp, leads: bool, lag: Option<u64>) -> TransferStep {
        let is_over = now >= self.until;
        self.complete_since = if lag == Some(0) { self.complete_since.or(Some(now)) } else { None };
        let is_settled = self.complete_since.is_some_and(|since| now >= since + SETTLED_AFTER);
        match self.phase {
            _ if !leads => return TransferStep::End,
            Phase::CatchingUp if is_settled => {
                (self.phase, self.until) = (Phase::Silent, now + self.lease);
            }
            Phase::Silent if is_over => {
                (self.phase, self.until) = (Phase::Requested, now + TAKEOVER_TIMEOUT);
                return TransferStep::RequestElection;
            }
            Phase::CatchingUp | Phase::Requested if is_over => return TransferStep::End,
            Phase::CatchingUp | Phase::Silent | Phase::Requested => {}
        }
        TransferStep::Wait
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A leader that keeps writing during a transfer gets a longer log than its successor, which
    /// then cannot win its vote (chaos, `RollingRestart`).
    #[test]
    fn a_transfer_waits_for_the_log_and_for_the_followers() {
        let at = |millis| Timestamp::ZERO + Duration::from_millis(millis);
        let begin = || LeadershipTransfer::begin(at(0), ElectionTimeouts::for_disk(Duration::ZERO));
        let mut transfer = begin();
        for (now, leads, lag, step, is_silent) in [
            (0, true, None, TransferStep::Wait, false),
            (100, true, Some(2), TransferStep::Wait, false),
            (110, true, Some(0), TransferStep::Wait, false),
            // An entry that was on its way.
            (120, true, Some(1), TransferStep::Wait, false),
            (180, true, Some(0), TransferStep::Wait, false),
            (200, true, Some(0), TransferStep::Wait, true),
            (439, true, Some(0), TransferStep::Wait, true),
            (440, true, Some(0), TransferStep::RequestElection, true),
            (1_439, true, Some(0), TransferStep::Wait, true),
            (1_440, true, Some(0), TransferStep::End, true),
        ] {
            let found = (transfer.next(at(now), leads, lag), transfer.is_silent());
            assert_eq!(found, (step, is_silent), "at {now} ms");
        }
        assert_eq!(begin().next(at(500), true, Some(1)), TransferStep::End, "it never catches up");
        assert_eq!(begin().next(at(1), false, None), TransferStep::End, "another node leads");
    }
}
