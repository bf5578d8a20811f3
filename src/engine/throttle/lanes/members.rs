//! The requests in their lanes, whether they wait or are away.
//!
//! Promises: a lane, its tenant and their turns last as long as any of their requests. The tallies
//! of an account count the lanes that need it, unless another scope blocks them.

use std::collections::{BTreeMap, BTreeSet};

use super::super::load::Load;
use super::accounts::{AccountId, Accounts, CONNECTION};
use super::gates::GateId;
use super::tenants::{TenantId, Tenants, weight_of};
use super::turns::{ShareId, Tally, Turn, Turns, step};
use crate::cost::Cost;
use crate::pages::{PagedSlab, PagedTable};
use crate::queue::{self, Place, SlabIndex};
use crate::rate::Niceness;
use crate::scope::{MAX_SCOPES, Scope, Scoping};
use crate::shedding::{shed_map, shed_set};
use crate::terms::Terms;
use crate::time::LedgerTime;

pub(super) type EntryId = SlabIndex;
pub(super) type LaneId = usize;

/// The scopes of a request by their ids, filled up with [`CONNECTION`].
pub(super) type Route = [AccountId; MAX_SCOPES];

pub(super) const NO_SCOPES: Route = [CONNECTION; MAX_SCOPES];

/// The first three are at an index of the queue. The others are holders of tickets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Waiting(SlabIndex),
    /// A slot is demanded for it.
    Planned(SlabIndex),
    Suspended(SlabIndex),
    Away,
    /// It keeps its room, because it is due.
    Expected,
    /// It keeps only the turn of its tenant.
    Overdue,
}

/// One request.
#[derive(Debug)]
pub(super) struct Entry {
    pub lane: LaneId,
    pub place: Place,
    pub state: State,
    /// The gates that it has joined in their order, each with the stop that it belongs to.
    pub path: Vec<(GateId, usize)>,
    /// The number of gates that keep room for it. It waits at the next one, or at the front.
    pub passed: usize,
    cost: Cost,
    scoping: Option<Scoping>,
    /// For each stop, the position of its scope in the request.
    positions: [u8; MAX_SCOPES],
}

/// The requests with one niceness, tenant and route.
#[derive(Debug)]
pub(super) struct Lane {
    route: Route,
    pub niceness: Niceness,
    tenant: TenantId,
    /// Its scopes by their ids, and then the connection.
    pub stops: Box<[Stop]>,
    /// Those in [`State::Waiting`].
    pub waiting: queue::Lane,
    /// The first of them, once it competes.
    pub head: Option<EntryId>,
    /// The stop whose scope has blocked it last, unless it has passed freely since.
    pub blocked_at: Option<usize>,
    entries: usize,
}

/// A lane in one of its accounts.
#[derive(Debug)]
pub(super) struct Stop {
    pub account: AccountId,
    pub share: ShareId,
    pub tally: Tally,
}

#[derive(Debug, Default)]
pub(super) struct Members {
    entries: PagedSlab<Entry>,
    by_index: PagedTable<EntryId>,
    lanes: PagedSlab<Lane>,
    lane_ids: BTreeMap<(Route, Niceness, TenantId), LaneId>,
    /// Those that estimates count, by the share of their tenant at the connection.
    by_place: BTreeSet<(ShareId, Place, EntryId)>,
    tenants: Tenants,
    turns: Turns,
}

impl State {
    pub(super) const fn index(self) -> Option<SlabIndex> {
        match self {
            Self::Waiting(index) | Self::Planned(index) | Self::Suspended(index) => Some(index),
            Self::Away | Self::Expected | Self::Overdue => None,
        }
    }
}

impl Entry {
    /// Its scope at a stop. `None` at the connection.
    pub(super) fn scope(&self, stop: usize) -> Option<&Scope> {
        Scoping::scopes_of(self.scoping.as_ref()).get(usize::from(*self.positions.get(stop)?))
    }

    #[inline]
    pub(super) fn cost_at(&self, stop: usize) -> Cost {
        self.scope(stop).map_or(self.cost, |scope| scope.cost_of(self.cost))
    }

    /// How far its grant moves the turn of its tenant.
    pub(super) fn step_at(&self, stop: usize) -> Turn {
        step(self.cost_at(stop).units, weight_of(self.scoping.as_ref()))
    }

