//! The limits of one connection at the emulator, which count calls on arrival.
//!
//! Promises: no half-open window of a limit has more than `requests` accepted calls, and a refused
//! call does not count. The memory is two timestamps for each request of the largest limit.
//!
//! A caller may tell when its call should have arrived. If a refused call would have been accepted
//! had all calls been punctual, the throttler did not send too many: the machine stopped a caller
//! between its slot and its call.
//!
//! Must not read a clock, or share code with the throttler that it checks.

use std::collections::VecDeque;
use std::time::Duration;

use super::bucket::Bucket;
use crate::connections::Limit;

/// The accepted calls of one connection, as far back as its limits need them.
#[derive(Debug)]
pub(super) struct Window {
    rules: Vec<Rule>,
    /// The limits that are buckets, each with its index in `rules`.
    buckets: Vec<(usize, Bucket)>,
    /// The same buckets, as if all calls had been punctual.
    punctual_buckets: Vec<Bucket>,
    /// When calls arrived, ascending: at most as many as the largest limit counts.
    stamps: VecDeque<Duration>,
    /// When each of them was due, or arrived if that was earlier.
    due: VecDeque<Duration>,
    kept: usize,
}

#[derive(Debug)]
struct Rule {
    is_bucket: bool,
    count: usize,
    window: Duration,
    /// The most calls that the window has held.
    worst: usize,
}

/// The decision about one call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    Accepted,
    Refused {
        /// The time until there is room, if no other call comes; above zero.
        retry_after: Duration,
        /// Whether there would be room if all calls had been punctual.
        was_stalled: bool,
    },
}

/// How full one limit's window has been.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Fill {
    /// The most calls in any window.
    pub(super) worst: usize,
    /// The calls that a window may have.
    pub(super) count: usize,
    pub(super) window: Duration,
}

impl Window {
    /// `None` if a limit counts more calls than this machine can address.
    pub(super) fn new(limits: &[Limit]) -> Option<Self> {
        let rules = limits
            .iter()
            .map(|limit| {
                let count = usize::try_from(limit.requests.get()).ok()?;
                Some(Rule {
                    is_bucket: limit.algorithm.is_bucket(),
                    count,
                    window: limit.window,
                    worst: 0,
                })
            })
            .collect::<Option<Vec<_>>>()?;
        let kept =
            rules.iter().filter(|rule| !rule.is_bucket).map(|rule| rule.count).max().unwrap_or(0);
        let buckets = limits.iter().enumerate().filter(|(_, limit)| limit.algorithm.is_bucket());
        let bucket = |(place, limit): (usize, &Limit)| {
            (place, Bucket::new(limit.requests.get(), limit.window))
        };
        let buckets: Vec<_> = buckets.map(bucket).collect();
        let punctual_buckets = buckets.iter().map(|(_, bucket)| bucket.clone()).collect();
        Some(Self {
            rules,
            buckets,
            punctual_buckets,
            stamps: VecDeque::new(),
            due: VecDeque::new(),
            kept,
        })
    }

    /// Accepts or refuses a call that arrives at `now` and was due at `due`. `now` must not run
    /// backwards.
    pub(super) fn arrive(&mut self, now: Duration, due: Duration) -> Decision {
        if let Some(retry_after) = self.wait(now) {
            return Decision::Refused {
                retry_after,
                was_stalled: self.has_room_for_punctual_calls(now),
            };
        }
        let due = due.min(now);
        self.stamps.push_back(now);
        self.due.push_back(due);
        if self.stamps.len() > self.kept {
            self.stamps.pop_front();
            self.due.pop_front();
        }
        for bucket in &mut self.punctual_buckets {
            bucket.accept(due);
        }
        let stamps = &self.stamps;
        for rule in self.rules.iter_mut().filter(|rule| !rule.is_bucket) {
            // Half open: a call exactly one window ago no longer counts.
            let left = stamps.partition_point(|stamp| *stamp + rule.window <= now);
            rule.worst = rule.worst.max(stamps.len() - left);
        }
        for (place, bucket) in &mut self.buckets {
            bucket.accept(now);
            if let Some(rule) = self.rules.get_mut(*place) {
                rule.worst = bucket.worst();
            }
        }
        Decision::Accepted
    }

    /// How full each limit's window has been, in the order of the limits.
    pub(super) fn fills(&self) -> impl Iterator<Item = Fill> {
        self.rules.iter().map(|rule| Fill {
            worst: rule.worst,
            count: rule.count,
            window: rule.window,
        })
    }

    /// Whether every limit would have room now if all calls had been punctual.
    fn has_room_for_punctual_calls(&self, now: Duration) -> bool {
        let mut windows = self.rules.iter().filter(|rule| !rule.is_bucket);
        let counts = |rule: &Rule| self.due.iter().filter(|due| **due + rule.window > now).count();
        windows.all(|rule| counts(rule) < rule.count)
            && self.punctual_buckets.iter().all(|bucket| bucket.wait(now).is_zero())
    }

