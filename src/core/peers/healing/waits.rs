//! Tells operators how long doubt about listed addresses will matter: to a new cluster that waits,
//! and to one that grants in spite of it.

use std::time::Duration;

use super::outage::named;
use crate::engine::healing::{Census, RECORDS_LAST};
use crate::engine::time::Timestamp;
use crate::events;
use crate::wire::v1::StopWarning;

/// Explains the wait of a cluster that began empty, after which its hold begins.
pub(super) fn describe_probation(census: &Census<'_, String>) -> String {
    let in_doubt: Vec<_> = census.in_doubt().collect();
    if in_doubt.is_empty() {
        return "It first waits until a former cluster must have stopped.".to_owned();
    }
    format!(
        "It first waits, because a former cluster may be granting at the listed addresses that do \
         not answer ({}). That ends sooner when they do.",
        named(in_doubt)
    )
}

/// Warns once when doubt has used half of the delay. Shorter doubt is a part of ordinary days.
#[derive(Debug, Default)]
pub(super) struct DoubtLog {
    is_logged: bool,
}

impl DoubtLog {
    /// `until` is the end of the mandate, if this node leads with one. Returns the warning for as
    /// long as it applies.
    pub(super) fn log(
        &mut self,
        census: &Census<'_, String>,
        until: Option<Timestamp>,
    ) -> Option<StopWarning> {
        let left = until.map(|until| until.saturating_since(census.now));
        let is_doubted = census.in_doubt().next().is_some();
        // Without the delay, a mandate always has less left than `RECORDS_LAST`.
        let least = if self.is_logged { Duration::from_millis(1) } else { RECORDS_LAST };
        let range = least..census.own.healing.delay / 2;
        let left = left.filter(|left| is_doubted && range.contains(left));
        if let Some(left) = left.filter(|_| !self.is_logged) {
            events::warn!(
                "the cluster stops granting in {} s, because another one may be forming at listed \
                 addresses that do not answer ({}): start these nodes, remove them from the \
                 records, or check DNS",
                left.as_secs(),
                named(census.in_doubt().collect())
            );
        }
        self.is_logged = left.is_some();
        left.map(|left| StopWarning {
            left_millis: u64::try_from(left.as_millis()).unwrap_or(u64::MAX),
            addresses: named(census.in_doubt().collect()),
        })
    }
}
