//! The consistency check of [`Lanes`], which the simulator and the specification tests call.
//!
//! The entries in `requests` are the source of truth. The check recomputes the indexes, reference
//! counts, sums and cached ranks from the entries, and each part of the state compares its own
//! private fields. Work that is queued for a later step, such as a stale rank, is not an error.
//!
//! The check takes quadratic time in the worst case, and is meant for tests only.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use super::super::load::Load;
use super::Lanes;
use super::gates::{GateId, Member, Side};
use super::ready::{HolderClaim, ReadyKey};
use super::requests::State;
use crate::scheduling::queue::Queue;

/// What the path of a contender implies for one gate.
pub(super) struct Membership {
    pub gate: GateId,
    /// `None` while the contender waits at an earlier gate.
    pub side: Option<Side>,
    pub member: Member,
}

impl Lanes {
    /// Checks that all indexes agree with each other and with the queue. Call between two steps.
    ///
    /// # Panics
    /// If an index is broken. The message names the index.
    pub(in crate::scheduling::throttle) fn assert_consistent<T>(&self, queue: &Queue<T>) {
        self.requests.assert_consistent();
        self.jobs.assert_consistent();
        self.holders.assert_consistent(&self.requests, &self.jobs);
        self.assert_scopes_consistent();
        self.assert_contenders_consistent();
        self.assert_plan_consistent();
        if !queue.has_changes() {
            self.assert_matches_queue(queue);
        }
    }

    fn assert_scopes_consistent(&self) {
        let of_lanes =
            self.requests.lanes().chain(self.jobs.lanes()).flat_map(|lane| &lane.accounts);
        let mut references: Vec<_> = of_lanes.map(|member| member.account).collect();
        references.extend(self.proposed.iter().map(|scope| scope.id));
        self.accounts.assert_consistent(&references);
        let mut gate_count = 0;
        for (id, account) in self.accounts.iter() {
            for gate in &account.gates {
                assert_eq!(
                    self.gates.get(*gate).map(|gate| gate.account),
                    Some(id),
                    "gates of scopes"
                );
            }
            gate_count += account.gates.len();
        }
        assert_eq!(self.gates.len(), gate_count, "gates of scopes");
    }

    /// Each contender must wait at exactly one gate or in the ready queue, and must have a
    /// reservation at every earlier gate of its path.
    fn assert_contenders_consistent(&self) {
        let mut memberships = Vec::new();
        let mut heads = Vec::new();
        let mut holders = BTreeMap::new();
        for (id, entry, lane) in self.requests.iter() {
            assert!(entry.passed <= entry.path.len(), "passed gates");
            if lane.head != Some(id) && entry.state != State::Expected {
                assert!(entry.path.is_empty(), "only a contender has a path");
                continue;
            }
            for index in 0..entry.path.len() {
                let side = if index < entry.passed { Side::Reserved } else { Side::Waiting };
                let side = (index <= entry.passed).then_some(side);
                let found = self.member_at(id, index);
                assert!(found.is_some(), "gates of a path");
                memberships.extend(found.map(|(gate, member)| Membership { gate, side, member }));
            }
            if entry.passed == entry.path.len() {
                let index = lane.connection_index();
                let key = ReadyKey { share: lane.share_at(index), position: entry.position, id };
                if entry.state == State::Expected {
                    let stride = entry.stride_at(index);
                    let cost = entry.cost_at(index);
                    holders.insert(key, HolderClaim { stride, cost });
                } else {
                    heads.push(key);
                }
            }
        }
        self.gates.assert_consistent(self.requests.turns(), &memberships);
        self.ready.assert_consistent(self.requests.turns(), heads, &holders);
    }

    fn assert_plan_consistent(&self) {
        let mut calls = 0;
        let mut load = Load::default();
        for (id, entry, lane) in self.requests.iter() {
            if matches!(entry.state, State::Planned(_)) {
                assert!(self.plan.calls.contains(&id), "planned calls");
                calls += 1;
                load = load + Load::of(entry.cost_at(lane.connection_index()));
            }
        }
        assert_eq!(self.plan.calls.len(), calls, "planned calls");
        // The cost of a call that has left an outdated plan still counts until the verdict.
        assert!(self.plan.is_outdated || self.planned.loads.total() == load, "planned cost");
        for (id, account) in self.accounts.iter() {
            let index = account.planned.demand.as_ref().map(|_| account.planned.proposal_index);
            assert_eq!(
                index,
                self.plan.scopes.iter().position(|planned| *planned == id),
                "planned scopes"
            );
            let proposed_at = self
                .proposed
                .iter()
                .position(|proposed| proposed.id == id && proposed.demand.is_some());
            assert_eq!(account.proposed_at, proposed_at, "proposed scopes");
        }
    }

