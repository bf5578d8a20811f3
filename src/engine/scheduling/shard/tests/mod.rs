//! Tests of changes that reach a shard before or after its node has applied them.

mod memory;
mod reports;
mod scopes;
mod sweeps;

use std::sync::Arc;
use std::time::Duration;

use super::graces::{MAX_GRACE, MAX_RETURN_DELAY};
use super::*;
use crate::accounting::ledger::{Action, Policies};
use crate::accounting::limiter::{Limiter, Share};
use crate::model::cost::{Cost, Dimension};
use crate::model::grant::{Charge, Epoch, LogIndex, NodeId, OwnerGeneration, ShardCount};
use crate::model::rate::{Limits, RateLimit};
use crate::model::ring::Ring;
use crate::model::terms::Terms;

/// A waiter that is always present.
#[derive(Debug)]
struct Waiting;

impl ReplyChannel for Waiting {
    fn is_present(&self, _: Timestamp, _: Duration) -> bool {
        true
    }

    fn is_closed(&self) -> bool {
        false
    }
}

/// A node that has applied the log up to `stamp`.
struct Applied {
    ring: Arc<Ring>,
    limiter: Limiter,
    policies: Arc<Policies>,
    stamp: LedgerTime,
}

impl Applied {
    fn new(limiter: Limiter, stamp: LedgerTime) -> Self {
        Self { ring: ring(), limiter, policies: Arc::default(), stamp }
    }
}

impl NodeView for Applied {
    fn ring(&self) -> Arc<Ring> {
        Arc::clone(&self.ring)
    }

    fn newest_stamp(&self) -> (LedgerTime, Timestamp) {
        (self.stamp, Timestamp::ZERO)
    }

    fn limiter(&self, _: &ConnectionKey) -> (Result<Limiter, usize>, LedgerTime) {
        (Ok(self.limiter.clone()), self.stamp)
    }

    fn policies(&self) -> Arc<Policies> {
        Arc::clone(&self.policies)
    }

    fn loaded(&self) -> usize {
        0
    }
}

const fn at(millis: u64) -> LedgerTime {
    LedgerTime::from_nanos(millis * 1_000_000)
}

fn limits() -> Limits {
    let hourly =
        RateLimit::new(100, Duration::from_secs(3600)).unwrap().counting(Dimension::Tokens);
    Limits::from(
        hourly.with_delivery_bound(Duration::ZERO).unwrap().with_guard(Duration::ZERO).unwrap(),
    )
}

const NODE: NodeId = NodeId::new(1);

fn ring() -> Arc<Ring> {
    Arc::new(Ring::new(Epoch::default(), std::iter::once((NODE, ShardCount::MIN)).collect()))
}

fn config(applied: u64) -> ShardConfig {
    ShardConfig {
        id: ShardId { node: NODE, index: 0 },
        throttle_config: ThrottleConfig { max_waiters: 10, strict_limits: false },
        max_keys: 10,
        sequence: Sequence::after(OwnerGeneration::new(1), 0),
        ledger_clock: LedgerClock::starting(at(applied), Timestamp::ZERO),
        respawned_at: None,
    }
}

fn acquire(cost: Cost) -> Acquire<Waiting> {
    acquire_for(Waiting, cost)
}

fn acquire_for<T>(reply: T, cost: Cost) -> Acquire<T> {
    Acquire {
        ticket: None,
        request: RequestId::new(1),
        terms: Terms {
            retryable: false,
            is_look: false,
            unstated: Default::default(),
            niceness: crate::model::rate::Niceness::new(5),
            cost,
            limits: limits(),
            scoping: None,
            label: None,
        },
        attempt: None,
        waited: Duration::ZERO,
        ranks_by: None,
        patience: crate::scheduling::throttle::Patience::Endless,
        reply,
    }
}

/// The used tokens that a shard counts after a charge of 60 and an overage of 30 at 20 ms. The node
/// has applied the log up to `applied` ms. The shard is notified of the overage before or after it
/// loads the connection.
fn used_tokens(applied: u64, is_notified_first: bool) -> u64 {
    let mut limiter = Limiter::default();
    limiter.declare_limits(&limits(), at(10)).unwrap();
    limiter.charge(Charge { stamp: at(10), delivery: Duration::ZERO }, Cost::ONE.with_tokens(60));
    let charge = Charge { stamp: at(10), delivery: Duration::ZERO };
    let overage = Cost::ZERO.with_tokens(30);
    if applied >= 20 {
        limiter.charge_overage(at(20), overage);
    }
    let view = Applied::new(limiter, at(applied));
    let mut shard = Shard::new(config(applied), &view);
    let key = ConnectionKey::new("test", "adjusted").unwrap();
    let local = Timestamp::from_nanos(30_000_000);
    let outcome = AdjustmentOutcome::Reconciled { charge, refunded: Cost::ZERO, overage };
    let notify =
        |shard: &mut Shard<Waiting>| shard.adjusted(local, key.clone(), at(20), outcome, &view);
    if is_notified_first {
        notify(&mut shard);
    }
    assert!(shard.load(shard.ledger_clock.now(local), &key, &view));
    if !is_notified_first {
        notify(&mut shard);
    }
    let limiter = shard.connections.get(&key).unwrap().throttle().limiter();
    limiter.usage(at(30)).find(|(limit, _)| limit.dimension() == Dimension::Tokens).unwrap().1
}

