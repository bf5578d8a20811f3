//! The router's end of a session: the open requests, and how often the router must send a
//! timestamp.

use std::collections::HashMap;
use std::time::Duration;

use foldhash::fast::FixedState;

use crate::model::terms::Terms;

/// How often a timestamp is sent while no acquire is open.
const IDLE_STAMP_INTERVAL: Duration = Duration::from_secs(1);

/// The open requests of a router, by their numbers.
#[derive(Debug)]
pub struct RouterEnd<R> {
    requests: HashMap<u64, R, FixedState>,
    last_number: u64,
    /// The tightest delivery bound of all requests since the last time when none was open.
    tightest_bound: Option<Duration>,
    has_ended: bool,
}

impl<R> Default for RouterEnd<R> {
    fn default() -> Self {
        Self {
            requests: Default::default(),
            last_number: Default::default(),
            tightest_bound: Default::default(),
            has_ended: false,
        }
    }
}

impl<R> RouterEnd<R> {
    /// Opens a request, and returns its number. If the session has ended, the request is dropped.
    pub fn open(&mut self, terms: Option<&Terms>, request: R) -> u64 {
        self.last_number += 1;
        self.reopen(self.last_number, terms, request);
        self.last_number
    }

    /// Opens the request with this number again, because its slot arrived too late.
    pub fn reopen(&mut self, number: u64, terms: Option<&Terms>, request: R) {
        if self.has_ended {
            return;
        }
        let tightest = self.tightest_bound.filter(|_| !self.requests.is_empty());
        self.tightest_bound =
            terms.map(Terms::stated_delivery_bound).into_iter().chain(tightest).min();
        self.requests.insert(number, request);
    }

    /// Closes a request that was answered or cancelled. `None` if it is not open.
    pub fn close(&mut self, number: u64) -> Option<R> {
        self.requests.remove(&number)
    }

    /// The longest time between two timestamps of the router. The owners pass over the requests of
    /// a silent router, because their grants would be too old on arrival.
    #[must_use]
    pub fn stamp_interval(&self) -> Duration {
        let bound = self.tightest_bound.filter(|_| !self.requests.is_empty());
        bound.map_or(IDLE_STAMP_INTERVAL, |bound| bound / 4)
    }

    /// Ends the session, and returns the requests that were open in the order of their numbers.
    pub fn end(&mut self) -> Vec<R> {
        self.has_ended = true;
        let mut open: Vec<_> = self.requests.drain().collect();
        open.sort_unstable_by_key(|(number, _)| *number);
        open.into_iter().map(|(_, request)| request).collect()
    }

    /// Whether the session has ended.
    #[must_use]
    pub const fn has_ended(&self) -> bool {
        self.has_ended
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::cost::Cost;
    use crate::model::rate::{Niceness, RateLimit};
    use crate::model::scope::{Scope, Scoping};

    fn terms(delivery_millis: u64) -> Terms {
        let limit = RateLimit::new(10, Duration::from_secs(1)).unwrap();
        let limit = limit.with_delivery_bound(Duration::from_millis(delivery_millis)).unwrap();
        Terms {
            retryable: false,
            is_look: false,
            unstated: Default::default(),
            niceness: Niceness::URGENT,
            cost: Cost::ONE,
            limits: limit.into(),
            scoping: None,
            label: None,
        }
    }

    #[test]
    fn timestamps_follow_the_delivery_bound_of_a_scope() {
        let scope = Scope::new("channel", terms(100).limits.iter().copied()).unwrap();
        let scoping = Scoping::new(vec![scope], None).unwrap();
        for of_connection in [0, 3_000] {
            let mut end = RouterEnd::default();
            end.open(Some(&Terms { scoping: scoping.clone(), ..terms(of_connection) }), ());
            assert_eq!(end.stamp_interval(), Duration::from_millis(25));
        }
    }

    #[test]
    fn timestamps_follow_the_tightest_delivery_bound_of_all_open_requests() {
        let mut end = RouterEnd::default();
        assert_eq!(end.stamp_interval(), IDLE_STAMP_INTERVAL);
        let first = end.open(Some(&terms(100)), "first");
        assert_eq!(end.stamp_interval(), Duration::from_millis(25));
        let second = end.open(Some(&terms(20)), "second");
        assert_eq!(end.stamp_interval(), Duration::from_millis(5));
        assert_eq!((end.close(first), end.close(second)), (Some("first"), Some("second")));
        assert_eq!(end.stamp_interval(), IDLE_STAMP_INTERVAL);
        end.open(Some(&terms(60)), "third");
        end.open(None, "without a limit");
        assert_eq!(end.stamp_interval(), Duration::from_millis(15));
        end.reopen(second, Some(&terms(20)), "second");
        assert_eq!(end.stamp_interval(), Duration::from_millis(5));
        assert_eq!(end.end(), ["second", "third", "without a limit"]);
    }

    #[test]
    fn an_ended_session_opens_no_request() {
        let mut end = RouterEnd::default();
        assert!(end.end().is_empty());
        let number = end.open(None, ());
        assert!(end.has_ended() && end.close(number).is_none());
    }
}
