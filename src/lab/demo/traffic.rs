//! The load of the demo on each of its connections.
//!
//! Promises: a saturated connection always has waiting requests of the lowest priority, so that
//! every slot is taken. Urgent and normal requests come at random and use a part of the slots.

use std::time::Duration;

use crate::connections::{ConnectionSpec, Limit};
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::rate::Limits;
use crate::load::{Call, Pace, Traffic};
use crate::{Connection, RateLimit};

/// The three kinds of requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Urgent,
    Normal,
    Garbage,
}

impl Kind {
    /// From the most urgent to the least.
    pub(crate) const ALL: [Self; 3] = [Self::Urgent, Self::Normal, Self::Garbage];

    pub(crate) fn niceness(self) -> u32 {
        match self {
            Self::Urgent => 0,
            Self::Normal => 5,
            Self::Garbage => 20,
        }
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Urgent => "urgent",
            Self::Normal => "normal",
            Self::Garbage => "garbage",
        }
    }

    /// What the page shows beside its waiting requests.
    const fn label(self) -> &'static str {
        match self {
            Self::Urgent => "answer a user",
            Self::Normal => "sync changes",
            Self::Garbage => "import history",
        }
    }

    /// Its share of the requests that come at random.
    fn share(self) -> f64 {
        match self {
            Self::Urgent => 0.2,
            Self::Normal => 0.55,
            Self::Garbage => 0.25,
        }
    }
}

/// A connection is kept saturated if its shortest window is at most this long.
pub(crate) const SATURATED_UP_TO: Duration = Duration::from_secs(5);

pub(crate) fn is_saturated(spec: &ConnectionSpec) -> bool {
    spec.limits.iter().any(|limit| limit.window <= SATURATED_UP_TO)
}

/// The callers of each kind that makes its requests at random: enough that one that waits does not
/// delay the others.
const RANDOM_CALLERS: u32 = 8;

/// The load on a connection that is not saturated, in requests a second.
const LIGHT_LOAD: f64 = 1.0;

/// The traffic of all connections. Its group is the index of the connection.
///
/// # Errors
/// When a limit of a connection is out of range.
pub(crate) fn plan(
    specs: &[ConnectionSpec],
    call: impl Fn(&ConnectionSpec) -> Call,
) -> Result<Vec<Traffic>, InvalidInput> {
    let mut all = Vec::new();
    for (group, spec) in specs.iter().enumerate() {
        let connection = connection(spec)?;
        for kind in Kind::ALL {
            let Callers { count, pace } = match (is_saturated(spec), kind) {
                (true, Kind::Garbage) => backlog(spec),
                (true, Kind::Urgent | Kind::Normal) => at_random(kind, capacity(spec)),
                (false, _) => at_random(kind, LIGHT_LOAD),
            };
            all.push(Traffic {
                group,
                connections: vec![connection.clone().with_label(kind.label())?],
                niceness: vec![kind.niceness()],
                callers: count,
                pace,
                call: call(spec),
                hold: Duration::ZERO,
                defer_after: None,
            });
        }
    }
    Ok(all)
}

/// The path of a connection's calls at the emulated platform.
pub(super) fn path(spec: &ConnectionSpec) -> String {
    format!("{}/{}/{}", spec.platform, spec.connection, spec.path)
}

pub(super) fn connection(spec: &ConnectionSpec) -> Result<Connection, InvalidInput> {
    let rate = |limit: &Limit| {
        Ok(RateLimit::new(limit.requests.get(), limit.window)?.with_algorithm(limit.algorithm))
    };
    let limits = spec.limits.iter().map(rate).collect::<Result<Vec<_>, InvalidInput>>()?;
    let key = ConnectionKey::new(&spec.platform, &spec.connection)?;
    Ok(Connection::from_parts(key, Limits::new(limits)?))
}

/// How many callers there are, and when they call.
struct Callers {
    count: u32,
    pace: Pace,
}

/// More callers than the largest window has slots. They start apart from each other, because the
/// slots of a rolling window keep the spacing of its first calls: after a burst, an urgent request
/// would wait for a whole window.
fn backlog(spec: &ConnectionSpec) -> Callers {
    let largest = spec.limits.iter().map(|limit| limit.requests.get()).max().unwrap_or(1);
    // The first window must be full before it ends, or some slots would never be used.
    let apart = |limit: &Limit| limit.window * 9 / 10 / limit.requests.get();
    let densest = spec.limits.iter().min_by_key(|limit| apart(limit));
    let pace = Pace::Staggered {
        apart: densest.map(apart).unwrap_or_default(),
        // While a window's worth of callers rests, the others wait.
        rest: densest.map(|limit| limit.window * 9 / 10).unwrap_or_default(),
    };
    Callers { count: (2 * largest).min(largest + 20).max(6), pace }
}

fn at_random(kind: Kind, per_second: f64) -> Callers {
    let mean = f64::from(RANDOM_CALLERS) / (per_second * kind.share());
    let mean = Duration::try_from_secs_f64(mean).unwrap_or(Duration::MAX);
    Callers { count: RANDOM_CALLERS, pace: Pace::Pausing { mean } }
}

/// The calls a second that the tightest limit allows in the long run.
fn capacity(spec: &ConnectionSpec) -> f64 {
    let rates = spec
        .limits
        .iter()
        .map(|limit| f64::from(limit.requests.get()) / limit.window.as_secs_f64());
    rates.fold(f64::INFINITY, f64::min)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connections;

    #[test]
    fn every_saturated_connection_has_more_callers_than_slots() {
        let specs = connections::parse(crate::demo::CONNECTIONS).expect("the file is right");
        let traffic = plan(&specs, |_| Call::Nothing).expect("the limits are right");
        for (group, spec) in specs.iter().enumerate().filter(|(_, spec)| is_saturated(spec)) {
            let mut own = traffic.iter().filter(|traffic| traffic.group == group);
            let backlog = own.find(|traffic| matches!(traffic.pace, Pace::Staggered { .. }));
            let callers = backlog.expect("one kind is a backlog").callers;
            assert!(spec.limits.iter().all(|limit| callers > limit.requests.get()));
        }
    }
}
