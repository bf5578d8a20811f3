//! The waiting and deferred requests, grouped into lanes (the flows of fair queuing).
//!
//! Promises: a lane, the lane's tenant and the tenant's turns exist as long as one of their
//! requests exists. The backlog of an account counts every lane that needs the account, unless
//! another scope blocks the lane.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::super::load::Load;
use super::accounts::{AccountId, Accounts, CONNECTION, UNLOADED_SCOPE};
use super::consistency::assert_same_items;
use super::gates::GateId;
use super::must_exist;
use super::tenants::{TenantId, Tenants, weight_of};
use super::turns::{Backlog, LevelKey, ShareId, Turns, VirtualTime, stride};
use crate::base::incremental_drop::{free_map_step, free_set_step};
use crate::base::pages::{PagedSlab, PagedTable};
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::rate::Niceness;
use crate::model::scope::{MAX_SCOPES, Scope, Scoping};
use crate::model::terms::Terms;
use crate::scheduling::queue::{QueuePosition, SlabIndex, WaiterList};

pub(super) type EntryId = SlabIndex;
pub(super) type LaneId = usize;

/// The sorted ids of a request's scopes, padded with [`CONNECTION`].
pub(super) type ScopeSet = [AccountId; MAX_SCOPES];

pub(super) const NO_SCOPES: ScopeSet = [CONNECTION; MAX_SCOPES];

/// The state of a request. A request in the queue has a queue index, and a ticket holder has none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Waiting(SlabIndex),
    /// The request is a call of the plan, and has left the lane's list of waiters.
    Planned(SlabIndex),
    /// The request is skipped, because the caller has been silent for too long.
    Suspended(SlabIndex),
    /// The ticket holder is not due yet.
    Away,
    /// The ticket holder is due, and reserves capacity.
    Expected,
    /// The ticket holder has not returned in time, and only keeps the tenant's turn alive.
    Overdue,
    /// The job is due. It reserves no capacity, but later jobs leave capacity for it.
    DueJob,
}

/// One request.
#[derive(Debug)]
pub(super) struct Entry {
    pub lane: LaneId,
    pub position: QueuePosition,
    pub state: State,
    /// The joined gates, in the order of passing. Empty unless the request is a contender.
    pub path: Vec<JoinedGate>,
    /// The number of gates in `path` that have reserved capacity for the request. A contender waits
    /// at `path[passed]`, or in the ready queue after the last gate.
    pub passed: usize,
    cost: Cost,
    scoping: Option<Scoping>,
    /// Maps an index in [`Lane::accounts`] to the index of the same scope in `scoping`.
    scope_indexes: [u8; MAX_SCOPES],
}

/// One gate on the path of a contender.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct JoinedGate {
    pub gate: GateId,
    /// The index of the gate's scope in [`Lane::accounts`].
    pub account_index: usize,
}

/// What all requests of a lane have in common.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LaneKey {
    pub scope_set: ScopeSet,
    pub niceness: Niceness,
    pub tenant: TenantId,
}

/// One flow: the requests with the same niceness, tenant and scopes.
#[derive(Debug)]
pub(super) struct Lane {
    scope_set: ScopeSet,
    pub niceness: Niceness,
    tenant: TenantId,
    /// The lane's scopes sorted by id, and then the connection. An `account_index` points here.
    pub accounts: Box<[LaneAccount]>,
    /// The requests in [`State::Waiting`].
    pub waiting: WaiterList,
    /// The first waiting request, which contends for the lane.
    pub head: Option<EntryId>,
    /// The account index of the scope that blocked the lane last. Cleared when a head passes all
    /// scopes without joining a gate.
    pub blocked_at: Option<usize>,
    entries: usize,
}

/// The state of one lane in one account.
#[derive(Debug)]
pub(super) struct LaneAccount {
    pub account: AccountId,
    pub share: ShareId,
    pub backlog: Backlog,
}

/// The requests of one connection, with the lanes, tenants and turns that the requests keep alive.
#[derive(Debug, Default)]
pub(super) struct Requests {
    entries: PagedSlab<Entry>,
    by_index: PagedTable<EntryId>,
    lanes: PagedSlab<Lane>,
    lane_ids: BTreeMap<LaneKey, LaneId>,
    /// The requests that estimates count, by the tenant's share at the connection and by arrival.
    by_position: BTreeSet<(ShareId, QueuePosition, EntryId)>,
    tenants: Tenants,
    turns: Turns,
}

impl State {
    pub(super) const fn index(self) -> Option<SlabIndex> {
        match self {
            Self::Waiting(index) | Self::Planned(index) | Self::Suspended(index) => Some(index),
            Self::Away | Self::Expected | Self::Overdue | Self::DueJob => None,
        }
    }
}

