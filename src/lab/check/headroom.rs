//! Headroom: a request that is not urgent leaves the reserve of a window free.

use super::attempts::{ConnectionHistory, Grant};
use super::verdict::Finding;

/// Calls that took a part of a reserve.
///
/// An urgent call may be charged after another call and still start before it. So only those count
/// that had started when the other one was charged at the earliest.
pub(super) fn taken_reserves(connection: &ConnectionHistory) -> Vec<Finding> {
    let starts = connection.grants();
    let mut found = Vec::new();
    for (index, (Grant { at, delivery_bound, .. }, attempt)) in starts.iter().enumerate() {
        let (before, _) = starts.split_at(index);
        for (limit, headroom) in attempt.limits.iter().zip(&attempt.headrooms) {
            let reserve = headroom.kept_from(attempt.niceness);
            if reserve == 0 || limit.algorithm.is_bucket() {
                continue;
            }
            let first = before.partition_point(|(grant, _)| grant.at + limit.window <= *at);
            let counted = before.iter().skip(first).filter(|(grant, other)| {
                headroom.binds(other.niceness) || grant.at + *delivery_bound <= *at
            });
            let units = attempt.cost + counted.map(|(_, other)| other.cost).sum::<u64>();
            if units + reserve > u64::from(limit.requests.get()) {
                let what = format!(
                    "{}: {} is not urgent, and left less than the reserve of {reserve} free",
                    connection.name,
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
    use super::super::gap;
    use super::super::tests::{grant, history};
    use super::*;

    /// How often the reserve is taken, and whether slots are wasted, by calls of (niceness, start)
    /// that all wait from the beginning.
    fn judged(limit: &str, calls: &[(u32, u64)]) -> (usize, bool) {
        let lines = (0..)
            .zip(calls)
            .flat_map(|(number, (niceness, at))| grant(number, *niceness, 0, *at, None));
        let lines = lines.map(|line| line.replace(r#""requests":2,"window_seconds":1.0"#, limit));
        let history = history(&lines.collect::<Vec<_>>());
        let connection = &history.connections[0];
        (taken_reserves(connection).len(), gap::longest(&history, connection).finding.is_some())
    }

    #[test]
    fn only_urgent_calls_may_take_the_reserve_and_waiting_for_it_is_no_waste() {
        let limit =
            r#""requests":2,"window_seconds":5,"headroom":{"reserve":1,"up_to_niceness":1}"#;
        assert_eq!(judged(limit, &[(5, 0), (1, 100)]), (0, false));
        assert_eq!(judged(limit, &[(1, 0), (2, 100)]), (1, false));
        assert_eq!(judged(limit, &[(5, 0), (5, 1)]), (1, false));
        assert_eq!(judged(limit, &[(5, 0), (5, 5_040)]), (0, false));
        assert_eq!(judged(limit, &[(5, 0), (0, 5_040)]), (0, true));
    }

    #[test]
    fn waiting_for_the_pace_is_no_waste() {
        let limit = r#""requests":2,"window_seconds":6,"headroom":{"pace":true}"#;
        assert_eq!(judged(limit, &[(5, 0), (5, 3_000)]), (0, false));
        assert_eq!(judged(limit, &[(5, 0), (5, 5_000)]), (0, true));
        assert_eq!(judged(limit, &[(5, 0), (0, 3_000)]), (0, true));
    }
}
