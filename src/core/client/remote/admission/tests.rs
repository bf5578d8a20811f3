use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::lane::Kind;
use super::*;
use crate::engine::model::rate::Niceness;

const MAX: usize = 40;

/// Calls arrive, are granted, refused and cancelled at random.
#[test]
fn the_places_go_to_the_best_calls_and_the_bound_holds() {
    let is_long = std::env::var("TURNSTILE_TEST_LONG").is_ok_and(|value| value == "1");
    for seed in (0..20).step_by(if is_long { 1 } else { 5 }) {
        let mut random = StdRng::seed_from_u64(seed);
        let mut admission = SessionAdmission::new(Some(MAX));
        let mut now = Timestamp::ZERO;
        for number in 0..1_500_u64 {
            now = now + Duration::from_millis(20);
            let lane = LaneId {
                connection: random.random_range(0..=seed * 3),
                niceness: Niceness::new(random.random_range(0..3)),
                scoping: random.random_range(0..2),
                kind: Kind::Plain,
            };
            admission.add(RequestId::new(number.into()), lane, Rank { queued_at: now, number });
            let id = RequestId::new(random.random_range(0..=number).into());
            match admission.calls.get(&id).copied() {
                Some(Call { stage: Stage::Asking, .. }) if random.random() => {
                    assert!(admission.refused(id, now, Duration::ZERO));
                }
                Some(Call { stage: Stage::Admitted | Stage::Asking, .. }) => {
                    admission.set_stage(id, Stage::Held(Detached::default()));
                }
                // Its grant came too late.
                Some(Call { stage: Stage::Held(_), lane, rank }) if random.random() => {
                    admission.remove(id);
                    while admission.next_step(now).is_some() {}
                    admission.add(id, lane, rank);
                }
                _ => drop(admission.remove(id)),
            }
            while admission.next_step(now).is_some() {
                assert!(admission.open() + admission.asking <= MAX);
            }
            assert_settled(&admission);
        }
        for number in 0..1_500_u64 {
            admission.remove(RequestId::new(number.into()));
        }
        assert!(admission.lanes.is_empty() && admission.connections.is_empty());
        assert!(admission.growing.first().is_none() && admission.shrinking.first().is_none());
    }
}

#[test]
fn few_calls_need_no_index_and_count_when_a_backlog_comes() {
    let mut admission = SessionAdmission::new(Some(MAX));
    let lane = LaneId { connection: 0, niceness: Niceness::URGENT, scoping: 0, kind: Kind::Plain };
    let id = |number: u64| RequestId::new(number.into());
    let add = |admission: &mut SessionAdmission, number| {
        admission.add(id(number), lane, Rank { queued_at: Timestamp::ZERO, number })
    };
    for _backlog in 0..2 {
        for number in 0..10 {
            assert!(add(&mut admission, number));
            admission.set_stage(id(number), Stage::Held(Detached::default()));
        }
        assert!(!admission.is_indexed && admission.held.is_empty());

        let admitted = (10..100).filter(|number| add(&mut admission, *number)).count();
        assert_eq!(10 + admitted, admission.bounds.capacity);
        assert_eq!(admission.next_step(Timestamp::ZERO), None);
        admission.remove(id(0));
        assert_eq!(admission.next_step(Timestamp::ZERO), Some(Step::Send(39)));
        for number in 1..100 {
            admission.remove(id(number));
        }
    }
}

fn assert_settled(admission: &SessionAdmission) {
    let placed_at = |id: &LaneId| admission.connections[&id.connection].admitted;
    let lanes: BTreeMap<_, _> = admission.lanes.iter().map(|(id, lane)| (*id, lane)).collect();
    for (id, lane) in &lanes {
        if lane.grow_key(id.niceness, admission.bounds.lane_capacity).is_none() {
            continue;
        }
        assert_eq!(admission.open(), admission.bounds.capacity, "capacity is free");
        assert!(lane.admitted.keys().next_back() < lane.parked.keys().next());
        for (other_id, other) in lanes.iter().filter(|(_, other)| !other.admitted.is_empty()) {
            assert!(placed_at(other_id) <= placed_at(id) + 1, "connections share equally");
            let ranks_first =
                (id.niceness, lane.admitted.len() + 1) < (other_id.niceness, other.admitted.len());
            assert!(other_id.connection != id.connection || !ranks_first);
        }
    }
}