impl Entry {
    /// The request's scope at an account index. `None` for the connection.
    pub(super) fn scope(&self, account_index: usize) -> Option<&Scope> {
        Scoping::scopes_of(self.scoping.as_ref())
            .get(usize::from(*self.scope_indexes.get(account_index)?))
    }

    #[inline]
    pub(super) fn cost_at(&self, account_index: usize) -> Cost {
        self.scope(account_index).map_or(self.cost, |scope| scope.cost_of(self.cost))
    }

    /// How far a grant of this request advances the tenant's turn in an account.
    pub(super) fn stride_at(&self, account_index: usize) -> VirtualTime {
        stride(self.cost_at(account_index).units, weight_of(self.scoping.as_ref()))
    }

    /// The request's part of an account's backlog. `None` if estimates skip the request.
    #[inline]
    pub(super) fn backlog_at(&self, account_index: usize) -> Option<Backlog> {
        let own = Load::of(self.cost_at(account_index));
        let none = Load::default();
        match self.state {
            State::Waiting(_) | State::Planned(_) | State::DueJob => {
                Some(Backlog { present: own, away: none })
            }
            State::Away | State::Expected => Some(Backlog { present: none, away: own }),
            State::Suspended(_) | State::Overdue => None,
        }
    }
}

impl Lane {
    /// The account index of the connection.
    pub(super) const fn connection_index(&self) -> usize {
        self.accounts.len() - 1
    }

    pub(super) fn share_at(&self, account_index: usize) -> ShareId {
        must_exist(self.accounts.get(account_index)).map_or(ShareId::MAX, |member| member.share)
    }

    /// The account index and the lane's state for an account, if the lane needs the account.
    pub(super) fn find_account(&self, account: AccountId) -> Option<(usize, &LaneAccount)> {
        self.accounts.iter().enumerate().find(|(_, member)| member.account == account)
    }

    /// Whether the lane counts in the backlog of an account. A blocked lane counts only in the
    /// blocking scope.
    pub(super) fn counts_at(&self, account_index: usize) -> bool {
        self.blocked_at.is_none_or(|at| at == account_index)
    }
}

/// The scope set of a request, and the index of each of the sorted scopes in `scoping`.
pub(super) fn scope_set_of(
    accounts: &Accounts,
    scoping: Option<&Scoping>,
) -> (ScopeSet, [u8; MAX_SCOPES]) {
    let mut found = [(CONNECTION, u8::MAX); MAX_SCOPES];
    for ((slot, scope), scope_index) in found.iter_mut().zip(Scoping::scopes_of(scoping)).zip(0..) {
        // The scopes of an admitted request are all in memory, so the fallback is a safeguard.
        *slot = (accounts.find(scope.name()).unwrap_or(UNLOADED_SCOPE), scope_index);
    }
    found.sort_unstable();
    (found.map(|(id, _)| id), found.map(|(_, scope_index)| scope_index))
}

impl Requests {
    /// See [`Lanes::free_step`](super::Lanes::free_step).
    pub(super) fn free_step(&mut self) -> bool {
        free_map_step(&mut self.lane_ids)
            && free_set_step(&mut self.by_position)
            && self.entries.free_step()
            && self.by_index.free_step()
            && self.lanes.free_step()
            && self.tenants.free_step()
            && self.turns.free_step()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.lane_ids.is_empty()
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
        let entry = must_exist(self.entries.get(id as usize))?;
        Some((entry, must_exist(self.lanes.get(entry.lane))?))
    }

    #[inline]
    pub(super) fn get_mut(&mut self, id: EntryId) -> Option<(&mut Entry, &mut Lane, &mut Turns)> {
        let entry = must_exist(self.entries.get_mut(id as usize))?;
        let lane = must_exist(self.lanes.get_mut(entry.lane))?;
        Some((entry, lane, &mut self.turns))
    }

    pub(super) fn lane_mut(&mut self, id: LaneId) -> Option<&mut Lane> {
        must_exist(self.lanes.get_mut(id))
    }

    /// The request at an index of the queue, as of the last synchronisation of this index.
    pub(super) fn at_queue_index(&self, index: SlabIndex) -> Option<EntryId> {
        self.by_index.get(index as usize).copied()
    }

    pub(super) fn find_lane(&self, key: LaneKey) -> Option<(LaneId, &Lane)> {
        let id = *self.lane_ids.get(&key)?;
        Some((id, must_exist(self.lanes.get(id))?))
    }

