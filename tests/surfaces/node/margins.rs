//! What guards and headroom cost and achieve, with a platform that counts calls when they arrive.
//!
//! `make bench PART=margins` runs the long tests, which print the tables of the guides.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use turnstile::{AcquireError, Connection, Headroom, Niceness, RateLimit, Throttler};

use super::support::node;
use crate::support::soon;

const SECOND: Duration = Duration::from_secs(1);
const MILLI: Duration = Duration::from_millis(1);

/// The times at which calls have reached a platform.
#[derive(Clone, Default)]
struct Platform(Arc<Mutex<Vec<Instant>>>);

impl Platform {
    /// A call that first opens its connection for `connecting`, and is answered after `answer`.
    async fn call(&self, connecting: Duration, answer: Duration) {
        sleep(connecting + MILLI).await;
        self.0.lock().push(Instant::now());
        sleep(answer - MILLI).await;
    }

    /// The number of calls over the limit, and the share of it that was used: by the mean time in
    /// which `count` calls followed each other.
    fn judge(&self, limit: &RateLimit, count: usize) -> (usize, f64) {
        let arrivals = self.0.lock();
        let spans = |count| arrivals.iter().zip(&arrivals[count..]).map(|(one, next)| *next - *one);
        let allowed = limit.request_count().get();
        let refused = spans(allowed as usize).filter(|span| *span < limit.window()).count();
        let number = |count: usize| f64::from(u32::try_from(count).unwrap());
        let mean = spans(count).sum::<Duration>().div_f64(number(arrivals.len() - count));
        (
            refused,
            100.0 * limit.window().div_duration_f64(mean) * number(count) / f64::from(allowed),
        )
    }
}

/// Makes 10 calls in each of some windows. The first 10 spend 300 ms on a cold connection.
async fn backlog(
    throttler: &Throttler,
    (name, limit): (&str, RateLimit),
    (windows, answer): (u32, Duration),
    is_throttled: bool,
) -> Platform {
    let connection = Connection::new("test", name, limit).unwrap();
    let platform = Platform::default();
    let calls = (0..10 * windows).map(async |number| {
        let call = || platform.call(if number < 10 { 300 * MILLI } else { Duration::ZERO }, answer);
        if is_throttled {
            return throttler.throttle(&connection, call).await.unwrap();
        }
        let mut permit = throttler.acquire(&connection).await.unwrap();
        permit.start();
        call().await;
    });
    join_all(calls).await;
    platform
}

#[tokio::test]
async fn a_call_counts_until_it_has_returned_and_no_longer_than_its_guard() {
    let node = node().await;
    let throttler = node.throttler();
    let limit = RateLimit::new(1, 600 * SECOND).unwrap();
    let free_in = async |name, limit: RateLimit, answer| {
        let connection = Connection::new("test", name, limit).unwrap();
        let began = Instant::now();
        soon(throttler.throttle(&connection, || sleep(answer))).await.unwrap();
        match soon(throttler.request(&connection).max_wait(60 * SECOND).acquire()).await {
            Err(AcquireError::NotNow { retry_after, .. }) => (retry_after, began.elapsed()),
            other => panic!("{other:?}"),
        }
    };
    // The default guard of this window is 0.4 s. A first call counts until it returns.
    let (left, passed) = free_in("slow", limit, 1_200 * MILLI).await;
    assert!(left + passed >= 601_500 * MILLI && left < 601 * SECOND, "{left:?} after {passed:?}");
    let (left, _) = free_in("quick", limit.with_guard(60 * SECOND).unwrap(), MILLI).await;
    assert!(left < 630 * SECOND, "{left:?}");
    node.shutdown().await;
}

#[tokio::test]
#[ignore = "takes four minutes"]
async fn the_default_guard_covers_a_cold_connection() {
    let node = node().await;
    let throttler = node.throttler();
    let mut cases = Vec::new();
    for (window, windows) in [(SECOND, 60), (3 * SECOND, 40), (60 * SECOND, 5)] {
        let limit = RateLimit::new(10, window).unwrap();
        for answer in [5 * MILLI, 300 * MILLI] {
            cases.push(("permit", limit, (windows, answer), false));
            cases.push(("default", limit, (windows, answer), true));
            cases.push(("guard 1 s", limit.with_guard(SECOND).unwrap(), (windows, answer), true));
        }
    }
    let runs = cases.iter().enumerate().map(async |(index, &(name, limit, load, is_throttled))| {
        let platform = backlog(&throttler, (&index.to_string(), limit), load, is_throttled).await;
        let (refused, _) = platform.judge(&limit, 10);
        // The share that is used once the connection is warm.
        platform.0.lock().drain(..10);
        let (_, used) = platform.judge(&limit, 10);
        let line = format!(
            "{limit}, answers in {:?}, {name}: {refused} refused, {used:.1} % used",
            load.1
        );
        (line, refused == 0)
    });
    let lines = join_all(runs).await;
    lines.iter().for_each(|(line, _)| println!("{line}"));
    assert!(lines.iter().all(|(_, is_covered)| *is_covered));
    node.shutdown().await;
}

#[tokio::test]
#[ignore = "takes five minutes"]
async fn urgent_calls_do_not_wait_for_an_endless_backlog() {
    let node = node().await;
    let headroom = Headroom::reserving(10).paced();
    let limit = RateLimit::new(500, 30 * SECOND).unwrap().with_headroom(headroom).unwrap();
    let connection = Connection::new("test", "kept", limit).unwrap();
    let platform = Platform::default();
    let call = |niceness| {
        let throttler = node.throttler();
        let connection = connection.clone();
        let platform = platform.clone();
        async move {
            let began = Instant::now();
            let request = throttler.request(&connection).niceness(Niceness::new(niceness));
            request.throttle(|| platform.call(Duration::ZERO, 5 * MILLI)).await.unwrap();
            began.elapsed()
        }
    };
    let backlog: JoinSet<_> = (0..10_000).map(|_| call(10)).collect();
    let mut waits = Vec::new();
    for second in 1..=300 {
        sleep(SECOND).await;
        // A burst of the whole reserve, and single calls between two bursts.
        let urgent = if second % 20 == 0 { 10 } else { usize::from(second % 2 == 0) };
        waits.extend(join_all((0..urgent).map(|_| call(0))).await);
    }
    drop(backlog);
    let late = waits.iter().filter(|wait| **wait >= SECOND).count();
    let (refused, used) = platform.judge(&limit, 2_450);
    println!(
        "{limit}: {late} of {} urgent calls waited 1 s or more, the longest {:?}; {refused} refused, {used:.1} % used",
        waits.len(),
        waits.iter().max().unwrap()
    );
    assert!(late * 100 <= waits.len() && refused == 0 && used >= 97.0);
    node.shutdown().await;
}
