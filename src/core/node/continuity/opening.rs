//! Fills the ledger of a cluster that begins empty, before any node owns a connection.
//!
//! The leader restores the checkpoint, and begins the cold-start wait unless no charge can be
//! missing. If the leader fails meanwhile, the next leader begins again, and the ledger counts no
//! part twice.

use std::time::Duration;

use super::predecessor::{Downtime, id_of, shortened_wait};
use super::saver::{Found, Occasion, Saver, compute};
use super::{Continuity, has_opened};
use crate::checkpoint::{Decoded, Label};
use crate::clock;
use crate::consensus::committer::CommitError;
use crate::consensus::submitter::Submitter;
use crate::consensus::{Consensus, begin_cold_start_wait};
use crate::engine::accounting::ledger::{
    Command, FileReport, Import, LedgerSnapshot, Level, SaveStep,
};
use crate::engine::cluster::healing::Lease;
use crate::events;
use crate::kubernetes::Follows;
use crate::stop_reason::StopReason;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The pause before a failed read of the checkpoint is retried. If the cluster gave up instead, it
/// would lack the operators' pauses and limits.
const RETRY_DELAY: Duration = Duration::from_secs(2);

impl Continuity {
    /// Returns when nodes may join the ring. Never returns if consensus has stopped.
    ///
    /// # Errors
    /// When a node without peers cannot read its checkpoint.
    pub(in crate::node) async fn open_ledger(
        &self,
        consensus: &Consensus,
        submitter: &Submitter,
    ) -> Result<(), StopReason> {
        while !has_opened(consensus) {
            // After a commit of its own, a leader has applied all that its log had.
            let leads = consensus.raft_status().is_leader;
            if leads
                && submitter.submit(&Command::Tick).await.is_ok()
                && !has_opened(consensus)
                && self.wait_for_lease(consensus).await
            {
                let found = self.load().await?;
                if Box::pin(self.fill(consensus, submitter, found)).await.is_ok() {
                    break;
                }
            }
            clock::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Returns whether the cluster has the Lease, or needs none. Until then, the previous holder
    /// may save a newer checkpoint.
    async fn wait_for_lease(&self, consensus: &Consensus) -> bool {
        let Some(kubernetes) = self.lease() else { return true };
        let mut view = kubernetes.view();
        let own = Lease::Held(consensus.identity().cluster());
        clock::timeout(RETRY_DELAY, view.wait_for(|view| view.lease() == Some(own))).await.is_ok()
    }

    /// Reads the checkpoint, and waits for as long as that fails. A node without peers fails on an
    /// unreadable one instead, because the program that has started the node is waiting.
    async fn load(&self) -> Result<Option<Decoded>, StopReason> {
        let Some(saver) = &self.saver else { return Ok(None) };
        let checkpoint = &saver.checkpoints.place;
        let mut logged = None;
        loop {
            let error = match saver.load().await {
                Ok(Found::Nothing) => return Ok(None),
                Ok(Found::Valid(decoded)) => return Ok(Some(*decoded)),
                Ok(Found::Unreadable(problem)) => {
                    let message = format!(
                        "{problem}; repair it, or {} to start without what it has saved",
                        saver.removal()
                    );
                    if !self.has_peers {
                        let checkpoint = checkpoint.to_string();
                        return Err(StopReason::UnreadableCheckpoint { checkpoint, message });
                    }
                    message
                }
                Err(error) => error,
            };
            if logged.as_ref() != Some(&error) {
                events::warn!(%checkpoint, %error, "the new cluster waits for its checkpoint");
                logged = Some(error);
            }
            clock::sleep(RETRY_DELAY).await;
        }
    }

    /// Restores the checkpoint, and begins the cold-start wait. Fails if this node no longer leads.
    async fn fill(
        &self,
        consensus: &Consensus,
        submitter: &Submitter,
        found: Option<Decoded>,
    ) -> Result<(), CommitError> {
        // Another leader may have filled the ledger meanwhile.
        commit(consensus, submitter, Command::Tick).await?;
        if has_opened(consensus) {
            return Ok(());
        }
        let opening = Opening { consensus, submitter, hold: self.hold };
        let follows = self.lease().and_then(|kubernetes| kubernetes.view().borrow().follows());
        let Some((saver, mut decoded)) = self.saver.as_ref().zip(found) else {
            return self.start_empty(&opening, follows).await;
        };
        let label = decoded.label;
        if label.cluster == consensus.identity().cluster() {
            // A previous leader of this cluster has filled the ledger, and then saved it.
            return Ok(());
        }
        // The snapshot's ledger time would end a probation that is still needed.
        if !(self.has_lease || label.is_final || consensus.may_grant()) {
            decoded.snapshot = None;
        }
        if !restore(saver, consensus, submitter, decoded).await? {
            return opening.begin_wait(Duration::MAX).await;
        }
        if let Some(id) = id_of(&label) {
            opening.take_step(SaveStep::Restored(id)).await?;
        }
        let is_last = match follows {
            Some(Follows::Released(cluster)) => cluster == label.cluster,
            Some(Follows::Nobody) => true,
            None => !self.has_lease,
        };
        if label.is_final && is_last {
            opening.continue_wait(&label).await?;
            // The stored checkpoint must no longer be marked as final when this cluster grants.
            if saver.save(consensus, Occasion::Running(submitter)).await {
                consensus.mandate().rule_out_former();
                return Ok(());
            }
        }
        opening.begin_wait(Duration::MAX).await?;
        // The first save shortens the wait, so no caller is told of a longer one.
        if self.hold.is_none() && consensus.may_grant() {
            saver.save(consensus, Occasion::Running(submitter)).await;
        }
        Ok(())
    }

    async fn start_empty(
        &self,
        opening: &Opening<'_>,
        follows: Option<Follows>,
    ) -> Result<(), CommitError> {
        if follows == Some(Follows::Nobody) && !self.has_restarted {
            events::info!("no cluster came before this one, so it does not wait");
            return Ok(());
        }
        events::info!("the cluster is new and starts empty, because there is no checkpoint");
        match &self.saver {
            // Without peers, only a checkpoint tells the next node that this one has run.
            Some(saver) if !self.has_peers && self.hold.is_none() => {
                saver.save(opening.consensus, Occasion::Running(opening.submitter)).await;
                Ok(())
            }
            _ => opening.begin_wait(Duration::MAX).await,
        }
    }
}

/// The leader of a cluster in which no node has joined the ring yet.
struct Opening<'a> {
    consensus: &'a Consensus,
    submitter: &'a Submitter,
    /// The setting `cold_start_hold`, if it is stated.
    hold: Option<Duration>,
}

impl Opening<'_> {
    /// Begins a cold-start wait for charges that may count for this long.
    async fn begin_wait(&self, at_most: Duration) -> Result<(), CommitError> {
        let at_most = at_most.min(self.hold.unwrap_or(Duration::MAX));
        if at_most.is_zero() {
            return Ok(());
        }
        let begun = begin_cold_start_wait(self.submitter, at_most).await;
        begun.map_err(|reason| CommitError::Stopped { reason })
    }

    /// Waits only for what a final checkpoint lacks.
    async fn continue_wait(&self, label: &Label) -> Result<(), CommitError> {
        if label.losses.is_empty() {
            let downtime = Downtime::since(label).at_least;
            return self.begin_wait(label.left_out_for.saturating_sub(downtime)).await;
        }
        self.begin_wait(Duration::MAX).await?;
        self.take_step(shortened_wait(label, None)).await
    }

    /// Commits a step, unless a leader of a previous release has founded the cluster.
    async fn take_step(&self, step: SaveStep) -> Result<(), CommitError> {
        if self.submitter.level() < Level::of_saves() {
            return Ok(());
        }
        commit(self.consensus, self.submitter, step.into()).await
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
    let checkpoint = &saver.checkpoints.place;
    let downtime = Downtime::since(&label).at_least;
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
