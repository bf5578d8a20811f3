//! How much of a connection's limits clients may have in all.

use std::time::Duration;

use crate::accounting::limiter::{MILLION, Share, delay_of};
use crate::base::time::nanos_of;
use crate::model::rate::RateLimit;

/// The part of a sliding window that all bursts together usually take.
const BURST_PART: u64 = 20;

/// What each client can save up at least, if there is capacity: one call, and a tenth of the next
/// one, so that a timer that is a little late wastes nothing.
const LEAST_SAVED: u64 = MILLION + MILLION / 10;

/// The largest total share of this many clients, if each can save up at least one call. If that is
/// too much, [`Share::burst`] tells how many clients can.
///
/// `leasable` is the part of each limit that they may use, in millionths. [`Share::units_of`] is
/// at most that part.
#[must_use]
pub fn capacity(limits: &[RateLimit], clients: usize, leasable: u64) -> Share {
    let units =
        |limit: &RateLimit| u64::from(limit.leasable_count()).saturating_mul(leasable.min(MILLION));
    let full_rate = |limit: &RateLimit| rate(units(limit), limit.period());
    let usual_burst = |limit: &RateLimit| {
        if limit.algorithm().is_bucket() {
            units(limit).saturating_sub(amount(full_rate(limit), delay_of(limit)))
        } else {
            units(limit) / BURST_PART
        }
    };
    let largest_burst = |limit: &RateLimit| {
        if limit.algorithm().is_bucket() { usual_burst(limit) } else { units(limit) / 2 }
    };
    let smallest = |of: &dyn Fn(&RateLimit) -> u64| limits.iter().map(of).min().unwrap_or(0);
    let at_least = u64::try_from(clients).unwrap_or(u64::MAX).saturating_mul(LEAST_SAVED);
    let burst = smallest(&usual_burst).max(at_least).min(smallest(&largest_burst));
    let rate = smallest(&|limit| {
        let left = units(limit).saturating_sub(burst);
        if limit.algorithm().is_bucket() {
            full_rate(limit).min(rate(left, delay_of(limit)))
        } else {
            rate(left, limit.period() + delay_of(limit))
        }
    });
    Share { rate, burst }
}

/// The rate per second at which `amount` passes in `span`, rounded down.
fn rate(amount: u64, span: Duration) -> u64 {
    let per_second = u128::from(amount) * Duration::from_secs(1).as_nanos();
    let rate = per_second.checked_div(span.as_nanos());
    rate.map_or(u64::MAX, |rate| u64::try_from(rate).unwrap_or(u64::MAX))
}

/// What passes in `span` at a rate per second, rounded up.
fn amount(rate: u64, span: Duration) -> u64 {
    let amount = u128::from(rate) * u128::from(nanos_of(span));
    u64::try_from(amount.div_ceil(Duration::from_secs(1).as_nanos())).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::algorithm::Algorithm;

    fn limit(count: u32, window: Duration) -> RateLimit {
        RateLimit::new(count, window).unwrap()
    }

    #[test]
    fn a_rate_without_margins_is_shared_whole() {
        let exact = limit(100, Duration::from_secs(1))
            .with_algorithm(Algorithm::TokenBucket)
            .with_delivery_bound(Duration::ZERO)
            .and_then(|limit| limit.with_guard(Duration::ZERO))
            .unwrap();
        let whole = Share { rate: 100 * MILLION, burst: 100 * MILLION };
        assert_eq!(capacity(&[exact], 3, MILLION), whole);
        assert_eq!(whole.units_of(&exact), 100);
    }

    #[test]
    fn clients_use_most_of_a_window() {
        for (count, window, least) in
            [(100, 1, 800_000), (600, 60, 930_000), (5_000, 3_600, 940_000)]
        {
            let limit = limit(count, Duration::from_secs(window)).with_steady_guard();
            let share = capacity(&[limit], 3, MILLION);
            let used = u128::from(share.rate) * u128::from(window) / u128::from(count);
            assert!(used >= least, "{count} per {window} s: {used} millionths");
        }
    }

    #[test]
    fn no_total_share_exceeds_the_part_that_may_be_leased() {
        for algorithm in [Algorithm::SlidingWindow, Algorithm::GcraVirtual] {
            for count in [1, 2, 3, 10, 99, 5_000, u32::MAX] {
                for window in [1, 20, 1_000, 60_000, 604_800_000] {
                    for (clients, leasable) in [(0, MILLION), (1, MILLION), (7, 330_000), (5, 0)] {
                        let limit = limit(count, Duration::from_millis(window));
                        let limit = limit.with_algorithm(algorithm);
                        let share = capacity(&[limit], clients, leasable);
                        let most = u64::from(count) * leasable;
                        let units = share.units_of(&limit);
                        assert!(
                            units <= most.div_ceil(MILLION),
                            "{limit} for {clients}: {units} units of {most} millionths"
                        );
                    }
                }
            }
        }
    }

    #[test]
    fn several_limits_are_kept_together() {
        let limits = [limit(10, Duration::from_secs(1)), limit(100, Duration::from_secs(60))];
        let both = capacity(&limits, 1, MILLION);
        assert!(
            limits
                .iter()
                .all(|limit| both.units_of(limit) <= u64::from(limit.request_count().get()))
        );
    }
}
