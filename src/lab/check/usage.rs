//! How well the slots of a connection were used while requests waited.
//!
//! ```text
//!        charged    call starts                    window ends   margins end    next charge
//!           │ reserved   │            used               │  reserved   │    free     │
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use super::attempts::{ConnectionHistory, History};
use super::gap::LONGEST_GAP;
use super::slots::{Change, Slots, changes};

/// The time in which requests waited, and the parts of it in which slots were used, taken and free.
/// A moment counts by the share of the slots.
///
/// Of several limits, the fullest counts. A history without the ages of grants does not show when a
/// slot was charged: it counts from the start of its call, and for its longest margins after the
/// window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Usage {
    waited: Duration,
    used: Duration,
    /// Used or reserved. Ages are upper bounds, so that some slots overlap and others leave a gap.
    /// Only the sum is exact, and it counts both.
    taken: Duration,
    /// At no moment less than nothing, and nothing if none of the waiting requests fits.
    free: Duration,
}

impl Usage {
    /// The usage of a connection from one moment to another.
    pub(super) fn between(connection: &ConnectionHistory, from: Duration, to: Duration) -> Self {
        let all = Self::by_window(connection, Duration::ZERO, from, to, Duration::MAX);
        all.into_iter().fold(Self::default(), Self::and)
    }

    /// The usage of each window from one moment to another.
    fn by_window(
        connection: &ConnectionHistory,
        timer_delay: Duration,
        from: Duration,
        to: Duration,
        window: Duration,
    ) -> Vec<Self> {
        let mut limits = Slots::of(connection);
        // The costs of the waiting requests, each with the number of its requests.
        let mut waiting: BTreeMap<u64, u64> = BTreeMap::new();
        let mut windows = Vec::new();
        let mut usage = Self::default();
        let mut since = from;
        let mut ends_at = from.saturating_add(window);
        for (at, change) in changes(connection, &limits, timer_delay) {
            let at = at.clamp(from, to);
            while ends_at < at {
                usage.add(ends_at.saturating_sub(since), &waiting, &limits);
                windows.push(std::mem::take(&mut usage));
                since = ends_at;
                ends_at = ends_at.saturating_add(window);
            }
            usage.add(at.saturating_sub(since), &waiting, &limits);
            since = at;
            match change {
                Change::Waits(cost) => *waiting.entry(cost).or_default() += 1,
                Change::Leaves(cost) => {
                    waiting.entry(cost).and_modify(|requests| *requests -= 1);
                    waiting.retain(|_, requests| *requests > 0);
                }
                Change::Slots { limit, used, taken } => {
                    if let Some(slots) = limits.get_mut(limit) {
                        slots.used += used;
                        slots.taken += taken;
                    }
                }
            }
        }
        windows.push(usage);
        windows
    }

    /// Adds a span in which nothing changed.
    fn add(&mut self, span: Duration, waiting: &BTreeMap<u64, u64>, limits: &[Slots]) {
        let Some(least) = waiting.keys().next() else { return };
        let fullest = limits.iter().max_by(|one, other| one.taken().total_cmp(&other.taken()));
        let free = limits.iter().map(|slots| slots.free(*least)).fold(1.0, f64::min);
        self.waited += span;
        self.used += span.mul_f64(fullest.map_or(0.0, Slots::used));
        self.taken += span.mul_f64(fullest.map_or(0.0, Slots::taken));
        self.free += span.mul_f64(free);
    }

    /// A usage in which so many milliseconds of each second were taken.
    #[cfg(test)]
    pub(crate) const fn with_taken(millis: u64) -> Self {
        let taken = Duration::from_millis(millis);
        Self { waited: Duration::from_secs(1), used: taken, taken, free: Duration::ZERO }
    }

    /// The usage of several connections, each weighted by the time in which requests waited.
    pub(super) const fn and(self, other: Self) -> Self {
        Self {
            waited: self.waited.saturating_add(other.waited),
            used: self.used.saturating_add(other.used),
            taken: self.taken.saturating_add(other.taken),
            free: self.free.saturating_add(other.free),
        }
    }

    /// Whether any request waited.
    pub(super) const fn is_known(&self) -> bool {
        !self.waited.is_zero()
    }

    /// The share of the slots in which calls counted.
    pub(crate) fn used_share(&self) -> f64 {
        self.used.div_duration_f64(self.waited)
    }

    /// The share of the slots that were neither used nor reserved.
    pub(crate) fn spare_share(&self) -> f64 {
        1.0 - self.taken.div_duration_f64(self.waited)
    }

