//! What an operator's call has answered holds at every node from then on, and in the next cluster.

use std::time::Duration;

use super::limits::{Committed, unexpected};
use super::{Admin, AdminError, RETRY_DELAY};
use crate::clock;
use crate::engine::accounting::ledger::{Command, CommandOutcome, Level, SaveStep};
use crate::engine::base::time::LedgerTime;
use crate::peers::Audience;

/// How long a command waits for its checkpoint. The commands of the binary give up after 6 s.
const SAVE_TIMEOUT: Duration = Duration::from_secs(4);

impl Admin {
    /// Ends the cold-start wait for all connections. The cluster then grants again what a former
    /// cluster has granted without saving it, so call this only after a first deploy.
    ///
    /// # Errors
    /// When the cluster does not answer or is being upgraded, or the node has stopped.
    pub async fn end_cold_start_wait(&self) -> Result<(), AdminError> {
        self.commit_for(Audience::Replicas, &SaveStep::EndWait.into()).await.map(drop)
    }

    /// Commits a command, and waits until the nodes know it and the checkpoint has it.
    pub(super) async fn commit_for(
        &self,
        audience: Audience,
        command: &Command,
    ) -> Result<Committed, AdminError> {
        let committed = self.commit(command).await?;
        self.until_known(audience).await;
        self.until_saved().await?;
        Ok(committed)
    }

    /// Returns when the checkpoint, if there is one, has all that was committed before.
    ///
    /// # Errors
    /// When no save succeeds in time, the cluster does not answer, or the node has stopped.
    #[doc(hidden)]
    pub async fn until_saved(&self) -> Result<(), AdminError> {
        let Some((requested_at, _)) = self.take_save_step(SaveStep::Request).await? else {
            return Ok(());
        };
        let saved = async {
            loop {
                clock::sleep(RETRY_DELAY).await;
                let polled = self.take_save_step(SaveStep::Poll).await?;
                if polled.is_none_or(|(_, saved_until)| saved_until > requested_at) {
                    return Ok(());
                }
            }
        };
        let late = AdminError::NotSaved { waited: SAVE_TIMEOUT };
        clock::timeout(SAVE_TIMEOUT, saved).await.unwrap_or(Err(late))
    }

    /// Commits a step, and returns the stamps of [`CommandOutcome::Saves`]. `None` if the ledger
    /// records no checkpoints. The log carries the answer, because this node may have no ledger.
    pub(super) async fn take_save_step(
        &self,
        step: SaveStep,
    ) -> Result<Option<(LedgerTime, LedgerTime)>, AdminError> {
        if !self.parts().has_checkpoint || self.parts().submitter.level() < Level::of_saves() {
            return Ok(None);
        }
        let outcome = self.commit(&step.into()).await?.outcome;
        let CommandOutcome::Saves(stamps) = outcome else { return Err(unexpected(&outcome)) };
        Ok(Some(stamps))
    }

    /// Returns when the nodes that answer know all that was committed before.
    #[doc(hidden)]
    pub async fn until_known(&self, audience: Audience) {
        let parts = self.parts();
        match &parts.peers {
            Some(peers) => peers.until_known(audience, &parts.consensus, &parts.owners).await,
            None => parts.owners.follow_policies().await,
        }
    }
}