    /// What estimates count of it. `None` if they skip it.
    #[inline]
    pub(super) fn tally_at(&self, stop: usize) -> Option<Tally> {
        let (own, none) = (Load::of(self.cost_at(stop)), Load::default());
        match self.state {
            State::Waiting(_) | State::Planned(_) => Some(Tally { present: own, away: none }),
            State::Away | State::Expected => Some(Tally { present: none, away: own }),
            State::Suspended(_) | State::Overdue => None,
        }
    }
}

impl Lane {
    /// The stop of the connection.
    pub(super) const fn last_stop(&self) -> usize {
        self.stops.len() - 1
    }

    pub(super) fn share_at(&self, stop: usize) -> ShareId {
        self.stops.get(stop).map_or(ShareId::MAX, |stop| stop.share)
    }

    /// Its stop in an account, if it needs that.
    pub(super) fn stop_in(&self, account: AccountId) -> Option<(usize, &Stop)> {
        self.stops.iter().enumerate().find(|(_, stop)| stop.account == account)
    }

    /// Whether it is in the tallies of the account at a stop.
    pub(super) fn counts_at(&self, stop: usize) -> bool {
        self.blocked_at.is_none_or(|at| at == stop)
    }
}

/// The route of a request, and the position of each of these scopes in it.
pub(super) fn route_of(
    accounts: &Accounts,
    scoping: Option<&Scoping>,
) -> (Route, [u8; MAX_SCOPES]) {
    let mut found = [(CONNECTION, u8::MAX); MAX_SCOPES];
    for ((slot, scope), position) in found.iter_mut().zip(Scoping::scopes_of(scoping)).zip(0..) {
        // An id of no scope is never charged. Admission has found all of them in memory.
        *slot = (accounts.find(scope.name()).unwrap_or(CONNECTION - 1), position);
    }
    found.sort_unstable();
    (found.map(|(id, _)| id), found.map(|(_, position)| position))
}

