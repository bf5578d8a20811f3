//! Limits that follow their platform, as operators read them: with the count that is in force, and
//! with what is known of their budget.

use crate::admin::seconds;
use crate::engine::accounting::limiter::BudgetReport;
use crate::engine::model::rate::RateLimit;
use crate::engine::model::scope::ScopeName;
use crate::engine::scheduling::shard::ConnectionReport;

/// A limit, and how much of it is used.
#[derive(Debug, Clone, Copy)]
pub(super) struct Fill {
    limit: RateLimit,
    used: u64,
    budget: Option<BudgetReport>,
}

impl Fill {
    /// `scope` is one of the report's blocking scopes, or `None` for its own limits.
    pub(super) fn of(
        report: &ConnectionReport,
        scope: Option<&ScopeName>,
        limit: RateLimit,
        used: u64,
    ) -> Self {
        Self { limit, used, budget: report.budget(scope, &limit) }
    }

    /// How much is used of the count in force.
    pub(super) fn usage(&self) -> String {
        let Self { limit, used, budget } = self;
        if limit.is_unlimited() {
            return format!("{used} (no limit)");
        }
        let count = budget.map_or(limit.request_count().get(), |budget| budget.count_of(limit));
        let stated = limit.to_string();
        format!(
            "{used} of {count}{}",
            stated.trim_start_matches(|character: char| character.is_ascii_digit())
        )
    }

    /// The usage with the platform's remainder, which other programs may have taken.
    pub(super) fn summary(&self) -> String {
        let left = self.budget.and_then(|budget| budget.remaining);
        self.usage() + &left.map(|left| format!(" ({left} left)")).unwrap_or_default()
    }

    /// The lines of `connections show` about the budget. There are none unless the limit follows.
    pub(super) fn budget_lines(&self) -> Vec<(&'static str, String)> {
        let Self { limit, used, budget } = self;
        let Some(BudgetReport { limit: size, remaining, age, resets_in, fills_in, .. }) = *budget
        else {
            let unread =
                || ("budget", "no reading is in force, so the stated count applies".to_owned());
            return limit.is_following().then(unread).into_iter().collect();
        };
        let stated = limit.request_count();
        let head = format!("{size}, reported {} ago; {stated} were stated", seconds(age));
        let split = match remaining {
            // The limit also counts calls that the platform has forgotten, or has not seen yet.
            Some(left) => {
                let counted = u64::from(size.get().saturating_sub(left));
                let ours = counted.min(*used);
                let others = counted.saturating_sub(*used);
                format!("{ours} used by us, at least {others} by others, {left} left")
            }
            None => format!("{used} used by us; the reading is too old to tell what is left"),
        };
        let reset = resets_in.map(|left| format!("resets in {}", seconds(left)));
        let refill = fills_in.map(|time| format!("fills in {} if it is empty", seconds(time)));
        let rest = [split].into_iter().chain(reset).chain(refill).map(|text| ("", text));
        [("budget", head)].into_iter().chain(rest).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn fill(limit: &str, used: u64, remaining: Option<u32>) -> Fill {
        let second = Duration::from_secs(1);
        let mut budget = BudgetReport::new(6_000.try_into().unwrap(), 2 * second, second);
        budget.remaining = remaining;
        budget.resets_in = remaining.map(|_| 31 * second);
        Fill { limit: limit.parse().unwrap(), used, budget: Some(budget) }
    }

    fn lines(fill: Fill) -> Vec<String> {
        fill.budget_lines().into_iter().map(|(_, text)| text).collect()
    }

    #[test]
    fn usage_is_measured_against_the_count_in_force() {
        let free = fill("400/60s:follow", 120, Some(4_080));
        assert_eq!(free.summary(), "120 of 6000 per 60s following the platform (4080 left)");
        let capped = fill("400/60s:tokens:follow=openai:up-to=900", 7, None);
        assert_eq!(capped.summary(), "7 of 900 tokens per 60s following openai up to 900");
        let unread = Fill { budget: None, ..free };
        assert_eq!(unread.summary(), "120 of 400 per 60s following the platform");
    }

    #[test]
    fn a_budget_tells_who_has_used_it() {
        let expected = [
            "6000, reported 2.000 s ago; 400 were stated",
            "120 used by us, at least 1800 by others, 4080 left",
            "resets in 31.000 s",
        ];
        assert_eq!(lines(fill("400/60s:follow", 120, Some(4_080))), expected);
        assert!(lines(fill("400/60s:follow", 120, Some(5_990)))[1].contains("at least 0 by"));
        assert!(lines(fill("400/60s:follow", 120, None))[1].contains("too old"));
        assert!(lines(Fill { budget: None, ..fill("400/60s", 1, None) }).is_empty());
    }
}
