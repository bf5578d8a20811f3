//! The function of `throttle_with` reports its tokens and its response.

use std::time::Duration;

use tokio::task::spawn_blocking;
use turnstile::{Connection, Dimension, RateLimit, Reading, Throttler};

use super::{connection, with_both};
use crate::support::TryPatiently as _;

fn model() -> Connection {
    let limit = RateLimit::new(1_000, Duration::from_hours(1)).unwrap();
    Connection::new("test", "model", limit.counting(Dimension::Tokens)).unwrap()
}

async fn has_tokens(throttler: &Throttler, tokens: u32) -> bool {
    let permit = throttler.request(&model()).tokens(tokens).try_patiently().await.unwrap();
    permit.map(turnstile::Permit::give_back).is_some()
}

#[tokio::test]
async fn the_stated_usage_counts_when_the_call_has_returned() {
    with_both(async |throttler| {
        let model = model();
        let call = throttler.request(&model).tokens(900).throttle_with(async |report| {
            report.reconcile(500);
            report.reconcile(300);
            "answer"
        });
        assert_eq!(call.await, Ok("answer"));
        let in_thread = throttler.clone();
        let call = move || {
            let request = in_thread.request(&model).tokens(1);
            in_thread
                .blocking()
                .block_on(request.throttle_with(async |report| report.reconcile(200)))
        };
        spawn_blocking(call).await.unwrap().unwrap().unwrap();
        assert!(!has_tokens(&throttler, 501).await);
        assert!(has_tokens(&throttler, 500).await);
    })
    .await;
}

#[tokio::test]
async fn usage_without_a_limit_on_tokens_fails_no_call_and_keeps_no_hold() {
    with_both(async |throttler| {
        let single = connection("single", "1:concurrent:lease=1h");
        for _ in 0..2 {
            let call = throttler.throttle_with(&single, async |report| {
                report.reconcile_input_output(10, 20);
                report.wants_readings()
            });
            assert_eq!(call.await, Ok(false));
        }
    })
    .await;
}

#[tokio::test]
async fn an_observation_applies_while_the_call_still_runs() {
    with_both(async |throttler| {
        let following = connection("following", "1/1h:follow");
        let call = throttler.throttle_with(&following, async |report| {
            report.observe(Reading::new(100, 90).resetting_in(Duration::from_mins(50)));
            throttler.throttle(&following, || async { "second" }).await
        });
        assert_eq!(call.await, Ok(Ok("second")));
    })
    .await;
}