    /// The time until every limit has room; `None` if all have room now.
    fn wait(&self, now: Duration) -> Option<Duration> {
        let buckets = self.buckets.iter().map(|(_, bucket)| bucket.wait(now));
        self.rules
            .iter()
            .filter(|rule| !rule.is_bucket)
            .filter_map(|rule| {
                // Room depends on the call that is `count` from the end, if there is one.
                let oldest = self.stamps.len().checked_sub(rule.count)?;
                let leaves = *self.stamps.get(oldest)? + rule.window;
                leaves.checked_sub(now)
            })
            .chain(buckets)
            .max()
            .filter(|wait| !wait.is_zero())
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU32;

    use proptest::prelude::*;

    use super::*;
    use crate::engine::model::algorithm::Algorithm;

    fn limit(requests: u32, millis: u64) -> Limit {
        let requests = NonZeroU32::new(requests).expect("above zero");
        let window = Duration::from_millis(millis);
        Limit { requests, window, algorithm: Algorithm::SlidingWindow }
    }

    fn window(limits: &[Limit]) -> Window {
        Window::new(limits).expect("a small count")
    }

    fn at(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    /// A call that comes in time.
    fn arrive(window: &mut Window, now: Duration) -> Decision {
        window.arrive(now, now)
    }

    fn refused(millis: u64) -> Decision {
        Decision::Refused { retry_after: at(millis), was_stalled: false }
    }

    #[test]
    fn a_call_that_came_late_explains_the_refusal_of_the_next() {
        for algorithm in [Algorithm::SlidingWindow, Algorithm::TokenBucket] {
            let mut window = window(&[Limit { algorithm, ..limit(1, 1000) }]);
            assert_eq!(window.arrive(at(150), at(10)), Decision::Accepted);
            let refused =
                |was_stalled, millis| Decision::Refused { retry_after: at(millis), was_stalled };
            assert_eq!(window.arrive(at(1009), at(1009)), refused(false, 141));
            assert_eq!(window.arrive(at(1010), at(1010)), refused(true, 140));
        }
    }

    #[test]
    fn a_stamp_exactly_one_window_old_has_left() {
        let mut window = window(&[limit(1, 1000)]);
        assert_eq!(arrive(&mut window, at(5)), Decision::Accepted);
        assert_eq!(arrive(&mut window, at(1004)), refused(1));
        assert_eq!(arrive(&mut window, at(1005)), Decision::Accepted);
    }

    #[test]
    fn two_in_one_instant_count_twice() {
        let mut window = window(&[limit(2, 1000)]);
        assert_eq!(arrive(&mut window, at(7)), Decision::Accepted);
        assert_eq!(arrive(&mut window, at(7)), Decision::Accepted);
        assert_eq!(arrive(&mut window, at(7)), refused(1000));
    }

    #[test]
    fn a_refused_call_is_not_counted() {
        let mut window = window(&[limit(1, 100)]);
        assert_eq!(arrive(&mut window, at(0)), Decision::Accepted);
        for millis in 1..100 {
            assert_eq!(arrive(&mut window, at(millis)), refused(100 - millis));
        }
        assert_eq!(arrive(&mut window, at(100)), Decision::Accepted);
    }

    #[test]
    fn all_limits_must_have_room() {
        let mut window = window(&[limit(2, 10), limit(3, 100)]);
        assert_eq!(arrive(&mut window, at(0)), Decision::Accepted);
        assert_eq!(arrive(&mut window, at(1)), Decision::Accepted);
        assert_eq!(arrive(&mut window, at(2)), refused(8));
        assert_eq!(arrive(&mut window, at(10)), Decision::Accepted);
        assert_eq!(arrive(&mut window, at(50)), refused(50));
        assert_eq!(arrive(&mut window, at(100)), Decision::Accepted);
        let worst: Vec<_> = window.fills().map(|fill| fill.worst).collect();
        assert_eq!(worst, [2, 3]);
    }

    #[test]
    fn a_bucket_beside_a_window_must_have_room_too() {
        let bucket = Limit { algorithm: Algorithm::TokenBucket, ..limit(2, 100) };
        let mut window = window(&[limit(3, 1000), bucket]);
        assert_eq!([0, 0].map(|now| arrive(&mut window, at(now))), [Decision::Accepted; 2]);
        assert_eq!(arrive(&mut window, at(20)), refused(30));
        assert_eq!(arrive(&mut window, at(50)), Decision::Accepted);
        assert_eq!(arrive(&mut window, at(200)), refused(800));
        assert_eq!(window.fills().map(|fill| fill.worst).collect::<Vec<_>>(), [3, 2]);
    }

    /// Every accepted stamp for ever, every window counted from scratch.
    struct Oracle {
        limits: Vec<Limit>,
        accepted: Vec<Duration>,
    }

    impl Oracle {
        fn has_room(&self, now: Duration) -> bool {
            self.limits.iter().all(|limit| {
                let young = |stamp: &&Duration| now - **stamp < limit.window;
                let held = self.accepted.iter().filter(young).count();
                u32::try_from(held).is_ok_and(|held| held < limit.requests.get())
            })
        }

        fn arrive(&mut self, now: Duration) -> Decision {
            if self.has_room(now) {
                self.accepted.push(now);
                return Decision::Accepted;
            }
            let free = (1..).map(at).find(|wait| self.has_room(now + *wait));
            Decision::Refused { retry_after: free.expect("windows end"), was_stalled: false }
        }
    }

    proptest! {
        #[test]
        fn the_window_decides_as_the_naive_oracle(
            limits in prop::collection::vec((1u32..6, 1u64..60), 1..4),
            gaps in prop::collection::vec(0u64..20, 1..80),
        ) {
            let limits: Vec<_> = limits.into_iter().map(|(n, w)| limit(n, w)).collect();
            let mut window = window(&limits);
            let mut oracle = Oracle { limits, accepted: Vec::new() };
            let mut now = Duration::ZERO;
            for gap in gaps {
                now += at(gap);
                prop_assert_eq!(arrive(&mut window, now), oracle.arrive(now));
            }
        }
    }
}
