//! The gates of scopes: for one obstacle, the heads that it keeps room for, and those that wait.
//!
//! The heads of one tenant are a group in order of arrival, with the keepers first. A grant changes
//! the ranks of a whole group, so only the last keeper and the first waiter of each are sorted. All
//! gates share the same ordered maps, and every change takes logarithmic time.

use std::collections::{BTreeMap, BTreeSet};

use super::accounts::AccountId;
use super::members::EntryId;
use super::obstacle::Obstacle;
use super::turns::{Rank, ShareId, Turn, Turns};
use crate::pages::PagedSlab;
use crate::queue::Place;
use crate::rate::Niceness;
use crate::shedding::{shed_map, shed_set};
use crate::time::LedgerTime;

pub(super) type GateId = usize;

const BEST: Rank = (Niceness::URGENT, 0, Place::FIRST, 0);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Side {
    Keeping,
    Waiting,
}

/// A head at a gate.
#[derive(Debug, Clone, Copy)]
pub(super) struct Member {
    pub share: ShareId,
    pub place: Place,
    pub id: EntryId,
    pub step: Turn,
    /// The room that it needs.
    pub amount: u64,
}

#[derive(Debug)]
pub(super) struct Gate {
    pub account: AccountId,
    pub obstacle: Obstacle,
    /// The room of its keepers.
    pub kept: u64,
    /// The number of keepers and waiters.
    pub members: usize,
    /// The number of heads that have joined it. Some may wait at earlier gates.
    users: usize,
    is_stirred: bool,
    /// Its key in [`Gates::wakes`].
    wakes_at: Option<LedgerTime>,
}

#[derive(Debug, Default)]
struct Group {
    /// The sum of the steps of its keepers.
    kept: Turn,
    /// Its keys in [`Gates::ranks`]: the last keeper, and the first waiter.
    ends: [Option<Rank>; 2],
}

#[derive(Debug, Default)]
pub(super) struct Gates {
    all: PagedSlab<Gate>,
    /// With the step of each.
    members: BTreeMap<(GateId, ShareId, Side, Place, EntryId), Turn>,
    groups: BTreeMap<(GateId, ShareId), Group>,
    ranks: BTreeSet<(GateId, Side, Rank)>,
    /// The groups whose ranks have changed.
    stale: Vec<(GateId, ShareId)>,
    /// The gates whose keepers may not be the first heads that fit.
    stirred: Vec<GateId>,
    /// When the first waiter of a gate may fit.
    wakes: BTreeSet<(LedgerTime, GateId)>,
}

