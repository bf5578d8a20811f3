//! I2 and I3: the request of the lowest niceness is served first, and equal requests in the order
//! of their arrival. A request that a scope blocks may be passed, and the order of arrival holds
//! within a tenant.
//!
//! Where both requests have the numbers of one owner generation, the numbers decide. Otherwise
//! times decide, with a margin for messages on their way: a request waited at a grant if it was
//! certainly queued before the grant can have been sent and left after its call started.

use std::collections::BTreeMap;
use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, History};
use super::order::{self, Stay};
use super::scopes::Path;
use super::verdict::Finding;

/// Pairs that left in the wrong order by their owner's numbers: of different and of equal niceness.
pub(super) fn inversions(connection: &ConnectionHistory) -> [Option<Finding>; 2] {
    let finding = |times: u64, what: &str| {
        let what = format!("{}: {what}, {times} times by the owner's numbers", connection.name);
        (times > 0).then_some(Finding { times, ..Finding::overall(what) })
    };
    let priority = count_pairs(connection, |_| None, order::priority_inversions);
    let fifo = count_pairs(connection, |attempt| attempt.tenant.as_deref(), order::fifo_inversions);
    [
        finding(priority, "a more urgent request was passed over"),
        finding(fifo, "the later of two equal requests left first"),
    ]
}

/// Counts pairs within each group. A request without scopes is compared with all others, and a
/// request with scopes with those of its path.
fn count_pairs(
    connection: &ConnectionHistory,
    group_of: fn(&Attempt) -> Option<&str>,
    count: fn(&[Stay]) -> u64,
) -> u64 {
    let mut queues: BTreeMap<_, Vec<Stay>> = BTreeMap::new();
    for (grant, attempt) in connection.grants() {
        let Some((owner_generation, stay)) = grant.order else { continue };
        let queue = |path| (owner_generation, group_of(attempt), path);
        queues.entry(queue(Path::UNSCOPED)).or_default().push(stay);
        if stay.may_be_blocked {
            let among_equals = Stay { may_be_blocked: false, ..stay };
            queues.entry(queue(attempt.path)).or_default().push(among_equals);
        }
    }
    queues.values().map(|stays| count(stays)).sum()
}

/// Requests that certainly waited while one of a higher niceness was granted.
pub(super) fn passed_over(history: &History, connection: &ConnectionHistory) -> Vec<Finding> {
    let grants = connection.grants();
    let is_numbered =
        |attempt: &Attempt| attempt.grant().is_some_and(|grant| grant.order.is_some());
    let mut found = Vec::new();
    for waiter in &connection.attempts {
        let Some(queued) = waiter.queued else { continue };
        // Its own grant was sent before it arrived. Until then the request certainly waited.
        let left = match waiter.grant() {
            Some(grant) => grant.at.saturating_sub(grant.delivery_bound),
            None => waiter.ended_at().unwrap_or(Duration::MAX),
        };
        let passing = grants.iter().find(|(grant, other)| {
            other.niceness > waiter.niceness
                && waiter.path.is_open_with(other.path)
                && !(is_numbered(waiter) && is_numbered(other))
                && grant.at.saturating_sub(grant.delivery_bound) > queued
                && grant.at < left
                // While owners change, a request may wait at neither of them.
                && history.owner_changes(queued, grant.at) == 0
        });
        if let Some((grant, other)) = passing {
            let what = format!(
                "{}: {} was granted while the more urgent {} waited",
                connection.name,
                other.name(),
                waiter.name()
            );
            found.push(Finding::new(grant.at, what));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::super::tests::{enqueue, fault, grant, history, left, queued};
    use super::*;

    #[test]
    fn numbers_of_one_owner_generation_decide() {
        let found = |first: Vec<String>, second: Vec<String>| {
            let history = history(&[first, second].concat());
            inversions(&history.connections[0]).map(|found| found.map_or(0, |found| found.times))
        };
        // The request of niceness 20 leaves at 3, and the urgent one has waited since 2.
        let nicer = || grant(1, 20, 0, 10, Some((7, 1, 3)));
        assert_eq!(found(nicer(), grant(2, 0, 1, 20, Some((7, 2, 4)))), [1, 0]);
        assert_eq!(found(nicer(), grant(2, 0, 1, 20, Some((8, 2, 4)))), [0, 0]);
        let later = grant(2, 5, 1, 20, Some((7, 2, 3)));
        assert_eq!(found(grant(1, 5, 0, 10, Some((7, 1, 4))), later), [0, 1]);
    }

    #[test]
    fn a_request_that_was_queued_for_certain_and_gives_up_later_was_passed_over() {
        let nicer = grant(1, 20, 0, 500, None);
        let passed = |queued_at: Option<u64>, left_at, fault_at: Option<u64>| {
            let mut lines = [nicer.clone(), vec![enqueue(2, 0, 100)]].concat();
            lines.extend(queued_at.map(|at| queued(2, at)));
            lines.push(left(2, left_at));
            lines.extend(fault_at.map(fault));
            let history = history(&lines);
            passed_over(&history, &history.connections[0]).len()
        };
        assert_eq!(passed(Some(200), 600, None), 1);
        // It may not have arrived, it may have left, or its owner may have died.
        assert_eq!(passed(None, 600, None), 0);
        assert_eq!(passed(Some(501), 600, None), 0);
        assert_eq!(passed(Some(200), 499, None), 0);
        assert_eq!(passed(Some(200), 600, Some(300)), 0);
        assert_eq!(passed(Some(200), 600, Some(900)), 1);
    }
}