    fn assert_matches_queue<T>(&self, queue: &Queue<T>) {
        let mut waiters = 0;
        for (_, entry, lane) in self.requests.iter() {
            let Some(index) = entry.state.index() else { continue };
            waiters += 1;
            let queued =
                queue.waiter(index).map(|waiter| (waiter.terms.niceness, waiter.position()));
            assert_eq!(queued, Some((lane.niceness, entry.position)), "waiters of the queue");
            let is_suspended = matches!(entry.state, State::Suspended(_));
            assert_eq!(is_suspended, queue.is_suspended(index), "suspended waiters");
        }
        assert_eq!(waiters, queue.len(), "waiters of the queue");
    }
}

/// Asserts that the index called `name` has exactly the expected items, which must be distinct.
#[track_caller]
pub(super) fn assert_same_items<T: Ord + Debug>(
    index: &BTreeSet<T>,
    expected: impl IntoIterator<Item = T>,
    name: &str,
) {
    let mut count = 0;
    for item in expected {
        assert!(index.contains(&item), "{name}: {item:?} is missing");
        count += 1;
    }
    assert_eq!(index.len(), count, "{name}");
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::super::requests::EntryId;
    use super::*;
    use crate::accounting::limiter::Limiter;
    use crate::base::time::{LedgerTime, Timestamp};
    use crate::model::cost::Cost;
    use crate::model::grant::{RequestId, Sequence};
    use crate::model::rate::{Niceness, RateLimit};
    use crate::model::scope::{Scope, Scoping, Tenant};
    use crate::model::terms::Terms;
    use crate::scheduling::throttle::{Acquire, Now, Patience, Throttle, ThrottleConfig};

    /// Three tenants send one request each to a scope with one slot. So one call is planned, and
    /// two heads wait at a gate. `corrupt` gets one of the two heads.
    fn check_after(corrupt: fn(&mut Lanes, EntryId)) {
        let now = Now { local: Timestamp::ZERO, ledger: LedgerTime::ZERO };
        let limit = |count| RateLimit::new(count, Duration::from_secs(60)).unwrap();
        let scope = Scope::new("scope", [limit(1)]).unwrap();
        let config = ThrottleConfig { max_waiters: 10, strict_limits: false };
        let mut sequence = Sequence::default();
        let mut effects = Vec::new();
        let mut throttle = Throttle::new(Limiter::default());
        throttle.load_scope(now, scope.name(), Limiter::default(), now.ledger, None);
        for number in 0..3 {
            let tenant = Tenant::new(&format!("{number}"), 1).ok();
            let terms = Terms {
                retryable: true,
                is_look: false,
                unstated: Default::default(),
                niceness: Niceness::URGENT,
                cost: Cost::ONE,
                limits: limit(10).into(),
                scoping: Scoping::new(vec![scope.clone()], tenant).unwrap(),
                label: None,
            };
            let acquire = Acquire {
                ticket: None,
                request: RequestId::new(number),
                terms,
                attempt: None,
                waited: Duration::ZERO,
                ranks_by: None,
                patience: Patience::Endless,
                reply: (),
            };
            throttle.acquire(now, acquire, config, &mut sequence, &mut effects);
        }
        throttle
            .poll(
                now,
                Duration::ZERO,
                &mut sequence,
                &mut effects,
                &crate::scheduling::throttle::PromptWorkers,
            )
            .unwrap();
        let lanes = throttle.waiting.lanes_mut().unwrap();
        let head = lanes.requests.lanes().find_map(|lane| lane.head).unwrap();
        corrupt(lanes, head);
        throttle.assert_consistent();
    }

    #[test]
    fn intact_lanes_pass() {
        check_after(|_, _| {});
    }

    #[test]
    #[should_panic(expected = "members of gates")]
    fn a_head_that_its_gate_has_lost_is_found() {
        check_after(|lanes, head| {
            let (gate, member) = lanes.member_at(head, 0).unwrap();
            lanes.gates.remove(gate, Side::Waiting, member);
        });
    }

    #[test]
    #[should_panic(expected = "ready heads")]
    fn a_head_that_waits_nowhere_is_found() {
        check_after(Lanes::stop_contending);
    }

    #[test]
    #[should_panic(expected = "ranks at gates")]
    fn a_turn_that_changed_without_a_new_rank_is_found() {
        check_after(|lanes, head| {
            let (entry, lane, turns) = lanes.requests.get_mut(head).unwrap();
            turns.serve(lane.share_at(0), entry.stride_at(0), entry.position, true);
        });
    }

    #[test]
    #[should_panic(expected = "references to a scope")]
    fn a_leaked_reference_to_a_scope_is_found() {
        check_after(|lanes, _| lanes.accounts.change_ref_count(LedgerTime::ZERO, 0, 1));
    }

    #[test]
    #[should_panic(expected = "waiters of a lane")]
    fn a_waiter_that_its_lane_has_lost_is_found() {
        check_after(Lanes::dequeue);
    }

    #[test]
    #[should_panic(expected = "planned calls")]
    fn a_call_that_the_plan_has_lost_is_found() {
        check_after(|lanes, _| lanes.plan.calls.clear());
    }
}
