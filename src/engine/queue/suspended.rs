//! Suspended waiters: requests whose callers have been silent for too long to use a slot in time.
//!
//! The queue skips them: they are never first, no slot is kept for them, and they don't count as
//! ahead of other requests. They keep their deadline and request id, and count towards the maximum
//! length of the queue. A waiter is suspended only when it is at the front, and returns to its old
//! position.

use super::{Lane, Place, Queue, SlabIndex, Waiter};
use crate::cost::Cost;
use crate::grant::{RequestId, Sequence};
use crate::rate::Niceness;

impl<T> Queue<T> {
    /// Whether any waiter is suspended.
    #[must_use]
    pub fn has_suspended(&self) -> bool {
        !self.suspended.is_empty()
    }

    /// The suspended waiters, in the order in which they would be served.
    pub fn suspended(&self) -> impl Iterator<Item = &Waiter<T>> + '_ {
        self.suspended.values().flat_map(Lane::iter).filter_map(|index| self.waiter(index))
    }

    /// Suspends waiters from the front as long as `is_absent` returns `true`.
    pub fn suspend_while(&mut self, is_absent: impl Fn(&Waiter<T>) -> bool) {
        while let Some((niceness, lane, index)) = self
            .lanes
            .iter_mut()
            .find_map(|(niceness, lane)| lane.first().map(|index| (*niceness, lane, index)))
            && let Some(first) = self.waiters.get(index as usize).filter(|first| is_absent(first))
        {
            lane.pop_first(first.terms.cost);
            self.suspended.entry(niceness).or_default().insert(
                first.place(),
                index,
                first.terms.cost,
            );
        }
    }

    /// Suspends the waiter at an index, which is first by an order that is kept outside the queue.
    pub fn suspend(&mut self, index: SlabIndex) {
        if let Some((niceness, place, cost)) = self.entry_of(index)
            && self.lanes.get_mut(&niceness).is_some_and(|lane| lane.remove(place, index, cost))
        {
            self.suspended.entry(niceness).or_default().insert(place, index, cost);
            self.changes.note(index);
        }
    }

    /// Whether the waiter at an index is suspended.
    #[must_use]
    pub fn is_suspended(&self, index: SlabIndex) -> bool {
        self.entry_of(index).is_some_and(|(niceness, place, _)| {
            self.suspended.get(&niceness).is_some_and(|lane| lane.contains(place, index))
        })
    }

    /// Returns the suspended waiters for which `is_back` returns `true` to their old positions.
    pub fn recall(&mut self, sequence: &mut Sequence, is_back: impl Fn(&Waiter<T>) -> bool) {
        // Last to first, because most of them go to the front: that way no entry has to move.
        let suspended = self.suspended.values().flat_map(|lane| lane.iter().rev());
        let back = suspended.filter_map(|index| self.waiter(index)).filter(|of| is_back(of));
        for request in back.map(|waiter| waiter.request).collect::<Vec<_>>() {
            self.recall_one(sequence, request);
        }
    }

    /// Returns a waiter to its old position if it is suspended.
    pub fn recall_one(&mut self, sequence: &mut Sequence, request: RequestId) {
        if let Some(index) = self.find(request)
            && let Some((niceness, place, cost)) = self.entry_of(index)
            && self.remove_suspended(niceness, place, index, cost)
            && let Some(waiter) = self.waiters.get_mut(index as usize)
        {
            waiter.requeued_at = sequence.next_arrival();
            self.lanes.entry(niceness).or_default().insert(place, index, cost);
            self.changes.note(index);
        }
    }

    /// Removes a waiter from the suspended ones. Returns whether it was one of them.
    pub(super) fn remove_suspended(
        &mut self,
        niceness: Niceness,
        place: Place,
        index: SlabIndex,
        cost: Cost,
    ) -> bool {
        let Some(lane) = self.suspended.get_mut(&niceness) else { return false };
        let was_suspended = lane.remove(place, index, cost);
        if lane.len() == 0 {
            self.suspended.remove(&niceness);
        }
        was_suspended
    }
}
