//! The clock of another process, known by the timestamps that it sends.

use std::time::Duration;

use crate::time::Timestamp;

/// The part of a span by which another clock may count less than this one. Clocks that are being
/// corrected run up to 83,333 ppm slower.
const MAX_SLOWDOWN: u32 = 10;

/// The clock of one process, as seen from another one. All conversions are bounds that hold for any
/// delay of the timestamps.
#[derive(Debug, Clone, Copy)]
pub struct RemoteClock {
    newest_nanos: u64,
    newest_received_at: Timestamp,
    /// The smallest difference seen between this process's clock and a timestamp: the offset
    /// between the clocks plus the shortest delay. All requests of a sender are converted with the
    /// same value, so they keep the order in which they began to wait.
    shift: i128,
}

impl RemoteClock {
    /// Starts from the first timestamp, which should come before any request. If this process was
    /// suspended while it was on its way, later ones correct the shift before a request waits.
    #[must_use]
    pub fn new(now: Timestamp, stamp_nanos: u64) -> Self {
        Self {
            newest_nanos: stamp_nanos,
            newest_received_at: now,
            shift: i128::from(now.as_nanos()) - i128::from(stamp_nanos),
        }
    }

    /// Records a timestamp, which may arrive out of order.
    pub fn observe(&mut self, now: Timestamp, stamp_nanos: u64, has_requests: bool) {
        if stamp_nanos > self.newest_nanos {
            (self.newest_nanos, self.newest_received_at) = (stamp_nanos, now);
        }
        // Not while requests are open: a smaller shift would let later ones overtake them.
        if !has_requests {
            self.shift = self.shift.min(i128::from(now.as_nanos()) - i128::from(stamp_nanos));
        }
    }

    /// The time that the other clock shows at least, in its own nanoseconds. The other process can
    /// subtract it from its current time: the result is at most the time since `now` plus the delay
    /// of the newest timestamp and a tenth of its age.
    #[must_use]
    pub fn earliest_nanos(&self, now: Timestamp) -> u64 {
        let since = now.saturating_since(self.newest_received_at);
        let counted = since - since / MAX_SLOWDOWN;
        self.newest_nanos.saturating_add(crate::time::nanos_of(counted))
    }

    /// How long a request has waited at `now` that began at `began_at` of the other clock.
    #[must_use]
    pub fn waited_since(&self, began_at: Timestamp, now: Timestamp) -> Duration {
        let began_at = u64::try_from((i128::from(began_at.as_nanos()) + self.shift).max(0))
            .unwrap_or(u64::MAX);
        now.saturating_since(Timestamp::from_nanos(began_at))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(millis: u64) -> Timestamp {
        Timestamp::from_nanos(millis * 1_000_000)
    }

    #[test]
    fn ages_use_the_shortest_delay_seen_before_a_request_was_open() {
        // This clock is 1,000 ms ahead. The frame with the first acquire took 300 ms, and the one
        // before it 2 ms.
        let mut clock = RemoteClock::new(at(1_002), at(0).as_nanos());
        clock.observe(at(1_350), at(50).as_nanos(), false);
        assert_eq!(clock.waited_since(at(10), at(1_350)), Duration::from_millis(338));
        // A shorter delay seen while requests are open does not change their order.
        clock.observe(at(1_400), at(400).as_nanos(), true);
        assert_eq!(clock.waited_since(at(10), at(1_400)), Duration::from_millis(388));
        clock.observe(at(1_500), at(500).as_nanos(), false);
        assert_eq!(clock.waited_since(at(10), at(1_500)), Duration::from_millis(490));
    }

    #[test]
    fn a_time_before_this_clock_started_counts_as_its_start() {
        let clock = RemoteClock::new(at(5), at(1_000).as_nanos());
        assert_eq!(clock.waited_since(at(10), at(7)), Duration::from_millis(7));
    }

    #[test]
    fn the_other_clock_shows_at_least_what_has_passed_since_its_newest_timestamp() {
        let mut clock = RemoteClock::new(at(1_000), at(50).as_nanos());
        assert_eq!(clock.earliest_nanos(at(1_000)), at(50).as_nanos());
        // It may run a tenth slower.
        assert_eq!(clock.earliest_nanos(at(1_100)), at(140).as_nanos());
        clock.observe(at(1_100), at(149).as_nanos(), true);
        assert_eq!(clock.earliest_nanos(at(1_110)), at(158).as_nanos());
        // An older timestamp that arrives late changes nothing.
        clock.observe(at(1_110), at(100).as_nanos(), true);
        assert_eq!(clock.earliest_nanos(at(1_110)), at(158).as_nanos());
    }
}
