//! Admission control for a session: decides which calls wait at the node, and which calls wait in
//! the client.
//!
//! A node bounds the open requests of a session, but a client may have far more waiting calls. If
//! the client sent its calls in order of arrival, one connection's backlog would fill the session
//! and block urgent calls and other connections.
//!
//! # Terms
//!
//! - An *admitted* call waits at the node, and a *parked* call waits in the client.
//! - A *held* request is granted, and its call still runs.
//! - The session's *capacity* bounds the admitted and the held requests together.
//! - A *lane* is a group of calls that a node answers in order.
//! - A lane without an admitted call *asks*: the lane sends its first call with a short maximum
//!   wait, and parks the call again if the node refuses.
//!
//! The connections share the capacity equally, and each connection admits its most urgent and
//! oldest calls. The part "backlogs" of `docs/reference/session-protocol.md` has the details, and
//! calls the units of that capacity "places".
//!
//! Promises: the calls of a lane are sent in order of age, and the session stays within the node's
//! bound.
//!
//! Must not: send a message, or read a clock.

mod lane;
mod ranking;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use foldhash::fast::RandomState;

use self::lane::{AskKey, ConnectionId, GrowKey, Lane, LaneId, Rank, ShrinkKey};
use self::ranking::Ranking;
use super::waiting::WaitingAcquire;
use crate::engine::base::time::Timestamp;
use crate::engine::model::grant::{CallReport, RequestId};
use crate::wire::throttle::MAX_SESSION_REQUESTS;

/// For how long a lane's first call waits at the node when it asks.
pub(super) const ASK_WAIT: Duration = Duration::from_millis(500);

/// After a refused ask, a lane sleeps for half of the expected wait, within these bounds. The
/// lane's slot can come early, when a call is reported, a limit rises, or a pause ends.
const SHORTEST_SLEEP: Duration = Duration::from_millis(250);
const LONGEST_SLEEP: Duration = Duration::from_secs(60);

/// Lanes that were refused ask at most 200 times in this period, which bounds their CPU time.
const REPEAT_PERIOD: Duration = Duration::from_millis(100);
const REPEATS_PER_PERIOD: u32 = 200;

/// The lowest bound that can be divided. If a node states a lower bound, the client ignores it.
const MIN_SESSION_REQUESTS: usize = 10;

/// With fewer open requests, no call is parked at a node with the default bound.
pub(super) const USUAL_LANE_CAPACITY: usize = Bounds::of(MAX_SESSION_REQUESTS).lane_capacity;

/// How the bound of the node is divided.
#[derive(Debug, Clone, Copy)]
struct Bounds {
    /// The most admitted and held requests together.
    capacity: usize,
    lane_capacity: usize,
    /// The part of the capacity that held requests may keep from parked calls.
    held: usize,
    asks: usize,
}

impl Bounds {
    const fn of(max: usize) -> Self {
        Self {
            capacity: max * 99 / 100,
            lane_capacity: max * 9 / 10,
            held: max * 2 / 5,
            asks: max.div_ceil(200),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Parked,
    Admitted,
    Asking,
    Held(Detached),
}

/// What the client sends if it ends a held request in the session while the call continues.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Detached {
    pub report: Option<CallReport>,
    pub keeps_hold: bool,
}

#[derive(Debug, Clone, Copy)]
struct Call {
    lane: LaneId,
    rank: Rank,
    stage: Stage,
}

/// The lanes of one connection.
#[derive(Debug, Default)]
struct Connection {
    lanes: usize,
    admitted: usize,
    growing: Ranking<GrowKey, LaneId>,
    shrinking: Ranking<Reverse<ShrinkKey>, LaneId>,
}

impl Connection {
    /// Whether a parked call of the connection ranks before an admitted call.
    fn is_out_of_order(&self) -> bool {
        let Some((Reverse(last), _)) = self.shrinking.first() else { return false };
        last.is_inverted
            || self.growing.first().is_some_and(|(first, _)| {
                (first.niceness, first.admitted + 1) < (last.niceness, last.admitted)
            })
    }
}

/// A message that the session must send.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Send the parked call with this number.
    Send(u64),
    /// Send the parked call with this number, with a maximum wait of [`ASK_WAIT`]. Pass a refusal
    /// to [`SessionAdmission::refused`].
    Ask(u64),
    /// Cancel the call with this number, which is parked now.
    Displace(u64),
    /// End this granted request in the session while its call goes on.
    Detach(RequestId, Detached),
}

