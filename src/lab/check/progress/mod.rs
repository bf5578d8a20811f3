//! Progress: if a waiting request fits all its limits, and no request that ranks before it needs
//! that room, it is granted.
//!
//! A history does not show the ranks of requests. But those of one [`Lane`] fit alike, so one of
//! them is due whenever there is room for it beside all requests of other lanes that may rank
//! before it. A stall is a long time with such room, in which a job waited and its lane got no
//! grant.
//!
//! Promises: whatever may have taken or kept room counts as if it had, so a short or partial stall
//! is missed. That assumes that the history has all calls and limits of the connection.

mod account;
mod room;

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::time::Duration;

use self::account::Accounts;
use super::attempts::{Attempt, ConnectionHistory, End, History};
use super::scopes::Path;
use super::verdict::Finding;

/// How long a job may wait although there is room. It is generous, because a history does not show
/// how busy the nodes and their disks were.
const LONGEST_STALL: Duration = Duration::from_secs(5);

/// A time by the clock of the history.
type Span = Range<Duration>;

/// The requests of a connection that need the same room with the same urgency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Lane {
    niceness: u32,
    path: Path,
    cost: u64,
}

impl Lane {
    const fn of(attempt: &Attempt) -> Self {
        Self { niceness: attempt.niceness, path: attempt.path, cost: attempt.cost }
    }
}

/// One attempt, or the attempts of a request that was deferred again and again.
struct Job<'a> {
    first: &'a Attempt,
    /// When it was at its owner, in order. It is not due while it is away, so a stall begins and
    /// ends in these times.
    visits: Vec<Span>,
}

impl Job<'_> {
    /// The time from the first to the last moment within a span at which the job was there.
    fn wait_within(&self, span: &Span) -> Option<Span> {
        let first = self.visits.iter().find(|visit| visit.end >= span.start)?;
        let last = self.visits.iter().rfind(|visit| visit.start <= span.end)?;
        Some(first.start.max(span.start)..last.end.min(span.end)).filter(is_long)
    }

    /// Its long waits within spans that are in order.
    fn waits<'a>(&'a self, spans: &'a [Span]) -> impl Iterator<Item = Span> + 'a {
        let until = self.visits.last().map(|visit| visit.end).unwrap_or_default();
        let (_, later) =
            spans.split_at(spans.partition_point(|other| other.end < self.first.enqueued));
        let overlapping = later.iter().take_while(move |span| span.start < until);
        overlapping.filter_map(|span| self.wait_within(span))
    }
}

/// The longest stall of each lane that has one.
pub(super) fn stalls<'a>(history: &History, connection: &'a ConnectionHistory) -> Vec<Finding> {
    let jobs = long_jobs(history, connection);
    if jobs.is_empty() {
        return Vec::new();
    }
    let mut starts: BTreeMap<Lane, Vec<Duration>> = BTreeMap::new();
    for (grant, attempt) in connection.grants() {
        starts.entry(Lane::of(attempt)).or_default().push(grant.at);
    }
    let mut accounts = Accounts::of(history, connection);
    let stall = |(lane, jobs): (&Lane, &Vec<Job<'a>>)| {
        let starts = starts.get(lane).map(Vec::as_slice).unwrap_or_default();
        let (waiter, wait) = longest_stall(jobs, between(starts), &mut accounts)?;
        let what = format!(
            "{}: {} waited for {:.1} s although its limits had room for it and for all requests \
             before it",
            connection.name,
            waiter.name(),
            length(&wait).as_secs_f64()
        );
        Some(Finding::new(wait.end, what))
    };
    jobs.iter().filter_map(stall).collect()
}

/// The longest wait with room of the jobs of one lane, within the spans between its grants.
fn longest_stall<'a>(
    jobs: &[Job<'a>],
    mut spans: Vec<Span>,
    accounts: &mut Accounts<'a>,
) -> Option<(&'a Attempt, Span)> {
    let any = jobs.first()?.first;
    let scopes = any.scopes.iter().map(|scope| (Some(scope.name.as_str()), scope.cost));
    // The connection comes last, because it takes the longest and is often not needed.
    for (scope, cost) in scopes.chain([(None, any.cost)]) {
        jobs.iter().find_map(|job| job.waits(&spans).next())?;
        for room in accounts.rooms(scope) {
            spans = common(&spans, &room.open_for(Lane::of(any), cost));
        }
    }
    let waits = jobs.iter().flat_map(|job| job.waits(&spans).map(|wait| (job.first, wait)));
    waits.max_by_key(|(_, wait)| length(wait))
}

/// The jobs that waited long enough for a stall, by their lanes.
fn long_jobs<'a>(
    history: &History,
    connection: &'a ConnectionHistory,
) -> BTreeMap<Lane, Vec<Job<'a>>> {
    let mut jobs: Vec<Job<'a>> = Vec::new();
    let mut deferred: HashMap<&str, usize> = HashMap::new();
    for attempt in &connection.attempts {
        // A request that fails may never have reached an owner, and the limits of a request that
        // states none are not known.
        let is_judged = !matches!(attempt.end, Some(End::Failed(_))) && !attempt.stated.is_empty();
        let former = deferred.remove(attempt.request.as_str());
        let until = attempt.ended_at().or(history.ended_at).filter(|_| is_judged);
        let Some(visit) = until.map(|until| attempt.enqueued..until) else { continue };
        // A holder that is granted at its return has not stalled, however late that is.
        let is_deferred = matches!(attempt.end, Some(End::Deferred { .. }));
        let same_job = former.filter(|index| {
            let is_same_lane = |job: &Job<'_>| Lane::of(job.first) == Lane::of(attempt);
            is_deferred && attempt.has_ticket && jobs.get(*index).is_some_and(is_same_lane)
        });
        if is_deferred {
            deferred.insert(&attempt.request, same_job.unwrap_or(jobs.len()));
        }
        match same_job.and_then(|index| jobs.get_mut(index)) {
            Some(job) => job.visits.push(visit),
            None if is_deferred || is_long(&visit) => {
                jobs.push(Job { first: attempt, visits: vec![visit] });
            }
            None => {}
        }
    }
    let mut lanes: BTreeMap<Lane, Vec<Job<'a>>> = BTreeMap::new();
    let always = Duration::ZERO..Duration::MAX;
    for job in jobs.into_iter().filter(|job| job.wait_within(&always).is_some()) {
        lanes.entry(Lane::of(job.first)).or_default().push(job);
    }
    lanes
}

/// The long spans before, between and after moments that are in order.
fn between(moments: &[Duration]) -> Vec<Span> {
    let starts = [Duration::ZERO].into_iter().chain(moments.iter().copied());
    let ends = moments.iter().copied().chain([Duration::MAX]);
    starts.zip(ends).map(|(start, end)| start..end).filter(is_long).collect()
}

/// The long spans that lie in both lists, each of which is in order.
fn common(some: &[Span], others: &[Span]) -> Vec<Span> {
    let mut common = Vec::new();
    for span in some {
        let (_, later) = others.split_at(others.partition_point(|other| other.end <= span.start));
        let overlapping = later.iter().take_while(|other| other.start < span.end);
        common
            .extend(overlapping.map(|other| other.start.max(span.start)..other.end.min(span.end)));
    }
    common.retain(is_long);
    common
}

const fn length(span: &Span) -> Duration {
    span.end.saturating_sub(span.start)
}

fn is_long(span: &Span) -> bool {
    length(span) > LONGEST_STALL
}
