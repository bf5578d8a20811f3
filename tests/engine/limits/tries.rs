//! Many callers that call `try` all the time.

use std::time::Duration;

use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::rate::{Limits, RateLimit};
use turnstile_engine::scheduling::throttle::Patience;

use crate::limits::connection::overfull_window;
use crate::limits::fate::{Fate, Loss};
use crate::limits::world::World;

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

#[test]
fn repeated_tries_start_one_call_per_window() {
    let limit = RateLimit::new(1, Duration::from_secs(2)).unwrap().with_guard(ms(11)).unwrap();
    let limits = Limits::new([limit]).unwrap();
    let mut world = World::new(&limits);
    // Four callers with different intervals. At most 7 ms pass between two calls.
    for call in 0_u64..40_000 {
        for rhythm in [7, 11, 13, 29] {
            if call % rhythm == 0 {
                world.fates.push_back(Fate {
                    commit_after: ms(1),
                    reply_after: ms(1),
                    loss: Loss::Nothing,
                });
                world.acquire(world.simple_acquire(0, Cost::ONE, &limits, Patience::Never));
            }
        }
        world.run_until(world.now + ms(1));
    }
    world.run_to_end();
    assert_eq!(overfull_window(&world.starts, &limit), None);
    let most = limit.span() + ms(2 + 7 + 2);
    for pair in world.starts.windows(2) {
        let gap = pair[1].reached_at.saturating_since(pair[0].reached_at);
        assert!((limit.window()..=most).contains(&gap), "{gap:?} between two starts");
    }
    assert_eq!(world.starts.len(), 20);
    assert!(world.reply_counts.iter().all(|count| *count == 1));
}
