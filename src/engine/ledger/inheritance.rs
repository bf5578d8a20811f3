//! How a new cluster takes over the ledger of one that has lost its majority.

use std::time::Duration;

use super::{Command, Ledger, LedgerEntry};

impl Ledger {
    /// The entry that ends the former cluster: no node owns a connection, and each connection is
    /// held back for its longest window, but for at most `hold`.
    #[must_use]
    pub fn inheritance(&self, hold: Duration) -> LedgerEntry {
        let all_down = self.members().map(|incarnation| Command::MarkDown { incarnation });
        // The ledger keeps one hold, that with the later end. This one must be it, even if it is
        // zero or a longer one has begun before.
        let left = self.hold.map(|former| former.ends_at().saturating_since(self.now));
        let at_most = hold.max(left.unwrap_or_default()).max(Duration::from_nanos(1));
        let hold = Command::Hold { at_most };
        LedgerEntry { stamp: self.now, commands: all_down.chain([hold]).collect() }
    }

    /// Whether the last entry was an [inheritance](Self::inheritance).
    #[must_use]
    pub fn is_just_inherited(&self) -> bool {
        self.members.is_empty() && self.hold.is_some_and(|hold| hold.since() == self.now)
    }
}
