//! I6: slots are not wasted. While a request waits and its limits have room, a grant follows soon.
//! A fault may cost a pause, and the slots of one window.
//!
//! This knows only windows and buckets with fixed counts. `progress` also judges connections with
//! other limits.

use std::collections::BTreeSet;
use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, End, Grant, History, refill_time};
use super::history::Headroom;
use super::scopes;
use super::tickets::{KEPT_AFTER_DUE, KEPT_BEFORE_DUE};
use super::verdict::Finding;
use crate::connections::Limit;

/// How long a request may wait although there is room, without a fault.
pub(crate) const LONGEST_GAP: Duration = Duration::from_millis(1500);

/// How long a fault may disturb a connection, beside one window. A cluster whose nodes were all
/// killed needs as long.
pub(super) const DISTURBED_FOR: Duration = Duration::from_secs(5);

/// A shorter gap is not compared with the scopes of its request, which takes a pass over the whole
/// connection.
const NEGLIGIBLE: Duration = Duration::from_millis(50);

/// A time without a grant although a request waited and there was room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Gap {
    pub(super) length: Duration,
    pub(super) until: Duration,
}

/// The longest gaps of one connection.
#[derive(Default)]
pub(super) struct Longest {
    pub(super) gap: Option<Gap>,
    /// The longest gap that no fault excuses, if that gap is too long.
    pub(super) finding: Option<Finding>,
}

pub(super) fn longest(history: &History, connection: &ConnectionHistory) -> Longest {
    if !connection.has_only_windows() {
        return Longest::default();
    }
    let gaps = gaps(connection);
    let window = connection.longest_window().max(scopes::longest_window(connection));
    let is_excused = |gap: &Gap| {
        history.faults.iter().any(|fault| {
            fault.at() <= gap.until && gap.until <= fault.until() + DISTURBED_FOR + window
        })
    };
    let longest = LONGEST_GAP + kept_for_holders(connection, window);
    let too_long = gaps.iter().filter(|gap| gap.length > longest && !is_excused(gap)).max();
    let finding = too_long.map(|gap| {
        let what = format!(
            "{}: no grant for {:?} although a request waited and there was room",
            connection.name, gap.length
        );
        Finding::new(gap.until, what)
    });
    Longest { gap: gaps.iter().max().copied(), finding }
}

/// How long room may be kept for the holder of a ticket that is away. That depends on the shortest
/// window of its request, which is at most `window`.
fn kept_for_holders(connection: &ConnectionHistory, window: Duration) -> Duration {
    let is_deferred = |attempt: &Attempt| matches!(attempt.end, Some(End::Deferred { .. }));
    let hold = (window / 4).min(KEPT_BEFORE_DUE) + (window / 20).min(KEPT_AFTER_DUE);
    if connection.attempts.iter().any(is_deferred) { hold } else { Duration::ZERO }
}

/// The gap before each grant, and the one after the last: until the oldest request of a path
/// gave up.
fn gaps(connection: &ConnectionHistory) -> Vec<Gap> {
    let grants = connection.grants();
    let is_plain = connection
        .attempts
        .iter()
        .all(|attempt| attempt.scopes.is_empty() && attempt.tenant.is_none());
    let gap_before = |index: usize, until: Duration, waiter: &Attempt| {
        let (before, _) = grants.split_at(index);
        let last_grant = before.last().map(|(grant, _)| grant.at).unwrap_or_default();
        // Only its own wait is certain. Whatever waited before it was granted then.
        let mut since = room_since(before, waiter).max(last_grant).max(waiter.enqueued);
        if !is_plain && until.saturating_sub(since) > NEGLIGIBLE {
            since = since.max(scopes::allowed_since(connection, before, waiter, until));
        }
        Gap { length: until.saturating_sub(since), until }
    };
    let mut gaps: Vec<_> = grants
        .iter()
        .enumerate()
        .map(|(index, (grant, attempt))| gap_before(index, grant.at, attempt))
        .collect();
    let last_grant = grants.last().map(|(grant, _)| grant.at).unwrap_or_default();
    let given_up = connection.attempts.iter().filter_map(|attempt| {
        let until = attempt.ended_at().filter(|_| attempt.grant().is_none())?;
        (until > last_grant).then_some((until, attempt))
    });
    // The attempts are in the order of their arrival, so this finds the oldest of each path.
    let mut paths = BTreeSet::new();
    let oldest = given_up.filter(|(_, attempt)| paths.insert(attempt.path));
    gaps.extend(oldest.map(|(until, attempt)| gap_before(grants.len(), until, attempt)));
    gaps
}

