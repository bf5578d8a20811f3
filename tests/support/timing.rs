//! Bounds on real time, which only an idle machine can keep.
//!
//! A few tests exist for such a bound. Their paths contain `timed::`, and they run alone. All other
//! tests enforce theirs only with `TURNSTILE_TEST_TIMED=1`, which `make bench PART=failover` sets.

use std::future::poll_fn;
use std::ops::Range;
use std::pin::pin;
use std::time::{Duration, Instant};

/// Whether the machine is declared idle, so that results which depend on its speed are checked.
pub(crate) fn is_timed() -> bool {
    std::env::var_os("TURNSTILE_TEST_TIMED").is_some_and(|value| value == "1")
}

/// Prints how long something took. Fails if that is over `bound` and the run [`is_timed`].
#[track_caller]
pub(crate) fn check_time(what: &str, took: Duration, bound: Duration) {
    println!("{what}: {took:?}, at most {bound:?} on an idle machine");
    assert!(took <= bound || !is_timed(), "{what}: {took:?} is more than {bound:?}");
}

/// Fails unless one of three measurements is within `bound`. Even an idle machine can split an
/// election, which doubles one pause.
#[track_caller]
pub(crate) fn check_best_of_three(bound: Duration, mut measure: impl FnMut() -> Duration) {
    let mut times = Vec::new();
    while times.last().is_none_or(|time| *time > bound) {
        assert!(times.len() < 3, "it took {times:?}, at most {bound:?}");
        times.push(measure());
    }
    println!("it took {times:?}, at most {bound:?}");
}

/// Returns the output of a future, and the span of the poll in which it completed.
///
/// A clock that is read after an acquire is late if the thread stalls in between. The next call
/// would then seem to start too early.
pub(crate) async fn stamped<F: Future>(future: F) -> (F::Output, Range<Instant>) {
    let mut future = pin!(future);
    poll_fn(|context| {
        let before = Instant::now();
        future.as_mut().poll(context).map(|output| (output, before..Instant::now()))
    })
    .await
}