#[test]
fn an_adjustment_counts_once_whether_or_not_the_node_has_applied_it() {
    for (applied, is_notified_first) in
        [(19, true), (19, false), (20, true), (20, false), (25, true), (25, false)]
    {
        assert_eq!(
            used_tokens(applied, is_notified_first),
            90,
            "applied up to {applied} ms, notified before loading: {is_notified_first}"
        );
    }
}

#[test]
fn leases_that_have_ended_are_not_copied_from_an_outdated_ledger() {
    let mut limiter = Limiter::default();
    limiter.declare_limits(&limits(), at(10)).unwrap();
    let leased = Share { rate: 1, burst: 1 };
    limiter.reserve(at(10), Some(Reservation { leased, planned: leased, until: at(30_000) }));
    assert!(limiter.reservation().is_some());
    let view = Applied::new(limiter, at(19));
    let mut shard = Shard::<Waiting>::new(config(19), &view);
    let key = ConnectionKey::new("test", "leased").unwrap();
    shard.reserved(Timestamp::ZERO, key.clone(), at(20), None, &view);
    assert!(shard.load(shard.ledger_clock.now(Timestamp::ZERO), &key, &view));
    assert_eq!(shard.connections.get(&key).unwrap().throttle().limiter().reservation(), None);
}

/// Whether a shard proposes a charge immediately for a request that has waited elsewhere. The shard
/// took over at 0, and `disturb` has happened since.
fn proposes_immediately(
    returned_at: Duration,
    disturb: impl FnOnce(&mut Shard<Waiting>, &Applied),
) -> bool {
    let view = Applied::new(Limiter::default(), at(0));
    let mut shard = Shard::new(config(0), &view);
    disturb(&mut shard, &view);
    let returned = Acquire { waited: Duration::from_secs(1), ..acquire(Cost::ONE) };
    let key = ConnectionKey::new("test", "returned").unwrap();
    shard.acquire(Timestamp::ZERO + returned_at, &key, returned, &view);
    shard.take_effects().any(|effect| matches!(effect, Effect::Propose(_)))
}

#[test]
fn a_returning_waiter_delays_others_only_after_a_takeover() {
    assert!(!proposes_immediately(Duration::from_millis(100), |_, _| ()));
    assert!(!proposes_immediately(MAX_RETURN_DELAY - Duration::from_millis(1), |_, _| ()));
    assert!(proposes_immediately(MAX_RETURN_DELAY, |_, _| ()));
}

/// The clients of a dead node can return before the ring has changed. Without a grace, they would
/// be queued behind later requests.
#[test]
fn waiters_of_a_lost_router_are_ordered_by_age_before_anything_is_granted() {
    let lost = Duration::from_secs(60);
    let later = Duration::from_millis(20);
    let lose = |shard: &mut Shard<_>, _: &_| shard.router_lost(Timestamp::ZERO + lost);
    assert!(!proposes_immediately(lost + later, lose));
    assert!(proposes_immediately(lost + MAX_RETURN_DELAY, lose));
}

/// Pauses a connection until 60 s.
fn pause(name: &str) -> impl FnOnce(&mut Shard<Waiting>, &Applied) {
    move |shard, view| {
        let paused = AdjustmentOutcome::Paused { until: at(60_000) };
        let key = ConnectionKey::new("test", name).unwrap();
        shard.adjusted(Timestamp::ZERO + Duration::from_secs(59), key, at(59_000), paused, view);
    }
}

/// The pause has ended by then, so that only the order can delay a charge.
const AFTER_PAUSE: Duration = Duration::from_millis(60_200);

#[test]
fn calls_that_the_platform_has_refused_are_ordered_by_age() {
    assert!(!proposes_immediately(AFTER_PAUSE, pause("returned")));
    assert!(proposes_immediately(AFTER_PAUSE + MAX_GRACE, pause("returned")));
}

