//! The counts that a following limit may have had over time.
//!
//! A history shows when callers reported counts, but not whether an owner took them. So a count is
//! possible from its report on, until the reading of a later call has certainly replaced it.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, Grant, History};
use super::quota::OVERLAP_AFTER;
use super::stated::{Kind, StatedLimit};

/// How long a report may take until it binds all later charges.
const ARRIVES_WITHIN: Duration = Duration::from_secs(1);

/// An owner remembers a grant for one window, and at most this long.
const LONGEST_CALL: Duration = Duration::from_mins(10);

/// The length of a moment.
const TICK: Duration = Duration::from_nanos(1);

/// A count that a caller has reported for one of its limits.
#[derive(Debug, Clone)]
pub(super) struct Reading {
    pub(super) at: Duration,
    /// `None` for the connection.
    pub(super) scope: Option<String>,
    pub(super) limit: StatedLimit,
    pub(super) count: u64,
    pub(super) max_pause: Duration,
}

/// The counts of all following limits of a connection, or of a scope.
pub(super) struct Counts(HashMap<StatedLimit, Vec<Step>>);

/// The lowest and the highest possible count, from one moment until the next step.
#[derive(Debug, Clone, Copy)]
struct Step {
    from: Duration,
    lowest: u64,
    highest: u64,
}

/// What is known about the count of one limit at the charge of one call.
#[derive(Debug, Clone, Copy)]
pub(super) struct InForce {
    pub(super) highest: u64,
    /// When the possible counts have last changed before the call started.
    pub(super) since: Duration,
}

impl Counts {
    pub(super) fn of(history: &History, connection: &ConnectionHistory) -> Self {
        let mut all = HashMap::new();
        for limit in connection.attempts.iter().flat_map(|attempt| &attempt.stated) {
            if limit.follow.is_some() && !all.contains_key(limit) {
                let account = Account::of(history, connection, *limit);
                all.insert(*limit, steps(account.possible_counts()));
            }
        }
        Self(all)
    }

    /// The count of a limit at the charge of a grant. `None` if the limit does not follow.
    pub(super) fn in_force(&self, limit: &StatedLimit, grant: &Grant) -> Option<InForce> {
        let steps = self.0.get(limit)?;
        let index = |at| steps.partition_point(|step| step.from <= at).saturating_sub(1);
        let steps = steps.get(index(grant.charged_at())..=index(grant.at))?;
        let highest = steps.iter().map(|step| step.highest).max()?;
        Some(InForce { highest, since: steps.last()?.from })
    }

    /// The most units that may count against a limit with this call. A call that costs more than
    /// the whole count in force may go alone.
    pub(super) fn most(&self, limit: &StatedLimit, grant: &Grant, cost: u64) -> u64 {
        let count = self.in_force(limit, grant).map(|count| count.highest.max(cost));
        count.map_or(limit.count, |count| count.min(limit.count))
    }
}

/// The calls that count against one following limit.
struct Account<'a> {
    history: &'a History,
    limit: StatedLimit,
    grants: Vec<(&'a Grant, &'a Attempt)>,
    /// The times between two grants of different owners.
    handovers: Vec<Range<Duration>>,
}

impl<'a> Account<'a> {
    fn of(history: &'a History, connection: &'a ConnectionHistory, limit: StatedLimit) -> Self {
        let grants = connection.grants();
        let pairs = grants.iter().zip(grants.iter().skip(1));
        let handovers = pairs
            .filter(|((one, _), (next, _))| one.owner_generation() != next.owner_generation())
            .map(|((one, _), (next, _))| one.charged_at()..next.at)
            .collect();
        Self { history, limit, grants, handovers }
    }

