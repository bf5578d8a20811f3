//! Tests of scopes whose outcome depends on what is in flight or in memory.

use super::*;
use crate::accounting::ledger::{Charged, ScopedSlots, ScopedVerdict};
use crate::model::rate::Niceness;
use crate::model::scope::{Scope, ScopeName};
use crate::scheduling::throttle::Patience;

/// A shard with one connection of 1,000 per second, whose scopes allow 2 per second.
struct Owner {
    shard: Shard<Waiting>,
    view: Applied,
    key: ConnectionKey,
    stamps: u64,
    in_flight: Option<ScopedSlots>,
    granted: Vec<u128>,
    refused: Vec<Refusal>,
}

fn request(id: u128, scope: &str) -> Acquire<Waiting> {
    let per_second = |count| RateLimit::new(count, Duration::from_secs(1)).unwrap();
    let scoping = Scoping::new(vec![Scope::new(scope, [per_second(2)]).unwrap()], None).unwrap();
    let request = RequestId::new(id);
    let limits = per_second(1000).into();
    Acquire {
        request,
        ..acquire(Cost::ONE).with(|terms| {
            terms.limits = limits;
            terms.scoping = scoping;
        })
    }
}

impl Owner {
    fn new() -> Self {
        let view = Applied::new(Limiter::default(), at(0));
        let throttle_config = ThrottleConfig { max_waiters: 1000, strict_limits: false };
        let shard = Shard::new(ShardConfig { throttle_config, ..config(0) }, &view);
        let key = ConnectionKey::new("test", "app").unwrap();
        Self {
            shard,
            view,
            key,
            stamps: Default::default(),
            in_flight: Default::default(),
            granted: Default::default(),
            refused: Default::default(),
        }
    }

    fn acquire(&mut self, acquire: Acquire<Waiting>) {
        self.shard.acquire(Timestamp::ZERO, &self.key, acquire, &self.view);
        self.take_effects();
    }

    fn adjust(&mut self, scope: &str, outcome: AdjustmentOutcome) {
        let key = self.key.with_scope(&ScopeName::new(scope).unwrap());
        self.shard.adjusted(Timestamp::ZERO, key, at(1), outcome, &self.view);
        self.take_effects();
    }

    /// Charges all calls of the proposal in flight.
    fn commit(&mut self) {
        self.commit_between(Timestamp::ZERO, Timestamp::ZERO);
    }

    fn commit_between(&mut self, proposed_at: Timestamp, now: Timestamp) {
        let ScopedSlots { scopes, calls, .. } = self.in_flight.take().unwrap();
        let charged = |calls: usize| Charged { cost: Cost::of(calls as u64), ..Charged::default() };
        let calls_of = |scope| calls.iter().filter(|call| call.scopes[0].0 == scope).count();
        self.stamps += 1;
        let verdict = Verdict::Scoped(Box::new(ScopedVerdict {
            awaits_save: false,
            stamp: LedgerTime::from_nanos(self.stamps),
            connection: charged(calls.len()),
            scopes: (0..scopes.len()).map(calls_of).map(charged).collect(),
        }));
        let key = self.key.clone();
        self.shard.on_verdicts(now, vec![ProposalResult { key, verdict, proposed_at }]);
        self.take_effects();
    }

    fn commit_all(&mut self) {
        while self.in_flight.is_some() {
            self.commit();
        }
    }

    fn take_effects(&mut self) {
        for effect in self.shard.take_effects() {
            if let Effect::Propose(Proposal { action: Action::Scoped(slots), .. }) = effect {
                self.in_flight = Some(*slots);
            } else if let Effect::Grant { request, .. } = effect {
                self.granted.push(request.get());
            } else if let Effect::Refuse { refusal, .. } = effect {
                self.refused.push(refusal);
            } else {
                panic!("{effect:?}");
            }
        }
    }
}

#[test]
fn tries_for_more_scopes_than_one_proposal_has_are_all_granted() {
    let mut owner = Owner::new();
    for id in 0..600 {
        owner.acquire(Acquire { patience: Patience::Never, ..request(id, &id.to_string()) });
    }
    owner.commit_all();
    assert_eq!((owner.granted, owner.refused), ((0..600).collect(), Vec::new()));
}

