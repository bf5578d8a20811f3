//! I4 and I5: every request is answered once and in time, and a retry is charged only once by an
//! owner.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, End, History};
use super::verdict::Finding;
use crate::platform::PlatformAnswer;

/// How long after its timeout a request may end. If a fault began before that, the time counts from
/// the end of the fault: the process that had to answer, or to receive the answer, may have stood
/// still.
const LATE_BY: Duration = Duration::from_secs(1);

/// How much later another request must have started to wait to show that an earlier one was
/// forgotten: wide enough for two requests to swap on their way to the owner.
const OVERTAKEN_BY: Duration = Duration::from_secs(1);

/// Requests that have no answer at the end of the history, or none in time.
pub(super) fn unanswered(history: &History, connection: &ConnectionHistory) -> Vec<Finding> {
    let Some(history_end) = history.ended_at else { return Vec::new() };
    let finding = |attempt: &Attempt| {
        let due = attempt.timeout.map(|timeout| due(history, attempt.enqueued + timeout));
        let name = &connection.name;
        let request = attempt.name();
        let what = match (attempt.ended_at(), due) {
            (None, _) => format!("{name}: {request} has no answer"),
            (Some(at), Some(due)) if at > due => {
                format!("{name}: {request} was answered {:?} too late", at - due)
            }
            (Some(_), _) => return None,
        };
        Some(Finding::new(due.unwrap_or(history_end), what))
    };
    connection.attempts.iter().filter_map(finding).collect()
}

/// When a request with this deadline must have ended.
fn due(history: &History, deadline: Duration) -> Duration {
    history.faults.iter().fold(deadline + LATE_BY, |due, fault| {
        let is_repaired = fault.until_nanos.is_some();
        if is_repaired && fault.at() <= due { due.max(fault.until() + LATE_BY) } else { due }
    })
}

/// Requests that were given up although a much later one that was no more urgent was granted. A
/// fault is no excuse: a waiting request keeps its place. Only requests of one path and one tenant
/// are compared.
pub(super) fn forgotten(connection: &ConnectionHistory) -> Vec<Finding> {
    let mut given_up: Vec<(Duration, &Attempt)> = connection
        .attempts
        .iter()
        .filter_map(|attempt| match attempt.end {
            // A request with a timeout may leave early.
            Some(End::Cancelled(at)) if attempt.timeout.is_none() => Some((at, attempt)),
            _ => None,
        })
        .collect();
    given_up.sort_by_key(|(at, _)| *at);
    let mut grants = connection.grants().into_iter().peekable();
    // For each niceness, when the latest request that was granted so far started to wait.
    let mut latest: BTreeMap<_, BTreeMap<u32, Duration>> = BTreeMap::new();
    let mut found = Vec::new();
    for (at, attempt) in given_up {
        while let Some((_, other)) = grants.next_if(|(grant, _)| grant.at < at) {
            let line = latest.entry((other.path, &other.tenant)).or_default();
            let latest = line.entry(other.niceness).or_default();
            *latest = other.enqueued.max(*latest);
        }
        let overtaken = latest
            .entry((attempt.path, &attempt.tenant))
            .or_default()
            .range(attempt.niceness..)
            .any(|(_, enqueued)| *enqueued > attempt.enqueued + OVERTAKEN_BY);
        if overtaken {
            let what = format!(
                "{}: {} waited in vain while later requests were granted",
                connection.name,
                attempt.name()
            );
            found.push(Finding::new(at, what));
        }
    }
    found
}

/// Answers and charges beyond the first, of one attempt and of one request at one owner. Each fault
/// may cause one more charge of a retried request.
pub(super) fn repeated(history: &History, connection: &ConnectionHistory) -> Vec<Finding> {
    let name = &connection.name;
    let mut found = Vec::new();
    let mut granted: BTreeMap<&str, Vec<&Attempt>> = BTreeMap::new();
    for attempt in &connection.attempts {
        let at = attempt.ended_at().unwrap_or_default();
        if attempt.more_ends > 0 {
            let times = attempt.more_ends + 1;
            let what = format!("{name}: {} was answered {times} times", attempt.name());
            found.push(Finding::new(at, what));
        }
        if attempt.platform == Some(PlatformAnswer::Repeated) {
            let what = format!("{name}: {} reached the platform twice", attempt.name());
            found.push(Finding::new(at, what));
        }
        if attempt.grant().is_some() {
            granted.entry(&attempt.request).or_default().push(attempt);
        }
    }
    for (request, attempts) in granted.into_iter().filter(|(_, attempts)| attempts.len() > 1) {
        let first = attempts.iter().map(|attempt| attempt.enqueued).min().unwrap_or_default();
        let last =
            attempts.iter().filter_map(|attempt| attempt.ended_at()).max().unwrap_or_default();
        let faults = history.owner_changes(first, last);
        if attempts.len() > 1 + faults {
            let times = attempts.len();
            let what = format!(
                "{name}: {request:?} was granted {times} times, with {faults} faults meanwhile"
            );
            found.push(Finding::new(last, what));
        }
    }
    found.extend(reused_numbers(connection));
    found
}

/// Order numbers that an owner gave to more than one arrival or grant.
fn reused_numbers(connection: &ConnectionHistory) -> Option<Finding> {
    let mut uses: HashMap<_, u64> = HashMap::new();
    for (grant, attempt) in connection.grants() {
        let Some((owner_generation, stay)) = grant.order else { continue };
        // Requests with one ticket share its number.
        let arrival = (!attempt.has_ticket && stay.has_own_arrival()).then_some(stay.arrival);
        for number in arrival.into_iter().chain([stay.grant_number]) {
            *uses.entry((owner_generation, number)).or_default() += 1;
        }
    }
    let times = uses.into_values().map(|uses| uses - 1).sum();
    let what = format!("{}: an owner used {times} order numbers again", connection.name);
    (times > 0).then_some(Finding { times, ..Finding::overall(what) })
}

