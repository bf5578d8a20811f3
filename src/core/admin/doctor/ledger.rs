//! Whether something is paused, whether limits apply, and whether their charges survive a deploy.

use std::time::Duration;

use super::finding::{Check, Finding, Severity, examples, named, roughly};
use crate::engine::accounting::limiter::SHORT_WINDOW;
use crate::wire::v1;

pub(super) fn of_pauses(ledger: &v1::LedgerExamination) -> Vec<Finding> {
    let kinds = [
        (
            &ledger.open_pauses,
            Severity::Problem,
            "until an operator ends the pause",
            "Run `turnstile resume PLATFORM/CONNECTION`, with `--scope` for a scope. Declare a \
             pause that is meant to stay in the settings file.",
        ),
        (
            &ledger.declared_pauses,
            Severity::Note,
            "while the settings file declares a pause",
            "To end it, remove it from the file.",
        ),
        (
            &ledger.timed_pauses,
            Severity::Note,
            "during a pause that ends by itself",
            "`turnstile connections show PLATFORM/CONNECTION` has the time that is left.",
        ),
    ];
    let findings = kinds.into_iter().filter_map(|(paused, severity, when, remedy)| {
        let text = format!("No request is granted for {} {when}.", examples(paused.as_ref()?));
        Some(Check::Pauses.finds("paused", severity, &text, remedy))
    });
    findings.collect()
}

/// A policy without a connection is only a note, because that connection may be idle.
pub(super) fn of_policies(ledger: &v1::LedgerExamination) -> Vec<Finding> {
    let mistaken = ledger.mistaken_policies.as_ref().map(|mistakes| {
        Check::Limits.finds(
            "unmatchedLimit",
            Severity::Problem,
            &format!("Limits apply to nothing: {}.", examples(mistakes)),
            "Set them with the names that callers use, and delete the former ones: see `turnstile \
             limits`, or the settings file.",
        )
    });
    let unmatched = ledger.unmatched_policies.as_ref().map(|patterns| {
        let in_use = match &ledger.platforms {
            Some(platforms) => format!("Platforms in use include {}", examples(platforms)),
            None => "No connection is in use".to_owned(),
        };
        Check::Limits.finds(
            "unmatchedLimit",
            Severity::Note,
            &format!("The limits of {} match nothing in use. {in_use}.", examples(patterns)),
            "Unless their callers are idle, compare the names with `turnstile connections`.",
        )
    });
    mistaken.into_iter().chain(unmatched).collect()
}

/// Only a note, because the limit then works as a fixed limit, or follows another reading.
pub(super) fn of_readings(ledger: &v1::LedgerExamination) -> Option<Finding> {
    Some(Check::Limits.finds(
        "ignoredReadings",
        Severity::Note,
        &format!(
            "Not all readings belong to their limits: {}.",
            examples(ledger.ignored_readings.as_ref()?)
        ),
        "`turnstile connections show PLATFORM/CONNECTION` has the count in force. If that count is \
         not your plan's, state the plan's count and window.",
    ))
}

pub(super) fn summary_of_policies(ledger: &v1::LedgerExamination) -> String {
    match ledger.policies {
        0 => "Operators have set no limits.".to_owned(),
        _ => "Every limit that operators have set matches a connection in use.".to_owned(),
    }
}

/// The checkpoint of the leader, which alone saves it. Other nodes may have an outdated warning.
fn checkpoint(nodes: &[v1::Examination]) -> Option<v1::CheckpointHealth> {
    let Some(leader) = nodes.iter().find(|node| node.is_leader) else {
        let place = nodes.iter().find_map(|node| node.checkpoint.as_ref())?.place.clone();
        return Some(v1::CheckpointHealth { place, ..Default::default() });
    };
    leader.checkpoint.clone()
}

pub(super) fn of_checkpoint(nodes: &[v1::Examination]) -> Option<Finding> {
    let v1::CheckpointHealth { place, warning, is_failing, loses_charges } = checkpoint(nodes)?;
    let warning = warning?;
    if is_failing {
        return Some(
            Check::Deploy
                .finds(
                    "checkpointFails",
                    Severity::Problem,
                    &format!(
                        "The leader cannot save to {place}, so bursts in long windows are slowed."
                    ),
                    &format!("{warning}. The leader keeps trying."),
                )
                .about(&place),
        );
    }
    Some(Check::Deploy.finds(
        "checkpointFull",
        Severity::problem_if(loses_charges),
        &format!("Not all charges fit into the checkpoint {place}."),
        &warning,
    ))
}

/// Nodes usually share their file, so one node's problems stand for all.
pub(super) fn of_settings(nodes: &[v1::Examination]) -> Option<Finding> {
    let problems = nodes.iter().find_map(|node| node.settings_problems.as_ref())?;
    let affected = nodes.iter().filter(|node| node.settings_problems.is_some());
    let affected = named(affected.map(|node| format!("node {}", node.description)))?;
    Some(Check::Deploy.finds(
        "invalidSettings",
        Severity::Problem,
        &format!("The settings file is invalid at {affected}: {problems}."),
        "Correct the file before the next node starts. Running nodes keep its previous entries.",
    ))
}

fn has_disk(nodes: &[v1::Examination]) -> bool {
    nodes.iter().any(|node| node.is_replica && !node.is_in_memory)
}

/// A window that outlasts the wait of a new cluster, where only memory has its charges.
pub(super) fn of_windows(
    ledger: &v1::LedgerExamination,
    nodes: &[v1::Examination],
) -> Option<Finding> {
    let replicas = nodes.iter().filter(|node| node.is_replica);
    let wait = Duration::from_millis(replicas.map(|node| node.cold_start_hold_millis).min()?);
    let window = Duration::from_millis(ledger.longest_window_millis);
    if window <= wait
        || has_disk(nodes)
        || checkpoint(nodes).is_some_and(|checkpoint| !checkpoint.is_failing)
    {
        return None;
    }
    let waits = if wait.is_zero() {
        "does not wait".to_owned()
    } else {
        format!("waits only for {}", roughly(wait))
    };
    Some(Check::Deploy.finds(
        "longWindows",
        // A node without peers has no wait by default, which is a fair choice for short windows.
        Severity::problem_if(window > SHORT_WINDOW),
        &format!(
            "If all nodes stop together, the limit {} can be granted twice: its charges are only \
             in memory or in the pods' own volumes, and a new cluster {waits}.",
            ledger.longest_limit
        ),
        "Give the nodes a `checkpoint` or a data directory on a lasting disk. With peers, you can \
         also remove `cold_start_hold`.",
    ))
}

pub(super) fn summary_of_deploy(
    ledger: &v1::LedgerExamination,
    nodes: &[v1::Examination],
) -> String {
    match checkpoint(nodes) {
        Some(checkpoint) => format!("Charges are saved to the checkpoint {}.", checkpoint.place),
        None if has_disk(nodes) => "Charges survive as long as the data directories.".to_owned(),
        None if ledger.longest_window_millis == 0 => "No window has a charge.".to_owned(),
        None => "The wait of a new cluster covers every window in use.".to_owned(),
    }
}
