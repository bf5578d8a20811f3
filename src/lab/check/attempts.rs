//! A history put together: the attempts of every connection, each with its limits and its end.
//!
//! Must not judge. A line that contradicts another, such as an end without a beginning, is refused
//! with its number.

use std::collections::HashMap;
use std::time::Duration;

use super::calendar::WallClock;
use super::counts::Reading;
use super::history::{self, BadLine, Enqueue, Fault, Granted, Headroom, Line, Machine, Reported};
use super::order::{OwnerGeneration, Sequence, Stay};
use super::scopes::{Path, Paths, Scope};
use super::stated::{StatedLimit, parse_source};
use crate::connections::Limit;
use crate::engine::model::reading::DEFAULT_MAX_PAUSE;
use crate::platform::PlatformAnswer;

/// How long after a fault connections may still change their owners.
const OWNERS_CHANGE_FOR: Duration = Duration::from_secs(3);

/// A whole history.
#[derive(Debug, Default)]
pub(super) struct History {
    /// In the order of their first requests.
    pub(super) connections: Vec<ConnectionHistory>,
    /// The faults that took effect.
    pub(super) faults: Vec<Fault>,
    /// The names of those that did not.
    pub(super) missed_faults: Vec<String>,
    pub(super) machine: Option<Machine>,
    /// Every history with a calendar quota has one.
    pub(super) clock: Option<WallClock>,
    /// When no request waited any more, if the history has its end.
    pub(super) ended_at: Option<Duration>,
}

impl History {
    /// The number of faults that may have made owners change between two moments.
    pub(super) fn owner_changes(&self, from: Duration, to: Duration) -> usize {
        let overlaps =
            |fault: &&Fault| fault.at() <= to && from <= fault.until() + OWNERS_CHANGE_FOR;
        self.faults.iter().filter(overlaps).count()
    }
}

/// The attempts of one connection.
#[derive(Debug)]
pub(super) struct ConnectionHistory {
    /// `platform/connection`
    pub(super) name: String,
    /// In the order in which they started to wait.
    pub(super) attempts: Vec<Attempt>,
}

impl ConnectionHistory {
    /// The granted attempts in the order in which their calls started.
    pub(super) fn grants(&self) -> Vec<(&Grant, &Attempt)> {
        let mut grants: Vec<_> =
            self.attempts.iter().filter_map(|attempt| Some((attempt.grant()?, attempt))).collect();
        grants.sort_by_key(|(grant, _)| grant.at);
        grants
    }

    /// Whether windows and buckets with fixed counts are the only limits, also in the scopes.
    pub(super) fn has_only_windows(&self) -> bool {
        let mut limits = self.attempts.iter().flat_map(Attempt::all_limits);
        limits.all(|limit| limit.window().is_some() && limit.follow.is_none())
    }

    pub(super) fn shortest_window(&self) -> Duration {
        self.windows().min().unwrap_or_default()
    }

    pub(super) fn longest_window(&self) -> Duration {
        self.windows().max().unwrap_or_default()
    }

    /// The windows of all limits.
    fn windows(&self) -> impl Iterator<Item = Duration> {
        self.attempts.iter().flat_map(|attempt| &attempt.limits).map(|limit| limit.window)
    }
}

/// One attempt of a request.
#[derive(Debug, Clone)]
pub(super) struct Attempt {
    pub(super) request: String,
    pub(super) client: String,
    /// Its limits of every kind.
    pub(super) stated: Vec<StatedLimit>,
    /// The windows and buckets among them.
    pub(super) limits: Vec<Limit>,
    /// That of each window or bucket.
    pub(super) headrooms: Vec<Headroom>,
    /// In the order in which the request lists them.
    pub(super) scopes: Vec<Scope>,
    pub(super) path: Path,
    pub(super) tenant: Option<String>,
    pub(super) has_ticket: bool,
    pub(super) niceness: u32,
    pub(super) cost: u64,
    pub(super) timeout: Option<Duration>,
    pub(super) enqueued: Duration,
    /// Since when it certainly waited at its owner.
    pub(super) queued: Option<Duration>,
    /// The first end.
    pub(super) end: Option<End>,
    /// Ends after the first.
    pub(super) more_ends: usize,
    pub(super) platform: Option<PlatformAnswer>,
    pub(super) call_end: Option<CallEnd>,
    /// The counts that its call has reported.
    pub(super) readings: Vec<Reading>,
}