#[cfg(test)]
mod tests {
    use super::super::tests::{again, end, enqueue, fault, grant, history, left, within};
    use super::*;

    #[test]
    fn a_request_without_an_answer_at_the_end_is_lost() {
        let lost = |lines: &[String]| {
            let history = history(lines);
            unanswered(&history, &history.connections[0]).len()
        };
        assert_eq!(lost(&[enqueue(1, 0, 0)]), 0);
        assert_eq!(lost(&[enqueue(1, 0, 0), end(9000)]), 1);
        assert_eq!(lost(&[enqueue(1, 0, 0), left(1, 8000), end(9000)]), 0);
        assert_eq!(lost(&[within(1, 0, 1.0), left(1, 2000), end(9000)]), 0);
        assert_eq!(lost(&[within(1, 0, 1.0), left(1, 2001), end(9000)]), 1);
        assert_eq!(lost(&[within(1, 0, 1.0), end(9000)]), 1);
    }

    #[test]
    fn a_fault_before_a_deadline_delays_the_answer_until_it_is_repaired() {
        let lost = |(from, until): (u64, u64), ends_at: u64| {
            let [from, until] = [from, until].map(|millis| millis * 1_000_000);
            let fault = format!(
                r#"{{"event":"fault","at_nanos":{from},"until_nanos":{until},"what":"stop"}}"#
            );
            let history = history(&[within(1, 0, 1.0), fault, left(1, ends_at), end(30_000)]);
            unanswered(&history, &history.connections[0]).len()
        };
        assert_eq!([6_500, 6_501].map(|at| lost((500, 5_500), at)), [0, 1]);
        // The answer may have been on its way.
        assert_eq!([7_000, 7_001].map(|at| lost((2_000, 6_000), at)), [0, 1]);
        assert_eq!(lost((2_001, 6_000), 6_001), 1);
    }

    #[test]
    fn a_request_that_much_later_ones_overtook_was_forgotten() {
        let forgotten =
            |lines: &[Vec<String>]| forgotten(&history(&lines.concat()).connections[0]).len();
        let dropped = |niceness, from| vec![enqueue(9, niceness, from), left(9, 5_000)];
        let later = grant(1, 5, 4_000, 4_500, None);
        assert_eq!(forgotten(&[dropped(5, 2_000), later.clone()]), 1);
        assert_eq!(forgotten(&[dropped(0, 2_000), later.clone()]), 1);
        // An equal request was served early, but one of a higher niceness late.
        let mixed = [dropped(5, 2_000), grant(1, 5, 0, 1, None), grant(2, 20, 4_000, 4_500, None)];
        assert_eq!(forgotten(&mixed), 1);
        // A less urgent request has to wait, and two of one second may have swapped on their way.
        assert_eq!(forgotten(&[dropped(20, 2_000), later.clone()]), 0);
        assert_eq!(forgotten(&[dropped(5, 3_500), later.clone()]), 0);
        // The later one was granted after the other had left.
        assert_eq!(forgotten(&[dropped(5, 2_000), grant(1, 5, 4_000, 5_001, None)]), 0);
        // A fault does not excuse it.
        assert_eq!(forgotten(&[dropped(5, 2_000), later, vec![fault(4_200)]]), 1);
    }

    #[test]
    fn only_requests_that_were_sent_again_may_share_an_arrival_number() {
        let is_reused = |arrival: u64, requeued_at: u64| {
            let field = format!(r#""event":"grant","requeued_at":{requeued_at}"#);
            let second = grant(2, 0, 1, 11, Some((7, arrival, 4))).into_iter();
            let mut lines = grant(1, 0, 0, 10, Some((7, arrival, 3)));
            lines.extend(second.map(|line| line.replace(r#""event":"grant""#, &field)));
            reused_numbers(&history(&lines).connections[0]).is_some()
        };
        assert_eq!([is_reused(1, 1), is_reused(1, 2), is_reused(0, 2)], [true, false, false]);
    }

    #[test]
    fn second_answers_and_second_charges_are_found_and_a_fault_excuses_one_charge() {
        let found = |lines: &[String]| {
            let history = history(lines);
            repeated(&history, &history.connections[0]).len()
        };
        let once = grant(1, 0, 0, 10, None);
        assert_eq!(found(&once), 0);
        assert_eq!(found(&[once.clone(), vec![left(1, 20)]].concat()), 1);
        let done = r#"{"event":"done","at_nanos":11000000,"request":"1","platform":"repeated"}"#;
        assert_eq!(found(&[once.clone(), vec![done.to_owned()]].concat()), 1);
        let twice = [once, again(1, 1, 5, 20)].concat();
        assert_eq!(found(&twice), 1);
        assert_eq!(found(&[twice.clone(), vec![fault(7)]].concat()), 0);
        assert_eq!(found(&[twice.clone(), vec![fault(7)], again(1, 2, 6, 21)].concat()), 1);
        let twice_at =
            |at: u64| [grant(1, 0, at, at + 10, None), again(1, 1, at + 5, at + 20)].concat();
        let around_a_fault = |at: u64| found(&[twice_at(at), vec![fault(1_000)]].concat());
        assert_eq!([970, 3_900, 4_001].map(around_a_fault), [1, 0, 1]);
        let same_number =
            [grant(1, 0, 0, 10, Some((7, 1, 2))), grant(2, 0, 0, 11, Some((7, 2, 3)))].concat();
        assert_eq!(found(&same_number), 1);
    }
}
