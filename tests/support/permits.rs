//! What callers and operators do to a real owner, besides acquires.

use std::time::Duration;

use turnstile_engine::accounting::ledger::{
    Action, Adjustment, Command, PermitId, Proposal, Reconcile, Release, Verdict,
};
use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::Grant;
use turnstile_engine::model::hold::HoldId;
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::reading::{Reading, ReadingOutcome, Report};
use turnstile_engine::model::scope::Scoping;
use turnstile_engine::scheduling::shard::StartedCall;
use turnstile_engine::scheduling::throttle::Acquire;

use super::owner::{Caller, Owner};

fn permit_of(grant: &Grant) -> PermitId {
    PermitId { owner_generation: grant.owner_generation, grant_number: grant.grant_number }
}

impl Owner {
    pub(crate) const fn ledger_now(&self) -> LedgerTime {
        LedgerTime::from_nanos(self.now.as_nanos())
    }

    /// Commits a command of an operator.
    pub(crate) fn operate(&mut self, command: Command) {
        self.apply(command);
        self.shard.policies_changed(self.now, &self.replica);
        self.perform_effects();
    }

    /// Commits adjustments of the connection and its scopes.
    pub(crate) fn adjust(&mut self, all: Vec<(ConnectionKey, Adjustment)>) {
        let epoch = self.replica.ledger.ring().epoch();
        let proposals = all.iter().map(|(key, adjustment)| Proposal {
            epoch,
            key: key.clone(),
            action: Action::Adjust(*adjustment),
        });
        let verdicts = self.commit_together(proposals.collect());
        let mut outcomes = Vec::new();
        for ((key, adjustment), verdict) in all.into_iter().zip(verdicts) {
            let Verdict::Adjusted { stamp, adjusted } = verdict else {
                panic!("{adjustment:?} was not applied");
            };
            outcomes.push((key, stamp, adjusted));
        }
        self.shard.adjusted_together(self.now, &outcomes, &self.replica);
        self.perform_effects();
    }

    /// Reports that the call of a grant has started and returned immediately.
    pub(crate) fn start(&mut self, &Grant { charge, grant_number, .. }: &Grant) {
        let key = self.key.clone();
        let age = Duration::ZERO;
        let duration = Some(Duration::ZERO);
        self.shard.started(self.now, &[StartedCall { key, charge, grant_number, age, duration }]);
        self.perform_effects();
    }

    /// Returns a slot through the shard that has granted it.
    pub(crate) fn return_unused(&mut self, acquire: &Acquire<Caller>, grant: &Grant) {
        let scoping = acquire.terms.scoping.as_ref();
        self.shard.give_back(self.now, &self.key, acquire.request, grant, scoping, &self.replica);
        self.perform_effects();
    }

    /// Returns a slot and its places by their permit.
    pub(crate) fn give_back(&mut self, acquire: &Acquire<Caller>, grant: &Grant) {
        let permit = permit_of(grant);
        let request = acquire.request;
        let charge = grant.charge;
        let release = |cost| Adjustment::Release(Release { permit, request, charge, cost });
        let mut all = self.in_all_accounts(acquire, release);
        all.extend(self.in_places(acquire, grant, Adjustment::EndHold));
        self.adjust(all);
    }

    pub(crate) fn reconcile(&mut self, acquire: &Acquire<Caller>, grant: &Grant, tokens: u64) {
        let permit = permit_of(grant);
        let charge = grant.charge;
        let actual = Cost::ONE.with_tokens(tokens);
        let reconcile =
            |estimate| Adjustment::Reconcile(Reconcile { permit, charge, estimate, actual });
        self.adjust(self.in_all_accounts(acquire, reconcile));
    }

    /// Reports the response to a call.
    pub(crate) fn observe(
        &mut self,
        call: (&Acquire<Caller>, &Grant),
        readings: Vec<Reading>,
        max_pause: Duration,
    ) -> ReadingOutcome {
        self.observe_status(call, 200, readings, max_pause)
    }

    pub(crate) fn observe_status(
        &mut self,
        (acquire, grant): (&Acquire<Caller>, &Grant),
        status: u16,
        readings: Vec<Reading>,
        max_pause: Duration,
    ) -> ReadingOutcome {
        let permit = permit_of(grant);
        let scoping = acquire.terms.scoping.clone();
        let report = Report { permit, scoping, readings, is_refusal: status == 429, max_pause };
        let outcome = self.shard.observe(self.now, &self.key, &report);
        self.perform_effects();
        outcome
    }

    pub(crate) fn adjust_hold(
        &mut self,
        acquire: &Acquire<Caller>,
        grant: &Grant,
        how: fn(HoldId) -> Adjustment,
    ) {
        self.adjust(self.in_places(acquire, grant, how));
    }

    fn in_all_accounts(
        &self,
        Acquire { terms, .. }: &Acquire<Caller>,
        adjustment: impl Fn(Cost) -> Adjustment,
    ) -> Vec<(ConnectionKey, Adjustment)> {
        let scopes = Scoping::scopes_of(terms.scoping.as_ref()).iter();
        let costs = [terms.cost].into_iter().chain(scopes.map(|scope| scope.cost_of(terms.cost)));
        self.key.accounts(terms.scoping.as_ref()).zip(costs.map(adjustment)).collect()
    }

    fn in_places(
        &self,
        acquire: &Acquire<Caller>,
        grant: &Grant,
        adjustment: fn(HoldId) -> Adjustment,
    ) -> Vec<(ConnectionKey, Adjustment)> {
        let holds = grant.holds(&self.key, acquire.terms.scoping.as_ref());
        holds.map(|(key, id)| (key, adjustment(id))).collect()
    }
}
