//! The heads that no gate holds back. They wait for the connection itself.

use std::collections::{BTreeMap, BTreeSet};

use super::super::load::{Load, Loads};
use super::members::EntryId;
use super::turns::{Rank, ShareId, Turn, Turns};
use crate::cost::Cost;
use crate::pages::PagedTable;
use crate::queue::Place;
use crate::shedding::shed_set;

pub(super) type Key = (ShareId, Place, EntryId);

#[derive(Debug, Default)]
pub(super) struct Front {
    heads: BTreeSet<Key>,
    /// The holders of tickets that are expected, with their steps and costs. Their number has a
    /// bound, so they may be visited one by one.
    holders: BTreeMap<Key, (Turn, Cost)>,
    /// The rank of the oldest head of each share, and the same in order.
    ranks: PagedTable<Rank>,
    order: BTreeSet<Rank>,
    /// The shares whose ranks have changed.
    stale: Vec<ShareId>,
}

impl Front {
    /// See [`Lanes::shed`](super::Lanes::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed_set(&mut self.heads) && shed_set(&mut self.order) && self.ranks.shed()
    }

    /// Adds a head, or a holder with its step and cost.
    pub(super) fn insert(&mut self, key: Key, holder: Option<(Turn, Cost)>) {
        match holder {
            Some(kept) => _ = self.holders.insert(key, kept),
            None => _ = self.heads.insert(key),
        }
        self.rerank(key.0);
    }

    pub(super) fn remove(&mut self, key: Key) {
        if !self.heads.remove(&key) {
            self.holders.remove(&key);
        }
        self.rerank(key.0);
    }

    /// Notes that the turn of a share has changed.
    pub(super) fn rerank(&mut self, share: ShareId) {
        if self.stale.last() != Some(&share) {
            self.stale.push(share);
        }
    }

    /// Sorts the shares that have changed. The methods below need this.
    pub(super) fn refresh(&mut self, turns: &Turns) {
        while let Some(share) = self.stale.pop() {
            if let Some(former) = self.ranks.remove(share) {
                self.order.remove(&former);
            }
            let oldest = self.heads.range((share, Place::FIRST, 0)..).next();
            let Some(&key @ (_, place, head)) = oldest.filter(|key| key.0 == share) else {
                continue;
            };
            if let Some(rank) = turns.rank(share, self.steps_before(key), place, head) {
                self.ranks.insert(share, rank);
                self.order.insert(rank);
            }
        }
    }

    pub(super) fn first(&self) -> Option<Rank> {
        self.order.first().copied()
    }

    /// The steps of the holders of the same share that have arrived earlier.
    pub(super) fn steps_before(&self, key: Key) -> Turn {
        if self.holders.is_empty() {
            return 0;
        }
        self.holders.range((key.0, Place::FIRST, 0)..key).map(|(_, (step, _))| step).sum()
    }

    /// The holders that rank before the first head.
    pub(super) fn kept_before(&self, turns: &Turns, first: Rank) -> Loads {
        let (mut kept, mut ahead) = (Loads::default(), (ShareId::MAX, 0));
        for (&(share, place, id), &(step, cost)) in &self.holders {
            let steps = if ahead.0 == share { ahead.1 } else { 0 };
            ahead = (share, steps + step);
            // One behind a head of its own tenant ranks after that head, and so after the first.
            let leads = self.ranks.get(share).is_none_or(|head| (place, id) < (head.2, head.3));
            if let Some(rank) =
                turns.rank(share, steps, place, id).filter(|it| leads && *it < first)
            {
                kept.add(rank.0, Load::of(cost));
            }
        }
        kept
    }
}
