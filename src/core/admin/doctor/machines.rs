//! Whether the releases, clocks, certificates and CPU requests of the nodes are in order.

use std::collections::BTreeSet;
use std::time::Duration;

use super::finding::{Check, Finding, Severity, named, roughly};
use crate::wire::v1;

/// The difference of clocks that a checkpoint allows for.
const CLOCK_TOLERANCE: Duration = Duration::from_secs(2);

/// A certificate expires soon in its last week, or in the last of so many parts of its life if that
/// is shorter. Tools renew short-lived ones after a half to nine tenths of it.
const LAST_WEEK: Duration = Duration::from_hours(7 * 24);
const PARTS_OF_A_LIFE: u32 = 12;

/// An upgrade that has not ended. The first of `nodes` answers.
pub(super) fn of_releases(nodes: &[v1::Examination]) -> Option<Finding> {
    let own = nodes.first()?;
    let networks = nodes.iter().filter_map(|node| node.network.as_ref());
    let others: BTreeSet<(&String, &String)> = networks
        .flat_map(|network| &network.other_releases)
        .filter(|other| other.release != own.release)
        .map(|other| (&other.description, &other.release))
        .collect();
    let differing = others.iter().map(|(node, release)| format!("node {node} runs {release}"));
    let text = match named(differing) {
        Some(others) => format!("This node runs release {}, but {others}.", own.release),
        None if own.is_level_behind => "Some nodes may still run an older release.".to_owned(),
        None => return None,
    };
    Some(Check::Versions.finds(
        "upgrade",
        Severity::Note,
        &format!("{text} Figures and checks may be incomplete."),
        "Upgrade all nodes. This ends a few seconds after the last one, if all replicas run.",
    ))
}

/// The nodes whose wall clocks differ from that of most nodes.
pub(super) fn of_clocks(nodes: &[v1::Examination]) -> Option<Finding> {
    let mut offsets: Vec<i64> = nodes.iter().map(|node| node.clock_ahead_millis).collect();
    offsets.sort_unstable();
    let median = *offsets.get(offsets.len() / 2)?;
    let wrong = named(nodes.iter().filter_map(|node| {
        let difference = Duration::from_millis(node.clock_ahead_millis.abs_diff(median));
        let way = if node.clock_ahead_millis > median { "ahead" } else { "behind" };
        // The measurement is a little too short, so it is rounded up.
        let shown = roughly(difference.saturating_add(Duration::from_millis(500)));
        (difference > CLOCK_TOLERANCE)
            .then(|| format!("node {} is {shown} {way}", node.description))
    }))?;
    Some(Check::Clocks.finds(
        "clock",
        Severity::Problem,
        &format!("The clocks of the nodes differ: {wrong}."),
        "Synchronise them, as with NTP. Calendar quotas, checkpoints, declared pauses and \
         certificates depend on the time of day.",
    ))
}

pub(super) fn summary_of_clocks(nodes: usize) -> String {
    format!("The clocks of the {nodes} nodes agree within {}.", roughly(CLOCK_TOLERANCE))
}

pub(super) fn of_certificates(nodes: &[v1::Examination]) -> Option<Finding> {
    let mut faults = Vec::new();
    for node in nodes {
        for dates in &node.certificates {
            let fault = fault(dates, Duration::from_millis(node.wall_millis));
            let file = &dates.file;
            let node = &node.description;
            faults.extend(fault.map(|fault| format!("one in {file} of node {node} {fault}")));
        }
    }
    let faults = named(faults)?;
    Some(Check::Certificates.finds(
        "certificate",
        Severity::Problem,
        &format!("Certificates need attention: {faults}."),
        "Renew them. A node uses changed files without a restart, and logs why if it cannot.",
    ))
}

pub(super) fn of_key(error: &str) -> Finding {
    let text = "No new pod can start, because the Secret with the peers' key cannot be used.";
    Check::Certificates.finds("peerKey", Severity::Problem, text, error)
}

/// The pods in which a busy container would leave the node's sidecar without CPU time.
pub(super) fn of_cpu<'a>(pods: impl Iterator<Item = &'a str>) -> Option<Finding> {
    let pods = named(pods.map(|name| format!("pod {name}")))?;
    Some(Check::Deploy.finds(
        "noCpuRequest",
        Severity::Problem,
        &format!(
            "The node has no CPU request in {pods}, but another container has one. While that \
             container is busy, the node gets almost no CPU time, and grants stop."
        ),
        "Remove the label `turnstile.dev/resources: none` from the Deployment, or set \
         `resources.requests.cpu` in the chart.",
    ))
}

/// `now` is the time since 1970.
fn fault(dates: &v1::CertificateDates, now: Duration) -> Option<String> {
    let [from, until] =
        [dates.not_before_seconds, dates.not_after_seconds].map(Duration::from_secs);
    let Some(left) = until.checked_sub(now) else {
        return Some(format!("expired {} ago", roughly(now.saturating_sub(until))));
    };
    if now < from {
        return Some(format!("is valid only in {}", roughly(from.saturating_sub(now))));
    }
    let soon = LAST_WEEK.min(until.saturating_sub(from) / PARTS_OF_A_LIFE);
    (left < soon).then(|| format!("expires in {}", roughly(left)))
}

pub(super) fn summary_of_certificates(nodes: &[v1::Examination]) -> String {
    let left = nodes.iter().flat_map(|node| {
        let now = node.wall_millis / 1000;
        node.certificates.iter().map(move |dates| dates.not_after_seconds.saturating_sub(now))
    });
    match left.min().map(Duration::from_secs) {
        Some(left) => format!("All are valid. The first one expires in {}.", roughly(left)),
        None => "No node uses TLS.".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_alarms_only_after_its_renewal_is_overdue() {
        const HOUR: u64 = 3600;
        const DAY: u64 = 24 * HOUR;
        for (life, age, expected) in [
            (HOUR, HOUR * 9 / 10, None),
            (HOUR, HOUR - 100, Some("expires in 100 s")),
            (DAY, DAY * 2 / 3, None),
            (90 * DAY, 82 * DAY, None),
            (365 * DAY, 359 * DAY, Some("expires in 6 days")),
            (DAY, DAY + 3 * HOUR, Some("expired 3 hours ago")),
        ] {
            let not_before_seconds = DAY;
            let not_after_seconds = DAY + life;
            let dates =
                v1::CertificateDates { file: String::new(), not_before_seconds, not_after_seconds };
            assert_eq!(fault(&dates, Duration::from_secs(DAY + age)).as_deref(), expected);
            assert_eq!(fault(&dates, Duration::ZERO).unwrap(), "is valid only in 24 hours");
        }
    }
}
