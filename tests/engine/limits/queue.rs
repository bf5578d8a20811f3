//! The queue against a sorted vector.

use std::collections::BTreeSet;
use std::time::Duration;

use proptest::prelude::*;
use turnstile_engine::base::time::Timestamp;
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{ArrivalNumber, RequestId, Sequence};
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::terms::Terms;
use turnstile_engine::scheduling::queue::{Patience, Queue, Waiter};

use crate::limits::{QUEUE_CASES, cases};

/// A waiter, as the oracle keeps it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Entry {
    niceness: u32,
    arrived_at: u64,
    arrival: ArrivalNumber,
    requeued_at: ArrivalNumber,
    request: u128,
    units: u64,
    patience: Patience,
    reply: u32,
}

#[derive(Debug, Clone)]
enum Step {
    Insert {
        request: u128,
        niceness: u32,
        units: u64,
        waited: u64,
        patience: Patience,
    },
    Remove(u128),
    /// The waiter that left first returns with its old arrival number.
    Requeue,
    Expire,
    /// Removes all waiters with at least this cost.
    Drain(u64),
    Reply(u128),
    /// Suspends the first waiters, as long as they cost less than this.
    Suspend(u64),
    /// Requeues suspended waiters with at least this cost.
    Recall(u64),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let patience = prop_oneof![
        3 => Just(Patience::Endless),
        1 => Just(Patience::Never),
        2 => (0..60_u64).prop_map(|at| Patience::Deadline(Timestamp::from_nanos(at))),
        1 => (0..60_u64).prop_map(|at| Patience::MaxWait(Timestamp::from_nanos(at))),
    ];
    // There are few ids, so they repeat. One waiter in three has waited elsewhere before.
    let waited = prop_oneof![2 => Just(0), 1 => 0..30_u64];
    let insert = (0..24_u128, 0..3_u32, 1..5_u64, waited, patience).prop_map(
        |(request, niceness, units, waited, patience)| Step::Insert {
            request,
            niceness,
            units,
            waited,
            patience,
        },
    );
    let step = prop_oneof![
        12 => insert,
        6 => (0..24_u128).prop_map(Step::Remove),
        4 => Just(Step::Requeue),
        3 => Just(Step::Expire),
        1 => (2..5_u64).prop_map(Step::Drain),
        1 => (0..24_u128).prop_map(Step::Reply),
        2 => (2..5_u64).prop_map(Step::Suspend),
        2 => (0..5_u64).prop_map(Step::Recall),
    ];
    prop::collection::vec(step, 1..80)
}

/// The waiters in the order of service, and the ids of the suspended ones.
#[derive(Default)]
struct Oracle(Vec<Entry>, BTreeSet<u128>);

impl Oracle {
    fn insert(&mut self, entry: Entry) {
        self.0.push(entry);
        self.0.sort_by_key(|entry| (entry.niceness, entry.arrival));
    }

    fn find(&self, request: u128) -> Option<Entry> {
        self.0.iter().find(|entry| entry.request == request).copied()
    }

    fn remove(&mut self, request: u128) -> Option<Entry> {
        let index = self.0.iter().position(|entry| entry.request == request)?;
        self.1.remove(&request);
        Some(self.0.remove(index))
    }

    fn present(&self) -> Vec<Entry> {
        self.0.iter().filter(|entry| !self.1.contains(&entry.request)).copied().collect()
    }

    fn suspend_while(&mut self, is_absent: impl Fn(&Entry) -> bool) {
        let absent: Vec<u128> = self
            .present()
            .iter()
            .take_while(|entry| is_absent(entry))
            .map(|entry| entry.request)
            .collect();
        self.1.extend(absent);
    }

    fn recall(&mut self, sequence: &mut Sequence, is_back: impl Fn(&Entry) -> bool) {
        let Self(waiters, suspended) = self;
        let back: Vec<Entry> = waiters
            .iter()
            .filter(|entry| suspended.contains(&entry.request) && is_back(entry))
            .copied()
            .collect();
        // The last waiter of each niceness is numbered first.
        for niceness in back.iter().map(|entry| entry.niceness).collect::<BTreeSet<u32>>() {
            for returning in back.iter().rev().filter(|entry| entry.niceness == niceness) {
                let entry =
                    waiters.iter_mut().find(|entry| entry.request == returning.request).unwrap();
                entry.requeued_at = sequence.next_arrival();
            }
        }
        for entry in back {
            suspended.remove(&entry.request);
        }
    }
}

fn waiter(entry: Entry, limits: &Limits) -> Waiter<u32> {
    Waiter {
        since: None,
        request: RequestId::new(entry.request),
        terms: Terms {
            retryable: false,
            is_look: false,
            unstated: Default::default(),
            niceness: Niceness::new(entry.niceness),
            cost: Cost::of(entry.units),
            limits: limits.clone(),
            scoping: None,
            label: None,
        },
        attempt: None,
        arrived_at: Timestamp::from_nanos(entry.arrived_at),
        arrival: entry.arrival,
        requeued_at: entry.requeued_at,
        patience: entry.patience,
        reply: entry.reply,
    }
}