    /// Each count with a time in which it may have been in force.
    fn possible_counts(&self) -> Vec<(Range<Duration>, u64)> {
        let stated = self.limit.follow.map_or(self.limit.count, |follow| follow.stated);
        let replacements = self.replacements();
        let replaced_at = |charged_from| {
            let first = replacements.partition_point(|(at, _)| *at < charged_from);
            replacements.get(first).map_or(Duration::MAX, |(_, at)| *at)
        };
        let mut possible = vec![(Duration::ZERO..replaced_at(Duration::ZERO), stated)];
        possible.extend(self.readings().map(|(grant, reading)| {
            (reading.at..replaced_at(grant.at + TICK), reading.count.min(self.limit.count))
        }));
        let max_pause = self.readings().map(|(_, reading)| reading.max_pause).min();
        for ((last, _), (next, attempt)) in self.grants.iter().zip(self.grants.iter().skip(1)) {
            if self.may_have_expired(last, next, attempt) {
                possible.push((next.charged_at()..replaced_at(next.charged_at()), stated));
            }
            // One call for each such pause may go by the stated count.
            if max_pause.is_some_and(|pause| last.charged_at().saturating_add(pause) <= next.at) {
                possible.push((next.at..next.at + TICK, stated));
            }
        }
        possible
    }

    /// The readings that the limit may have taken, in any order.
    fn readings(&self) -> impl Iterator<Item = (&'a Grant, &'a Reading)> + '_ {
        let all = self.grants.iter().flat_map(|&(grant, attempt)| {
            attempt.readings.iter().map(move |reading| (grant, reading))
        });
        all.filter(|(_, reading)| {
            reading.scope.is_none() && reading.limit.may_share_budget(&self.limit)
        })
    }

    /// For the charge of each call whose reading was certainly taken: by when that reading, or one
    /// of a later call, had replaced all earlier counts. In the order of the charges.
    fn replacements(&self) -> Vec<(Duration, Duration)> {
        let remembered =
            self.limit.window().map_or(LONGEST_CALL, |(limit, _)| limit.window.min(LONGEST_CALL));
        let certain = self.readings().filter_map(|(grant, reading)| {
            let charged_at = grant.charged_at();
            let arrived_at = reading.at + ARRIVES_WITHIN;
            let is_certain = reading.limit == self.limit
                && reading.at <= charged_at + remembered / 2
                && !self.may_change_owner(charged_at, arrived_at);
            is_certain.then_some((charged_at, arrived_at))
        });
        let mut certain: Vec<_> = certain.collect();
        certain.sort_unstable();
        let mut earliest = Duration::MAX;
        for (_, arrived_at) in certain.iter_mut().rev() {
            earliest = earliest.min(*arrived_at);
            *arrived_at = earliest;
        }
        certain
    }

    /// Whether the account, and with it the reported count, may have ended between two grants. A
    /// waiting request keeps it, unless its owner is lost.
    fn may_have_expired(&self, last: &Grant, next: &Grant, attempt: &Attempt) -> bool {
        let charged_at = last.charged_at();
        let empty_at = match self.limit.kind {
            Kind::Window(limit) => charged_at + limit.window,
            Kind::Quota(cycle) => {
                let clock = self.history.clock.unwrap_or_default();
                clock.end_of_period(cycle, charged_at.saturating_sub(OVERLAP_AFTER))
            }
            Kind::Places { .. } => Duration::MAX,
        };
        let has_waited = attempt.enqueued + ARRIVES_WITHIN < empty_at;
        empty_at <= next.at && (!has_waited || self.may_change_owner(charged_at, next.at))
    }

    fn may_change_owner(&self, from: Duration, to: Duration) -> bool {
        self.history.owner_changes(from, to) > 0
            || self.handovers.iter().any(|span| span.start <= to && from <= span.end)
    }
}

/// The bounds of the counts that are possible at each moment, in the order of time.
fn steps(possible: Vec<(Range<Duration>, u64)>) -> Vec<Step> {
    let spans = possible.into_iter().filter(|(span, _)| !span.is_empty());
    let mut changes: Vec<_> =
        spans.flat_map(|(span, count)| [(span.start, count, 1), (span.end, count, -1)]).collect();
    changes.sort_unstable();
    let mut steps = Vec::<Step>::new();
    let mut current = BTreeMap::<u64, i64>::new();
    for moment in changes.chunk_by(|(one, ..), (other, ..)| one == other) {
        for (_, count, change) in moment {
            *current.entry(*count).or_default() += change;
        }
        current.retain(|_, spans| *spans > 0);
        let bounds = current.keys().next().copied().zip(current.keys().next_back().copied());
        if let Some((&(from, ..), (lowest, highest))) = moment.first().zip(bounds)
            && steps.last().is_none_or(|last| last.lowest != lowest || last.highest != highest)
        {
            steps.push(Step { from, lowest, highest });
        }
    }
    steps
}
