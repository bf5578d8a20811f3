//! Records what the callers of a load do: a history for `turnstile check`, and counts.
//!
//! Promises: one clock for all callers. Memory does not grow with the number of requests.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use hdrhistogram::{CreationError, Histogram};
use parking_lot::Mutex;
use serde::Serialize;

use super::history_file::HistoryFile;
use super::limits;
use super::machine::MachineDelays;
use crate::check::history::{
    AttemptEvent, Deferred, Done, Enqueue, Failed, Fault, Granted, Line, Scope,
};
use crate::client::{Hold, PermitMargin};
use crate::clock::wall_now;
use crate::platform::PlatformAnswer;
use crate::{Connection, Permit};
use turnstile_cli::time::Stopwatch;

/// The longest wait that the counts distinguish: a day, in microseconds.
const LONGEST_MICROS: u64 = 24 * 3600 * 1_000_000;

/// How many digits of a wait are kept.
const DIGITS: u8 = 3;

/// Why a load cannot be recorded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RecordError {
    #[error("cannot write the history {}", path.display())]
    History {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("cannot count waits")]
    Histogram(#[from] CreationError),
}

/// Requests that are counted together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Class {
    /// The group of their traffic.
    pub(crate) group: usize,
    pub(crate) niceness: u32,
}

/// One request of a load.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) name: String,
    /// The number of the worker that makes it, from 1.
    pub(super) worker: u32,
    pub(super) class: Class,
    /// When its first attempt began.
    pub(super) enqueued: Duration,
    /// How often it was deferred.
    pub(super) attempt: u32,
}

impl Request {
    /// Its name and its attempt, by which lines refer to it.
    fn identity(&self) -> (String, u32) {
        (self.name.clone(), self.attempt)
    }
}

/// The numbers of requests by what became of them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Counts {
    /// 0 in every report, because no request waits any more.
    #[serde(skip)]
    pub(crate) waiting: u64,
    pub(crate) granted: u64,
    /// The calls that the platform refused.
    pub(crate) refused: u64,
    pub(crate) failed: u64,
    /// The requests that still waited when the load ended.
    pub(crate) cancelled: u64,
}

/// Records the requests of all callers.
#[derive(Debug)]
pub(crate) struct Recorder {
    clock: Stopwatch,
    /// How long the start of a call is remembered.
    remembered_for: Duration,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    classes: BTreeMap<Class, Stats>,
    no_waits: Histogram<u64>,
    first_failure: Option<String>,
    machine: MachineDelays,
    history: Option<HistoryFile>,
    /// Whether the history has the wall clock.
    has_clock: bool,
}

#[derive(Debug)]
struct Stats {
    counts: Counts,
    /// In microseconds, from enqueue to grant.
    waits: Histogram<u64>,
    starts: VecDeque<Duration>,
}

impl Recorder {
    /// Creates the file of the history, if there is to be one. `remembered_for` is the longest time
    /// that [`Recorder::started_within`] is asked for.
    ///
    /// # Errors
    /// When the file cannot be created.
    pub(crate) fn create(
        history: Option<&Path>,
        remembered_for: Duration,
    ) -> Result<Self, RecordError> {
        let state = State {
            classes: BTreeMap::new(),
            no_waits: Histogram::new_with_bounds(1, LONGEST_MICROS, DIGITS)?,
            first_failure: None,
            machine: MachineDelays::default(),
            history: history.map(HistoryFile::create).transpose()?,
            has_clock: false,
        };
        Ok(Self { clock: Stopwatch::start(), remembered_for, state: Mutex::new(state) })
    }

    /// Restarts the clock. Times are counted from here.
    pub(crate) fn restarted(self) -> Self {
        Self { clock: Stopwatch::start(), ..self }
    }

    pub(crate) fn now(&self) -> Duration {
        self.clock.elapsed()
    }

    /// A moment of the load by the clock of the machine.
    pub(super) fn machine_time(&self, at: Duration) -> Duration {
        self.clock.moment(at)
    }

