//! Fits random commands to the log.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{
    Action, Adjustment, Batch, BatchNumber, ChargeStart, Command, CommandOutcome, CredentialKey,
    PermitId, Proposal, Reconcile, RegisteredUpstream, Release, ScopeSlots, ScopedSlots,
    SlotReturn, UpstreamDefinition, UpstreamName, Verdict,
};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{
    Charge, Epoch, GrantNumber, Incarnation, LogIndex, OwnerGeneration, RequestId,
};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::pattern::LimitPattern;
use turnstile_engine::model::scope::{Scope, ScopeName};

use super::at;
use super::drafts::{Draft, DraftAction, DraftEpoch, DraftPattern, DraftReturn, Number};
use crate::limits::ledger_oracle::ms;
use crate::limits::scoped_oracle::parts;

/// Turns drafts into commands that fit the log, and remembers what later drafts refer to.
#[derive(Default)]
pub(super) struct Writer {
    numbers: BTreeMap<Incarnation, u64>,
    batches: Vec<Batch>,
    answered: BTreeSet<(Incarnation, BatchNumber)>,
    /// The charges with their connections, oldest first.
    charges: Vec<(ConnectionKey, Charge)>,
}

impl Writer {
    pub(super) fn write(&mut self, draft: Draft, current: Epoch) -> Command {
        match draft {
            Draft::Tick => Command::Tick,
            Draft::Join(incarnation, shards, is_current) => {
                let seen = if is_current { current } else { Epoch(LogIndex(0)) };
                Command::Join { incarnation, shards, seen }
            }
            Draft::MarkDown(incarnation) => Command::MarkDown { incarnation },
            Draft::SetPolicy(pattern, limits) => {
                Command::SetLimits { pattern: limit_pattern(pattern), limits, is_partial: false }
            }
            Draft::DeleteLimits(pattern) => {
                Command::DeleteLimits { pattern: limit_pattern(pattern) }
            }
            Draft::SetUpstream(name, definition, key) => {
                let definition: Arc<[u8]> = Arc::from([definition]);
                let definition = UpstreamDefinition::try_from(definition).unwrap();
                let credential_key = CredentialKey::new([key; 32]);
                let upstream = RegisteredUpstream { definition, credential_key };
                // Any of the drawn values will do.
                let only_if_new = key % 2 == 0;
                Command::SetUpstream { name: upstream_name(name), upstream, only_if_new }
            }
            Draft::DeleteUpstream(name) => Command::DeleteUpstream { name: upstream_name(name) },
            Draft::SetLimits(..) => unreachable!("`drafts` replaces it by `SetPolicy`"),
            Draft::Hold(millis) => Command::ColdStartWait { at_most: ms(millis) },
            Draft::Propose { owner, number, proposals } => {
                let number = match number {
                    Number::Next => {
                        let last = self.numbers.entry(owner).or_default();
                        *last += 1;
                        *last
                    }
                    Number::Reused(number) => number,
                    Number::Repeated(back) => match self.batches.iter().rev().nth(back) {
                        Some(batch) => return Command::Propose(batch.clone()),
                        None => return Command::Tick,
                    },
                };
                let number = BatchNumber(NonZeroU64::new(number).unwrap());
                let proposals = proposals
                    .into_iter()
                    .map(|proposal| self.proposal(proposal, current))
                    .collect();
                let batch = Batch { owner, number, proposals, unanswered: 0 };
                self.batches.push(batch.clone());
                Command::Propose(batch)
            }
        }
    }

    fn proposal(
        &self,
        (epoch, key, action): (DraftEpoch, u8, DraftAction),
        current: Epoch,
    ) -> Proposal {
        let epoch = match epoch {
            DraftEpoch::Current => current,
            DraftEpoch::Wrong(index) => Epoch(LogIndex(index)),
        };
        let mut key = account_key(key);
        let action = match action {
            DraftAction::Penalize(millis) => Action::Adjust(Adjustment::Penalize(ms(millis))),
            DraftAction::Pause => Action::Adjust(Adjustment::Pause),
            DraftAction::Reset => Action::Adjust(Adjustment::Reset(())),
            DraftAction::Resume => Action::Adjust(Adjustment::Resume),
            DraftAction::Release { of, permit, cost } => {
                let (charge, permit) = self.permit(&key, of, permit);
                let request = RequestId::new(u128::from(permit.grant_number.get()));
                Action::Adjust(Adjustment::Release(Release { permit, request, charge, cost }))
            }
            DraftAction::Reconcile { of, permit, estimate, actual } => {
                let (charge, permit) = self.permit(&key, of, permit);
                Action::Adjust(Adjustment::Reconcile(Reconcile {
                    permit,
                    charge,
                    estimate,
                    actual,
                }))
            }
            DraftAction::Slots { returns, starts, demand } => {
                let (returns, starts) = self.reports(&key, (returns, starts));
                Action::Slots { returns, starts, demand, reports: Vec::new() }
            }
            DraftAction::Scoped { mut reports, demand, limits, calls } => {
                key = key.without_scope();
                let (returns, starts) = self.reports(&key, reports.remove(0));
                let scope = |(number, (reports, limits)): (usize, _)| {
                    let stated = Scope::of(scope_name(number), limits, None);
                    let name = stated.name().clone();
                    let limits = stated.limits().clone();
                    let (returns, starts) = self.reports(&key.with_scope(&name), reports);
                    ScopeSlots {
                        name,
                        returns,
                        starts,
                        demand: Some((limits, demand.class)),
                        budgets: Vec::new(),
                        reports: Vec::new(),
                    }
                };
                let scopes = reports.into_iter().zip(limits).enumerate().map(scope).collect();
                let demand = Some(demand);
                Action::Scoped(Box::new(ScopedSlots {
                    returns,
                    starts,
                    demand,
                    scopes,
                    calls,
                    budgets: Vec::new(),
                    reports: Vec::new(),
                }))
            }
        };
        Proposal { epoch, key, action }
    }

