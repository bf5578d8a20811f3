//! Paces the leader's group commits, so that more calls share each log entry.
//!
//! An entry costs every replica a message and a sync, however few calls the entry has. The pacer is
//! a generic cell rate algorithm (GCRA) over entries.
//!
//! Promises: while entries are on average rarer than one for each interval, short bursts of entries
//! do not wait. No entry waits for longer than the interval.

use std::time::Duration;

use crate::base::time::Timestamp;

/// The longest interval: a quarter of the shortest default delivery bound, which includes the wait.
pub const MAX_COMMIT_INTERVAL: Duration = Duration::from_millis(25);

/// How many entries may be written ahead of their turns. Calls that arrive at random come in
/// clusters, and passing a concurrency slot on takes several entries in a row.
const BURST: u32 = 20;

/// Decides when the leader writes its next log entry.
#[derive(Debug)]
pub struct CommitPacer {
    interval: Duration,
    /// The turn of the next entry, if all entries were written one interval apart.
    next_turn: Timestamp,
}

impl CommitPacer {
    /// Creates a pacer. With an interval of zero, no entry waits.
    #[must_use]
    pub fn new(interval: Duration) -> Self {
        Self { interval: interval.min(MAX_COMMIT_INTERVAL), next_turn: Timestamp::ZERO }
    }

    /// Counts an entry that is ready at `now`. Returns until when the entry must wait, if at all.
    /// The next entry must not be counted before that time.
    pub fn wait_until(&mut self, now: Timestamp) -> Option<Timestamp> {
        let turn = self.next_turn.max(now);
        self.next_turn = turn + self.interval;
        Some(turn.saturating_sub(self.interval * BURST)).filter(|earliest| *earliest > now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MILLISECOND: Duration = Duration::from_millis(1);

    /// The waits of entries that each become ready one gap after the previous entry was written.
    fn waits(pacer: &mut CommitPacer, gaps: impl IntoIterator<Item = Duration>) -> Vec<Duration> {
        let mut now = Timestamp::ZERO;
        let write = |gap| {
            let ready_at = now + gap;
            now = pacer.wait_until(ready_at).unwrap_or(ready_at);
            now.saturating_since(ready_at)
        };
        gaps.into_iter().map(write).collect()
    }

    #[test]
    fn frequent_entries_are_written_one_interval_apart() {
        let waits = waits(&mut CommitPacer::new(5 * MILLISECOND), [MILLISECOND; 100]);
        assert_eq!(waits[..20], [Duration::ZERO; 20]);
        assert_eq!(waits[30..], [4 * MILLISECOND; 70]);
    }

    #[test]
    fn bursts_of_rare_entries_do_not_wait() {
        let burst = [100 * MILLISECOND].into_iter().chain([Duration::ZERO; 15]);
        let waits = waits(&mut CommitPacer::new(5 * MILLISECOND), burst.cycle().take(1000));
        assert_eq!(waits.iter().max(), Some(&Duration::ZERO));
    }

    #[test]
    fn no_entry_waits_for_longer_than_the_interval() {
        for (interval, longest) in [
            (Duration::ZERO, Duration::ZERO),
            (MILLISECOND, MILLISECOND),
            (Duration::MAX, MAX_COMMIT_INTERVAL),
        ] {
            let waits = waits(&mut CommitPacer::new(interval), [Duration::ZERO; 1000]);
            assert_eq!(waits.iter().max(), Some(&longest), "{interval:?}");
        }
    }
}