    /// An attempt of the request starts to wait, now.
    pub(super) fn enqueued(&self, request: &mut Request, connection: &Connection) {
        let mut state = self.state.lock();
        let at = self.now();
        if request.attempt == 0 {
            request.enqueued = at;
            state.stats(request).counts.waiting += 1;
        }
        // Only a quota needs this line.
        if state.history.is_some() && !state.has_clock && limits::has_quota(connection) {
            state.has_clock = true;
            state.write(|| Line::Clock {
                at_nanos: nanos(at),
                unix_seconds: wall_now().as_secs_f64(),
            });
        }
        state.write(|| {
            let scope = |scope: &crate::Scope| Scope {
                name: scope.name().to_string(),
                limits: limits::recorded(scope.limits()),
                cost: scope.cost(),
            };
            Line::Enqueue(Enqueue {
                at_nanos: nanos(at),
                request: request.name.clone(),
                attempt: request.attempt,
                client: format!("worker {}", request.worker),
                platform: connection.key().platform().to_owned(),
                connection: connection.key().connection().to_owned(),
                limits: limits::recorded(connection.limits()),
                niceness: request.class.niceness,
                cost: 1,
                timeout_seconds: None,
                ticket: request.attempt > 0,
                scopes: connection.scopes().iter().map(scope).collect(),
                fairness_key: connection.fairness_key().map(str::to_owned),
                fairness_weight: connection.fairness_weight(),
            })
        });
    }

    /// A moment of the machine's clock by the clock of the load.
    pub(super) fn load_time(&self, at: Duration) -> Duration {
        self.clock.elapsed_at(at)
    }

    /// By this moment, the request certainly waited at its owner.
    pub(super) fn queued(&self, request: &Request, at: Duration) {
        self.state.lock().write(|| {
            let (request, attempt) = request.identity();
            Line::Queued(AttemptEvent { at_nanos: nanos(at), request, attempt })
        });
    }

    /// The call of the request started at this moment, when its grant had at most this age. The
    /// permit has the owner's numbers; the gateway does not tell them.
    pub(super) fn granted(
        &self,
        request: &Request,
        at: Duration,
        age: Duration,
        margin: PermitMargin,
        permit: Option<&Permit>,
    ) {
        let mut state = self.state.lock();
        let Stats { counts, waits, starts } = state.stats(request);
        counts.waiting -= 1;
        counts.granted += 1;
        let waited = at.saturating_sub(request.enqueued).as_micros();
        waits.saturating_record(u64::try_from(waited).unwrap_or(u64::MAX));
        starts.push_back(at);
        while starts.front().is_some_and(|start| *start + self.remembered_for <= at) {
            starts.pop_front();
        }
        state.write(|| {
            let PermitMargin { delivery, guard } = margin;
            Line::Grant(Granted {
                at_nanos: nanos(at),
                request: request.name.clone(),
                attempt: request.attempt,
                owner_generation: permit.map(|permit| permit.owner_generation().get()),
                arrival: permit.map(|permit| permit.arrival().get()),
                requeued_at: permit.map(|permit| permit.requeued_at().get()),
                grant_number: permit.map(|permit| permit.grant_number().get()),
                delivery_seconds: Some(delivery.as_secs_f64()),
                guard_seconds: Some(guard.as_secs_f64()),
                age_seconds: Some(age.as_secs_f64()),
            })
        });
    }

    /// The call has ended, with this answer if it went to a platform. Its hold must not be ended
    /// before this, or the next call would seem to start in a place that is taken.
    pub(super) fn done(
        &self,
        request: &Request,
        platform: Option<PlatformAnswer>,
        hold: Option<&Hold>,
    ) {
        let mut state = self.state.lock();
        let is_refused =
            matches!(platform, Some(PlatformAnswer::Refused | PlatformAnswer::RefusedLate));
        state.stats(request).counts.refused += u64::from(is_refused);
        // In this order, a hold that is not lost has certainly lasted until the recorded time.
        let at_nanos = nanos(self.now());
        let hold_lost = hold.is_some_and(Hold::is_lost);
        state.write(|| {
            let (request, attempt) = request.identity();
            Line::Done(Done { at_nanos, request, attempt, platform, hold_lost })
        });
    }

    /// The request got a ticket, and counts as waiting while it is away.
    pub(super) fn deferred(&self, request: &mut Request, retry_after: Duration) {
        let at_nanos = nanos(self.now());
        let retry_after_seconds = Some(retry_after.as_secs_f64());
        self.state.lock().write(|| {
            let (request, attempt) = request.identity();
            Line::Defer(Deferred { at_nanos, request, attempt, retry_after_seconds })
        });
        request.attempt += 1;
    }

    /// The request was away when the load ended. Its last attempt has its end in the history.
    pub(super) fn stayed_away(&self, request: &Request) {
        let mut state = self.state.lock();
        let Stats { counts, .. } = state.stats(request);
        counts.waiting -= 1;
        counts.cancelled += 1;
    }

    /// The request failed instead of being granted.
    pub(super) fn failed(&self, request: &Request, message: &str) {
        let mut state = self.state.lock();
        let Stats { counts, .. } = state.stats(request);
        counts.waiting -= 1;
        counts.failed += 1;
        state.first_failure.get_or_insert_with(|| message.to_owned());
        let at_nanos = nanos(self.now());
        state.write(|| {
            let (request, attempt) = request.identity();
            Line::Error(Failed { at_nanos, request, attempt, message: message.to_owned() })
        });
    }