/// The calls of one session, from their arrival until they end.
#[derive(Debug)]
pub(super) struct SessionAdmission {
    bounds: Bounds,
    calls: HashMap<RequestId, Call, RandomState>,
    /// Whether the fields below describe the calls. They are empty while there are too few calls
    /// to fill a lane, which saves the usual call their upkeep.
    is_indexed: bool,
    lanes: HashMap<LaneId, Lane, RandomState>,
    connections: HashMap<ConnectionId, Connection, RandomState>,
    held: BTreeMap<Rank, RequestId>,
    admitted: usize,
    parked: usize,
    asking: usize,
    /// The lanes whose keys in the rankings are outdated. The keys are updated only while calls are
    /// parked.
    changed: BTreeSet<LaneId>,
    /// The connections by their number of admitted calls, and then by their best lane.
    growing: Ranking<(usize, GrowKey), ConnectionId>,
    shrinking: Ranking<Reverse<(usize, ShrinkKey)>, ConnectionId>,
    out_of_order: Ranking<(), ConnectionId>,
    askers: Ranking<AskKey, LaneId>,
    repeat_period_ends_at: Timestamp,
    repeats_left: u32,
}

impl SessionAdmission {
    /// Creates the admission control for a node that has stated this bound.
    pub(super) fn new(max_requests: Option<usize>) -> Self {
        let usable = MIN_SESSION_REQUESTS..MAX_SESSION_REQUESTS;
        let max = max_requests.filter(|max| usable.contains(max));
        Self::without_index(Bounds::of(max.unwrap_or(MAX_SESSION_REQUESTS)), HashMap::default())
    }

    fn without_index(bounds: Bounds, calls: HashMap<RequestId, Call, RandomState>) -> Self {
        Self {
            bounds,
            calls,
            is_indexed: false,
            lanes: HashMap::default(),
            connections: HashMap::default(),
            held: BTreeMap::new(),
            admitted: 0,
            parked: 0,
            asking: 0,
            changed: BTreeSet::new(),
            growing: Ranking::default(),
            shrinking: Ranking::default(),
            out_of_order: Ranking::default(),
            askers: Ranking::default(),
            repeat_period_ends_at: Timestamp::ZERO,
            repeats_left: 0,
        }
    }

    pub(super) const fn has_parked(&self) -> bool {
        self.parked > 0
    }

    /// Whether [`Self::next_step`] may have anything to do.
    pub(super) fn is_crowded(&self) -> bool {
        self.has_parked() || self.open() > self.bounds.capacity
    }

    /// Adds a call. Returns `true` if the call must be sent now, and `false` if the call is parked.
    pub(super) fn admit(&mut self, waiting: &WaitingAcquire) -> bool {
        let lane = LaneId::of(waiting, self.lanes.hasher());
        let rank = Rank { queued_at: waiting.queued_at, number: waiting.number };
        self.add(waiting.request.id, lane, rank)
    }

    fn add(&mut self, id: RequestId, lane: LaneId, rank: Rank) -> bool {
        self.remove(id);
        self.update_index();
        let is_next = |lane: &Lane| lane.may_admit(rank, self.bounds.lane_capacity);
        let fits = self.open() < self.bounds.capacity && self.lanes.get(&lane).is_none_or(is_next);
        let call = Call { lane, rank, stage: if fits { Stage::Admitted } else { Stage::Parked } };
        self.calls.insert(id, call);
        self.count(id, call, None, Some(call.stage));
        fits
    }

    /// Builds the index before a call may have to be parked, and drops the index when half as many
    /// calls are left. The gap between the two sizes spreads the cost of building over many calls.
    fn update_index(&mut self) {
        let lane_capacity = self.bounds.lane_capacity;
        if !self.is_indexed && self.calls.len() >= lane_capacity {
            self.is_indexed = true;
            let calls: Vec<_> = self.calls.iter().map(|(id, call)| (*id, *call)).collect();
            for (id, call) in calls {
                self.count(id, call, None, Some(call.stage));
            }
        } else if self.is_indexed
            && self.calls.len() < lane_capacity / 2
            && self.parked + self.asking == 0
        {
            *self = Self::without_index(self.bounds, std::mem::take(&mut self.calls));
        }
    }