impl Members {
    /// See [`Lanes::shed`](super::Lanes::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed_map(&mut self.lane_ids)
            && shed_set(&mut self.by_place)
            && self.entries.shed()
            && self.by_index.shed()
            && self.lanes.shed()
            && self.tenants.shed()
            && self.turns.shed()
    }

    pub(super) const fn tenants(&self) -> &Tenants {
        &self.tenants
    }

    pub(super) const fn turns(&self) -> &Turns {
        &self.turns
    }

    /// A request and its lane.
    #[inline]
    pub(super) fn get(&self, id: EntryId) -> Option<(&Entry, &Lane)> {
        let entry = self.entries.get(id as usize)?;
        Some((entry, self.lanes.get(entry.lane)?))
    }

    #[inline]
    pub(super) fn get_mut(&mut self, id: EntryId) -> Option<(&mut Entry, &mut Lane, &mut Turns)> {
        let entry = self.entries.get_mut(id as usize)?;
        let lane = self.lanes.get_mut(entry.lane)?;
        Some((entry, lane, &mut self.turns))
    }

    pub(super) fn lane_mut(&mut self, id: LaneId) -> Option<&mut Lane> {
        self.lanes.get_mut(id)
    }

    /// The request that was at an index of the queue when that was followed last.
    pub(super) fn at(&self, index: SlabIndex) -> Option<EntryId> {
        self.by_index.get(index as usize).copied()
    }

    pub(super) fn find(&self, key: (Route, Niceness, TenantId)) -> Option<(LaneId, &Lane)> {
        let id = *self.lane_ids.get(&key)?;
        Some((id, self.lanes.get(id)?))
    }

    /// The lanes of a route that are more urgent than this niceness.
    pub(super) fn before(&self, route: Route, niceness: Niceness) -> impl Iterator<Item = &Lane> {
        let ids = self.lane_ids.range((route, Niceness::URGENT, 0)..(route, niceness, 0));
        ids.filter_map(|(_, id)| self.lanes.get(*id))
    }

    /// The counted requests of a share at the connection, from one place to another.
    pub(super) fn between(
        &self,
        share: ShareId,
        (from, to): (Place, Place),
    ) -> impl DoubleEndedIterator<Item = (&Entry, &Lane)> {
        self.by_place.range((share, from, 0)..(share, to, 0)).filter_map(|it| self.get(it.2))
    }

    /// Adds a request, which does not compete yet.
    pub(super) fn insert(
        &mut self,
        (now, accounts): (LedgerTime, &mut Accounts),
        terms: &Terms,
        place: Place,
        state: State,
    ) -> EntryId {
        let (scoping, path, cost) = (terms.scoping.clone(), Vec::new(), terms.cost);
        let (route, positions) = route_of(accounts, scoping.as_ref());
        let tenant = self.tenants.find_or_add(scoping.as_ref());
        let mut entry = Entry { lane: 0, place, state, path, passed: 0, cost, scoping, positions };
        let niceness = terms.niceness;
        entry.lane = *self.lane_ids.entry((route, niceness, tenant)).or_insert_with(|| {
            let ids = route.into_iter().filter(|id| *id != CONNECTION).chain([CONNECTION]);
            let stops = ids.enumerate().map(|(stop, account)| {
                let first = (entry.cost_at(stop).units, weight_of(terms.scoping.as_ref()), place);
                accounts.count_user(now, account, 1);
                let share = self.turns.join((account, niceness), tenant, first);
                Stop { account, share, tally: Tally::default() }
            });
            let (stops, (waiting, head, blocked_at, entries)) =
                (stops.collect(), Default::default());
            self.tenants.count_lane(tenant, 1);
            self.lanes.insert(Lane {
                route,
                niceness,
                tenant,
                stops,
                waiting,
                head,
                blocked_at,
                entries,
            })
        });
        self.lanes.get_mut(entry.lane).into_iter().for_each(|lane| lane.entries += 1);
        let id = EntryId::try_from(self.entries.insert(entry)).unwrap_or(EntryId::MAX);
        if let Some(index) = state.index() {
            self.by_index.insert(index as usize, id);
            self.tenants.count_waiter(tenant, 1);
        }
        self.count(id, true);
        id
    }

    /// Removes a request that does not compete, and is not among the waiting ones of its lane.
    pub(super) fn remove(&mut self, (now, accounts): (LedgerTime, &mut Accounts), id: EntryId) {
        self.count(id, false);
        let Some(entry) = self.entries.remove(id as usize) else { return };
        let Some(lane) = self.lanes.get_mut(entry.lane) else { return };
        if let Some(index) = entry.state.index().map(|index| index as usize) {
            self.tenants.count_waiter(lane.tenant, -1);
            if self.by_index.get(index) == Some(&id) {
                self.by_index.remove(index);
            }
        }
        lane.entries -= 1;
        if lane.entries == 0
            && let Some(Lane { route, niceness, tenant, stops, .. }) = self.lanes.remove(entry.lane)
        {
            self.lane_ids.remove(&(route, niceness, tenant));
            self.tenants.count_lane(tenant, -1);
            for Stop { account, share, .. } in stops {
                self.turns.leave(share);
                accounts.count_user(now, account, -1);
            }
        }
    }

    /// Ceases to count a holder that has not come back.
    pub(super) fn mark_overdue(&mut self, id: EntryId) {
        self.count(id, false);
        self.get_mut(id).into_iter().for_each(|(entry, ..)| entry.state = State::Overdue);
    }

    /// Notes which scope blocks the lane of a request, or that none does.
    pub(super) fn mark_blocked(&mut self, id: EntryId, at: Option<usize>) {
        let Some((_, lane, turns)) = self.get_mut(id).filter(|it| it.1.blocked_at != at) else {
            return;
        };
        for (blocked_at, is_added) in [(lane.blocked_at, false), (at, true)] {
            lane.blocked_at = blocked_at;
            for (stop, it) in lane.stops.iter().enumerate().filter(|it| lane.counts_at(it.0)) {
                turns.count(it.share, it.tally, is_added, blocked_at == Some(stop));
            }
        }
    }

    fn count(&mut self, id: EntryId, is_added: bool) {
        let Some((entry, lane, turns)) = self.get_mut(id) else { return };
        for (stop, it) in lane.stops.iter_mut().enumerate() {
            let Some(own) = entry.tally_at(stop) else { return };
            it.tally = if is_added { it.tally + own } else { it.tally - own };
            if lane.blocked_at.is_none_or(|at| at == stop) {
                turns.count(it.share, own, is_added, lane.blocked_at.is_some());
            }
        }
        let key = (lane.share_at(lane.last_stop()), entry.place, id);
        _ = if is_added { self.by_place.insert(key) } else { self.by_place.remove(&key) };
    }
}
