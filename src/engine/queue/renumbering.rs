//! Renumbers a long queue in steps, so that its owner can serve other connections in between.

use std::collections::BTreeSet;
use std::ops::Range;

use super::{Queue, QueuePosition, SlabIndex};
use crate::grant::{ArrivalNumber, Sequence};
use crate::time::Timestamp;

/// A [`Queue::renumber`] in progress. Requests that arrive meanwhile stay behind all others.
#[derive(Debug)]
pub struct Renumbering {
    unvisited: Range<SlabIndex>,
    /// The waiters that were visited and still have their old numbers.
    by_age: BTreeSet<(Timestamp, QueuePosition, SlabIndex)>,
    /// What is left of the numbers that were drawn for them.
    numbers: Range<u64>,
}

impl<T> Queue<T> {
    /// Begins to renumber the waiters that are here now.
    pub fn begin_renumbering(&self, sequence: &mut Sequence) -> Renumbering {
        let numbers = sequence.reserve(self.len());
        Renumbering { unvisited: self.indexes(), by_age: BTreeSet::new(), numbers }
    }

    /// Does so many moves of a renumbering. Returns whether it is complete.
    pub fn renumber_some(&mut self, progress: &mut Renumbering, moves: usize) -> bool {
        for _ in 0..moves {
            if let Some(index) = progress.unvisited.next() {
                let old =
                    self.waiter(index).filter(|it| it.requeued_at.get() < progress.numbers.end);
                progress.by_age.extend(old.map(|it| (it.arrived_at, it.position(), index)));
                continue;
            }
            let Some((arrived_at, position, index)) = progress.by_age.pop_first() else {
                return true;
            };
            // It may have left since, and another one may have its index.
            let is_same =
                |it: &&super::Waiter<T>| (it.arrived_at, it.position()) == (arrived_at, position);
            if self.waiter(index).filter(is_same).is_some()
                && let Some(number) = progress.numbers.next()
            {
                self.unlink(index);
                self.number(index, ArrivalNumber::from_wire(number));
            }
        }
        false
    }
}