#[test]
fn an_urgent_request_whose_scope_was_not_charged_keeps_its_capacity_and_holds_up_no_other() {
    for (count, granted) in [(4, &[1, 2, 3, 5][..]), (5, &[1, 2, 3, 4, 5])] {
        let mut owner = Owner::new();
        let limits = RateLimit::new(count, Duration::from_secs(1)).unwrap().into();
        let request =
            |id: u128| request(id, &id.to_string()).with(|terms| terms.limits.clone_from(&limits));
        for id in 1..=4 {
            owner.acquire(request(id));
        }
        owner.commit();
        owner.acquire(request(5).with(|terms| terms.niceness = Niceness::URGENT));
        owner.commit_all();
        assert_eq!(owner.granted, granted);
    }
}

#[test]
fn a_call_that_has_paused_its_scope_returns_before_the_others() {
    let mut owner = Owner::new();
    owner.adjust("a", AdjustmentOutcome::Paused { until: at(60_000) });
    owner.acquire(request(2, "b"));
    owner.commit_all();
    assert_eq!(owner.granted, [2]);
    let later = Timestamp::ZERO + MAX_RETURN_DELAY;
    owner.shard.acquire(later, &owner.key, request(1, "a"), &owner.view);
    let refused = Acquire { waited: Duration::from_secs(2), ..request(3, "a") };
    owner.shard.acquire(later, &owner.key, refused, &owner.view);
    let position = |id| {
        let explained = owner.shard.explain(later, &owner.key, RequestId::new(id)).unwrap();
        (explained.explanation.position, explained.scope.unwrap().to_string())
    };
    assert_eq!([position(3), position(1)], [(1, "a".to_owned()), (2, "a".to_owned())]);
}

#[test]
fn the_deferred_requests_of_a_scope_are_spread_and_delay_no_other_scope() {
    let mut owner = Owner::new();
    let deferrable =
        |id, scope| Acquire { patience: Patience::Defer(Timestamp::ZERO), ..request(id, scope) };
    for id in 1..=5 {
        owner.acquire(deferrable(id, "full"));
        owner.commit_all();
    }
    owner.acquire(deferrable(6, "other"));
    owner.commit_all();
    assert_eq!(owner.granted, [1, 2, 6]);
    let wait = |refusal: &Refusal| {
        let Refusal::Deferred { retry_after, scope, .. } = refusal else { panic!("{refusal:?}") };
        assert_eq!(scope.as_ref().map(ScopeName::as_str), Some("full"));
        retry_after.as_millis() / 250
    };
    assert_eq!(owner.refused.iter().map(wait).collect::<Vec<_>>(), [4, 4, 8], "in quarter seconds");
}

#[test]
fn scopes_leave_memory_one_by_one_and_their_connection_last() {
    let mut owner = Owner::new();
    owner.adjust("paused", AdjustmentOutcome::Paused { until: LedgerTime::END });
    owner.acquire(request(1, "used"));
    owner.acquire(request(2, "paused"));
    owner.commit_all();
    assert_eq!(owner.shard.keys(), 3);
    let minute = Timestamp::ZERO + Duration::from_secs(60);
    while let Some(due) = owner.shard.next_wake().filter(|due| *due <= minute) {
        owner.shard.wake(due);
    }
    assert_eq!(owner.shard.keys(), 2);
    owner = Owner::new();
    owner.acquire(request(3, "used"));
    owner.commit_all();
    while let Some(due) = owner.shard.next_wake() {
        assert!(due <= minute, "nothing is left to wait for");
        owner.shard.wake(due);
    }
    assert_eq!(owner.shard.keys(), 0);
}

#[test]
fn a_new_owner_with_slow_commits_grants_after_the_second() {
    let after_commits = |count| Timestamp::ZERO + Duration::from_millis(500) * count;
    let mut owner = Owner::new();
    owner.acquire(request(1, "a"));
    owner.commit_between(after_commits(0), after_commits(1));
    assert!(owner.granted.is_empty());
    owner.commit_between(after_commits(1), after_commits(2));
    assert_eq!(owner.granted, [1]);
}
