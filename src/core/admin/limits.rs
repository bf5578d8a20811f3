//! Policies: limits that operators set for the whole cluster. Any node can change them.

use super::connections::NoAnswer;
use super::{Admin, AdminError};
use crate::clock;
use crate::consensus::committer::CommitError;
use crate::engine::accounting::ledger::{Command, CommandOutcome, ListedPolicy, Reach};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::policy::Policy;
use crate::engine::model::rate::Limits;
use crate::engine::model::warnings;
use crate::events;
use crate::owner::{AdminQuery, AdminReply};
use crate::peers::Audience;
use crate::spelling::printable;
use crate::stop_reason::StopReason;

use super::{CLUSTER_TIMEOUT, RETRY_DELAY};

/// The result of an operator's command.
pub(super) struct Committed {
    pub outcome: CommandOutcome,
    /// Whether the command was submitted more than once.
    pub is_retry: bool,
}

impl Admin {
    /// Sets limits for all connections or scopes that match `pattern`. Each limit replaces only the
    /// limits of the same kind and window: those of the callers, whose headroom it keeps unless it
    /// has its own, and those that the pattern had. Waiting requests keep their positions, and
    /// earlier grants still count. Returns whether the pattern had limits before.
    ///
    /// # Errors
    /// When there are too many patterns or limits, a node of release 0.5.0 may still run, the
    /// cluster does not answer, or the node has stopped.
    pub async fn set_limits(
        &self,
        pattern: LimitPattern,
        limits: Limits,
    ) -> Result<bool, AdminError> {
        self.set_policy(pattern, Policy::partial(limits)).await
    }

    /// As [`Admin::set_limits`], but replaces all limits of the callers and of the pattern.
    ///
    /// # Errors
    /// When there are too many patterns, the cluster does not answer, or the node has stopped.
    pub async fn replace_all_limits(
        &self,
        pattern: LimitPattern,
        limits: Limits,
    ) -> Result<bool, AdminError> {
        self.set_policy(pattern, Policy::replacing_all(limits)).await
    }

    #[doc(hidden)]
    pub async fn set_policy(
        &self,
        pattern: LimitPattern,
        Policy { limits, is_partial }: Policy,
    ) -> Result<bool, AdminError> {
        for warning in warnings::of_policy(&pattern, &limits) {
            events::warn!(warning = printable(&warning), "a policy may not do what was meant");
        }
        let command = Command::SetLimits { pattern, limits, is_partial };
        #[expect(clippy::wildcard_enum_match_arm, reason = "other commands have these outcomes")]
        match self.commit_for(Audience::Replicas, &command).await?.outcome {
            CommandOutcome::LimitsSet { has_replaced } => Ok(has_replaced),
            CommandOutcome::TooManyPolicies { max } => Err(AdminError::TooManyPatterns { max }),
            CommandOutcome::ConflictingLimits(()) => Err(AdminError::ConflictingLimits),
            other => Err(unexpected(&other)),
        }
    }

    /// What the policy of a pattern reaches. `None` if no replica tells it.
    #[doc(hidden)]
    pub async fn reach(&self, pattern: LimitPattern) -> Option<Reach> {
        let reply = self.query_replica(AdminQuery::Reach(Some(pattern))).await;
        if let Ok(AdminReply::Reach(reach)) = reply { reach } else { None }
    }

    /// Deletes the limits of exactly this pattern. The limits that apply next replace them
    /// immediately. Returns whether there were any.
    ///
    /// # Errors
    /// When the cluster does not answer, or the node has stopped.
    pub async fn delete_limits(&self, pattern: LimitPattern) -> Result<bool, AdminError> {
        let command = Command::DeleteLimits { pattern };
        let Committed { outcome, is_retry } = self.commit_for(Audience::Replicas, &command).await?;
        #[expect(clippy::wildcard_enum_match_arm, reason = "other commands have these outcomes")]
        match outcome {
            // The first attempt may have deleted them, and its answer was lost.
            CommandOutcome::LimitsDeleted { were_set } => Ok(were_set || is_retry),
            other => Err(unexpected(&other)),
        }
    }