/// The end of a call that was granted.
#[derive(Debug, Clone, Copy)]
pub(super) struct CallEnd {
    pub(super) at: Duration,
    pub(super) is_hold_lost: bool,
}

/// How an attempt ended.
#[derive(Debug, Clone)]
pub(super) enum End {
    Granted(Grant),
    /// Its caller gave up.
    Cancelled(Duration),
    /// It got a ticket, and perhaps a time at which to come back.
    Deferred {
        at: Duration,
        due: Option<Duration>,
    },
    TimedOut(Duration),
    Failed(Duration),
}

/// A grant as the client saw it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Grant {
    /// When the call started.
    pub(super) at: Duration,
    /// The order numbers of the owner, where they are known.
    pub(super) order: Option<(OwnerGeneration, Stay)>,
    /// Zero where it is not known, like the guard.
    pub(super) delivery_bound: Duration,
    pub(super) guard: Duration,
    /// How long ago the slot was charged, at most.
    pub(super) age: Option<Duration>,
}

impl Grant {
    /// The longest time for which the slot counts beyond its window.
    pub(super) fn margin(&self) -> Duration {
        self.delivery_bound + self.guard
    }

    /// When the slot was charged at the earliest.
    pub(super) fn charged_at(&self) -> Duration {
        self.at.saturating_sub(self.age.unwrap_or(self.delivery_bound))
    }

    pub(super) fn owner_generation(&self) -> Option<OwnerGeneration> {
        self.order.map(|(owner_generation, _)| owner_generation)
    }
}

impl Attempt {
    /// The request and its client, as a reader finds them in the history.
    pub(super) fn name(&self) -> String {
        format!("{:?} of {}", self.request, self.client)
    }

    /// The limits of its connection and of its scopes.
    fn all_limits(&self) -> impl Iterator<Item = &StatedLimit> {
        self.stated.iter().chain(self.scopes.iter().flat_map(|scope| &scope.stated))
    }

    /// Whether one of these limits follows its platform.
    pub(super) fn follows(&self) -> bool {
        self.all_limits().any(|limit| limit.follow.is_some())
    }

    pub(super) const fn grant(&self) -> Option<&Grant> {
        match &self.end {
            Some(End::Granted(grant)) => Some(grant),
            Some(End::Cancelled(_) | End::Deferred { .. } | End::TimedOut(_) | End::Failed(_))
            | None => None,
        }
    }

    pub(super) const fn ended_at(&self) -> Option<Duration> {
        match &self.end {
            Some(
                End::Granted(Grant { at, .. })
                | End::Cancelled(at)
                | End::Deferred { at, .. }
                | End::TimedOut(at)
                | End::Failed(at),
            ) => Some(*at),
            None => None,
        }
    }
}

/// How long a bucket takes to regain so many units.
pub(super) fn refill_time(limit: &Limit, units: u64) -> Duration {
    let nanos = limit.window.as_nanos() * u128::from(units) / u128::from(limit.requests.get());
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}

/// Where an attempt is in a [`History`].
struct AttemptIndex {
    connection: usize,
    attempt: usize,
}