#[test]
fn a_pause_causes_no_grace_for_other_connections() {
    assert!(proposes_immediately(AFTER_PAUSE, pause("other")));
}

/// Three times as many connections as are searched in one step, each with a waiting request.
fn many_waiting_connections() -> (Shard<Waiting>, Applied) {
    let mut limiter = Limiter::default();
    limiter.declare_limits(&limits(), at(0)).unwrap();
    limiter.charge(Charge { stamp: at(0), delivery: Duration::ZERO }, Cost::ONE.with_tokens(100));
    let view = Applied::new(limiter, at(0));
    let mut shard = Shard::new(config(0), &view);
    for number in 0..3 * MAX_CONNECTIONS_PER_STEP {
        let key = ConnectionKey::new("test", &number.to_string()).unwrap();
        shard.acquire(Timestamp::ZERO, &key, acquire(Cost::ONE.with_tokens(1)), &view);
    }
    assert!(shard.take_effects().next().is_none(), "all wait");
    (shard, view)
}

/// The ring of this epoch with a single node.
fn ring_of(epoch: u64, node: NodeId) -> Arc<Ring> {
    let members = std::iter::once((node, ShardCount::MIN)).collect();
    Arc::new(Ring::new(Epoch(LogIndex(epoch)), members))
}

/// Wakes the shard until nothing is due. Returns how many requests were refused after each event,
/// and how many connections it reports to have moved.
fn refused_in_steps(shard: &mut Shard<Waiting>) -> (Vec<usize>, Vec<usize>) {
    let mut steps = Vec::new();
    let mut moved = Vec::new();
    loop {
        let mut refused = 0;
        for effect in shard.take_effects() {
            if let Effect::Moved { connections, .. } = effect {
                moved.push(connections);
            } else {
                assert!(matches!(effect, Effect::Refuse { refusal: Refusal::Moved, .. }));
                refused += 1;
            }
        }
        steps.push(refused);
        if shard.next_wake().is_none_or(|at| at > Timestamp::ZERO) {
            return (steps, moved);
        }
        shard.wake(Timestamp::ZERO);
    }
}

#[test]
fn a_ring_change_moves_many_connections_in_steps() {
    let (mut shard, mut view) = many_waiting_connections();
    assert_eq!(shard.waiters(), 3 * MAX_CONNECTIONS_PER_STEP);
    view.ring = ring_of(1, NodeId::new(2));
    shard.ring_changed(Timestamp::ZERO, &view);
    let (steps, moved) = refused_in_steps(&mut shard);
    assert_eq!(steps[..3], [MAX_CONNECTIONS_PER_STEP; 3]);
    assert_eq!(
        (moved, shard.loaded(), shard.waiters()),
        (vec![3 * MAX_CONNECTIONS_PER_STEP], 0, 0)
    );
}

/// An owner that forgets a connection which has moved away and back grants its requests twice
/// (simulator, seed 3212).
#[test]
fn connections_that_have_moved_back_before_they_were_searched_stay() {
    let (mut shard, mut view) = many_waiting_connections();
    for (epoch, node) in [(1, NodeId::new(2)), (2, NODE)] {
        view.ring = ring_of(epoch, node);
        shard.ring_changed(Timestamp::ZERO, &view);
    }
    let (steps, moved) = refused_in_steps(&mut shard);
    assert_eq!(
        (steps.iter().sum(), moved),
        (MAX_CONNECTIONS_PER_STEP, vec![MAX_CONNECTIONS_PER_STEP])
    );
    assert_eq!(
        (shard.loaded(), shard.waiters()),
        (2 * MAX_CONNECTIONS_PER_STEP, 2 * MAX_CONNECTIONS_PER_STEP)
    );
}

#[test]
fn a_connection_with_a_proposal_in_flight_moves_when_it_is_answered() {
    let mut view = Applied::new(Limiter::default(), at(0));
    let mut shard = Shard::new(config(0), &view);
    let key = ConnectionKey::new("test", "busy").unwrap();
    shard.acquire(Timestamp::ZERO, &key, acquire(Cost::ONE), &view);
    assert!(matches!(shard.take_effects().next(), Some(Effect::Propose(_))));
    view.ring = ring_of(1, NodeId::new(2));
    shard.ring_changed(Timestamp::ZERO, &view);
    assert_eq!(refused_in_steps(&mut shard), (vec![0; 2], vec![]));
    let verdict = Verdict::Moved { epoch: Epoch(LogIndex(1)) };
    let proposed_at = Timestamp::ZERO;
    shard.on_verdicts(Timestamp::ZERO, vec![ProposalResult { key, verdict, proposed_at }]);
    assert_eq!(refused_in_steps(&mut shard), (vec![1], vec![1]));
}
