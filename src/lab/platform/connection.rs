//! One connection of an emulated platform: its limits, its counters and its last request ids.
//!
//! Promises: bounded memory. An id is recognised among the last [`REMEMBERED`] accepted ones.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use super::report::{ConnectionReport, LimitReport, PlatformAnswer};
use super::window::{Decision, Window};

/// How many accepted request ids a connection remembers.
const REMEMBERED: usize = 16_384;

/// Counts the calls of one connection.
#[derive(Debug)]
pub(super) struct Connection {
    window: Window,
    ids: RecentIds,
    accepted: u64,
    refused: u64,
    stalled: u64,
    duplicates: u64,
}

impl Connection {
    pub(super) fn new(window: Window) -> Self {
        Self {
            window,
            ids: RecentIds::default(),
            accepted: 0,
            refused: 0,
            stalled: 0,
            duplicates: 0,
        }
    }

    /// Counts a call that arrives at `now` and was due at `due`. Returns the answer, and after what
    /// time a refused call may come again.
    pub(super) fn call(
        &mut self,
        now: Duration,
        due: Duration,
        id: Option<&str>,
    ) -> (PlatformAnswer, Duration) {
        match self.window.arrive(now, due) {
            Decision::Refused { was_stalled, retry_after } => {
                self.refused += 1;
                self.stalled += u64::from(was_stalled);
                let answer =
                    if was_stalled { PlatformAnswer::RefusedLate } else { PlatformAnswer::Refused };
                (answer, retry_after)
            }
            Decision::Accepted => {
                self.accepted += 1;
                // Only accepted calls have run. A refused one may come again with its id.
                let is_repeated = id.is_some_and(|id| !self.ids.insert(id));
                self.duplicates += u64::from(is_repeated);
                let answer =
                    if is_repeated { PlatformAnswer::Repeated } else { PlatformAnswer::Accepted };
                (answer, Duration::ZERO)
            }
        }
    }

    pub(super) fn report(&self, platform: &str, connection: &str) -> ConnectionReport {
        let float = |count: usize| u32::try_from(count).map_or(f64::INFINITY, f64::from);
        ConnectionReport {
            platform: platform.to_owned(),
            connection: connection.to_owned(),
            accepted: self.accepted,
            refused: self.refused,
            stalled: self.stalled,
            duplicates: self.duplicates,
            worst_fill: self
                .window
                .fills()
                .map(|fill| float(fill.worst) / float(fill.count))
                .fold(0.0, f64::max),
            limits: self
                .window
                .fills()
                .map(|fill| LimitReport {
                    request_count: fill.count,
                    window_seconds: fill.window.as_secs_f64(),
                    worst: fill.worst,
                })
                .collect(),
        }
    }
}

#[derive(Debug, Default)]
struct RecentIds {
    known: HashSet<Arc<str>>,
    order: VecDeque<Arc<str>>,
}

impl RecentIds {
    /// Returns false if the id is known.
    fn insert(&mut self, id: &str) -> bool {
        let id: Arc<str> = Arc::from(id);
        if !self.known.insert(Arc::clone(&id)) {
            return false;
        }
        self.order.push_back(id);
        if self.order.len() > REMEMBERED
            && let Some(oldest) = self.order.pop_front()
        {
            self.known.remove(&oldest);
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU32;

    use super::*;
    use crate::connections::Limit;

    fn connection(requests: u32) -> Connection {
        let requests = NonZeroU32::new(requests).expect("above zero");
        let window = Duration::from_secs(1);
        let limit = Limit { requests, window, algorithm: crate::Algorithm::SlidingWindow };
        Connection::new(Window::new(&[limit]).expect("a small count"))
    }

    #[test]
    fn an_id_accepted_twice_is_a_duplicate() {
        let mut connection = connection(3);
        let answers =
            ["a", "b", "a"].map(|id| connection.call(Duration::ZERO, Duration::ZERO, Some(id)).0);
        let accepted = PlatformAnswer::Accepted;
        assert_eq!(answers, [accepted, accepted, PlatformAnswer::Repeated]);
        assert_eq!(connection.report("p", "c").duplicates, 1);
    }

    #[test]
    fn a_refused_id_may_come_again() {
        let mut connection = connection(1);
        connection.call(Duration::ZERO, Duration::ZERO, Some("a"));
        connection.call(Duration::ZERO, Duration::ZERO, Some("b"));
        connection.call(Duration::from_secs(1), Duration::from_secs(1), Some("b"));
        let report = connection.report("p", "c");
        assert_eq!((report.accepted, report.refused, report.duplicates), (2, 1, 0));
    }

    #[test]
    fn remembered_ids_are_bounded() {
        let mut ids = RecentIds::default();
        for number in 0..REMEMBERED + 10 {
            assert!(ids.insert(&number.to_string()));
        }
        assert_eq!((ids.known.len(), ids.order.len()), (REMEMBERED, REMEMBERED));
        assert!(ids.insert("0"), "the oldest id is forgotten");
    }
}
