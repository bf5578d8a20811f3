//! The turns of tenants, and how much each of them wants, in each account and at each niceness.
//!
//! Turns are counted in virtual time, as in start-time fair queuing. A grant begins at its tenant's
//! turn, and lasts for its units over the weight. A newcomer's turn is one such step after the turn
//! served last, so it has no credit, and nothing is kept for an idle tenant.
//!
//! Nothing is counted until a second tenant comes. So a connection without fairness keys has no
//! turns to take along when it begins to use lanes.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Add, Sub};

use super::super::load::Load;
use super::accounts::AccountId;
use super::members::EntryId;
use super::tenants::TenantId;
use crate::pages::PagedSlab;
use crate::queue::Place;
use crate::rate::Niceness;
use crate::shedding::{shed_map, shed_set};

/// Virtual time, in units over weight, with [`BINARY_PLACES`].
pub(super) type Turn = u128;

const BINARY_PLACES: u32 = 32;

/// The lowest rank is served first.
pub(super) type Rank = (Niceness, Turn, Place, EntryId);

pub(super) type ShareId = usize;
type LevelId = usize;

/// The virtual time that so many units take.
pub(super) fn step(units: u64, weight: u32) -> Turn {
    (Turn::from(units) << BINARY_PLACES) / Turn::from(weight.max(1))
}

/// The requests that estimates count.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Tally {
    pub present: Load,
    pub away: Load,
}

/// The tenants of one niceness in one account.
#[derive(Debug)]
pub(super) struct Level {
    key: (AccountId, Niceness),
    /// The turn that was served last.
    served: Turn,
    shares: usize,
    has_had_rivals: bool,
    pub tally: Tally,
    /// The number of waiters that this scope blocks.
    pub blocked: usize,
}

/// One tenant in one level.
#[derive(Debug)]
pub(super) struct Share {
    key: (LevelId, TenantId),
    lanes: usize,
    /// The turn of its oldest head. Later heads that pass this one do not move it, so that they
    /// can't starve it.
    first: Turn,
    next: Turn,
    weight: u32,
    /// The place of its first request, or of the last one served. Estimates break ties by this.
    place: Place,
    pub tally: Tally,
}

#[derive(Debug, Default)]
pub(super) struct Turns {
    levels: PagedSlab<Level>,
    level_ids: BTreeMap<(AccountId, Niceness), LevelId>,
    shares: PagedSlab<Share>,
    share_ids: BTreeMap<(LevelId, TenantId), ShareId>,
    /// The number of waiters that each scope blocks, and the same by number.
    blocked: BTreeMap<AccountId, usize>,
    most_blocking: BTreeSet<(Reverse<usize>, AccountId)>,
}