    fn reports(
        &self,
        key: &ConnectionKey,
        (returns, starts): (Vec<DraftReturn>, Vec<(usize, u64)>),
    ) -> (Vec<SlotReturn>, Vec<ChargeStart>) {
        let start = |(back, age)| {
            self.charge(key, back).map(|charge| ChargeStart {
                charge,
                age: ms(age),
                returned: None,
                delayed: None,
            })
        };
        let returns = returns.into_iter().filter_map(|returned| self.returned(key, returned));
        (returns.collect(), starts.into_iter().filter_map(start).collect())
    }

    /// A charge of this connection, counted back from the last one.
    fn charge(&self, key: &ConnectionKey, back: usize) -> Option<Charge> {
        self.charges.iter().rev().filter(|(of, _)| of == key).nth(back).map(|(_, charge)| *charge)
    }

    /// A charge and a permit of it. If there is no such charge, a made-up one.
    fn permit(&self, key: &ConnectionKey, of: usize, number: u64) -> (Charge, PermitId) {
        let charge = self.charge(key, of);
        let charge =
            charge.unwrap_or(Charge { stamp: at(1) + Duration::from_micros(500), delivery: ms(0) });
        let number = charge.stamp.as_nanos() * 8 + number;
        (
            charge,
            PermitId {
                owner_generation: OwnerGeneration::new(1),
                grant_number: GrantNumber::from_wire(number),
            },
        )
    }

    fn returned(&self, key: &ConnectionKey, returned: DraftReturn) -> Option<SlotReturn> {
        match returned {
            DraftReturn::MadeUp(made_up) => Some(made_up),
            DraftReturn::Of(back, cost) => {
                self.charge(key, back).map(|charge| SlotReturn::new(charge, cost))
            }
        }
    }

    pub(super) fn note(&mut self, command: &Command, outcome: &CommandOutcome) {
        if let (Command::Propose(batch), CommandOutcome::Verdicts(verdicts)) = (command, outcome)
            // An answer from memory may belong to another batch with the same number.
            && self.answered.insert((batch.owner, batch.number))
        {
            for (proposal, verdict) in batch.proposals.iter().zip(verdicts) {
                if let (
                    Action::Slots { demand: Some(demand), .. },
                    &Verdict::Charged { stamp, .. },
                ) = (&proposal.action, verdict)
                {
                    let charge = Charge { stamp, delivery: demand.delivery };
                    self.charges.push((proposal.key.clone(), charge));
                }
                if let (Action::Scoped(slots), Verdict::Scoped(verdict)) =
                    (&proposal.action, verdict)
                {
                    let delivery = slots.demand.as_ref().unwrap().delivery;
                    let charge = Charge { stamp: verdict.stamp, delivery };
                    let charged = parts(&proposal.key, slots, verdict)
                        .filter(|part| part.charged.cost != Cost::ZERO);
                    self.charges.extend(charged.map(|part| (part.key, charge)));
                }
            }
        }
    }
}

fn upstream_name(number: u8) -> UpstreamName {
    UpstreamName::new(&number.to_string()).unwrap()
}

fn limit_pattern(pattern: DraftPattern) -> LimitPattern {
    let Some(key) = pattern.map(account_key) else {
        return LimitPattern::new("platform", "*").unwrap();
    };
    let whole = LimitPattern::new("platform", key.connection()).unwrap();
    key.scope()
        .map_or_else(|| whole.clone(), |name| whole.with_scope(&ScopeName::new(name).unwrap()))
}

fn account_key(account: u8) -> ConnectionKey {
    let connection = |number: u8| ConnectionKey::new("platform", &number.to_string()).unwrap();
    match account.checked_sub(2) {
        None => connection(account),
        Some(scope) => connection(0).with_scope(&scope_name(scope.into())),
    }
}

fn scope_name(number: usize) -> ScopeName {
    ScopeName::new(&number.to_string()).unwrap()
}
