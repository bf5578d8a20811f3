//! I1: calls never exceed a limit, neither by their starts nor by the count of the platform.

use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, Grant, refill_time};
use super::verdict::Finding;
use crate::connections::Limit;
use crate::platform::PlatformAnswer;

/// Calls that the platform refused, without those that a stalled machine explains. Other programs
/// may have spent the budget that a limit follows, so such refusals do not count either.
pub(super) fn refused_calls(connection: &ConnectionHistory) -> Vec<Finding> {
    let refused = connection
        .attempts
        .iter()
        .filter(|attempt| attempt.platform == Some(PlatformAnswer::Refused) && !attempt.follows());
    let finding = |attempt: &Attempt| {
        let what = format!("{}: the platform refused {}", connection.name, attempt.name());
        Finding::new(attempt.ended_at().unwrap_or_default(), what)
    };
    refused.map(finding).collect()
}

/// Calls that started too early, each by the limits of its own request. A window is half open: a
/// call that started exactly one window ago no longer counts.
pub(super) fn early_starts(connection: &ConnectionHistory) -> Vec<Finding> {
    let starts = connection.grants();
    let mut found = Vec::new();
    for (index, (Grant { at, .. }, attempt)) in starts.iter().enumerate() {
        let (until, _) = starts.split_at(index + 1);
        for Limit { requests, window, .. } in
            attempt.limits.iter().filter(|limit| !limit.algorithm.is_bucket())
        {
            let first = until.partition_point(|(grant, _)| grant.at + *window <= *at);
            let units: u64 = until.iter().skip(first).map(|(_, attempt)| attempt.cost).sum();
            if units > u64::from(requests.get()) {
                let what = format!(
                    "{}: {units} units started within {window:?}, {requests} are allowed; the last \
                     was {}",
                    connection.name,
                    attempt.name()
                );
                found.push(Finding::new(*at, what));
            }
        }
    }
    found.extend(overfull_buckets(&connection.name, &starts));
    found
}

/// Calls that took more from a bucket than it held after all earlier starts.
fn overfull_buckets(name: &str, starts: &[(&Grant, &Attempt)]) -> Vec<Finding> {
    // Each bucket, with the moment at which it will be empty.
    let mut buckets: Vec<(Limit, Duration)> = Vec::new();
    for limit in starts.iter().flat_map(|(_, attempt)| &attempt.limits) {
        if limit.algorithm.is_bucket() && !buckets.iter().any(|(known, _)| known == limit) {
            buckets.push((*limit, Duration::ZERO));
        }
    }
    let mut found = Vec::new();
    for (Grant { at, .. }, attempt) in starts {
        for (limit, empty_at) in &mut buckets {
            *empty_at = (*empty_at).max(*at) + refill_time(limit, attempt.cost);
            let excess = empty_at.saturating_sub(*at).saturating_sub(limit.window);
            if !excess.is_zero() && attempt.limits.contains(limit) {
                let Limit { requests, window, algorithm } = limit;
                let what = format!(
                    "{name}: a {algorithm} of {requests} per {window:?} overflowed by {excess:?}; \
                     the last call was {}",
                    attempt.name()
                );
                found.push(Finding::new(*at, what));
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::super::tests::{grant, history};
    use super::*;

    fn found(starts_millis: &[u64], algorithm: &str) -> usize {
        let limit = format!("\"algorithm\":\"{algorithm}\",\"requests\":2");
        let lines =
            (0..).zip(starts_millis).flat_map(|(number, at)| grant(number, 0, 0, *at, None));
        let lines: Vec<_> = lines.map(|line| line.replace("\"requests\":2", &limit)).collect();
        early_starts(&history(&lines).connections[0]).len()
    }

    #[test]
    fn a_window_is_half_open_and_every_start_in_it_counts() {
        assert_eq!(found(&[0, 400, 1000, 1400], "sliding_window"), 0);
        assert_eq!(found(&[0, 400, 999], "sliding_window"), 1);
        assert_eq!(found(&[0, 0, 0], "sliding_window"), 1);
        assert_eq!(found(&[0, 0, 0, 0], "sliding_window"), 2);
    }

    #[test]
    fn a_bucket_allows_a_burst_and_then_a_steady_rate() {
        assert_eq!(found(&[0, 0, 500, 1000, 1500, 3000, 3000], "token_bucket"), 0);
        assert_eq!(found(&[0, 0, 499], "token_bucket"), 1);
        assert_eq!(found(&[0, 0, 0, 0], "token_bucket"), 2);
    }

    #[test]
    fn the_order_of_the_lines_does_not_matter() {
        assert_eq!(found(&[1400, 0, 1000, 400], "sliding_window"), 0);
        assert_eq!(found(&[999, 400, 0], "sliding_window"), 1);
    }

    #[test]
    fn a_refusal_counts_unless_a_stalled_machine_explains_it() {
        let refused = |answer: &str| {
            let done = format!(
                r#"{{"event":"done","at_nanos":9000000,"request":"1","platform":"{answer}"}}"#
            );
            let history = history(&[grant(1, 0, 0, 5, None), vec![done]].concat());
            refused_calls(&history.connections[0]).len()
        };
        assert_eq!(["refused", "refused_late", "accepted"].map(refused), [1, 0, 0]);
    }
}
