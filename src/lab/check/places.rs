//! I1 for concurrent calls: no more calls have a hold than there are places.
//!
//! Only the time in which a call certainly had its hold counts. So no busy machine explains a
//! finding.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, Grant};
use super::verdict::Finding;

/// Calls that started while all places were held, each by the limits of its own request.
pub(super) fn overbooked(connection: &ConnectionHistory) -> Vec<Finding> {
    let mut ends = BinaryHeap::new();
    let mut found = Vec::new();
    for (grant, attempt) in connection.grants() {
        let limits = || attempt.stated.iter().filter(|limit| limit.lease().is_some());
        let Some(places) = limits().map(|limit| limit.count).min() else { continue };
        let lease = limits().filter_map(|limit| limit.lease()).min().unwrap_or_default();
        let Some(until) = held_until(grant, attempt, lease) else { continue };
        while ends.peek().is_some_and(|Reverse(end)| *end <= grant.at) {
            ends.pop();
        }
        ends.push(Reverse(until));
        if u64::try_from(ends.len()).is_ok_and(|calls| calls > places) {
            let what = format!(
                "{}: {} calls had a hold at once, {places} are allowed; the last was {}",
                connection.name,
                ends.len(),
                attempt.name()
            );
            found.push(Finding::new(grant.at, what));
        }
    }
    found
}

/// Until when a call certainly had its hold. `None` if it may have been lost before the call.
fn held_until(grant: &Grant, attempt: &Attempt, lease: Duration) -> Option<Duration> {
    // The history does not show renewals, so only the first lease of a lost hold is certain.
    let first_lease_end = grant.charged_at().saturating_add(lease - lease / 10);
    match attempt.call_end {
        Some(end) if !end.is_hold_lost => Some(end.at),
        _ if first_lease_end <= grant.at => None,
        Some(end) => Some(end.at.min(first_lease_end)),
        // A worker that was killed may have ended its hold without recording that.
        None => Some(grant.at),
    }
}
