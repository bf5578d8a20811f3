//! An event loop, and its session with a node that runs on while the loop is blocked.

use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::ops::Range;
use std::time::Duration;

use turnstile_engine::scheduling::session::{WorkerId, WorkerWatch};

/// A node closes a session after this silence.
pub const SESSION_TIMEOUT: Duration = Duration::from_secs(4);

/// An event loop. All times count from the beginning of the run. Calls with equal workers share
/// one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Worker {
    /// Tells equal workers apart.
    pub number: u64,
    /// How long the worker computes between two turns of its loop.
    pub slice: Duration,
    /// When the worker does nothing at all.
    pub stall: Range<Duration>,
    /// The time after which the stall begins again. Zero if it does not.
    pub period: Duration,
    /// Whether another thread sends its timestamps during stalls, as a user's own client may do.
    pub stamps_in_background: bool,
}

impl Worker {
    /// When the worker handles what becomes ready at `at`.
    pub fn next_turn(&self, at: Duration) -> Duration {
        let count_of = |time: Duration, unit: Duration| {
            time.as_nanos().checked_div(unit.as_nanos()).map(|count| u32::try_from(count).unwrap())
        };
        let phase = self.slice * u32::try_from(self.number % 4).unwrap() / 4;
        let turn =
            count_of(at + phase, self.slice).map_or(at, |count| self.slice * (count + 1) - phase);
        let periods = count_of(turn.saturating_sub(self.stall.start), self.period).unwrap_or(0);
        let skipped = self.period * periods;
        if self.stall.contains(&(turn - skipped)) { self.stall.end + skipped } else { turn }
    }
}

/// What the node of a worker knows of it.
pub struct Session {
    pub worker: Worker,
    pub watch: WorkerWatch,
    /// Counts the sessions that have ended.
    pub number: u64,
    /// The calls whose requests wait at the owner.
    pub waiting: BTreeSet<usize>,
    pub heard_at: Duration,
    /// Whether the node has closed the session, and the worker has not opened the next one yet.
    pub is_closed: bool,
    /// The calls that the worker sends in its next session.
    pub unsent: Vec<usize>,
    pub has_timer: bool,
}

impl Session {
    pub fn new(worker: Worker) -> Self {
        Self {
            worker,
            watch: WorkerWatch::new(WorkerId(NonZeroU64::MIN)),
            number: 0,
            waiting: BTreeSet::new(),
            heard_at: Duration::ZERO,
            is_closed: false,
            unsent: Vec::new(),
            has_timer: false,
        }
    }
}
