//! I1 for calendar quotas: no period has more units than the quota.
//!
//! The clocks of the history and of the cluster may differ. So a call near a boundary needs room in
//! only one of the two periods, although the cluster counts it in both.

use std::collections::HashMap;
use std::time::Duration;

use super::attempts::{ConnectionHistory, History};
use super::counts::Counts;
use super::verdict::Finding;

/// How long before and after a boundary calls count in both periods.
pub(super) const OVERLAP_BEFORE: Duration = Duration::from_secs(2);
pub(super) const OVERLAP_AFTER: Duration = Duration::from_secs(1);

/// Calls that started after the quota of their period was used up.
pub(super) fn overdrawn(history: &History, connection: &ConnectionHistory) -> Vec<Finding> {
    let clock = history.clock.unwrap_or_default();
    let counts = Counts::of(history, connection);
    // The units by the quota and the end of the period.
    let mut used = HashMap::new();
    let mut found = Vec::new();
    for (grant, attempt) in connection.grants() {
        for quota in &attempt.stated {
            let Some(cycle @ (period, zone)) = quota.cycle() else { continue };
            let [earlier, later] =
                [grant.at.saturating_sub(OVERLAP_AFTER), grant.at + OVERLAP_BEFORE]
                    .map(|at| (*quota, clock.end_of_period(cycle, at)));
            let count = counts.most(quota, grant, attempt.cost);
            let fits = used.get(&earlier).unwrap_or(&0) + attempt.cost <= count;
            let units = used.entry(if fits { earlier } else { later }).or_insert(0_u64);
            *units += attempt.cost;
            if *units > count {
                let what = format!(
                    "{}: {units} units started in one calendar {period} in {zone}, {count} are \
                     allowed; the last was {}",
                    connection.name,
                    attempt.name()
                );
                found.push(Finding::new(grant.at, what));
            }
        }
    }
    found
}
