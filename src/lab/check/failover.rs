//! What a fault cost the requests that waited at an owner which did not come back.

use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, Grant, History};
use super::gap::{LONGEST_GAP, room_since};
use super::history::Fault;

/// How precisely the next owner can compare the ages of requests that two clients tell it.
const AGES_DIFFER_BY: Duration = Duration::from_millis(100);

/// The move of waiting requests to other owners after a fault that was not repaired.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Failover {
    pub(crate) at: Duration,
    /// The fault.
    pub(crate) what: String,
    /// How many requests waited at that moment.
    pub(crate) requeued: usize,
    /// The longest time until one of their connections had its next grant, counted from the fault
    /// or from room in the window, whichever was later. `None` if no request moved.
    pub(crate) gap: Option<Duration>,
    /// The connection that waited for so long.
    pub(crate) slowest: String,
    /// Pairs of equal requests of which the one that had waited longer left later.
    pub(crate) inversions: usize,
}

impl Failover {
    pub(super) fn after(fault: &Fault, history: &History) -> Self {
        let mut failover = Self { at: fault.at(), what: fault.what.clone(), ..Self::default() };
        for connection in &history.connections {
            let waiting: Vec<&Attempt> = connection
                .attempts
                .iter()
                .filter(|attempt| attempt.enqueued <= fault.at())
                .filter(|attempt| attempt.ended_at().is_none_or(|at| at > fault.at()))
                .collect();
            let Some(gap) = gap(connection, fault.at(), &waiting) else { continue };
            failover.requeued += waiting.len();
            failover.inversions += inversions(&waiting);
            if failover.gap.is_none_or(|longest| gap > longest) {
                failover.gap = Some(gap);
                failover.slowest.clone_from(&connection.name);
            }
        }
        failover
    }
}

/// The time until another owner granted something, or until all waiting requests had given up.
/// `None` if none waited, or if the connection kept its owner.
fn gap(
    connection: &ConnectionHistory,
    fault_at: Duration,
    waiting: &[&Attempt],
) -> Option<Duration> {
    let grants = connection.grants();
    let before = grants.partition_point(|(grant, _)| grant.at <= fault_at);
    let (former, later) = grants.split_at(before);
    let former_owner = former.last().and_then(|(grant, _)| grant.owner_generation());
    if former_owner.is_none() && !later.is_empty() {
        return longest_pause(&grants, before, fault_at, waiting);
    }
    let by_next_owner =
        later.iter().position(|(grant, _)| grant.owner_generation() != former_owner);
    // Some grants of the former owner may have been on their way.
    let (former, later) = grants.split_at(by_next_owner.map_or(grants.len(), |next| before + next));
    let ready_at = fault_at.max(room_since(former, waiting.first()?));
    if let Some((next, _)) = later.first() {
        return Some(next.at.saturating_sub(ready_at));
    }
    let given_up_at = waiting.iter().filter_map(|attempt| attempt.ended_at()).max()?;
    let last_grant = former.last().map(|(grant, _)| grant.at).unwrap_or_default();
    // A shorter time shows nothing: the connection may have kept its owner.
    Some(given_up_at.saturating_sub(ready_at.max(last_grant))).filter(|gap| *gap > LONGEST_GAP)
}

/// The longest time without a grant although there was room, while requests from before the fault
/// waited. Without numbers of the owners, it is not known which grant was the first of the next one.
fn longest_pause(
    grants: &[(&Grant, &Attempt)],
    before: usize,
    fault_at: Duration,
    waiting: &[&Attempt],
) -> Option<Duration> {
    let first = waiting.first()?;
    let waited_until = waiting.iter().filter_map(|attempt| attempt.ended_at()).max()?;
    let pauses = (before..grants.len()).map_while(|next| {
        let (former, later) = grants.split_at(next);
        let (grant, _) = later.first().filter(|(grant, _)| grant.at <= waited_until)?;
        let last_at = former.last().map(|(last, _)| last.at).unwrap_or_default();
        Some(grant.at.saturating_sub(fault_at.max(last_at).max(room_since(former, first))))
    });
    pauses.max()
}

/// Pairs that left in the wrong order: of one client by the order of its requests, of two clients
/// by their ages. A request whose slot came too late did not wait while that was on its way.
fn inversions(waiting: &[&Attempt]) -> usize {
    let mut left: Vec<_> =
        waiting.iter().filter_map(|attempt| Some((attempt.grant()?.order?, *attempt))).collect();
    left.sort_by_key(|((owner_generation, stay), _)| {
        (stay.niceness, *owner_generation, stay.grant_number)
    });
    let mut inversions = 0;
    for (index, ((owner, one), first)) in left.iter().enumerate() {
        let equals = left.iter().skip(index + 1).take_while(|((other_owner, other), _)| {
            (other.niceness, other_owner) == (one.niceness, owner)
        });
        let overtaken = equals.filter(|((_, other), second)| {
            let precision =
                if first.client == second.client { Duration::ZERO } else { AGES_DIFFER_BY };
            other.requeued_at < one.grant_number && first.enqueued > second.enqueued + precision
        });
        inversions += overtaken.count();
    }
    inversions
}