    /// The share of the slots that could have been granted to a waiting request.
    pub(super) fn free_share(&self) -> f64 {
        self.free.div_duration_f64(self.waited)
    }
}

/// The usage of a connection while nothing disturbed it. That excludes its first window, in which
/// requests come one after another, and the time after a fault, because lost slots count for a
/// window.
///
/// Of several such times, the one with the most spare slots counts, and none that is shorter than
/// two windows.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SteadyUsage {
    pub(crate) total: Usage,
    /// The spare share of the median window. One stall of the machine does not change it.
    pub(crate) median_spare_share: f64,
    /// The part of a window that the median grant needed from its proposal to its call.
    pub(crate) grant_share: f64,
}

impl SteadyUsage {
    pub(super) fn of(history: &History, connection: &ConnectionHistory) -> Option<Self> {
        let shortest = connection.shortest_window();
        let longest = connection.longest_window();
        let delay = history.machine.map_or(0.0, |machine| machine.mean_delay_seconds);
        let delay = Duration::try_from_secs_f64(delay).unwrap_or_default();
        let grants = connection.grants();
        // The slots before the first grant may still count for the disturbance.
        let next_grant = |from: Duration| {
            let next = grants.iter().map(|(grant, _)| grant.at).find(|at| *at >= from);
            next.unwrap_or(from)
        };
        let usage = |from, to| Usage::by_window(connection, delay, from, to, shortest);
        let mut from = next_grant(connection.attempts.first()?.enqueued + shortest);
        let mut times = Vec::new();
        for fault in &history.faults {
            times.push(usage(from, fault.at().max(from)));
            from = from.max(next_grant(fault.until() + LONGEST_GAP + longest));
        }
        times.push(usage(from, Duration::MAX));
        let ages = grants.iter().filter_map(|(grant, _)| grant.age);
        let age = median(ages.map(|age| age.as_secs_f64())).unwrap_or_default();
        let grant_share = age / shortest.as_secs_f64();
        let steady = |windows: Vec<Usage>| {
            let full = windows.iter().filter(|usage| usage.waited * 2 >= shortest);
            let median_spare_share = median(full.map(Usage::spare_share))?;
            let total = windows.into_iter().fold(Usage::default(), Usage::and);
            let is_long = total.waited >= 2 * shortest;
            is_long.then_some(Self { total, median_spare_share, grant_share })
        };
        let spare = |steady: &Self| steady.total.spare_share();
        times
            .into_iter()
            .filter_map(steady)
            .max_by(|one, other| spare(one).total_cmp(&spare(other)))
    }
}

fn median(values: impl Iterator<Item = f64>) -> Option<f64> {
    let mut values: Vec<_> = values.collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied()
}

#[cfg(test)]
mod tests {
    use super::super::tests::{enqueue, fault, grant, history, left};
    use super::*;

    /// Of requests (enqueued, granted) at two a second with margins of 30 ms, and of others
    /// (enqueued, given up).
    fn of(granted: &[(u64, u64)], given_up: &[(u64, u64)], more: &[String]) -> History {
        let granted =
            (0..).zip(granted).flat_map(|(number, (from, at))| grant(number, 0, *from, *at, None));
        let given_up = (100..)
            .zip(given_up)
            .flat_map(|(number, (from, at))| [enqueue(number, 0, *from), left(number, *at)]);
        history(&granted.chain(given_up).chain(more.iter().cloned()).collect::<Vec<_>>())
    }

    /// Milliseconds in which requests waited, and in which slots were free.
    fn waste(granted: &[(u64, u64)], given_up: &[(u64, u64)]) -> (u128, u128) {
        let history = of(granted, given_up, &[]);
        let connection = &history.connections[0];
        let usage = Usage::between(connection, Duration::ZERO, Duration::MAX);
        (usage.waited.as_millis(), usage.free.as_millis())
    }

    #[test]
    fn a_window_that_is_full_whenever_a_request_waits_wastes_nothing() {
        assert_eq!(waste(&[(0, 0), (0, 0), (0, 1030), (0, 1030)], &[]), (1030, 0));
        // No request waits from 1030 to 5000.
        assert_eq!(waste(&[(0, 0), (0, 0), (0, 1030), (5000, 5000)], &[]), (1030, 0));
    }

    #[test]
    fn a_slot_that_is_free_while_a_request_waits_is_wasted() {
        // One of two from the start, and the other one as well from 1030 on.
        assert_eq!(waste(&[(0, 0), (0, 2030)], &[]), (2030, 1515));
        assert_eq!(waste(&[(0, 0), (0, 0)], &[(0, 2030)]), (2030, 1000));
    }