/// Puts a history together.
///
/// # Errors
/// The first line that contradicts another.
pub(super) fn assemble(mut lines: Vec<(usize, Line)>) -> Result<History, BadLine> {
    // The sort is stable: lines of the same moment keep the order in which they were written.
    lines.sort_by_key(|(_, line)| (line.at(), !matches!(line, Line::Enqueue(_))));
    let mut history = History::default();
    let mut connections: HashMap<String, usize> = HashMap::new();
    let mut attempts: HashMap<(String, u32), AttemptIndex> = HashMap::new();
    let mut paths = Paths::default();
    let has_clock = lines.iter().any(|(_, line)| matches!(line, Line::Clock { .. }));
    for (number, line) in lines {
        let bad = |reason: String| BadLine { number, reason };
        let at = line.at();
        match line {
            Line::Enqueue(enqueue) => {
                let name = format!("{}/{}", enqueue.platform, enqueue.connection);
                let index = *connections.entry(name.clone()).or_insert_with(|| {
                    history.connections.push(ConnectionHistory { name, attempts: Vec::new() });
                    history.connections.len() - 1
                });
                let Some(connection) = history.connections.get_mut(index) else { continue };
                let Enqueue { request, attempt, .. } = &enqueue;
                let key = (request.clone(), *attempt);
                let position =
                    AttemptIndex { connection: index, attempt: connection.attempts.len() };
                if attempts.insert(key, position).is_some() {
                    return Err(bad(format!(
                        "attempt {attempt} of request {request:?} was enqueued before"
                    )));
                }
                let attempt = enqueued(enqueue, at, &mut paths).map_err(bad)?;
                if !has_clock && attempt.all_limits().any(|limit| limit.cycle().is_some()) {
                    return Err(bad("a calendar quota needs a line of the event clock".to_owned()));
                }
                connection.attempts.push(attempt);
            }
            Line::Fault(fault) if fault.struck => history.faults.push(fault),
            Line::Fault(fault) => history.missed_faults.push(fault.what),
            Line::Machine(machine) => history.machine = Some(machine),
            Line::Clock { unix_seconds, .. } => {
                let unix = span("unix_seconds", Some(unix_seconds)).map_err(bad)?;
                history.clock = Some(WallClock { at, unix });
            }
            Line::End { .. } => history.ended_at = Some(at),
            Line::Queued(_)
            | Line::Grant(_)
            | Line::Reading(_)
            | Line::Done(_)
            | Line::Cancel(_)
            | Line::Deadline(_)
            | Line::Defer(_)
            | Line::Error(_) => {
                let Some((request, attempt)) = line.attempt() else { continue };
                let known = attempts.get(&(request.to_owned(), attempt));
                let found = known.and_then(|index| {
                    history.connections.get_mut(index.connection)?.attempts.get_mut(index.attempt)
                });
                let unknown =
                    || bad(format!("attempt {attempt} of request {request:?} was not enqueued"));
                continue_attempt(found.ok_or_else(unknown)?, &line).map_err(bad)?;
            }
        }
    }
    Ok(history)
}

fn checked(limits: &[history::Limit]) -> Result<Vec<StatedLimit>, String> {
    limits.iter().map(StatedLimit::parse).collect()
}

/// The windows and buckets among these limits, and the headroom of each.
fn windows(limits: &[StatedLimit]) -> (Vec<Limit>, Vec<Headroom>) {
    limits.iter().filter_map(StatedLimit::window).unzip()
}

fn enqueued(enqueue: Enqueue, at: Duration, paths: &mut Paths) -> Result<Attempt, String> {
    let Enqueue { request, client, limits, niceness, cost, timeout_seconds, ticket, .. } = enqueue;
    let mut scopes: Vec<Scope> = Vec::new();
    for history::Scope { name, limits, cost: own_cost } in enqueue.scopes {
        if scopes.iter().any(|earlier| earlier.name == name) {
            return Err(format!("the scope {name:?} is listed twice"));
        }
        let stated = checked(&limits)?;
        let cost = own_cost.unwrap_or(cost).into();
        let (limits, headrooms) = windows(&stated);
        scopes.push(Scope { name, stated, limits, headrooms, cost });
    }
    let stated = checked(&limits)?;
    let (limits, headrooms) = windows(&stated);
    Ok(Attempt {
        request,
        client,
        stated,
        limits,
        headrooms,
        path: paths.of(&scopes),
        scopes,
        tenant: enqueue.fairness_key,
        has_ticket: ticket,
        niceness,
        cost: cost.into(),
        timeout: timeout_seconds
            .map(|timeout| span("timeout_seconds", Some(timeout)))
            .transpose()?,
        enqueued: at,
        queued: None,
        end: None,
        more_ends: 0,
        platform: None,
        call_end: None,
        readings: Vec::new(),
    })
}

