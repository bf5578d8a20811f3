//! Tickets: a deferred request that comes back has its old place.

use std::collections::HashMap;
use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, End};
use super::order::{OwnerGeneration, Sequence};
use super::verdict::Finding;

/// How long before and after it is due room is kept for a holder that is away, at most.
pub(super) const KEPT_BEFORE_DUE: Duration = Duration::from_secs(30);
pub(super) const KEPT_AFTER_DUE: Duration = Duration::from_secs(5);

/// Holders of tickets whose owner has numbered them behind a request that came after their
/// deferral.
pub(super) fn lost_places(connection: &ConnectionHistory) -> Vec<Finding> {
    let mut deferred_at: HashMap<&str, Duration> = HashMap::new();
    // When each request without a ticket began, and the lowest number of it and all later ones.
    let mut newcomers: HashMap<(OwnerGeneration, u32), Vec<(Duration, Sequence)>> = HashMap::new();
    for attempt in connection.attempts.iter().rev().filter(|attempt| !attempt.has_ticket) {
        if let Some(End::Deferred { at, .. }) = attempt.end {
            deferred_at.entry(&attempt.request).or_insert(at);
        }
        let order = attempt.grant().and_then(|grant| grant.order);
        if order.is_some_and(|(_, stay)| stay.has_own_arrival())
            && let Some((queue, arrival)) = number_of(attempt)
        {
            let later = newcomers.entry(queue).or_default();
            let lowest = later.last().map_or(arrival, |(_, lowest)| arrival.min(*lowest));
            later.push((attempt.enqueued, lowest));
        }
    }
    let lost = |holder: &Attempt| {
        let since = deferred_at.get(&*holder.request)?;
        let (queue, arrival) = number_of(holder)?;
        let later = newcomers.get(&queue)?;
        let count = later.partition_point(|(enqueued, _)| enqueued > since);
        let (_, lowest) = later.get(count.checked_sub(1)?)?;
        (*lowest < arrival).then(|| {
            let what =
                format!("{}: {} lost the place of its ticket", connection.name, holder.name());
            Finding::new(holder.enqueued, what)
        })
    };
    connection.attempts.iter().filter(|attempt| attempt.has_ticket).filter_map(lost).collect()
}

/// The queue in which a granted request has waited, and its number there.
fn number_of(attempt: &Attempt) -> Option<((OwnerGeneration, u32), Sequence)> {
    let (owner_generation, stay) = attempt.grant()?.order?;
    Some(((owner_generation, attempt.niceness), stay.arrival))
}

#[cfg(test)]
mod tests {
    use super::super::tests::{end, enqueue, grant, left};
    use super::super::{Outcome, judge};

    /// A request is deferred, another one is granted as number 2, and the first one returns.
    fn outcome(arrival_after_return: u64) -> (Outcome, u64) {
        let first = [enqueue(1, 5, 0), left(1, 1).replace("cancel", "defer")];
        let returned = grant(1, 5, 20, 30, Some((7, arrival_after_return, 5)));
        let returned = returned.iter().map(|line| {
            let line = line.replace(r#""attempt":0"#, r#""attempt":1"#);
            let line = line.replace(r#""event":"grant""#, r#""event":"grant","requeued_at":4"#);
            line.replace(r#""event":"enqueue""#, r#""event":"enqueue","ticket":true"#)
        });
        let others = grant(2, 5, 10, 11, Some((7, 2, 3))).into_iter().chain([end(40)]);
        let lines: Vec<_> = first.into_iter().chain(others).chain(returned).collect();
        let verdict = judge(&lines.join("\n")).unwrap();
        (verdict.outcome(), verdict.count("order"))
    }

    #[test]
    fn a_holder_may_be_skipped_while_it_is_away_but_keeps_its_number() {
        assert_eq!(outcome(1), (Outcome::Holds, 0));
        // The ticket of another owner.
        assert_eq!(outcome(0), (Outcome::Holds, 0));
        assert_eq!(outcome(4), (Outcome::Violated, 1));
    }
}
