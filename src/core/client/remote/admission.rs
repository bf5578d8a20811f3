//! Admission control for a session: which calls are sent to the node, and which wait in the client.
//!
//! A node bounds the open requests of a session, waiting or granted, at 10,000 by default. Beyond
//! that, a **group** (a connection, niceness and tenant) may have a sixteenth of what is left of
//! 20,000. The client counts in the same way, and **parks** the calls that the node would refuse.
//!
//! The calls of a group that can block each other are a **lane**, and are sent in order of arrival.
//! A lane is refilled when its own requests are answered. A lane that has parked calls but expects
//! no answer is **starved**, and goes first.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::hash::{BuildHasher as _, Hash as _, Hasher as _};

use foldhash::fast::RandomState;

use super::waiting::WaitingAcquire;
use crate::engine::grant::{CallReport, RequestId};
use crate::engine::rate::Niceness;
use crate::engine::scope::{Scoping, Tenant};
use crate::engine::throttle::Patience;
use crate::engine::time::Timestamp;

/// With fewer open requests, every call is sent.
pub(super) const OPEN_FOR_ALL: usize = 9000;

/// Up to here, short lanes pass the backlog of their group, which avoids head-of-line blocking.
const OPEN_FOR_SHORT_LANES: usize = 9900;
const SHORT_LANE: usize = 8;

/// A group may have one of `SHARES` parts of what is left of this number.
const OPEN_FOR_SMALL_GROUPS: usize = 16_000;
const SHARES: usize = 16;

/// Up to here, each group may have one request, so that thousands of backlogs all advance.
const OPEN_FOR_NEW_GROUPS: usize = 19_000;

/// A request that is sent again may come closest to the node's two bounds, to keep its position.
const OPEN_FOR_RESENDS: usize = 9950;
const OPEN_FOR_RESENDS_OF_SMALL_GROUPS: usize = 19_900;

/// A hash of a connection, a niceness and a tenant.
type GroupId = u64;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct LaneId {
    group: GroupId,
    /// A hash of the names of the scopes.
    scopes: u64,
    kind: Kind,
}

/// Calls of the kinds other than `Plain` need an answer before their turn has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Kind {
    Plain,
    Try,
    BoundedWait,
    /// The detection of deadlocks asks the node what blocks such a call.
    Nested,
    /// A call with a ticket already has a position in the queue, which lapses if it stays away.
    Returning,
}

/// The order of parked calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    niceness: Niceness,
    queued_at: Timestamp,
    number: u64,
}

/// The order of groups with starved lanes. If the first group does not fit, no group does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct GroupRank {
    open: usize,
    first: Rank,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Parked,
    Sent,
    /// With the report to send if the request is detached.
    Held(Option<CallReport>),
}

#[derive(Debug, Clone, Copy)]
struct Call {
    lane: LaneId,
    rank: Rank,
    stage: Stage,
}

#[derive(Debug, Default)]
struct Lane {
    sent: usize,
    parked: BTreeMap<Rank, RequestId>,
}

impl Lane {
    /// The first parked call, if the lane is starved.
    fn starved(&self) -> Option<(Rank, RequestId)> {
        self.parked.first_key_value().filter(|_| self.sent == 0).map(|(rank, id)| (*rank, *id))
    }
}

#[derive(Debug, Default)]
struct Group {
    sent: usize,
    held: HashSet<RequestId, RandomState>,
    /// The first call of each starved lane.
    starved: BTreeMap<Rank, RequestId>,
}

impl Group {
    fn open(&self) -> usize {
        self.sent + self.held.len()
    }

    fn starved(&self) -> Option<(GroupRank, RequestId)> {
        let (&first, &id) = self.starved.first_key_value()?;
        Some((GroupRank { open: self.open(), first }, id))
    }
}

#[derive(Debug)]
pub(super) enum Step {
    /// Send the parked call with this number.
    Send(u64),
    /// End these granted requests in the session while their calls go on. Otherwise, running calls
    /// that wait for parked ones would deadlock.
    Detach(Vec<RequestId>),
}

/// The calls of one session, from their arrival until they end.
#[derive(Debug, Default)]
pub(super) struct Admission {
    calls: HashMap<RequestId, Call, RandomState>,
    lanes: HashMap<LaneId, Lane, RandomState>,
    groups: HashMap<GroupId, Group, RandomState>,
    /// The first starved call of each group.
    starved: BTreeMap<GroupRank, RequestId>,
    /// The groups that have held requests.
    holding: BTreeSet<GroupId>,
    /// The number of requests that are sent or held.
    open: usize,
    /// The lanes that [`Self::next_step`] has yet to check.
    changed: Vec<LaneId>,
}

impl Admission {
    pub(super) fn has_parked(&self) -> bool {
        self.calls.len() > self.open
    }

    /// Adds a call. Returns `true` if it must be sent now, and `false` if it is parked.
    pub(super) fn admit(&mut self, waiting: &WaitingAcquire, is_resend: bool) -> bool {
        let (id, lane) = (waiting.request.id, self.lane_of(waiting));
        self.remove(id);
        let fits = if is_resend {
            self.open < OPEN_FOR_RESENDS
                || self.open + self.open_in(lane.group) * SHARES < OPEN_FOR_RESENDS_OF_SMALL_GROUPS
        } else {
            self.first_parked(lane).is_none() && self.fits(lane)
        };
        let &WaitingAcquire { queued_at, number, .. } = waiting;
        let rank = Rank { niceness: waiting.request.terms.niceness, queued_at, number };
        let call = Call { lane, rank, stage: if fits { Stage::Sent } else { Stage::Parked } };
        self.calls.insert(id, call);
        self.reindex(id, call, None, Some(call.stage));
        fits
    }