fn continue_attempt(attempt: &mut Attempt, line: &Line) -> Result<(), String> {
    let at = line.at();
    let end = match line {
        Line::Queued(_) => {
            attempt.queued = Some(at);
            return Ok(());
        }
        Line::Done(done) if attempt.grant().is_some() => {
            attempt.platform = done.platform;
            attempt.call_end = Some(CallEnd { at, is_hold_lost: done.hold_lost });
            return Ok(());
        }
        Line::Done(_) => {
            return Err(format!("request {:?} is done but was not granted", attempt.request));
        }
        Line::Reading(reported) => {
            let reading = reading(reported, attempt)?;
            attempt.readings.push(reading);
            return Ok(());
        }
        Line::Grant(granted) => End::Granted(grant(granted, attempt)?),
        Line::Cancel(_) => End::Cancelled(at),
        Line::Defer(deferred) => {
            let after = span("retry_after_seconds", deferred.retry_after_seconds)?;
            let due = deferred.retry_after_seconds.map(|_| at.saturating_add(after));
            End::Deferred { at, due }
        }
        Line::Deadline(_) => End::TimedOut(at),
        Line::Error(_) => End::Failed(at),
        Line::Enqueue(_)
        | Line::Fault(_)
        | Line::Machine(_)
        | Line::Clock { .. }
        | Line::End { .. } => return Ok(()),
    };
    match &attempt.end {
        None => attempt.end = Some(end),
        Some(_) => attempt.more_ends += 1,
    }
    Ok(())
}

fn grant(granted: &Granted, attempt: &Attempt) -> Result<Grant, String> {
    let order = match (granted.owner_generation, granted.arrival, granted.grant_number) {
        (Some(owner_generation), Some(arrival), Some(grant_number)) => {
            let requeued_at = Sequence(granted.requeued_at.unwrap_or(arrival));
            let arrival = Sequence(arrival);
            let grant_number = Sequence(grant_number);
            let niceness = attempt.niceness;
            let may_be_blocked = !attempt.scopes.is_empty();
            let stay = Stay { niceness, arrival, requeued_at, grant_number, may_be_blocked };
            Some((OwnerGeneration(owner_generation), stay))
        }
        (None, None, None) => None,
        _ => return Err("owner_generation, arrival and grant_number belong together".to_owned()),
    };
    Ok(Grant {
        at: Duration::from_nanos(granted.at_nanos),
        order,
        delivery_bound: span("delivery_seconds", granted.delivery_seconds)?,
        guard: span("guard_seconds", granted.guard_seconds)?,
        age: granted.age_seconds.map(|age| span("age_seconds", Some(age))).transpose()?,
    })
}

fn reading(reported: &Reported, attempt: &Attempt) -> Result<Reading, String> {
    let Reported { at_nanos, count, scope, source, max_pause_seconds, .. } = reported;
    if attempt.grant().is_none() {
        return Err(format!("request {:?} has a reading but was not granted", attempt.request));
    }
    if *count == 0 {
        return Err("a reading needs a count above 0".to_owned());
    }
    let limits = match scope {
        Some(name) => {
            attempt.scopes.iter().find(|scope| scope.name == *name).map(|scope| &scope.stated)
        }
        None => Some(&attempt.stated),
    };
    let source = parse_source(source.as_deref())?;
    let meant: Vec<_> =
        limits.into_iter().flatten().filter(|stated| stated.reads(source)).collect();
    let &[&limit] = meant.as_slice() else {
        return Err(format!(
            "the reading fits {} following limits of its request: scope and source must name one",
            meant.len()
        ));
    };
    let max_pause =
        max_pause_seconds.map(|seconds| span("max_pause_seconds", Some(seconds))).transpose()?;
    Ok(Reading {
        at: Duration::from_nanos(*at_nanos),
        scope: scope.clone(),
        limit,
        count: (*count).into(),
        max_pause: max_pause.unwrap_or(DEFAULT_MAX_PAUSE),
    })
}

/// A number of seconds as a time; zero if there is none.
pub(super) fn span(field: &str, seconds: Option<f64>) -> Result<Duration, String> {
    let seconds = seconds.unwrap_or_default();
    Duration::try_from_secs_f64(seconds)
        .map_err(|_| format!("{field} is {seconds}: it must be a number of at least 0"))
}
