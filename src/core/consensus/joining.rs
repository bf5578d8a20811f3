//! Ledger commands that a node commits when it joins: the cold-start hold and the ledger's level.

use std::time::Duration;

use super::Consensus;
use super::committer::CommitError;
use super::submitter::Submitter;
use crate::clock;
use crate::engine::accounting::ledger::{Command, Level};
use crate::events;
use crate::stop_reason::StopReason;

/// How long a node waits before it submits a command again.
const RETRY_DELAY: Duration = Duration::from_millis(20);

/// How long a cluster may stay below the served level before that is logged. A leader of 0.5.0
/// raises the level 10 s after its restart.
const LEVEL_WARNING_AFTER: Duration = Duration::from_secs(15);

/// Returns when the cluster has a level at which this release serves. Cancel-safe.
///
/// # Errors
/// When consensus has stopped.
pub(crate) async fn until_level_is_served(
    consensus: &Consensus,
    submitter: &Submitter,
) -> Result<(), StopReason> {
    let mut levels = consensus.ledger().levels();
    let mut warn_at = consensus.clock.now() + LEVEL_WARNING_AFTER;
    let mut has_warned = false;
    while let Err(error) = submitter.level().require(Level::OLDEST_SERVED) {
        // The committer raises the level in the first entry that it writes.
        let leads = consensus.raft_status().is_leader;
        if leads && submitter.submit_as_leader(Command::Tick).await.is_ok() {
            break;
        }
        let now = consensus.clock.now();
        // Without a leader that serves, the level is not the cause of the wait.
        if consensus.transport.serving_leader().is_none() {
            warn_at = now + LEVEL_WARNING_AFTER;
        }
        if !has_warned && now >= warn_at {
            events::warn!(%error, "this node serves nothing until the leader raises the level");
            has_warned = true;
        }
        // A node without a log learns the level from pings, which notify no channel.
        if let Ok(Err(_stopped)) = clock::timeout(RETRY_DELAY, levels.changed()).await {
            return Err(consensus.ended().await);
        }
    }
    Ok(())
}

/// Holds each connection back for its longest window, but at most for `at_most`. Grants from before
/// the cluster was founded are unknown.
///
/// # Errors
/// When consensus has stopped.
pub(crate) async fn begin_cold_start_wait(
    submitter: &Submitter,
    at_most: Duration,
) -> Result<(), StopReason> {
    commit(submitter, Command::ColdStartWait { at_most }).await
}

/// Raises the ledger's level to `to` if it is lower.
///
/// # Errors
/// When consensus has stopped.
pub(crate) async fn raise_level(
    submitter: &Submitter,
    from: Level,
    to: Level,
) -> Result<(), StopReason> {
    if from < to {
        commit(submitter, Command::RaiseLevel { to }).await?;
        log_raised_level(to);
    }
    Ok(())
}

/// Logs the moment from which older releases refuse the cluster and its directories.
pub(crate) fn log_raised_level(level: Level) {
    events::info!(ledger_level = %level, "raised the ledger's level");
}

/// Commits a command and ignores its answer. Waits for a leader.
///
/// # Errors
/// When consensus has stopped.
async fn commit(submitter: &Submitter, command: Command) -> Result<(), StopReason> {
    loop {
        match submitter.submit(&command).await {
            Ok(_) => return Ok(()),
            Err(CommitError::Stopped { reason }) => return Err(reason),
            Err(CommitError::NotLeader { .. } | CommitError::UpgradeNeeded(_)) => {
                clock::sleep(RETRY_DELAY).await;
            }
        }
    }
}

/// Makes this incarnation a member of the ring, for tests without owners.
#[cfg(test)]
pub(crate) async fn join_ring(
    submitter: &Submitter,
    incarnation: crate::engine::model::grant::Incarnation,
    shards: crate::engine::model::grant::ShardCount,
) -> crate::engine::model::grant::Epoch {
    use crate::engine::accounting::ledger::CommandOutcome;
    let mut seen = Default::default();
    loop {
        match submitter.submit(&Command::Join { incarnation, shards, seen }).await {
            Ok(CommandOutcome::Joined { epoch }) => return epoch,
            Ok(CommandOutcome::Outdated { epoch }) => seen = epoch,
            _ => clock::sleep(RETRY_DELAY).await,
        }
    }
}
