//! The waiters of one niceness, in order of arrival.

use std::collections::VecDeque;

use super::SlabIndex;
use crate::engine::cost::Cost;
use crate::engine::grant::ArrivalNumber;

/// A lane is compacted when it has this many more tombstones than waiters.
const MAX_EXTRA_TOMBSTONES: usize = 16;

/// An entry without a waiter is a tombstone: its waiter was removed from the middle.
#[derive(Debug, Clone, Copy)]
struct LaneEntry {
    arrival: ArrivalNumber,
    waiter: Option<SlabIndex>,
}

/// Entries sorted by arrival number. The first entry is never a tombstone.
#[derive(Debug)]
pub(super) struct Lane {
    entries: VecDeque<LaneEntry>,
    len: usize,
    load: Cost,
}

impl Lane {
    /// The number of waiters.
    pub(super) const fn len(&self) -> usize {
        self.len
    }

    /// The total cost of the waiters.
    pub(super) const fn load(&self) -> Cost {
        self.load
    }

    /// The waiter that arrived first.
    pub(super) fn first(&self) -> Option<SlabIndex> {
        self.entries.front().and_then(|entry| entry.waiter)
    }

    /// All waiters in order of arrival.
    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = SlabIndex> + '_ {
        self.entries.iter().filter_map(|entry| entry.waiter)
    }

    /// All waiters that arrived before this number, in order.
    pub(super) fn before(&self, arrival: ArrivalNumber) -> impl Iterator<Item = SlabIndex> + '_ {
        self.entries
            .iter()
            .take_while(move |entry| entry.arrival < arrival)
            .filter_map(|entry| entry.waiter)
    }

    /// Inserts a waiter at the position given by its arrival number.
    pub(super) fn insert(&mut self, arrival: ArrivalNumber, waiter: SlabIndex, cost: Cost) {
        self.len += 1;
        self.load = self.load + cost;
        let entry = LaneEntry { arrival, waiter: Some(waiter) };
        if self.entries.back().is_none_or(|last| last.arrival < arrival) {
            self.entries.push_back(entry);
            return;
        }
        // The waiter returns to its old position, for example because its grant arrived too late.
        let position = self.entries.partition_point(|other| other.arrival < arrival);
        match self.entries.get_mut(position).filter(|other| other.arrival == arrival) {
            // The tombstone that the waiter left behind.
            Some(tombstone) => *tombstone = entry,
            None => self.entries.insert(position, entry),
        }
    }

    /// Removes the first waiter, which has this cost.
    pub(super) fn pop_first(&mut self, cost: Cost) {
        if self.entries.pop_front().is_some() {
            self.after_removal(cost);
        }
    }

    /// Removes the waiter with this arrival number and cost. Returns whether it was in this lane.
    pub(super) fn remove(&mut self, arrival: ArrivalNumber, cost: Cost) -> bool {
        let position = self.entries.binary_search_by_key(&arrival, |entry| entry.arrival);
        let waiter = position
            .ok()
            .and_then(|position| self.entries.get_mut(position))
            .and_then(|entry| entry.waiter.take());
        if waiter.is_some() {
            self.after_removal(cost);
        }
        waiter.is_some()
    }

    fn after_removal(&mut self, cost: Cost) {
        self.len -= 1;
        self.load = self.load - cost;
        while self.entries.front().is_some_and(|first| first.waiter.is_none()) {
            self.entries.pop_front();
        }
        if self.entries.len() > 2 * self.len + MAX_EXTRA_TOMBSTONES {
            self.entries.retain(|entry| entry.waiter.is_some());
            self.entries.shrink_to(2 * self.len + MAX_EXTRA_TOMBSTONES);
        }
    }

    /// The number of entries, including tombstones.
    #[cfg(test)]
    pub(super) fn entry_count(&self) -> usize {
        self.entries.len()
    }
}

impl Default for Lane {
    fn default() -> Self {
        Self { entries: VecDeque::new(), len: 0, load: Cost::ZERO }
    }
}
