//! Fills the ledger of a cluster that begins empty, before any node owns a connection.
//!
//! The leader restores the checkpoint, and begins the hold unless nothing can be missing. If it
//! fails meanwhile, the next leader begins again: the ledger counts no part twice.

use std::time::Duration;

use super::saver::{Found, Saver, TIMEOUT};
use super::{Continuity, has_opened};
use crate::checkpoint::Label;
use crate::clock;
use crate::consensus::committer::CommitError;
use crate::consensus::submitter::Submitter;
use crate::consensus::{Consensus, hold_connections};
use crate::engine::healing::{GATHERING_FOR, Lease};
use crate::engine::ledger::{Command, Import, Level};
use crate::events;
use crate::kubernetes::Follows;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The pause before a checkpoint is asked for again. Without it, the cluster would save its empty
/// ledger instead.
const RETRY_DELAY: Duration = Duration::from_secs(2);

/// How long a new cluster may take to reach the newest level, which an import needs.
const LEVEL_TIMEOUT: Duration = Duration::from_secs(15);

/// The part of the time since a checkpoint that does not count: a fixed one for the difference
/// between two machines' clocks, and one in this many for their rate.
const CLOCK_MARGIN: Duration = Duration::from_secs(2);
const RATE_MARGIN: u32 = 1000;

/// The time that has passed since a checkpoint at least.
fn downtime(label: &Label, now: Duration) -> Duration {
    let down = now.saturating_sub(label.saved_at);
    down.saturating_sub(CLOCK_MARGIN + down / RATE_MARGIN)
}

impl Continuity {
    /// Returns when nodes may join the ring. Never returns if consensus has stopped.
    pub(in crate::node) async fn open_ledger(&self, consensus: &Consensus, submitter: &Submitter) {
        while !has_opened(consensus) {
            // After a commit of its own, a leader has applied all that its log had.
            let leads = consensus.raft_status().is_leader;
            if leads && submitter.submit(&Command::Tick).await.is_ok() && !has_opened(consensus) {
                let follows = self.wait_for_lease(consensus).await;
                if Box::pin(self.fill(consensus, submitter, follows)).await.is_ok() {
                    return;
                }
            }
            clock::sleep(POLL_INTERVAL).await;
        }
    }

    /// What came before this cluster, if the Lease tells. Pods must not wait long for their start,
    /// so the cluster goes on without the answer, on probation.
    async fn wait_for_lease(&self, consensus: &Consensus) -> Option<Follows> {
        let mut view = self.kubernetes.as_ref().filter(|_| self.has_lease)?.view();
        let own = Some(Lease::Held(consensus.identity().cluster()));
        let named = clock::timeout(GATHERING_FOR, view.wait_for(|view| view.lease() == own)).await;
        named.ok()?.ok()?.follows()
    }

    /// Fails if this node no longer leads.
    async fn fill(
        &self,
        consensus: &Consensus,
        submitter: &Submitter,
        follows: Option<Follows>,
    ) -> Result<(), CommitError> {
        let found = match &self.saver {
            Some(saver) => load(saver).await,
            None => Found::Nothing,
        };
        // Another leader may have done it meanwhile.
        commit(consensus, submitter, &Command::Tick).await?;
        if has_opened(consensus) {
            return Ok(());
        }
        let hold = match (found, &self.saver) {
            (Found::Valid(label, parts), Some(saver)) => {
                let is_whole = restore(saver, consensus, submitter, &label, parts).await?;
                let is_last = match follows {
                    Some(Follows::Released(cluster)) => cluster == label.cluster,
                    Some(Follows::Nobody) => true,
                    None => !self.has_lease,
                };
                // It must no longer pass for final when this cluster grants.
                if is_whole
                    && label.is_final
                    && is_last
                    && saver.save(consensus, false, TIMEOUT).await
                {
                    consensus.mandate().rule_out_former();
                    label
                        .left_out_for
                        .saturating_sub(downtime(&label, clock::wall_now()))
                        .min(self.hold)
                } else {
                    self.hold
                }
            }
            (Found::Unreadable(problem), Some(saver)) => {
                events::warn!("the cluster starts empty, because it cannot read its checkpoint");
                saver.warn_of_failure(&saver.describe_unreadable(&problem));
                self.hold
            }
            _ if follows == Some(Follows::Nobody) && !self.has_restarted => {
                events::info!("no cluster came before this one, so it does not wait");
                Duration::ZERO
            }
            _ => {
                events::info!(
                    "the cluster is new and starts empty, because there is no checkpoint"
                );
                self.hold
            }
        };
        if !hold.is_zero() {
            let held = hold_connections(submitter, hold).await;
            held.map_err(|reason| CommitError::Stopped { reason })?;
        }
        Ok(())
    }
}

async fn load(saver: &Saver) -> Found {
    let mut logged = None;
    loop {
        match saver.load().await {
            Ok(found) => return found,
            Err(error) if logged.as_ref() != Some(&error) => {
                let checkpoint = &saver.checkpoints.place;
                events::warn!(%checkpoint, %error, "the new cluster waits for its checkpoint");
                logged = Some(error);
            }
            Err(_) => {}
        }
        clock::sleep(RETRY_DELAY).await;
    }
}

/// Merges a checkpoint. Returns whether the ledger has all of it.
async fn restore(
    saver: &Saver,
    consensus: &Consensus,
    submitter: &Submitter,
    label: &Label,
    parts: Vec<Import>,
) -> Result<bool, CommitError> {
    if label.cluster == consensus.identity().cluster() {
        // A former leader has restored one, and saved this.
        return Ok(false);
    }
    let mut levels = consensus.ledger().levels();
    drop(clock::timeout(LEVEL_TIMEOUT, levels.wait_for(|it| *it == Level::newest())).await);
    let (checkpoint, downtime) = (&saver.checkpoints.place, downtime(label, clock::wall_now()));
    let parts = parts.into_iter().map(|Import { fingerprint, entries }| {
        let entries = entries.into_iter().filter_map(|entry| entry.after(downtime)).collect();
        Import { fingerprint, entries }
    });
    // The file comes first, so that what operators have set instead of its entries stays.
    let declaration = saver.checkpoints.format.declaration(consensus.node()).map(Command::Declare);
    let imports = parts.filter(|part| !part.entries.is_empty()).map(Command::Import);
    for command in declaration.into_iter().chain(imports) {
        match commit(consensus, submitter, &command).await {
            Err(CommitError::UpgradeNeeded(error)) => {
                events::warn!(%checkpoint, %error, "cannot restore the checkpoint");
                return Ok(false);
            }
            committed => committed?,
        }
    }
    events::info!(%checkpoint, is_final = label.is_final, ?downtime, "restored the checkpoint");
    Ok(true)
}

/// Commits a command, unless another node leads by now.
async fn commit(
    consensus: &Consensus,
    submitter: &Submitter,
    command: &Command,
) -> Result<(), CommitError> {
    let raft = consensus.raft_status();
    if !raft.is_leader {
        return Err(CommitError::NotLeader { leader: raft.leader });
    }
    submitter.submit(command).await.map(drop)
}