    /// The lanes with exactly this scope set that are more urgent than `niceness`.
    pub(super) fn more_urgent_lanes(
        &self,
        scope_set: ScopeSet,
        niceness: Niceness,
    ) -> impl Iterator<Item = &Lane> {
        let first_key = |niceness| LaneKey { scope_set, niceness, tenant: 0 };
        let ids = self.lane_ids.range(first_key(Niceness::URGENT)..first_key(niceness));
        ids.filter_map(|(_, id)| must_exist(self.lanes.get(*id)))
    }

    /// The requests of a share at the connection that estimates count, within a range of positions.
    pub(super) fn between(
        &self,
        share: ShareId,
        range: Range<QueuePosition>,
    ) -> impl DoubleEndedIterator<Item = (&Entry, &Lane)> {
        let keys = self.by_position.range((share, range.start, 0)..(share, range.end, 0));
        keys.filter_map(|&(_, _, id)| self.get(id))
    }

    /// Adds a request, and creates the lane if necessary. The request does not contend yet.
    pub(super) fn insert(
        &mut self,
        now: LedgerTime,
        accounts: &mut Accounts,
        terms: &Terms,
        position: QueuePosition,
        state: State,
    ) -> EntryId {
        let scoping = terms.scoping.clone();
        let path = Vec::new();
        let cost = terms.cost;
        let (scope_set, scope_indexes) = scope_set_of(accounts, scoping.as_ref());
        let tenant = self.tenants.find_or_add(scoping.as_ref());
        let mut entry =
            Entry { lane: 0, position, state, path, passed: 0, cost, scoping, scope_indexes };
        let niceness = terms.niceness;
        entry.lane =
            *self.lane_ids.entry(LaneKey { scope_set, niceness, tenant }).or_insert_with(|| {
                let ids = scope_set.into_iter().filter(|id| *id != CONNECTION).chain([CONNECTION]);
                let lane_accounts = ids.enumerate().map(|(account_index, account)| {
                    let units = entry.cost_at(account_index).units;
                    let weight = weight_of(terms.scoping.as_ref());
                    accounts.change_ref_count(now, account, 1);
                    let share = self.turns.join(
                        LevelKey { account, niceness },
                        tenant,
                        units,
                        weight,
                        position,
                    );
                    LaneAccount { account, share, backlog: Backlog::default() }
                });
                self.tenants.count_lane(tenant, 1);
                self.lanes.insert(Lane {
                    scope_set,
                    niceness,
                    tenant,
                    accounts: lane_accounts.collect(),
                    waiting: WaiterList::default(),
                    head: None,
                    blocked_at: None,
                    entries: 0,
                })
            });
        if let Some(lane) = self.lane_mut(entry.lane) {
            lane.entries += 1;
        }
        let id = EntryId::try_from(self.entries.insert(entry)).unwrap_or(EntryId::MAX);
        if let Some(index) = state.index() {
            self.by_index.insert(index as usize, id);
            self.tenants.count_waiter(tenant, 1);
        }
        self.update_backlog(id, true);
        id
    }

    /// Removes a request, and the lane with the last request. The request must have stopped
    /// contending, and must have left the lane's list of waiters.
    pub(super) fn remove(&mut self, now: LedgerTime, accounts: &mut Accounts, id: EntryId) {
        self.update_backlog(id, false);
        let Some(entry) = must_exist(self.entries.remove(id as usize)) else { return };
        let Some(lane) = must_exist(self.lanes.get_mut(entry.lane)) else { return };
        if let Some(index) = entry.state.index().map(|index| index as usize) {
            self.tenants.count_waiter(lane.tenant, -1);
            if self.by_index.get(index) == Some(&id) {
                self.by_index.remove(index);
            }
        }
        lane.entries -= 1;
        if lane.entries == 0
            && let Some(lane @ Lane { scope_set, niceness, tenant, .. }) =
                self.lanes.remove(entry.lane)
        {
            self.lane_ids.remove(&LaneKey { scope_set, niceness, tenant });
            self.tenants.count_lane(tenant, -1);
            for LaneAccount { account, share, .. } in lane.accounts {
                self.turns.leave(share);
                accounts.change_ref_count(now, account, -1);
            }
        }
    }

    /// Changes the state of a ticket holder, and with it the holder's part of the backlogs.
    pub(super) fn set_holder_state(&mut self, id: EntryId, state: State) {
        self.update_backlog(id, false);
        if let Some((entry, ..)) = self.get_mut(id) {
            entry.state = state;
        }
        self.update_backlog(id, true);
    }

