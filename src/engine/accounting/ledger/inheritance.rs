//! How a new cluster takes over the ledger of a cluster that has lost its majority.

use std::time::Duration;

use super::{Command, Ledger, LedgerEntry};

impl Ledger {
    /// The entry that ends the previous cluster. After the entry, no node owns a connection, and
    /// each connection waits for its longest window, but for at most `cold_start_wait`.
    #[must_use]
    pub fn inheritance(&self, cold_start_wait: Duration) -> LedgerEntry {
        let all_down = self.members().map(|incarnation| Command::MarkDown { incarnation });
        // The ledger keeps only the wait with the later end. The new wait must replace the current
        // wait, even if the new wait is zero or the current wait is longer.
        let left = self.cold_start.map(|previous| previous.ends_at().saturating_since(self.now));
        let at_most = cold_start_wait.max(left.unwrap_or_default()).max(Duration::from_nanos(1));
        let cold_start = Command::ColdStartWait { at_most };
        LedgerEntry { stamp: self.now, commands: all_down.chain([cold_start]).collect() }
    }

    /// Whether the last entry was an [inheritance](Self::inheritance).
    #[must_use]
    pub fn is_just_inherited(&self) -> bool {
        self.members.is_empty()
            && self.cold_start.is_some_and(|cold_start| cold_start.since() == self.now)
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;

    use super::*;
    use crate::base::time::LedgerTime;
    use crate::model::grant::{Epoch, Incarnation, LogIndex, NodeId, ShardCount};
    use crate::model::pattern::LimitPattern;
    use crate::model::rate::{Limits, RateLimit};

    fn apply(ledger: &mut Ledger, second: u64, commands: Vec<Command>) {
        let stamp = LedgerTime::ZERO + Duration::from_secs(second);
        ledger.apply(LogIndex(second), &LedgerEntry { stamp, commands });
    }

    #[test]
    fn a_successor_keeps_the_policies_and_begins_a_hold_without_owners() {
        let incarnation = Incarnation { node: NodeId::new(1), run: NonZeroU64::MIN };
        let join = Command::Join { incarnation, shards: ShardCount::MIN, seen: Epoch::default() };
        let limits = Limits::new([RateLimit::new(1, Duration::from_secs(1)).unwrap()]).unwrap();
        let set = Command::SetLimits {
            pattern: LimitPattern::new("slack", "a").unwrap(),
            limits,
            is_partial: false,
        };
        // In seconds: a wait that began 10 s ago, the successor's wait -> the resulting wait
        for (previous, cold_start, held_for) in
            [(0, 60, 60), (0, 0, 0), (30, 60, 60), (100, 60, 90)]
        {
            let mut ledger = Ledger::new();
            let previous = Command::ColdStartWait { at_most: Duration::from_secs(previous) };
            apply(&mut ledger, 1, vec![previous, join.clone(), set.clone()]);
            apply(&mut ledger, 11, vec![Command::Tick]);
            assert!(!ledger.is_just_inherited());

            let inheritance = ledger.inheritance(Duration::from_secs(cold_start));
            ledger.apply(LogIndex(12), &inheritance);
            assert!(ledger.is_just_inherited(), "with a wait of {cold_start} s");
            assert_eq!((ledger.members().count(), ledger.policies().iter().count()), (0, 1));
            let ends_at = ledger.cold_start.unwrap().ends_at();
            assert_eq!(ends_at.saturating_since(ledger.now()).as_secs(), held_for);

            apply(&mut ledger, 13, vec![Command::Tick]);
            assert!(!ledger.is_just_inherited());
        }
    }
}