impl Gates {
    /// See [`Lanes::shed`](super::Lanes::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed_map(&mut self.members)
            && shed_map(&mut self.groups)
            && shed_set(&mut self.ranks)
            && shed_set(&mut self.wakes)
            && self.all.shed()
    }

    pub(super) fn get(&self, id: GateId) -> Option<&Gate> {
        self.all.get(id)
    }

    /// The gate of an obstacle among those of its account.
    pub(super) fn find(&self, among: &[GateId], obstacle: &Obstacle) -> Option<(GateId, &Gate)> {
        let gates = among.iter().filter_map(|id| Some((*id, self.get(*id)?)));
        gates.into_iter().find(|(_, gate)| gate.obstacle == *obstacle)
    }

    /// Counts a head that joins the gate of an obstacle. `among` are the gates of the account.
    pub(super) fn join(
        &mut self,
        (account, among): (AccountId, &mut Vec<GateId>),
        obstacle: Obstacle,
    ) -> GateId {
        let id = self.find(among, &obstacle).map(|(id, _)| id).unwrap_or_else(|| {
            let (kept, members, users, is_stirred, wakes_at) = Default::default();
            let gate = Gate { account, obstacle, kept, members, users, is_stirred, wakes_at };
            *among.push_mut(self.all.insert(gate))
        });
        self.all.get_mut(id).into_iter().for_each(|gate| gate.users += 1);
        id
    }

    /// Counts a head that has left. If it was the last, removes the gate, and returns its account.
    pub(super) fn leave(&mut self, id: GateId) -> Option<AccountId> {
        let gate = self.all.get_mut(id)?;
        gate.users -= 1;
        if gate.users > 0 {
            return None;
        }
        self.wake_at(id, None);
        // The next gate with this id may get the same ranks before these groups are sorted again.
        for (_, Group { ends, .. }) in self.groups.extract_if((id, 0)..(id + 1, 0), |_, _| true) {
            for (side, end) in [Side::Keeping, Side::Waiting].into_iter().zip(ends) {
                end.inspect(|rank| _ = self.ranks.remove(&(id, side, *rank)));
            }
        }
        self.all.remove(id).map(|gate| gate.account)
    }

    pub(super) fn insert(&mut self, id: GateId, side: Side, member: Member) {
        let Some(gate) = self.all.get_mut(id) else { return };
        gate.members += 1;
        if side == Side::Keeping {
            gate.kept += member.amount;
            self.groups.entry((id, member.share)).or_default().kept += member.step;
        }
        self.members.insert((id, member.share, side, member.place, member.id), member.step);
        self.rerank(id, member.share);
    }

    pub(super) fn remove(&mut self, id: GateId, side: Side, member: Member) {
        let Some(gate) = self.all.get_mut(id) else { return };
        gate.members -= 1;
        if side == Side::Keeping {
            gate.kept -= member.amount;
            self.groups.entry((id, member.share)).or_default().kept -= member.step;
        }
        self.members.remove(&(id, member.share, side, member.place, member.id));
        self.rerank(id, member.share);
    }

    /// The heads of a group on one side, in order of arrival, with their steps.
    fn group(
        &self,
        (id, share): (GateId, ShareId),
        side: Side,
    ) -> impl DoubleEndedIterator<Item = ((Place, EntryId), Turn)> + use<'_> {
        let (first, last) = ((Place::FIRST, 0), (Place::LAST, EntryId::MAX));
        let all = (id, share, side, first.0, first.1)..=(id, share, side, last.0, last.1);
        self.members.range(all).map(|(key, step)| ((key.3, key.4), *step))
    }

    /// Whether a keeper of the same tenant has arrived after this head.
    pub(super) fn has_later_keeper(&self, id: GateId, member: Member) -> bool {
        let last = self.group((id, member.share), Side::Keeping).next_back();
        last.is_some_and(|(last, _)| last > (member.place, member.id))
    }

    /// Whether a keeper of this share has arrived before `place`.
    pub(super) fn has_earlier_keeper(&self, id: GateId, share: ShareId, place: Place) -> bool {
        self.group((id, share), Side::Keeping).next().is_some_and(|((first, _), _)| first < place)
    }

    /// Notes that the heads or the turn of a group have changed.
    pub(super) fn rerank(&mut self, id: GateId, share: ShareId) {
        if self.stale.last() != Some(&(id, share)) {
            self.stale.push((id, share));
        }
        self.stir(id);
    }

    /// Sorts the groups that have changed. [`Gates::ends`] needs this.
    pub(super) fn refresh(&mut self, turns: &Turns) {
        while let Some(key @ (id, share)) = self.stale.pop() {
            let last = self.group(key, Side::Keeping).next_back();
            let first = self.group(key, Side::Waiting).next();
            let group = self.groups.entry(key).or_default();
            let rank = |ahead, (place, head)| turns.rank(share, ahead, place, head);
            let ends = [
                last.and_then(|(head, step)| rank(group.kept - step, head)),
                first.and_then(|(head, _)| rank(group.kept, head)),
            ];
            let changes = std::mem::replace(&mut group.ends, ends).into_iter().zip(ends);
            for (side, (former, end)) in [Side::Keeping, Side::Waiting].into_iter().zip(changes) {
                if former != end {
                    former.inspect(|rank| _ = self.ranks.remove(&(id, side, *rank)));
                    self.ranks.extend(end.map(|rank| (id, side, rank)));
                }
            }
            if ends == [None; 2] {
                self.groups.remove(&key);
            }
        }
    }

    /// The keeper of a gate that ranks last, and the waiter that ranks first.
    pub(super) fn ends(&self, id: GateId) -> (Option<Rank>, Option<Rank>) {
        let border = (id, Side::Waiting, BEST);
        let own = |end: Option<&(GateId, Side, Rank)>| end.filter(|it| it.0 == id).map(|it| it.2);
        (own(self.ranks.range(..border).next_back()), own(self.ranks.range(border..).next()))
    }

    pub(super) fn stir(&mut self, id: GateId) {
        if self.all.get_mut(id).is_some_and(|it| !std::mem::replace(&mut it.is_stirred, true)) {
            self.stirred.push(id);
        }
    }

    pub(super) const fn are_stirred(&self) -> bool {
        !self.stirred.is_empty()
    }

    /// Removes a gate that is stirred, or whose time has come.
    pub(super) fn pop_due(&mut self, now: LedgerTime) -> Option<GateId> {
        let is_due = |(at, _): &&(LedgerTime, GateId)| *at <= now;
        let id = self.stirred.pop().or_else(|| self.wakes.first().filter(is_due).map(|it| it.1))?;
        self.all.get_mut(id).into_iter().for_each(|gate| gate.is_stirred = false);
        Some(id)
    }

    /// Sets when the first waiter of a gate may fit, if time alone can let it.
    pub(super) fn wake_at(&mut self, id: GateId, at: Option<LedgerTime>) {
        let Some(gate) = self.all.get_mut(id).filter(|gate| gate.wakes_at != at) else { return };
        if let Some(former) = std::mem::replace(&mut gate.wakes_at, at) {
            self.wakes.remove(&(former, id));
        }
        self.wakes.extend(at.map(|at| (at, id)));
    }

    pub(super) fn next_wake(&self) -> Option<LedgerTime> {
        self.wakes.first().map(|(at, _)| *at)
    }
}