    pub(super) fn is_held(&self, id: RequestId) -> bool {
        self.calls.get(&id).is_some_and(|call| matches!(call.stage, Stage::Held(_)))
    }

    pub(super) fn set_stage(&mut self, id: RequestId, stage: Stage) {
        let Some(call) = self.calls.get_mut(&id) else { return };
        let old = std::mem::replace(call, Call { stage, ..*call });
        self.reindex(id, old, Some(old.stage), Some(stage));
    }

    /// Forgets a call, and returns its last stage.
    pub(super) fn remove(&mut self, id: RequestId) -> Option<Stage> {
        let call = self.calls.remove(&id)?;
        self.reindex(id, call, Some(call.stage), None);
        Some(call.stage)
    }

    /// What the session must send after the changes so far. It must also remove detached requests.
    pub(super) fn next_step(&mut self) -> Option<Step> {
        while let Some(&lane) = self.changed.last() {
            let starved = self.starved.values().next().copied();
            for id in starved.into_iter().chain(self.first_parked(lane)) {
                if let Some(&call) = self.calls.get(&id).filter(|call| self.fits(call.lane)) {
                    self.set_stage(id, Stage::Sent);
                    return Some(Step::Send(call.rank.number));
                }
            }
            if let Some(group) = self.blocking_group(lane.group) {
                return Some(Step::Detach(group.held.iter().copied().collect()));
            }
            self.changed.pop();
        }
        None
    }

    /// A group whose held requests keep out a starved lane of `group`, or a group without requests.
    fn blocking_group(&self, group: GroupId) -> Option<&Group> {
        let blocking = if self.starved.keys().next()?.open == 0 {
            self.groups.get(self.holding.first()?)
        } else {
            self.groups.get(&group).filter(|group| !group.starved.is_empty())
        };
        blocking.filter(|group| !group.held.is_empty())
    }

    fn first_parked(&self, lane: LaneId) -> Option<RequestId> {
        self.lanes.get(&lane)?.parked.values().next().copied()
    }

    fn open_in(&self, group: GroupId) -> usize {
        self.groups.get(&group).map_or(0, Group::open)
    }

    fn fits(&self, lane: LaneId) -> bool {
        if self.open < OPEN_FOR_ALL {
            return true;
        }
        let own = self.open_in(lane.group);
        let is_short = self.lanes.get(&lane).is_none_or(|lane| lane.sent < SHORT_LANE);
        (self.open < OPEN_FOR_SHORT_LANES && (is_short || lane.kind == Kind::Nested))
            || self.open + own * SHARES < OPEN_FOR_SMALL_GROUPS
            || (own == 0 && self.open < OPEN_FOR_NEW_GROUPS)
    }

    fn lane_of(&self, WaitingAcquire { request, is_nested, .. }: &WaitingAcquire) -> LaneId {
        let (hasher, scoping) = (self.lanes.hasher(), request.terms.scoping.as_ref());
        let tenant = scoping.and_then(Scoping::tenant).map(Tenant::key);
        let mut scopes = hasher.build_hasher();
        for scope in Scoping::scopes_of(scoping) {
            scope.name().hash(&mut scopes);
        }
        let kind = match request.patience {
            _ if request.ticket.is_some() => Kind::Returning,
            Patience::Never => Kind::Try,
            Patience::MaxWait(_) | Patience::Defer(_) => Kind::BoundedWait,
            Patience::Endless | Patience::Deadline(_) if *is_nested => Kind::Nested,
            Patience::Endless | Patience::Deadline(_) => Kind::Plain,
        };
        let group = hasher.hash_one((&request.key, request.terms.niceness, tenant));
        LaneId { group, scopes: scopes.finish(), kind }
    }

    /// Updates all counts and indexes for a call that goes from one stage to another.
    fn reindex(&mut self, id: RequestId, call: Call, from: Option<Stage>, to: Option<Stage>) {
        let lane = self.lanes.entry(call.lane).or_default();
        let group = self.groups.entry(call.lane.group).or_default();
        if let Some((rank, _)) = group.starved() {
            self.starved.remove(&rank);
        }
        if let Some((rank, _)) = lane.starved() {
            group.starved.remove(&rank);
        }
        self.open -= group.open();
        match from {
            Some(Stage::Parked) => drop(lane.parked.remove(&call.rank)),
            Some(Stage::Sent) => (lane.sent, group.sent) = (lane.sent - 1, group.sent - 1),
            Some(Stage::Held(_)) => drop(group.held.remove(&id)),
            None => {}
        }
        match to {
            Some(Stage::Parked) => drop(lane.parked.insert(call.rank, id)),
            Some(Stage::Sent) => (lane.sent, group.sent) = (lane.sent + 1, group.sent + 1),
            Some(Stage::Held(_)) => drop(group.held.insert(id)),
            None => {}
        }
        self.open += group.open();
        group.starved.extend(lane.starved());
        self.starved.extend(group.starved());
        if group.held.is_empty() {
            self.holding.remove(&call.lane.group);
        } else {
            self.holding.insert(call.lane.group);
        }
        if lane.sent == 0 && lane.parked.is_empty() {
            self.lanes.remove(&call.lane);
        }
        if group.open() == 0 && group.starved.is_empty() {
            self.groups.remove(&call.lane.group);
        }
        if self.has_parked() && self.changed.last() != Some(&call.lane) {
            self.changed.push(call.lane);
        }
    }
}
