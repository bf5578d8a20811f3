//! Clients, an owner and a ledger together: whatever fails, the platform sees no call too many.

mod many_resources;
mod platform;
mod restarts;
mod world;

use std::time::Duration;

use self::world::{Setup, World};
use crate::accounting::allocation::Sharing;
use crate::accounting::limiter::MILLION;
use crate::model::algorithm::Algorithm;
use crate::model::rate::RateLimit;

const SECOND: Duration = Duration::from_secs(1);

/// These must find the planted faults. The long suite runs as many, and `make test` a fifth.
const SEEDS: u64 = 60;

fn window(count: u32, seconds: u64) -> RateLimit {
    RateLimit::new(count, Duration::from_secs(seconds)).unwrap()
}

#[test]
fn the_sum_never_exceeds_the_limit_whatever_fails() {
    let number = |name, usual| std::env::var(name).map_or(usual, |text| text.parse().unwrap());
    let first: u64 = number("TURNSTILE_TEST_FIRST", 0);
    let count =
        if std::env::var("TURNSTILE_TEST_LONG").as_deref() == Ok("1") { SEEDS } else { SEEDS / 5 };
    (first..first + number("TURNSTILE_TEST_SEEDS", count)).for_each(run_with_failures);
}

fn run_with_failures(seed: u64) {
    let limit = match seed % 4 {
        0 => window(50, 1),
        1 => window(300, 20),
        2 => window(40, 2).with_algorithm(Algorithm::TokenBucket),
        _ => window(500, 60).with_algorithm(Algorithm::GcraContinuous),
    };
    let queue = !seed.is_multiple_of(3);
    let mut world = World::new(Setup { seed, limit, fails: true, queue });
    (0..5).for_each(|client| world.start(client));
    world.run(200 * SECOND);
    world.check(limit);
}

#[cfg(feature = "planted-faults")]
#[test]
#[ignore = "plants faults in the whole process: `make test SUITE=planted` runs it alone"]
fn planted_faults_are_found() {
    use crate::base::fault::Fault;

    for fault in [Fault::LeaseShrunkEarly, Fault::EndedLeaseForgotten] {
        fault.plant();
        let breaks = |seed: &u64| std::panic::catch_unwind(|| run_with_failures(*seed)).is_err();
        let found = (0..SEEDS).find(breaks);
        println!("{fault:?} found by seed {found:?}");
        assert!(found.is_some(), "{fault:?} is not found");
    }
}

#[test]
fn steady_clients_use_most_of_the_limit() {
    for (limit, tenths) in [(window(100, 1), 8), (window(600, 60), 9)] {
        let mut world = World::new(Setup { seed: 1, limit, fails: false, queue: false });
        (0..3).for_each(|client| world.start(client));
        world.run(100 * SECOND);
        let before = world.arrivals.len();
        world.run(300 * SECOND);
        let calls = u64::try_from(world.arrivals.len() - before).unwrap();
        let allowed = u64::from(limit.request_count().get()) * 300 / limit.window().as_secs();
        assert!(10 * calls >= tenths * allowed, "{limit}: {calls} of {allowed}");
        world.check(limit);
    }
}

#[test]
fn a_share_settles_within_three_heartbeats_of_a_join_or_leave() {
    let limit = window(300, 1);
    let mut world = World::new(Setup { seed: 1, limit, fails: false, queue: false });
    world.start(0);
    world.run(SECOND);
    let alone = world.rate(0);
    assert!(alone > 240 * MILLION, "the first client gets all at once: {alone}");
    world.start(1);
    world.run(30 * SECOND);
    let both = [world.rate(0), world.rate(1)];
    assert!(both.iter().all(|rate| rate.abs_diff(alone / 2) < 2 * MILLION), "{both:?} of {alone}");
    world.leave(0);
    world.run(30 * SECOND);
    assert!(world.rate(1).abs_diff(alone) < 2 * MILLION, "{} of {alone}", world.rate(1));
}

#[test]
fn a_silent_clients_share_is_free_when_its_lease_has_ended() {
    let limit = window(300, 1);
    let mut world = World::new(Setup { seed: 1, limit, fails: false, queue: false });
    (0..2).for_each(|client| world.start(client));
    world.run(60 * SECOND);
    let half = world.rate(1);
    world.kill(0);
    world.run(15 * SECOND);
    assert!(world.rate(1).abs_diff(half) < MILLION, "the dead client may still call");
    world.run(45 * SECOND);
    assert!(10 * world.rate(1) > 19 * half, "{} of {half}", world.rate(1));
    // The same client again, as a new process.
    world.start(0);
    world.run(30 * SECOND);
    assert!(world.rate(0).abs_diff(half) < 2 * MILLION, "{} of {half}", world.rate(0));
}

#[test]
fn clients_keep_their_shares_when_the_owner_is_lost() {
    let limit = window(300, 1);
    let mut world = World::new(Setup { seed: 1, limit, fails: false, queue: false });
    (0..3).for_each(|client| world.start(client));
    world.run(60 * SECOND);
    let before = [0, 1, 2].map(|client| world.rate(client));
    world.lose_owner();
    for _ in 0..60 {
        world.run(SECOND);
        let now = [0, 1, 2].map(|client| world.rate(client));
        assert!(now.iter().zip(before).all(|(now, before)| 100 * now > 95 * before), "{now:?}");
    }
    world.check(limit);
}

#[test]
fn waiting_requests_count_as_one_more_client() {
    let limit = window(300, 1);
    let mut world = World::new(Setup { seed: 1, limit, fails: false, queue: false });
    (0..2).for_each(|client| world.start(client));
    world.run(60 * SECOND);
    let alone = world.rate(0);
    world.open_queue();
    world.run(60 * SECOND);
    assert!(world.rate(0).abs_diff(alone * 2 / 3) < 2 * MILLION, "{} of {alone}", world.rate(0));
    let before = world.queued;
    world.run(10 * SECOND);
    let queued = world.queued - before;
    // Its calls are never reported, so each of its 100 slots counts for 1.6 s.
    assert!((600..=700).contains(&queued), "the queue has the rest: {queued} in 10 s");
    world.check(limit);
}

#[test]
fn a_deleted_limit_ends_all_shares_within_one_lease() {
    let limit = window(300, 1);
    let mut world = World::new(Setup { seed: 1, limit, fails: false, queue: false });
    world.start(0);
    world.run(30 * SECOND);
    world.set_limit(None);
    world.run(30 * SECOND);
    assert!(world.rate(0) == 0);
    world.set_limit(Some(limit));
    world.run(13 * SECOND);
    assert!(world.rate(0) > 240 * MILLION, "the next heartbeats bring it back");
}

#[test]
fn each_policy_is_reached_through_heartbeats() {
    let limit = window(1_000, 1);
    for (sharing, expected) in
        [(Sharing::Equal, [200; 4]), (Sharing::MaxMinFair, [40, 253, 253, 253])]
    {
        let mut world = World::new(Setup { seed: 1, limit, fails: false, queue: false });
        world.settings.sharing = sharing;
        for (client, wants) in [40, 270, 330, 730].into_iter().enumerate() {
            world.start(client);
            world.want(client, wants);
        }
        world.run(60 * SECOND);
        let rates = [0, 1, 2, 3].map(|client| world.rate(client));
        let is_close =
            |(rate, expected): (u64, u64)| rate.abs_diff(expected * MILLION) < 4 * MILLION;
        assert!(rates.into_iter().zip(expected).all(is_close), "{sharing:?}: {rates:?}");
    }
}
