//! Fills the ledger of a cluster that begins empty, before any node owns a connection.
//!
//! The leader restores the checkpoint, and begins the cold-start wait unless no charge can be
//! missing. If the leader fails meanwhile, the next leader begins again, and the ledger counts no
//! part twice.

use std::time::Duration;

use super::saver::{Found, Saver, TIMEOUT, compute};
use super::{Continuity, has_opened};
use crate::checkpoint::{Decoded, Label};
use crate::clock;
use crate::consensus::committer::CommitError;
use crate::consensus::submitter::Submitter;
use crate::consensus::{Consensus, begin_cold_start_wait};
use crate::engine::accounting::ledger::{Command, FileReport, Import, LedgerSnapshot};
use crate::engine::cluster::healing::Lease;
use crate::events;
use crate::kubernetes::Follows;
use crate::stop_reason::StopReason;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The pause before a failed read of the checkpoint is retried. If the cluster gave up instead, it
/// would replace the checkpoint with its empty ledger.
const RETRY_DELAY: Duration = Duration::from_secs(2);

/// The margins that are subtracted from the time since a checkpoint: 2 s for the offset between two
/// machines' clocks, and 1/1000 for the difference in their rates.
const CLOCK_MARGIN: Duration = Duration::from_secs(2);
const RATE_MARGIN: u32 = 1000;

/// A lower bound for the time that has passed since a checkpoint was saved.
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
            if leads
                && submitter.submit(&Command::Tick).await.is_ok()
                && !has_opened(consensus)
                && self.wait_for_lease(consensus).await
                && Box::pin(self.fill(consensus, submitter)).await.is_ok()
            {
                return;
            }
            clock::sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns whether the cluster has the Lease, or needs none. Until then, the previous holder
    /// may save a newer checkpoint.
    async fn wait_for_lease(&self, consensus: &Consensus) -> bool {
        let Some(kubernetes) = self.lease() else { return true };
        let mut view = kubernetes.view();
        let own = Lease::Held(consensus.identity().cluster());
        clock::timeout(RETRY_DELAY, view.wait_for(|view| view.lease() == Some(own))).await.is_ok()
    }

    /// Restores the checkpoint, and begins the cold-start wait. Fails if this node no longer leads.
    async fn fill(&self, consensus: &Consensus, submitter: &Submitter) -> Result<(), CommitError> {
        let follows = self.lease().and_then(|kubernetes| kubernetes.view().borrow().follows());
        let found = match &self.saver {
            Some(saver) => load(saver).await,
            None => Found::Nothing,
        };
        // Another leader may have filled the ledger meanwhile.
        commit(consensus, submitter, Command::Tick).await?;
        if has_opened(consensus) {
            return Ok(());
        }
        let wait = match (found, &self.saver) {
            (Found::Valid(mut decoded), Some(saver)) => {
                let label = decoded.label;
                // The snapshot's ledger time would end a probation that is still needed.
                if !(self.has_lease || label.is_final || consensus.may_grant()) {
                    decoded.snapshot = None;
                }
                let is_whole = restore(saver, consensus, submitter, decoded).await?;
                let is_last = match follows {
                    Some(Follows::Released(cluster)) => cluster == label.cluster,
                    Some(Follows::Nobody) => true,
                    None => !self.has_lease,
                };
                // The stored checkpoint must no longer be marked as final when this cluster grants.
                if is_whole
                    && label.is_final
                    && is_last
                    && saver.save(consensus, false, TIMEOUT).await
                {
                    consensus.mandate().rule_out_former();
                    label
                        .left_out_for
                        .saturating_sub(downtime(&label, clock::wall_now()))
                        .min(self.cold_start_wait)
                } else {
                    self.cold_start_wait
                }
            }
            (Found::Unreadable(problem), Some(saver)) => {
                events::warn!("the cluster starts empty, because it cannot read its checkpoint");
                saver.warn_of_failure(&saver.describe_unreadable(&problem));
                self.cold_start_wait
            }
            _ if follows == Some(Follows::Nobody) && !self.has_restarted => {
                events::info!("no cluster came before this one, so it does not wait");
                Duration::ZERO
            }
            _ => {
                events::info!(
                    "the cluster is new and starts empty, because there is no checkpoint"
                );
                self.cold_start_wait
            }
        };
        if !wait.is_zero() {
            let held = begin_cold_start_wait(submitter, wait).await;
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
    decoded: Decoded,
) -> Result<bool, CommitError> {
    let label = decoded.label;
    if label.cluster == consensus.identity().cluster() {
        // A previous leader of this cluster has restored a checkpoint, and then saved this one.
        return Ok(false);
    }
    let checkpoint = &saver.checkpoints.place;
    let downtime = downtime(&label, clock::wall_now());
    let file = saver.checkpoints.format.declaration(consensus.node());
    let new = consensus.ledger().copy();
    let stopped = |error| CommitError::Stopped { reason: StopReason::internal(error) };
    let commands = compute(move || to_commands(decoded, file, &new, downtime)).await;
    let mut commands = commands.map_err(stopped)?;
    loop {
        let next;
        (next, commands) = compute(move || (commands.next(), commands)).await.map_err(stopped)?;
        let Some(command) = next else { break };
        match commit(consensus, submitter, command).await {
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

/// The commands that bring a checkpoint into the ledger `new`. Each is built when it is taken,
/// because together they are larger than the ledger. Each step may compute for seconds.
fn to_commands(
    Decoded { parts, snapshot, .. }: Decoded,
    file: FileReport,
    new: &LedgerSnapshot,
    downtime: Duration,
) -> Box<dyn Iterator<Item = Command> + Send> {
    let snapshot = snapshot.filter(|snapshot| snapshot.level() <= new.level());
    let covers = snapshot.as_ref().map(|snapshot| snapshot.coverage());
    let parts = parts.map(move |Import { fingerprint, mut entries }| {
        entries.retain(|entry| covers.as_ref().is_none_or(|covers| !covers(entry)));
        let entries = entries.into_iter().filter_map(|entry| entry.after(downtime)).collect();
        Import { fingerprint, entries }
    });
    let imports = parts.filter(|part| !part.entries.is_empty()).map(Command::Import);
    let changes_entries = file.settings.as_ref().is_some_and(|settings| !settings.is_empty())
        || snapshot.as_ref().is_some_and(|snapshot| snapshot.has_declared_entries());
    let resumed = snapshot.map(|snapshot| snapshot.resume_in(new, downtime));
    let restores = resumed.into_iter().flatten().map(Command::Restore);
    // The file comes before the export, so that operators' changes of its entries stay.
    let declaration = changes_entries.then_some(Command::Declare(file));
    Box::new(restores.chain(declaration).chain(imports))
}

/// Commits a command, unless another node leads or has opened the ledger by now. A snapshot would
/// replace that node's charges.
async fn commit(
    consensus: &Consensus,
    submitter: &Submitter,
    command: Command,
) -> Result<(), CommitError> {
    if has_opened(consensus) {
        return Err(CommitError::NotLeader { leader: consensus.raft_status().leader });
    }
    submitter.submit_as_leader(command).await.map(drop)
}