    pub(super) fn is_held(&self, id: RequestId) -> bool {
        self.calls.get(&id).is_some_and(|call| matches!(call.stage, Stage::Held(_)))
    }

    /// Records that the start of a request's call was reported. Returns whether the request is
    /// held.
    pub(super) fn mark_reported(&mut self, id: RequestId) -> bool {
        let Some(Call { stage: Stage::Held(detached), .. }) = self.calls.get_mut(&id) else {
            return false;
        };
        detached.report = None;
        true
    }

    pub(super) fn set_stage(&mut self, id: RequestId, stage: Stage) {
        let Some(call) = self.calls.get_mut(&id) else { return };
        let old = std::mem::replace(call, Call { stage, ..*call });
        self.count(id, old, Some(old.stage), Some(stage));
    }

    /// Forgets a call, and returns its last stage.
    pub(super) fn remove(&mut self, id: RequestId) -> Option<Stage> {
        let call = self.calls.remove(&id)?;
        self.count(id, call, Some(call.stage), None);
        Some(call.stage)
    }

    /// Parks a refused call again if [`Step::Ask`] has sent the call. Returns whether the call was
    /// parked.
    pub(super) fn refused(&mut self, id: RequestId, now: Timestamp, retry_after: Duration) -> bool {
        let asked = |call: &&Call| call.stage == Stage::Asking && call.lane.is_plain();
        let Some(&call) = self.calls.get(&id).filter(asked) else { return false };
        self.set_stage(id, Stage::Parked);
        let sleep = (retry_after / 2).clamp(SHORTEST_SLEEP, LONGEST_SLEEP);
        if let Some(lane) = self.lanes.get_mut(&call.lane) {
            lane.sleep_until(now + sleep);
        }
        true
    }

    /// The next message that the changes so far require.
    pub(super) fn next_step(&mut self, now: Timestamp) -> Option<Step> {
        if !self.is_crowded() {
            return None;
        }
        let capacity = self.bounds.capacity;
        self.update_rankings();
        let first = self.growing.first();
        if let Some((_, connection)) = first.filter(|_| self.open() < capacity) {
            let (_, lane) = self.connections.get(&connection)?.growing.first()?;
            return self.unpark(lane, Stage::Admitted).map(Step::Send);
        }
        // Otherwise, running calls that wait for parked calls would be in a deadlock.
        if self.open() >= capacity && self.held.len() > self.bounds.held {
            let id = *self.held.values().next()?;
            let Stage::Held(detached) = self.remove(id)? else { return None };
            return Some(Step::Detach(id, detached));
        }
        let fullest = self.shrinking.first().filter(|(Reverse((most, _)), _)| {
            self.open() > capacity || first.is_some_and(|((fewest, _), _)| fewest + 1 < *most)
        });
        let out_of_order = self.out_of_order.first().map(|((), connection)| connection);
        match fullest.map(|(_, connection)| connection).or(out_of_order) {
            Some(connection) => self.displace(connection).map(Step::Displace),
            None => self.ask(now),
        }
    }

    /// When a lane asks next, if [`Self::next_step`] has nothing to do now.
    pub(super) fn next_ask_at(&self) -> Option<Timestamp> {
        let may_ask = self.parked > 0 && self.asking < self.bounds.asks;
        let (key, _) = self.askers.first().filter(|_| may_ask)?;
        let is_exhausted = self.repeats_left == 0 && key.due_at > Timestamp::ZERO;
        Some(if is_exhausted { key.due_at.max(self.repeat_period_ends_at) } else { key.due_at })
    }

    fn open(&self) -> usize {
        self.admitted + self.held.len()
    }

    fn ask(&mut self, now: Timestamp) -> Option<Step> {
        self.next_ask_at().filter(|at| *at <= now)?;
        let (key, lane) = self.askers.first()?;
        if key.due_at > Timestamp::ZERO {
            if now >= self.repeat_period_ends_at {
                self.repeat_period_ends_at = now + REPEAT_PERIOD;
                self.repeats_left = REPEATS_PER_PERIOD;
            }
            self.repeats_left -= 1;
        }
        let number = self.unpark(lane, Stage::Asking)?;
        Some(if lane.is_plain() { Step::Ask(number) } else { Step::Send(number) })
    }