fn entry(waiter: &Waiter<u32>) -> Entry {
    Entry {
        niceness: waiter.terms.niceness.get(),
        arrived_at: waiter.arrived_at.as_nanos(),
        arrival: waiter.arrival,
        requeued_at: waiter.requeued_at,
        request: waiter.request.get(),
        units: waiter.terms.cost.units,
        patience: waiter.patience,
        reply: waiter.reply,
    }
}

proptest! {
    #![proptest_config(cases(QUEUE_CASES))]

    #[test]
    fn a_queue_agrees_with_a_sorted_vector(steps in steps()) {
        let limits = Limits::new([RateLimit::new(9, Duration::from_secs(1)).unwrap()]).unwrap();
        let mut queue = Queue::new();
        let mut oracle = Oracle::default();
        let mut sequence = Sequence::default();
        let mut left = Vec::new();
        for (now, step) in (0_u64..).zip(steps) {
            match step {
                Step::Insert { request, niceness, units, waited, patience }
                    if oracle.find(request).is_none() =>
                {
                    let reply = u32::try_from(now).unwrap();
                    let arrived_at = (now + 40).saturating_sub(waited);
                    let arrival = ArrivalNumber::from_wire(arrived_at * 1000 + now);
                    let new = Entry {
                        niceness,
                        arrived_at,
                        arrival,
                        requeued_at: sequence.next_arrival(),
                        request,
                        units,
                        patience,
                        reply,
                    };
                    queue.insert(waiter(new, &limits));
                    oracle.insert(new);
                }
                Step::Insert { .. } => {}
                Step::Remove(request) => {
                    let expected = oracle.remove(request);
                    prop_assert_eq!(
                        queue.remove(RequestId::new(request)).as_ref().map(entry),
                        expected
                    );
                    left.extend(expected);
                }
                Step::Requeue => {
                    if let Some(back) = (!left.is_empty())
                        .then(|| left.remove(0))
                        .filter(|back| oracle.find(back.request).is_none())
                    {
                        queue.insert(waiter(back, &limits));
                        oracle.insert(back);
                    }
                }
                Step::Expire => {
                    while let Some(gone) = queue.expired(Timestamp::from_nanos(now)).and_then(|index| queue.remove(index)) {
                        prop_assert!(
                            gone.patience.ends_at().is_some_and(|at| at.as_nanos() <= now)
                        );
                        prop_assert_eq!(oracle.remove(gone.request.get()), Some(entry(&gone)));
                    }
                    let missed = oracle.0.iter().find(|entry| {
                        entry.patience.ends_at().is_some_and(|at| at.as_nanos() <= now)
                    });
                    prop_assert_eq!(missed, None);
                }
                Step::Drain(units) => {
                    let gone: Vec<Entry> = queue
                        .drain_where(|waiter| waiter.terms.cost.units >= units)
                        .iter()
                        .map(entry)
                        .collect();
                    let (expected, stay) = oracle.0.iter().partition(|entry| entry.units >= units);
                    oracle.0 = stay;
                    oracle
                        .1
                        .retain(|request| oracle.0.iter().any(|entry| entry.request == *request));
                    prop_assert_eq!(gone, expected);
                }
                Step::Reply(request) => {
                    let former =
                        queue.supersede(RequestId::new(request), None, Patience::Endless, 7);
                    prop_assert_eq!(former, oracle.find(request).map(|entry| entry.reply));
                    oracle
                        .0
                        .iter_mut()
                        .filter(|entry| entry.request == request)
                        .for_each(|entry| { entry.reply = 7;
                                          entry.patience = Patience::Endless; });
                }
                Step::Suspend(units) => {
                    queue.suspend_while(|waiter| waiter.terms.cost.units < units);
                    oracle.suspend_while(|entry| entry.units < units);
                }
                Step::Recall(units) => {
                    let mut same = sequence.clone();
                    queue.recall(&mut sequence, |waiter| waiter.terms.cost.units >= units);
                    oracle.recall(&mut same, |entry| entry.units >= units);
                    prop_assert_eq!(sequence.last(), same.last());
                }
            }
            let present = oracle.present();
            prop_assert_eq!(queue.iter().map(entry).collect::<Vec<_>>(), present.clone());
            prop_assert_eq!(queue.first().map(entry), present.first().copied());
            prop_assert_eq!(
                queue.suspended().map(|waiter| waiter.request.get()).collect::<BTreeSet<_>>(),
                oracle.1.clone()
            );
            prop_assert_eq!(queue.has_suspended(), !oracle.1.is_empty());
            prop_assert_eq!((queue.len(), queue.is_empty()), (oracle.0.len(), oracle.0.is_empty()));
            prop_assert_eq!(
                queue.next_expiry(),
                oracle.0.iter().filter_map(|entry| entry.patience.ends_at()).min()
            );
            prop_assert_eq!(
                queue.has_tries(),
                oracle.0.iter().any(|entry| entry.patience == Patience::Never)
            );
            for niceness in 0..3 {
                let before: u64 = present
                    .iter()
                    .filter(|entry| entry.niceness <= niceness)
                    .map(|entry| entry.units)
                    .sum();
                prop_assert_eq!(queue.load_before(Niceness::new(niceness)), Cost::of(before));
                let depth = present.iter().filter(|entry| entry.niceness == niceness).count();
                let reported =
                    queue.depths().find(|(of, _)| of.get() == niceness).map(|(_, depth)| depth);
                prop_assert_eq!(reported, (depth > 0).then_some(depth));
            }
        }
    }
}