    /// The request still waited when the load ended.
    pub(super) fn cancelled(&self, request: &Request) {
        let mut state = self.state.lock();
        let Stats { counts, .. } = state.stats(request);
        counts.waiting -= 1;
        counts.cancelled += 1;
        let at_nanos = nanos(self.now());
        state.write(|| {
            let (request, attempt) = request.identity();
            Line::Cancel(AttemptEvent { at_nanos, request, attempt })
        });
    }

    /// A timer fired so much too late.
    pub(super) fn timer_fired(&self, delay: Duration) {
        self.state.lock().machine.timer_fired(delay);
    }

    /// A small write to the disk of the nodes took so long.
    pub(crate) fn wrote(&self, took: Duration) {
        self.state.lock().machine.wrote(took);
    }

    /// A fault was injected, and is not repaired.
    pub(crate) fn fault(&self, at: Duration, what: &str) {
        let at_nanos = nanos(at);
        let what = what.to_owned();
        let fault = Fault { at_nanos, what, until_nanos: None, struck: true };
        self.state.lock().write(|| Line::Fault(fault));
    }

    /// A fault was injected, and has ended.
    pub(crate) fn outage(&self, span: std::ops::Range<Duration>, what: &str) {
        let at_nanos = nanos(span.start);
        let until_nanos = Some(nanos(span.end));
        let fault = Fault { at_nanos, what: what.to_owned(), until_nanos, struck: true };
        self.state.lock().write(|| Line::Fault(fault));
    }

    /// The sums over some classes.
    pub(crate) fn counts(&self, is_meant: impl Fn(Class) -> bool) -> Counts {
        let state = self.state.lock();
        let meant = state.classes.iter().filter(|(class, _)| is_meant(**class));
        meant.fold(Counts::default(), |sum, (_, Stats { counts, .. })| Counts {
            waiting: sum.waiting + counts.waiting,
            granted: sum.granted + counts.granted,
            refused: sum.refused + counts.refused,
            failed: sum.failed + counts.failed,
            cancelled: sum.cancelled + counts.cancelled,
        })
    }

    /// How long the granted requests of some classes waited, in microseconds.
    pub(crate) fn waits(&self, is_meant: impl Fn(Class) -> bool) -> Histogram<u64> {
        let state = self.state.lock();
        let mut waits = state.no_waits.clone();
        for (_, stats) in state.classes.iter().filter(|(class, _)| is_meant(**class)) {
            // All histograms have the same bounds, so that this cannot fail.
            waits.add(&stats.waits).ok();
        }
        waits
    }

    /// Every niceness that requests had, ascending.
    pub(super) fn niceness(&self) -> Vec<u32> {
        let mut niceness: Vec<_> =
            self.state.lock().classes.keys().map(|class| class.niceness).collect();
        niceness.sort_unstable();
        niceness.dedup();
        niceness
    }

    /// How many calls of a group started within the last window.
    pub(crate) fn started_within(&self, window: Duration, group: usize) -> usize {
        let now = self.now();
        let state = self.state.lock();
        let classes = state.classes.iter().filter(|(class, _)| class.group == group);
        let starts = classes.flat_map(|(_, stats)| stats.starts.iter().rev());
        starts.filter(|start| **start + window > now).count()
    }

    /// The message of the first request that failed.
    pub(crate) fn first_failure(&self) -> Option<String> {
        self.state.lock().first_failure.clone()
    }

    /// Ends the history, when no request waits any more.
    ///
    /// # Errors
    /// When the history could not be written.
    pub(crate) fn finish(&self) -> Result<(), RecordError> {
        let mut state = self.state.lock();
        let at_nanos = nanos(self.now());
        let machine = state.machine.line(at_nanos);
        state.write(|| Line::Machine(machine));
        state.write(|| Line::End { at_nanos });
        state.history.take().map_or(Ok(()), HistoryFile::finish)
    }
}

impl State {
    fn stats(&mut self, request: &Request) -> &mut Stats {
        let Self { classes, no_waits, .. } = self;
        classes.entry(request.class).or_insert_with(|| Stats {
            counts: Counts::default(),
            waits: no_waits.clone(),
            starts: VecDeque::new(),
        })
    }

    fn write(&mut self, line: impl FnOnce() -> Line) {
        if let Some(history) = &mut self.history {
            history.write(&line());
        }
    }
}

fn nanos(at: Duration) -> u64 {
    u64::try_from(at.as_nanos()).unwrap_or(u64::MAX)
}