    /// Records the account index of the scope that blocks a request's lane, or `None` for no scope.
    pub(super) fn mark_blocked(&mut self, id: EntryId, at: Option<usize>) {
        let Some((_, lane, turns)) = self.get_mut(id) else { return };
        if lane.blocked_at == at {
            return;
        }
        // Subtract the lane's backlog under the old value, and add the backlog under the new value.
        for (blocked_at, is_added) in [(lane.blocked_at, false), (at, true)] {
            lane.blocked_at = blocked_at;
            for (account_index, member) in lane.accounts.iter().enumerate() {
                if lane.counts_at(account_index) {
                    turns.update_backlog(
                        member.share,
                        member.backlog,
                        is_added,
                        blocked_at == Some(account_index),
                    );
                }
            }
        }
    }

    /// Adds a request to the backlogs that estimates use, or subtracts the request.
    fn update_backlog(&mut self, id: EntryId, is_added: bool) {
        let Some((entry, lane, turns)) = self.get_mut(id) else { return };
        for (account_index, member) in lane.accounts.iter_mut().enumerate() {
            let Some(own) = entry.backlog_at(account_index) else { return };
            member.backlog = if is_added { member.backlog + own } else { member.backlog - own };
            if lane.blocked_at.is_none_or(|at| at == account_index) {
                turns.update_backlog(member.share, own, is_added, lane.blocked_at.is_some());
            }
        }
        let key = (lane.share_at(lane.connection_index()), entry.position, id);
        if is_added {
            self.by_position.insert(key);
        } else {
            self.by_position.remove(&key);
        }
    }

    /// All requests with their ids and lanes.
    pub(super) fn iter(&self) -> impl Iterator<Item = (EntryId, &Entry, &Lane)> {
        self.entries.iter().filter_map(|(id, entry)| {
            Some((EntryId::try_from(id).ok()?, entry, must_exist(self.lanes.get(entry.lane))?))
        })
    }

    pub(super) fn lanes(&self) -> impl Iterator<Item = &Lane> {
        self.lanes.iter().map(|(_, lane)| lane)
    }

    /// Checks the indexes, lanes, tenants and turns against the entries.
    pub(super) fn assert_consistent(&self) {
        let mut counted = Vec::new();
        let mut tenants_of_waiters = Vec::new();
        for (id, entry, lane) in self.iter() {
            if let Some(index) = entry.state.index() {
                assert_eq!(self.at_queue_index(index), Some(id), "requests by queue index");
                tenants_of_waiters.push(lane.tenant);
            }
            if matches!(entry.state, State::Waiting(_)) {
                assert!(lane.waiting.contains(entry.position, id), "waiters of a lane");
            }
            if entry.backlog_at(lane.connection_index()).is_some() {
                counted.push((lane.share_at(lane.connection_index()), entry.position, id));
            }
        }
        assert_eq!(self.by_index.count(), tenants_of_waiters.len(), "requests by queue index");
        assert_same_items(&self.by_position, counted, "requests by position");
        assert_eq!(self.lane_ids.len(), self.lanes.len(), "lanes by key");
        for (id, lane) in self.lanes.iter() {
            self.assert_lane_consistent(id, lane);
        }
        let tenants_of_lanes: Vec<_> = self.lanes().map(|lane| lane.tenant).collect();
        self.tenants.assert_consistent(&tenants_of_lanes, &tenants_of_waiters);
        self.turns.assert_consistent(&self.lanes().collect::<Vec<_>>());
    }

    fn assert_lane_consistent(&self, id: LaneId, lane: &Lane) {
        let Lane { scope_set, niceness, tenant, .. } = *lane;
        let key = LaneKey { scope_set, niceness, tenant };
        assert_eq!(self.lane_ids.get(&key), Some(&id), "lanes by key");
        let entries = self.entries.iter().map(|(_, entry)| entry);
        let entries: Vec<_> = entries.filter(|entry| entry.lane == id).collect();
        assert!(!entries.is_empty(), "a lane has no request");
        assert_eq!(lane.entries, entries.len(), "requests of a lane");
        let waiting = entries.iter().filter(|entry| matches!(entry.state, State::Waiting(_)));
        assert_eq!(lane.waiting.len(), waiting.count(), "waiters of a lane");
        assert_eq!(lane.head, lane.waiting.first(), "head of a lane");
        for (index, &LaneAccount { account, share, backlog }) in lane.accounts.iter().enumerate() {
            let found = self.turns.find(LevelKey { account, niceness }, tenant);
            assert_eq!(found.map(|(id, _)| id), Some(share), "share of a lane");
            let parts = entries.iter().filter_map(|entry| entry.backlog_at(index));
            let sum = parts.fold(Backlog::default(), |sum, part| sum + part);
            assert_eq!(backlog, sum, "backlog of a lane");
        }
    }
}