/// Since when all limits of a request have room for it after these grants and their margins, and
/// it has its turn by their pace.
pub(super) fn room_since(before: &[(&Grant, &Attempt)], waiter: &Attempt) -> Duration {
    let turn = |(limit, headroom): (&Limit, &Headroom)| {
        let is_paced = |attempt: &Attempt| headroom.pace && headroom.binds(attempt.niceness);
        let last = is_paced(waiter).then(|| before.iter().rfind(|(_, attempt)| is_paced(attempt)));
        last.flatten().map(|(grant, attempt)| grant.at + refill_time(limit, attempt.cost))
    };
    let room = |(limit, headroom): (&Limit, &Headroom)| {
        let needed = waiter.cost + headroom.kept_from(waiter.niceness);
        if limit.algorithm.is_bucket() {
            let empty_at = before.iter().fold(Duration::ZERO, |empty_at, (grant, attempt)| {
                empty_at.max(grant.at + grant.margin()) + slowest_refill(limit, attempt.cost)
            });
            return (empty_at + refill_time(limit, needed)).saturating_sub(limit.window);
        }
        let mut units = needed;
        for (grant, attempt) in before.iter().rev() {
            units += attempt.cost;
            if units > u64::from(limit.requests.get()) {
                return grant.at + limit.window + grant.margin();
            }
        }
        Duration::ZERO
    };
    let limits = || waiter.limits.iter().zip(&waiter.headrooms);
    limits().map(room).chain(limits().filter_map(turn)).max().unwrap_or_default()
}

/// How long a bucket takes at most to regain so many units: the rates of clocks may differ.
pub(super) fn slowest_refill(limit: &Limit, units: u64) -> Duration {
    let exact = refill_time(limit, units);
    exact + exact / 2000
}

#[cfg(test)]
mod tests {
    use super::super::tests::{enqueue, fault, grant, history, left};
    use super::*;

    fn judged(starts: &[(u64, u64)], more: &[String]) -> (Option<u128>, bool) {
        let grants =
            (0..).zip(starts).flat_map(|(number, (from, at))| grant(number, 0, *from, *at, None));
        let history = history(&grants.chain(more.iter().cloned()).collect::<Vec<_>>());
        let Longest { gap, finding } = longest(&history, &history.connections[0]);
        (gap.map(|gap| gap.length.as_millis()), finding.is_some())
    }

    #[test]
    fn a_gap_counts_from_room_in_the_window_and_from_the_start_of_the_wait() {
        // Two a second with margins of 30 ms: the third may start at 1030.
        assert_eq!(judged(&[(0, 0), (0, 0), (0, 1030)], &[]), (Some(0), false));
        assert_eq!(judged(&[(0, 0), (0, 0), (0, 2530)], &[]), (Some(1500), false));
        assert_eq!(judged(&[(0, 0), (0, 0), (0, 2531)], &[]), (Some(1501), true));
        assert_eq!(judged(&[(0, 0), (0, 0), (2500, 2531)], &[]), (Some(31), false));
    }

    #[test]
    fn a_request_that_gives_up_after_the_last_grant_ends_a_gap() {
        let waiter = |until| [enqueue(9, 0, 100), left(9, until)];
        assert_eq!(judged(&[(0, 0), (0, 0)], &waiter(2531)), (Some(1501), true));
        assert_eq!(judged(&[(0, 0), (0, 0)], &waiter(1000)), (Some(0), false));
        assert_eq!(judged(&[(0, 0), (0, 0), (0, 2500)], &waiter(2400)), (Some(1470), false));
    }

    #[test]
    fn a_fault_excuses_a_pause_and_one_window_and_no_more() {
        assert_eq!(judged(&[(0, 0), (0, 6900)], &[fault(1000)]), (Some(6900), false));
        assert_eq!(judged(&[(0, 0), (0, 7001)], &[fault(1000)]), (Some(7001), true));
        assert_eq!(judged(&[(0, 0), (0, 6900)], &[fault(9000)]), (Some(6900), true));
    }
}
