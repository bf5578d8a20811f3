//! Explains to operators the effects of suspected addresses: a new cluster waits longer, and a
//! granting cluster will stop when the delay runs out.

use std::time::Duration;

use super::outage::format_list;
use crate::engine::base::time::Timestamp;
use crate::engine::cluster::healing::{PeerView, RECORDS_VALIDITY};
use crate::events;
use crate::wire::v1::StopWarning;

/// Explains the probation of a cluster that began empty. The cold-start wait follows probation.
pub(super) fn describe_probation(view: &PeerView<'_, String>) -> String {
    if !view.has_fresh_records() {
        return "It first waits until the records of its peers can be looked up.".to_owned();
    }
    if view.awaits_old_pods() {
        return format!("It first waits {}.", describe_old_pods(view));
    }
    let suspected: Vec<_> = view.suspected().collect();
    if suspected.is_empty() {
        return "It first waits until a former cluster must have stopped.".to_owned();
    }
    format!(
        "It first waits, because a former cluster may be granting at the listed addresses that do \
         not answer ({}). That ends sooner when they do.",
        format_list(suspected)
    )
}

/// Completes "the cluster waits", for a wait that only the end of some pods can end.
pub(super) fn describe_old_pods(view: &PeerView<'_, String>) -> String {
    format!(
        "for the end of the pods that do not answer ({}), because the holder of the Lease may be \
         granting there; if their machines are down, taint them as out of service",
        format_list(view.suspected().collect())
    )
}

/// Warns repeatedly while a cluster on probation waits for old pods, which may need an operator.
/// Such a cluster is ready, so no outage is logged.
#[derive(Debug, Default)]
pub(super) struct OldPodsLog {
    due_at: Option<Timestamp>,
}

impl OldPodsLog {
    /// Long enough for the pods of a rollout to end by themselves.
    const INTERVAL: Duration = Duration::from_secs(30);

    pub(super) fn log(&mut self, view: &PeerView<'_, String>, leads_on_probation: bool) {
        if !leads_on_probation || !view.awaits_old_pods() {
            self.due_at = None;
        } else if view.now >= *self.due_at.get_or_insert(view.now + Self::INTERVAL) {
            events::warn!("nothing is granted: the new cluster waits {}", describe_old_pods(view));
            self.due_at = None;
        }
    }
}

/// Warns once when peers have been suspected, or lookups have failed, for half of the delay.
/// Shorter periods are normal during rollouts.
#[derive(Debug, Default)]
pub(super) struct StopWarningLog {
    is_logged: bool,
}

impl StopWarningLog {
    /// Returns the warning while the mandate is about to expire, and logs the first occurrence.
    /// `until` is the mandate's expiry, or `None` unless this node leads with a mandate.
    pub(super) fn log(
        &mut self,
        view: &PeerView<'_, String>,
        until: Option<Timestamp>,
    ) -> Option<StopWarning> {
        let left = until.map(|until| until.saturating_since(view.now));
        let has_suspects = view.suspected().next().is_some();
        // A node that does not use the delay always has less than `RECORDS_VALIDITY` left, which
        // must not trigger the warning.
        let least = if self.is_logged { Duration::from_millis(1) } else { RECORDS_VALIDITY };
        let range = least..view.own.healing.delay / 2;
        let is_in_doubt = has_suspects || !view.has_fresh_records();
        let left = left.filter(|left| is_in_doubt && range.contains(left));
        let to_log = left.filter(|_| !self.is_logged);
        if let Some(left) = to_log.filter(|_| !has_suspects) {
            events::warn!(
                "the cluster stops granting in {} s, because it cannot look up the records of its \
                 peers, and other nodes may be replacing it: check DNS",
                left.as_secs()
            );
        } else if let Some(left) = to_log {
            events::warn!(
                "the cluster stops granting in {} s, because another one may be forming at listed \
                 addresses that do not answer ({}): start these nodes, remove them from the \
                 records, or check DNS",
                left.as_secs(),
                format_list(view.suspected().collect())
            );
        }
        self.is_logged = left.is_some();
        left.map(|left| StopWarning {
            left_millis: u64::try_from(left.as_millis()).unwrap_or(u64::MAX),
            addresses: format_list(view.suspected().collect()),
        })
    }
}
