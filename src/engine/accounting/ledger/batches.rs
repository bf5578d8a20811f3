//! Batches of proposals: checks their sender and number, and applies each proposal to its account.

use super::account::Rules;
use super::steps::BatchProgress;
use super::waits::Waits;
use super::{
    Action, Adjustment, AdjustmentOutcome, Batch, CommandOutcome, Ledger, Level, Proposal, Verdict,
};
use crate::base::fault::Fault;
use crate::model::grant::Incarnation;
use crate::model::scope::MAX_SCOPES;

impl Ledger {
    /// Applies a batch. If the batch was applied before, returns its verdicts again. Returns `None`
    /// if proposals are left for the next step.
    pub(super) fn apply_batch(
        &mut self,
        batch: &Batch,
        progress: &mut BatchProgress<'_>,
    ) -> Option<CommandOutcome> {
        let Some(member) = self.members.get(&batch.owner.node) else {
            return Some(self.answer_departed(batch));
        };
        if member.incarnation != batch.owner && !Fault::IncarnationIgnored.is_planted() {
            return Some(CommandOutcome::Superseded);
        }
        if let Some(answer) = member.repeat_answer(batch) {
            if !Fault::NoDeduplication.is_planted() {
                return Some(answer);
            }
        } else if batch.number.0.get() < member.last_number() {
            return Some(CommandOutcome::Superseded);
        } else if batch.unanswered > 0 && batch.number.0.get() - 1 > member.last_number() {
            return Some(CommandOutcome::Outdated { epoch: self.epoch });
        }
        let verdicts = self.apply_proposals(batch, progress)?;
        if let Some(member) = self.members.get_mut(&batch.owner.node) {
            member.record_answer(batch, verdicts.clone());
        }
        Some(CommandOutcome::Verdicts(verdicts))
    }

    /// Whether the proposal at `position` renews a hold that has already ended in another account
    /// of the same call, through a reset or a shorter lease. The renewals of one hold are adjacent
    /// in their batch.
    ///
    /// The other concurrency slots of such a hold are not freed, because the call may still be
    /// running.
    pub(super) fn renews_lost_hold(&self, proposals: &[Proposal], position: usize) -> bool {
        let Some(own @ &Proposal { action: Action::Adjust(Adjustment::Renew(id)), .. }) =
            proposals.get(position)
        else {
            return false;
        };
        let is_held = |key| {
            self.accounts.get(key).is_some_and(|account| account.limiter.has_hold(self.now, id))
        };
        let neighbours = proposals
            .iter()
            .take(position + 1 + MAX_SCOPES)
            .skip(position.saturating_sub(MAX_SCOPES));
        let mut others =
            neighbours.filter(|other| other.action == own.action && other.key != own.key);
        self.level >= Level::of_atomic_renewals()
            && others.any(|other| !is_held(&other.key) && own.is_applied_with(other))
    }

    pub(super) fn apply_proposal(
        &mut self,
        owner: Incarnation,
        proposal: &Proposal,
        renews_lost_hold: bool,
    ) -> Verdict {
        let owns = self.ring.owner(&proposal.key).is_some_and(|shard| shard.node == owner.node);
        if proposal.epoch != self.epoch && !Fault::EpochIgnored.is_planted() || !owns {
            return Verdict::Moved { epoch: self.epoch };
        }
        let stamp = self.now;
        if renews_lost_hold {
            return Verdict::Adjusted { stamp, adjusted: AdjustmentOutcome::Unknown };
        }
        if let Action::Adjust(adjustment) = &proposal.action {
            self.note_adjustment(&proposal.key, adjustment);
        }
        let account = self.accounts.get_or_default(&proposal.key);
        account.follow_level(self.level);
        self.heap_bytes -= account.heap_bytes();
        let verdict = match &proposal.action {
            Action::Slots { returns, starts, demand, reports } => {
                account.report(owner, returns, starts, reports, stamp);
                demand.as_ref().map_or(Verdict::Done { stamp }, |demand| {
                    let waits = Waits::new(&mut self.cold_start, &mut self.saves, self.level);
                    let rules = &mut Rules::of(&proposal.key, &self.policies, waits);
                    account.charge(owner, demand, rules, stamp)
                })
            }
            Action::Adjust(adjustment) => {
                if let Some(calendar) = self.policies.calendar() {
                    account.limiter.follow(calendar);
                }
                let adjusted = account.adjust(adjustment, stamp);
                if let AdjustmentOutcome::Reconciled { overage, .. } = adjusted {
                    account.count_unsaved(&self.saves, stamp, overage);
                }
                Verdict::Adjusted { stamp, adjusted }
            }
            Action::Lease(round) => {
                let policy = self.policies.effective_limits(&proposal.key);
                let waits = &mut Waits::new(&mut self.cold_start, &mut self.saves, self.level);
                account.lease(round, policy.map(|(_, limits)| limits), stamp, waits)
            }
            Action::Scoped(slots) => {
                self.heap_bytes += account.heap_bytes();
                return Verdict::Scoped(Box::new(self.apply_scoped(owner, &proposal.key, slots)));
            }
        };
        if let Verdict::Charged { cost, .. } = verdict {
            self.limit_violations += u64::from(account.limiter.is_violated_by(cost));
        }
        account.list(&proposal.key, stamp, &mut self.expiries);
        self.heap_bytes += account.heap_bytes();
        verdict
    }
}