impl Turns {
    /// See [`Lanes::shed`](super::Lanes::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed_map(&mut self.level_ids)
            && shed_map(&mut self.share_ids)
            && shed_map(&mut self.blocked)
            && shed_set(&mut self.most_blocking)
            && self.levels.shed()
            && self.shares.shed()
    }

    /// The share of a new lane, whose first request has these units, this weight and this place.
    pub(super) fn join(
        &mut self,
        key: (AccountId, Niceness),
        tenant: TenantId,
        (units, weight, place): (u64, u32, Place),
    ) -> ShareId {
        let (served, shares, has_had_rivals, tally, blocked) = Default::default();
        let empty = Level { key, served, shares, has_had_rivals, tally, blocked };
        let level_id = *self.level_ids.entry(key).or_insert_with(|| self.levels.insert(empty));
        let key = (level_id, tenant);
        let id = *self.share_ids.entry(key).or_insert_with(|| {
            let next = self.levels.get_mut(level_id).map_or(0, |level| {
                level.shares += 1;
                level.has_had_rivals |= level.shares > 1;
                level.turn_of_newcomer(step(units, weight))
            });
            self.shares.insert(Share { key, lanes: 0, first: next, next, weight, place, tally })
        });
        if let Some(share) = self.shares.get_mut(id) {
            (share.lanes, share.weight) = (share.lanes + 1, weight);
        }
        id
    }

    /// Counts a lane that has ended. A share ends with its last one.
    pub(super) fn leave(&mut self, id: ShareId) {
        let Some((share, level)) = self.parts(id) else { return };
        share.lanes -= 1;
        if share.lanes > 0 {
            return;
        }
        level.shares -= 1;
        let (key @ (level_id, _), level_key, is_last) = (share.key, level.key, level.shares == 0);
        self.shares.remove(id);
        self.share_ids.remove(&key);
        if is_last {
            self.levels.remove(level_id);
            self.level_ids.remove(&level_key);
        }
    }

    fn parts(&mut self, id: ShareId) -> Option<(&mut Share, &mut Level)> {
        let share = self.shares.get_mut(id)?;
        let level = self.levels.get_mut(share.key.0)?;
        Some((share, level))
    }

    /// The rank of a head, behind older heads of its tenant that take `ahead`.
    pub(super) fn rank(
        &self,
        id: ShareId,
        ahead: Turn,
        place: Place,
        head: EntryId,
    ) -> Option<Rank> {
        let share = self.shares.get(id)?;
        let turn = if ahead == 0 { share.first } else { share.next + ahead };
        Some((self.levels.get(share.key.0)?.key.1, turn, place, head))
    }

    /// Counts a grant. A tenant whose turn has passed has no credit left afterwards.
    pub(super) fn serve(&mut self, id: ShareId, (step, place): (Turn, Place), is_oldest: bool) {
        if let Some((share, level)) = self.parts(id).filter(|(_, level)| level.has_had_rivals) {
            level.served = level.served.max(share.next);
            (share.next, share.place) = (level.served + step, place);
            share.first = if is_oldest { share.next } else { share.first };
        }
    }

    /// Takes back a grant that was not made.
    pub(super) fn unserve(&mut self, id: ShareId, step: Turn) {
        if let Some((share, level)) = self.parts(id) {
            share.next = share.next.saturating_sub(step);
            level.served = level.served.min(share.next);
            share.first = share.first.min(share.next);
        }
    }

    /// By how much the next turn of a share is after the one that was served last.
    pub(super) fn lead(&self, id: ShareId) -> Turn {
        let share = self.shares.get(id);
        let lead = |it: &Share| Some(it.next.saturating_sub(self.levels.get(it.key.0)?.served));
        share.and_then(lead).unwrap_or_default()
    }

    /// Gives this lead to a share whose turn has passed. Returns whether it has done so.
    pub(super) fn catch_up(&mut self, id: ShareId, lead: Turn) -> bool {
        let is_behind = |(share, level): &(&mut Share, &mut Level)| share.next < level.served;
        let behind = self.parts(id).filter(is_behind).filter(|_| lead > 0);
        behind.map(|(it, level)| [it.first, it.next] = [level.served + lead; 2]).is_some()
    }

    /// Adds requests to a share or removes them. `is_blocked` is whether its scope blocks them.
    #[inline]
    pub(super) fn count(&mut self, id: ShareId, tally: Tally, is_added: bool, is_blocked: bool) {
        let Some((share, level)) = self.parts(id) else { return };
        for sum in [&mut share.tally, &mut level.tally] {
            *sum = if is_added { *sum + tally } else { *sum - tally };
        }
        if !is_blocked || tally.present.count == 0 {
            return;
        }
        let change =
            |sum| if is_added { sum + tally.present.count } else { sum - tally.present.count };
        let account = level.key.0;
        level.blocked = change(level.blocked);
        let former = self.blocked.remove(&account).unwrap_or_default();
        self.most_blocking.remove(&(Reverse(former), account));
        if change(former) > 0 {
            self.blocked.insert(account, change(former));
            self.most_blocking.insert((Reverse(change(former)), account));
        }
    }

    /// The scopes that block waiters, with their number, most first.
    pub(super) fn most_blocking(&self) -> impl Iterator<Item = (AccountId, usize)> {
        self.most_blocking.iter().map(|&(Reverse(count), account)| (account, count))
    }

    /// The levels of an account, highest priority first.
    pub(super) fn levels(&self, account: AccountId) -> impl Iterator<Item = (Niceness, &Level)> {
        let ids = self.level_ids.range((account, Niceness::URGENT)..);
        let ids = ids.take_while(move |(key, _)| key.0 == account);
        ids.filter_map(|(key, id)| Some((key.1, self.levels.get(*id)?)))
    }

    /// The share of a tenant in a level.
    pub(super) fn find(
        &self,
        level: (AccountId, Niceness),
        of: TenantId,
    ) -> Option<(ShareId, &Share)> {
        let id = *self.share_ids.get(&(*self.level_ids.get(&level)?, of))?;
        Some((id, self.shares.get(id)?))
    }

    /// The other shares of a level, each with the units that it may get before a request. That is
    /// `own` steps behind the next turn of its tenant, or is a newcomer with the step `fee`. Also
    /// returns the number of these shares, and the level.
    pub(super) fn rivals(
        &self,
        key: (AccountId, Niceness),
        tenant: Option<TenantId>,
        (own, fee): (Turn, Turn),
    ) -> Option<(impl Iterator<Item = (&Share, u64)>, usize, &Level)> {
        let id = *self.level_ids.get(&key)?;
        let (level, share) = (self.levels.get(id)?, tenant.and_then(|it| self.find(key, it)));
        let next = share
            .map_or((level.served + fee).saturating_sub(1), |(_, it)| it.next.max(level.served));
        let units = move |rival: &Share| {
            let wins_ties = Turn::from(share.is_none_or(|(_, it)| rival.place < it.place));
            let time = (next + own + wins_ties).saturating_sub(rival.next.max(level.served));
            let units = time.saturating_mul(rival.weight.into()).div_ceil(1 << BINARY_PLACES);
            u64::try_from(units).unwrap_or(u64::MAX)
        };
        let all = self.share_ids.range((id, 0)..=(id, TenantId::MAX));
        let others = all.filter(move |(key, _)| Some(key.1) != tenant);
        let others = others.filter_map(|(_, id)| self.shares.get(*id));
        Some((
            others.map(move |it| (it, units(it))),
            level.shares - usize::from(share.is_some()),
            level,
        ))
    }
}

impl Level {
    /// A newcomer wins ties. Otherwise it would wait for the rest of this round, and for all of the
    /// next.
    const fn turn_of_newcomer(&self, step: Turn) -> Turn {
        if self.has_had_rivals { (self.served + step).saturating_sub(1) } else { self.served }
    }
}

impl Add for Tally {
    type Output = Self;

    #[inline]
    fn add(self, other: Self) -> Self {
        Self { present: self.present + other.present, away: self.away + other.away }
    }
}

impl Sub for Tally {
    type Output = Self;

    #[inline]
    fn sub(self, other: Self) -> Self {
        Self { present: self.present - other.present, away: self.away - other.away }
    }
}
