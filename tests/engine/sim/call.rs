//! The calls of a run: their node, connection, priority and patience.

use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use rand::RngExt as _;
use rand::rngs::StdRng;
use turnstile_engine::base::time::Timestamp;
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{Attempt, Epoch, RequestId};
use turnstile_engine::model::rate::Niceness;
use turnstile_engine::model::terms::Terms;
use turnstile_engine::scheduling::acquire_request::AcquireRequest;
use turnstile_engine::scheduling::attempts::Attempts;
use turnstile_engine::scheduling::session::PatienceLeft;
use turnstile_engine::scheduling::throttle::{Patience, Refusal};

use crate::sim::clock::{MILLISECOND, Moment, SECOND};
use crate::sim::following::draw_tokens;
use crate::sim::jobs::has_everything;
use crate::sim::scopes::{BLOCKED_FOR, draw_scoping, is_blocked};
use crate::sim::wall_clocks::has_quota;
use crate::sim::world::{Event, World};

/// Where a call waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallLocation {
    NotStarted,
    /// Waits for a ring with at least this epoch, or for a session with its owner.
    Unrouted(Epoch),
    Local(usize),
    Remote(u64, u64),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallOutcome {
    Started,
    GivenBack,
    Refused(Refusal),
    /// The router gave up: the owner did not answer in time.
    TimedOut,
    Cancelled,
}

impl fmt::Display for CallOutcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Started => f.write_str("starts"),
            Self::GivenBack => f.write_str("gives its slot back"),
            Self::TimedOut => f.write_str("gets no answer in time"),
            Self::Cancelled => f.write_str("is cancelled"),
            Self::Refused(Refusal::Deferred { retry_after, .. }) => {
                write!(f, "is deferred for {retry_after:?}")
            }
            Self::Refused(refusal) => {
                let refusal = format!("{refusal:?}");
                write!(f, "is refused: {}", refusal.split(' ').next().unwrap_or_default())
            }
        }
    }
}

#[derive(Debug, Clone)]
pub struct Call {
    /// The index of its node.
    pub node: usize,
    /// The index of its connection.
    pub connection: usize,
    pub request: AcquireRequest,
    /// How long it waits, from its beginning.
    pub patience: PatienceLeft,
    pub attempts: Attempts,
    pub location: CallLocation,
    /// When it was to begin.
    pub due: Moment,
    /// When it began and ended, by simulated time.
    pub began: Moment,
    pub ended: Moment,
    /// When its job was first deferred, if it has a ticket.
    pub deferred_at: Option<Moment>,
    /// Whether another call continues its job.
    pub has_run_again: bool,
    /// An owner on its node sees by this that the caller is still there.
    pub caller: Rc<()>,
    pub outcomes: Vec<CallOutcome>,
    /// Its process crashed.
    pub is_orphaned: bool,
}

impl Call {
    pub fn is_open(&self) -> bool {
        self.location != CallLocation::NotStarted && self.outcomes.is_empty() && !self.is_orphaned
    }
}

impl World {
    /// Draws all calls of a run and schedules them.
    pub fn schedule_calls(&mut self) {
        let size = self.scenario.size;
        let is_called = |index: &usize| size.connection.is_none_or(|only| only == *index);
        for connection in (0..self.scenario.connections.len()).filter(is_called) {
            let calls = self.scenario.connections[connection].calls;
            let every = self.scenario.connections[connection].call_interval;
            let mut at = SECOND;
            for _ in 0..calls {
                if self.calls.len() >= size.calls {
                    return;
                }
                at += self.random.random_range(0..=2 * every);
                self.schedule_call(connection, at);
            }
        }
    }

    fn schedule_call(&mut self, connection: usize, at: Moment) {
        let node = self.random.random_range(0..self.nodes.len());
        let described = &self.scenario.connections[connection];
        let units = if self.random.random_ratio(1, described.costly_one_in) {
            self.random.random_range(1..=described.units)
        } else {
            1
        };
        let limits = described.limits
            [usize::from(self.random.random_ratio(1, 4)) % described.limits.len()]
        .clone();
        let scoping = draw_scoping(&mut self.random, described);
        let millis = |random: &mut StdRng, range| Duration::from_millis(random.random_range(range));
        let patience = match self.random.random_range(0..20) {
            // Otherwise the run would last one long window for each of these calls.
            _ if is_blocked(scoping.as_ref()) => PatienceLeft::Deadline(BLOCKED_FOR),
            5.. if has_quota(described) => {
                PatienceLeft::Deadline(millis(&mut self.random, 0..9_000))
            }
            0 | 1 => PatienceLeft::Deadline(millis(&mut self.random, 200..5_000)),
            2 => PatienceLeft::MaxWait(millis(&mut self.random, 0..3_000)),
            3 | 4 => PatienceLeft::Never,
            5..14 if has_everything(&described.key) => PatienceLeft::Defer(Duration::ZERO),
            5..12 if self.scenario.has_jobs => {
                PatienceLeft::Defer(millis(&mut self.random, 0..1_500))
            }
            _ => PatienceLeft::Endless,
        };
        let retryable = self.random.random_ratio(1, 10);
        let is_job = matches!(patience, PatienceLeft::Defer(_));
        let request = AcquireRequest {
            key: described.key.clone(),
            id: RequestId::new(self.random.random()),
            terms: Terms {
                retryable,
                is_look: is_job && self.random.random_ratio(1, 6),
                unstated: Default::default(),
                niceness: Niceness::new(self.random.random_range(0..4)),
                cost: Cost::of(units).with_tokens(draw_tokens(&mut self.random, described)),
                limits,
                scoping,
                label: None,
            },
            patience: Patience::Endless,
            ticket: None,
            waited: Duration::ZERO,
            made_at: None,
            attempt: None,
        };
        let call = Call {
            node,
            connection,
            patience,
            attempts: Attempts::new(&request, Timestamp::ZERO),
            request,
            location: CallLocation::NotStarted,
            due: 0,
            began: 0,
            ended: 0,
            deferred_at: None,
            has_run_again: false,
            caller: Rc::default(),
            outcomes: Vec::new(),
            is_orphaned: false,
        };
        if retryable {
            // A retry with the same request id, at the same node or another.
            let node = if self.random.random_ratio(1, 2) {
                node
            } else {
                self.random.random_range(0..self.nodes.len())
            };
            let after = self.random.random_range(0..3 * SECOND);
            self.add_call(Call { node, ..call.clone() }, at + after);
        }
        let number = self.add_call(call, at);
        if self.random.random_ratio(1, 20) {
            let after = self.random.random_range(0..2 * SECOND);
            self.schedule(at + after + MILLISECOND, Event::CancelCall(number));
        }
    }

    pub fn add_call(&mut self, mut call: Call, at: Moment) -> usize {
        call.due = self.now + at;
        call.request.attempt = Attempt::new(u64::try_from(self.calls.len()).unwrap() + 1);
        self.calls.push(call);
        self.schedule(at, Event::Call(self.calls.len() - 1));
        self.calls.len() - 1
    }
}