    fn unpark(&mut self, lane: LaneId, stage: Stage) -> Option<u64> {
        let (&rank, &id) = self.lanes.get(&lane)?.parked.first_key_value()?;
        self.set_stage(id, stage);
        Some(rank.number)
    }

    fn displace(&mut self, connection: ConnectionId) -> Option<u64> {
        let (_, lane) = self.connections.get(&connection)?.shrinking.first()?;
        let (&rank, &id) = self.lanes.get(&lane)?.admitted.last_key_value()?;
        self.set_stage(id, Stage::Parked);
        Some(rank.number)
    }

    /// Counts a call that goes from one stage to another.
    fn count(&mut self, id: RequestId, call: Call, from: Option<Stage>, to: Option<Stage>) {
        if !self.is_indexed {
            return;
        }
        if let Some(Stage::Held(_)) = from {
            self.held.remove(&call.rank);
        }
        if let Some(Stage::Held(_)) = to {
            self.held.insert(call.rank, id);
        }
        let is_waiting = |stage: Option<Stage>| !matches!(stage, None | Some(Stage::Held(_)));
        if !is_waiting(from) && !is_waiting(to) {
            return;
        }
        let connection = self.connections.entry(call.lane.connection).or_default();
        let lane = self.lanes.entry(call.lane).or_insert_with(|| {
            connection.lanes += 1;
            Lane::default()
        });
        match from {
            Some(Stage::Parked) => {
                lane.parked.remove(&call.rank);
                self.parked -= 1;
            }
            Some(Stage::Admitted) => {
                lane.admitted.remove(&call.rank);
                connection.admitted -= 1;
                self.admitted -= 1;
            }
            Some(Stage::Asking) => {
                lane.end_ask();
                self.asking -= 1;
            }
            Some(Stage::Held(_)) | None => {}
        }
        match to {
            Some(Stage::Parked) => {
                lane.parked.insert(call.rank, id);
                self.parked += 1;
            }
            Some(Stage::Admitted) => {
                lane.admit(call.rank, id);
                connection.admitted += 1;
                self.admitted += 1;
            }
            Some(Stage::Asking) => {
                lane.asking += 1;
                self.asking += 1;
            }
            Some(Stage::Held(_)) | None => {}
        }
        if lane.is_empty() {
            self.remove_lane(call.lane);
        } else {
            self.changed.insert(call.lane);
        }
    }

    fn remove_lane(&mut self, id: LaneId) {
        self.lanes.remove(&id);
        self.changed.remove(&id);
        self.askers.set(id, None);
        let Some(connection) = self.connections.get_mut(&id.connection) else { return };
        connection.growing.set(id, None);
        connection.shrinking.set(id, None);
        connection.lanes -= 1;
        if connection.lanes == 0 {
            self.connections.remove(&id.connection);
        }
        self.rank_connection(id.connection);
    }

    fn update_rankings(&mut self) {
        for id in std::mem::take(&mut self.changed) {
            let found = self.lanes.get(&id).zip(self.connections.get_mut(&id.connection));
            let Some((lane, connection)) = found else { continue };
            connection.growing.set(id, lane.grow_key(id.niceness, self.bounds.lane_capacity));
            connection.shrinking.set(id, lane.shrink_key(id.niceness).map(Reverse));
            self.askers.set(id, lane.ask_key(id.niceness));
            self.rank_connection(id.connection);
        }
    }

    fn rank_connection(&mut self, id: ConnectionId) {
        let connection = self.connections.get(&id);
        let admitted = connection.map_or(0, |connection| connection.admitted);
        let first = connection.and_then(|connection| connection.growing.first());
        self.growing.set(id, first.map(|(key, _)| (admitted, key)));
        let last = connection.and_then(|connection| connection.shrinking.first());
        self.shrinking.set(id, last.map(|(Reverse(key), _)| Reverse((admitted, key))));
        self.out_of_order
            .set(id, connection.is_some_and(Connection::is_out_of_order).then_some(()));
    }
}
