//! The members of the ring: the runs of nodes that own connections.

use std::collections::BTreeMap;

use super::account::Account;
use super::{Batch, BatchNumber, CommandOutcome, Ledger, Level, Verdict};
use crate::fault::Fault;
use crate::grant::{Epoch, Incarnation, LogIndex, NodeId, ShardCount};
use crate::membership::REPLICAS;
use crate::ring::Ring;

/// A run of a node that owns keys.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Member {
    pub(super) incarnation: Incarnation,
    pub(super) shards: ShardCount,
    /// The last batch and its verdicts. If they are lost on the way, the batch is sent again.
    pub(super) answered: Option<(BatchNumber, Vec<Verdict>)>,
}

impl Ledger {
    pub(super) fn join(
        &mut self,
        index: LogIndex,
        incarnation: Incarnation,
        shards: ShardCount,
        seen: Epoch,
    ) -> CommandOutcome {
        let is_member = self
            .members
            .get(&incarnation.node)
            .is_some_and(|member| member.incarnation == incarnation);
        if !is_member {
            // A delayed join may come from a run that a later one has replaced.
            if seen != self.epoch {
                return CommandOutcome::Outdated { epoch: self.epoch };
            }
            self.departed.retain(|member| member.incarnation.node != incarnation.node);
            if let Some(former) = self
                .members
                .insert(incarnation.node, Member { incarnation, shards, answered: None })
            {
                self.on_run_ended(former.incarnation);
            }
            self.epoch = Epoch(index);
            self.ring = build_ring(self.epoch, &self.members);
        }
        CommandOutcome::Joined { epoch: self.epoch }
    }

    pub(super) fn mark_down(
        &mut self,
        index: LogIndex,
        incarnation: Incarnation,
    ) -> CommandOutcome {
        if self
            .members
            .get(&incarnation.node)
            .is_some_and(|member| member.incarnation == incarnation)
        {
            if let Some(member) = self.members.remove(&incarnation.node) {
                self.keep_answer(member);
            }
            self.on_run_ended(incarnation);
            self.epoch = Epoch(index);
            self.ring = build_ring(self.epoch, &self.members);
        }
        CommandOutcome::MarkedDown { epoch: self.epoch }
    }

    /// Keeps the last verdicts of a member that is marked down. If they were lost on the way, only
    /// that member can tell that no call has their concurrency slots, and free them.
    fn keep_answer(&mut self, member: Member) {
        let mut verdicts = member.answered.iter().flat_map(|(_, verdicts)| verdicts);
        if self.level >= Level::of_departed_answers() && verdicts.any(Verdict::has_charged) {
            self.departed.push(member);
            self.departed.drain(..self.departed.len().saturating_sub(REPLICAS));
        }
    }

    /// Answers the batch of a node that is not a member. Changes nothing.
    pub(super) fn answer_departed(&self, batch: &Batch) -> CommandOutcome {
        let member = self.departed.iter().find(|member| member.incarnation == batch.owner);
        match member.and_then(|member| member.answered.as_ref()) {
            Some((number, verdicts)) if *number == batch.number => {
                CommandOutcome::Verdicts(verdicts.clone())
            }
            _ => CommandOutcome::NotMember,
        }
    }

    /// Handles the end of a run. Its charges stay until they leave their windows, because their
    /// calls may have started.
    fn on_run_ended(&mut self, ended: Incarnation) {
        if Fault::FailedOwnerRefunded.is_planted() {
            let is_charger =
                |account: &Account| account.charger.is_some_and(|charger| charger.owner == ended);
            let charged = self
                .accounts
                .iter()
                .filter(|(_, account)| is_charger(account))
                .map(|(key, _)| key.clone());
            for key in charged.collect::<Vec<_>>() {
                self.remove_account(&key);
            }
        }
    }

    /// The current run of a node; `None` if the node is not a member.
    #[must_use]
    pub fn incarnation(&self, node: NodeId) -> Option<Incarnation> {
        self.members.get(&node).map(|member| member.incarnation)
    }

    /// The runs that own keys, by node.
    pub fn members(&self) -> impl Iterator<Item = Incarnation> + '_ {
        self.members.values().map(|member| member.incarnation)
    }
}

pub(super) fn build_ring(epoch: Epoch, members: &BTreeMap<NodeId, Member>) -> Ring {
    Ring::new(epoch, members.iter().map(|(&node, member)| (node, member.shards)).collect())
}