    /// Returns the policy that applies to a connection or a scope, with its pattern. `None` if the
    /// callers' own limits apply.
    ///
    /// # Errors
    /// When this node has no log and no replica answers.
    pub async fn limits(
        &self,
        key: &ConnectionKey,
    ) -> Result<Option<(LimitPattern, Limits)>, AdminError> {
        Ok(self.policy(key).await?.map(|(pattern, policy)| (pattern, policy.limits)))
    }

    /// As [`Admin::limits`], with the whole policy.
    #[doc(hidden)]
    pub async fn policy(
        &self,
        key: &ConnectionKey,
    ) -> Result<Option<(LimitPattern, Policy)>, AdminError> {
        Ok(self.policies(AdminQuery::EffectiveLimits(key.clone())).await?.pop())
    }

    /// Lists the limits that operators have set, ordered by pattern, `at_most` at a time.
    /// `platform` selects one platform. `after` is the last pattern of the previous page.
    ///
    /// # Errors
    /// When this node has no log and no replica answers.
    pub async fn list_limits(
        &self,
        platform: Option<&str>,
        after: Option<LimitPattern>,
        at_most: usize,
    ) -> Result<Vec<(LimitPattern, Limits)>, AdminError> {
        let policies = self.list_policies(platform, after, at_most).await?;
        Ok(policies.into_iter().map(|(pattern, policy)| (pattern, policy.limits)).collect())
    }

    /// As [`Admin::list_limits`], with the whole policies.
    #[doc(hidden)]
    pub async fn list_policies(
        &self,
        platform: Option<&str>,
        after: Option<LimitPattern>,
        at_most: usize,
    ) -> Result<Vec<(LimitPattern, Policy)>, AdminError> {
        self.policies(AdminQuery::Policies(platform.map(str::to_owned), after, at_most)).await
    }

    async fn policies(&self, query: AdminQuery) -> Result<Vec<(LimitPattern, Policy)>, AdminError> {
        match self.query_replica(query).await {
            Ok(AdminReply::Policies(policies)) => Ok(policies
                .into_iter()
                .map(|ListedPolicy(pattern, policy)| (pattern, policy))
                .collect()),
            Ok(_) => Ok(Vec::new()),
            Err(NoAnswer) => Err(AdminError::NoQuorum { waited: CLUSTER_TIMEOUT }),
        }
    }

    /// Commits a command, and submits the command again until a leader answers.
    pub(super) async fn commit(&self, command: &Command) -> Result<Committed, AdminError> {
        let committed = async {
            let mut is_retry = false;
            loop {
                match self.parts().submitter.submit(command).await {
                    Ok(outcome) => return Ok(Committed { outcome, is_retry }),
                    // Consensus also ends when the node changes its cluster.
                    Err(CommitError::Stopped { .. }) => {
                        if let Some(reason) = self.stopped.borrow().clone() {
                            return Err(AdminError::Stopped { reason });
                        }
                        clock::sleep(RETRY_DELAY).await;
                    }
                    Err(CommitError::UpgradeNeeded(needed)) => return Err(needed.into()),
                    Err(CommitError::NotLeader { .. }) => clock::sleep(RETRY_DELAY).await,
                }
                is_retry = true;
            }
        };
        clock::timeout(CLUSTER_TIMEOUT, committed)
            .await
            .unwrap_or(Err(AdminError::NoQuorum { waited: CLUSTER_TIMEOUT }))
    }
}

/// The error for an answer that does not belong to the command. It would be a bug.
pub(super) fn unexpected(answer: &CommandOutcome) -> AdminError {
    let message = format!("the ledger returned an unexpected answer: {answer:?}");
    AdminError::Stopped { reason: StopReason::internal(message) }
}
