//! The upstreams of the gateway, which operators register for the whole cluster.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::limits::{Committed, unexpected};
use super::{Admin, AdminError};
use crate::clock;
use crate::engine::accounting::ledger::{
    Command, CommandOutcome, RegisteredUpstream, RegisteredUpstreams, UpstreamName,
};
use crate::engine::model::grant::LogIndex;
use crate::events;
use crate::peers::{Audience, Relay};

/// How long a command waits until this node knows its result. All nodes learn of a change within a
/// few milliseconds, unless they are cut off.
const FOLLOW_TIMEOUT: Duration = Duration::from_secs(1);

impl Admin {
    /// Registers an upstream at all nodes. One that is registered already gets the new definition
    /// and keeps its credential key. Returns whether it was registered before.
    ///
    /// # Errors
    /// When there are too many upstreams, the cluster does not answer, or the node has stopped.
    #[doc(hidden)]
    pub async fn set_upstream(
        &self,
        name: UpstreamName,
        upstream: RegisteredUpstream,
    ) -> Result<bool, AdminError> {
        self.commit_upstream(Command::SetUpstream { name, upstream, only_if_new: false }).await
    }

    /// Registers an upstream, unless its name is taken.
    ///
    /// # Errors
    /// When the name is taken, and as for [`Admin::set_upstream`].
    #[doc(hidden)]
    pub async fn register_upstream(
        &self,
        name: UpstreamName,
        upstream: RegisteredUpstream,
    ) -> Result<(), AdminError> {
        let register = Command::SetUpstream { name, upstream, only_if_new: true };
        self.commit_upstream(register).await.map(|_| ())
    }

    async fn commit_upstream(&self, command: Command) -> Result<bool, AdminError> {
        #[expect(clippy::wildcard_enum_match_arm, reason = "other commands have these outcomes")]
        match self.commit_for(Audience::AllNodes, &command).await?.outcome {
            CommandOutcome::UpstreamSet { has_replaced, at } => {
                self.wait_for_upstreams(at).await;
                Ok(has_replaced)
            }
            CommandOutcome::TooManyUpstreams { max } => Err(AdminError::TooManyUpstreams { max }),
            CommandOutcome::UpstreamExists => Err(AdminError::UpstreamExists),
            other => Err(unexpected(&other)),
        }
    }

    /// Deletes an upstream. Returns whether it was registered.
    ///
    /// # Errors
    /// When the cluster does not answer, or the node has stopped.
    #[doc(hidden)]
    pub async fn delete_upstream(&self, name: UpstreamName) -> Result<bool, AdminError> {
        let command = Command::DeleteUpstream { name };
        let Committed { outcome, is_retry } = self.commit_for(Audience::AllNodes, &command).await?;
        #[expect(clippy::wildcard_enum_match_arm, reason = "other commands have these outcomes")]
        match outcome {
            CommandOutcome::UpstreamDeleted { was_set, at } => {
                self.wait_for_upstreams(at).await;
                // The first attempt may have deleted it, and its answer was lost.
                Ok(was_set || is_retry)
            }
            other => Err(unexpected(&other)),
        }
    }

    /// The registered upstreams, as this node knows them, and their changes. All nodes know them,
    /// also those without a log.
    #[doc(hidden)]
    pub fn upstreams(&self) -> watch::Receiver<Arc<RegisteredUpstreams>> {
        self.upstreams.clone()
    }

    /// Sends requests of the gateway to the nodes that own their connections.
    #[doc(hidden)]
    pub fn relay(&self) -> Relay {
        self.relay.clone()
    }

    /// Waits until this node knows a change, so that the operator's next request here sees it. The
    /// change is committed in any case.
    pub(super) async fn wait_for_upstreams(&self, at: LogIndex) {
        let mut upstreams = self.upstreams();
        let known = upstreams.wait_for(|upstreams| upstreams.changed_at() >= at);
        if clock::timeout(FOLLOW_TIMEOUT, known).await.is_err() {
            events::debug!("this node does not know the newest upstreams yet");
        }
    }
}