#[cfg(test)]
mod tests {
    use super::super::tests::{enqueue, fault, grant, history, left};
    use super::*;

    /// A request of niceness 5 that was granted by the owner generation with the grant number.
    fn served(
        request: u64,
        from_millis: u64,
        at_millis: u64,
        owner_generation: u64,
        grant_number: u64,
    ) -> Vec<String> {
        grant(request, 5, from_millis, at_millis, Some((owner_generation, 0, grant_number)))
    }

    /// What a fault at 5 s cost. Every connection allows two calls a second.
    fn failover(requests: &[Vec<String>]) -> Failover {
        let history = history(&[requests.concat(), vec![fault(5000)]].concat());
        Failover::after(&history.faults[0], &history)
    }

    fn gap_millis(requests: &[Vec<String>]) -> Option<u128> {
        failover(requests).gap.map(|gap| gap.as_millis())
    }

    #[test]
    fn the_gap_counts_from_the_fault_or_from_room_in_the_window() {
        let next = served(9, 4000, 5700, 2, 1);
        let former = served(1, 0, 3000, 1, 1);
        assert_eq!(gap_millis(&[former, next.clone()]), Some(700));
        // Both slots were taken by 4.95 s. The first is free again at 5.93 s, with its margins.
        let full = [served(1, 0, 4900, 1, 1), served(2, 0, 4950, 1, 2)];
        let found = failover(&[full.concat(), served(3, 4000, 6130, 2, 1)]);
        assert_eq!((found.gap, found.requeued), (Some(Duration::from_millis(200)), 1));
        assert_eq!(found.slowest, "p/c");
        // A grant of the killed owner was on its way.
        let late = [served(1, 0, 4900, 1, 1), served(2, 0, 5001, 1, 2), next];
        assert_eq!(gap_millis(&late), Some(0));
    }

    #[test]
    fn a_connection_that_kept_its_owner_or_had_no_waiting_request_is_not_affected() {
        let former = served(1, 0, 3000, 1, 1);
        assert_eq!(gap_millis(&[former.clone(), served(2, 4000, 5700, 1, 2)]), None);
        assert_eq!(gap_millis(&[former, served(2, 5100, 5700, 2, 1)]), None);
    }

    #[test]
    fn without_the_numbers_of_owners_the_longest_pause_counts() {
        let unnumbered = |request, from, at| grant(request, 5, from, at, None);
        let former = [unnumbered(1, 0, 3000), unnumbered(2, 0, 5001)].concat();
        let next = [unnumbered(3, 4000, 5700), unnumbered(4, 5500, 9000)].concat();
        assert_eq!(gap_millis(&[former, next]), Some(699));
    }

    #[test]
    fn a_connection_that_is_never_served_again_counts_until_its_requests_give_up() {
        let waiting = |until| vec![enqueue(9, 5, 4000), left(9, until)];
        let former = served(1, 0, 4900, 1, 1);
        let found = failover(&[former.clone(), waiting(6_600)]);
        assert_eq!((found.gap, found.requeued), (Some(Duration::from_millis(1600)), 1));
        assert_eq!(gap_millis(&[former, waiting(6_400)]), None);
    }

    #[test]
    fn the_order_is_strict_for_one_client_and_as_precise_as_ages_for_two() {
        let pair = |first, second, other_client: bool| {
            let mut later = served(2, second, 6001, 2, 2);
            if other_client {
                later[0] = later[0].replace("\"client\":\"c\"", "\"client\":\"d\"");
            }
            [served(1, 0, 3000, 1, 1), served(3, first, 6000, 2, 1), later]
        };
        let inversions = |requests: &[Vec<String>]| failover(requests).inversions;
        assert_eq!(inversions(&pair(4001, 4000, false)), 1);
        assert_eq!(inversions(&pair(4000, 4001, false)), 0);
        assert_eq!(inversions(&pair(4099, 4000, true)), 0);
        assert_eq!(inversions(&pair(4101, 4000, true)), 1);
        // The slot of the earlier request came late. It waits again since the other's grant.
        let mut late = pair(4001, 4000, false);
        let later = "\"requeued_at\":2,\"grant_number\":3";
        late[2][1] = late[2][1].replace("\"grant_number\":2", later);
        assert_eq!(inversions(&late), 0);
    }
}
