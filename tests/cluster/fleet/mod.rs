//! Pods without volumes that die in pairs, are replaced all together, and roll.

mod days;
mod doctor;
pub(crate) mod faults;
mod healing;
mod operator;
mod pods;
mod replacement;
mod restarts;
pub(crate) mod slow_pods;
mod split_brain;
mod stopping;

use futures_util::{StreamExt as _, stream};

/// How often a long test repeats its trial.
fn runs(default: usize) -> usize {
    let runs = std::env::var("TURNSTILE_TEST_RUNS").ok().filter(|runs| !runs.is_empty());
    runs.map_or(default, |runs| runs.parse().expect("a number"))
}

/// Runs `trial` for each number below `count`, `together` of them at a time.
async fn in_groups<T>(count: usize, together: usize, trial: impl AsyncFn(usize) -> T) -> Vec<T> {
    stream::iter(0..count).map(|number| trial(number)).buffer_unordered(together).collect().await
}