    #[test]
    fn connections_are_weighted_by_the_time_in_which_requests_waited() {
        let usage = |waited, free| Usage {
            waited: Duration::from_secs(waited),
            free: Duration::from_secs(free),
            ..Usage::default()
        };
        assert!((usage(3, 0).and(usage(1, 1)).free_share() - 0.25).abs() < 1e-9);
    }

    /// A pair of calls every `period` milliseconds, and a request that waits all the time.
    fn undisturbed(pairs: u64, period: u64, more: &[String]) -> Option<(f64, f64)> {
        let granted: Vec<_> =
            (0..pairs).flat_map(|pair| [(0, pair * period), (0, pair * period)]).collect();
        let history = of(&granted, &[(0, pairs * period)], more);
        let steady = SteadyUsage::of(&history, &history.connections[0])?;
        Some((steady.total.used_share(), steady.total.spare_share()))
    }

    #[test]
    fn a_saturated_connection_uses_all_but_its_margins() {
        let (used, spare) = undisturbed(11, 1030, &[]).expect("ten windows");
        assert!((used - 1.0 / 1.03).abs() < 0.01 && spare.abs() < 1e-9, "{used} {spare}");
        let (_, spare) = undisturbed(11, 1130, &[]).expect("ten windows");
        assert!((spare - 0.1 / 1.13).abs() < 0.01, "{spare}");
    }

    #[test]
    fn a_stall_leaves_slots_free_in_one_window_but_not_in_the_median_one() {
        let stall = |pair: u64| if pair > 5 { 500 } else { 0 };
        let granted: Vec<_> =
            (0..22).map(|number| number / 2).map(|pair| (0, pair * 1_030 + stall(pair))).collect();
        let history = of(&granted, &[(0, 11_830)], &[]);
        let usage = SteadyUsage::of(&history, &history.connections[0]).expect("ten windows");
        assert!(usage.total.spare_share() > 0.04, "{usage:?}");
        assert!(usage.median_spare_share.abs() < 1e-9, "{usage:?}");
    }

    #[test]
    fn ages_that_are_too_high_by_chance_cancel_out() {
        // Every grant travels for 20 ms. Every second age is 20 ms too high, so that its slot is
        // free 20 ms later.
        let calls = (0..22).flat_map(|number| {
            let pair = number / 2;
            let at = pair * 1_030 + pair / 2 * 20;
            let age = format!("\"age_seconds\":0.0{},\"guard", 20 + pair % 2 * 20);
            grant(number, 0, 0, at, None).into_iter().map(move |line| line.replace("\"guard", &age))
        });
        let lines = [calls.collect(), vec![enqueue(99, 0, 0), left(99, 11_400)]].concat();
        let history = history(&lines);
        let connection = &history.connections[0];
        let usage = SteadyUsage::of(&history, connection).expect("ten windows").total;
        assert!(usage.spare_share().abs() < 0.003, "{usage:?}");
        assert!(usage.free_share() > 0.005, "{usage:?}");
    }

    #[test]
    fn each_of_several_limits_has_its_own_guard() {
        let one = r#"{"requests":2,"window_seconds":1.0}"#;
        let two = r#"{"requests":1,"window_seconds":1.0},{"requests":9,"window_seconds":60.0}"#;
        let calls = (0..6).flat_map(|number| grant(number, 0, 0, number * 1_031, None));
        let lines = calls.chain([enqueue(9, 0, 0), left(9, 6_165)]).map(|line| {
            // The guard is that of the long window.
            let line = line.replace("\"guard_seconds\":0.01", "\"guard_seconds\":0.13");
            line.replace("\"delivery", "\"age_seconds\":0.02,\"delivery").replace(one, two)
        });
        let history = history(&lines.collect::<Vec<_>>());
        let steady = SteadyUsage::of(&history, &history.connections[0]).expect("five windows");
        let usage = steady.total;
        assert!(usage.spare_share().abs() < 0.001, "{usage:?}");
    }

    #[test]
    fn short_and_disturbed_times_are_not_judged() {
        assert_eq!(undisturbed(2, 1030, &[]), None);
        assert_eq!(undisturbed(5, 1030, &[fault(2_500)]), None);
        // The pause after the fault is over when the judgement goes on.
        let lines: Vec<_> =
            (0..8).flat_map(|n| grant(200 + n, 0, 0, 5_000 + n / 2 * 1_030, None)).collect();
        let (_, spare) = undisturbed(3, 1030, &[lines, vec![fault(3_090)]].concat()).expect("2 s");
        assert!(spare.abs() < 1e-9, "{spare}");
    }
}
