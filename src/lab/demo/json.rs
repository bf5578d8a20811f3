//! The results of a run as JSON.

use std::collections::BTreeMap;

use serde::Serialize;

use super::guarantees::most_wasteful;
use super::report::{Results, expected};
use crate::check::{Outcome, Usage};
use crate::connections::ConnectionSpec;
use crate::load::{Class, Counts, JsonWaits};

/// What `turnstile demo --json` prints.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct JsonResults<'a> {
    verdict: Outcome,
    guarantees: BTreeMap<&'static str, Outcome>,
    priority_inversions: u64,
    fifo_inversions: u64,
    unanswered: u64,
    duplicates: u64,
    /// The connection with the lowest utilisation.
    utilisation_of: Option<&'a str>,
    seconds: f64,
    nodes: u32,
    workers: u32,
    seed: u64,
    /// The number of the killed node, from 1.
    killed_node: Option<usize>,
    killed_after_seconds: Option<f64>,
    failover_gap_seconds: Option<f64>,
    /// The connection with the longest gap.
    failover_gap_of: Option<&'a str>,
    requeued: usize,
    /// Counts all requests. The waits are those of connections with short windows.
    #[serde(flatten)]
    total: JsonRequests,
    connections: Vec<JsonConnectionRequests<'a>>,
}

#[derive(Debug, Serialize)]
struct JsonConnectionRequests<'a> {
    platform: &'a str,
    connection: &'a str,
    #[serde(flatten)]
    requests: JsonRequests,
}

/// The requests of one connection, or of all.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct JsonRequests {
    #[serde(flatten)]
    counts: Counts,
    #[serde(flatten)]
    waits: JsonWaits,
    /// `None` if the run was too short.
    utilisation: Option<f64>,
    expected_utilisation: Option<f64>,
}

impl JsonRequests {
    fn new(counts: Counts, waits: JsonWaits, usage: Option<&Usage>) -> Self {
        let utilisation = usage.map(Usage::used_share);
        let expected_utilisation = usage.map(expected);
        Self { counts, waits, utilisation, expected_utilisation }
    }
}

impl<'a> JsonResults<'a> {
    pub(super) fn new(results: &'a Results<'a>) -> Self {
        let Results { args, specs, recorder, verdict, conclusion, killed, lasted } = results;
        let connection = |(group, spec): (usize, &'a ConnectionSpec)| {
            let is_meant = |class: Class| class.group == group;
            let counts = recorder.counts(is_meant);
            let waits = JsonWaits::new(recorder, is_meant);
            JsonConnectionRequests {
                platform: &spec.platform,
                connection: &spec.connection,
                requests: JsonRequests::new(counts, waits, results.usage(spec)),
            }
        };
        let wasteful = most_wasteful(specs, verdict);
        let waits = JsonWaits::new(recorder, |class| results.has_short_windows(class.group));
        let failover = verdict.failovers.first();
        let gap = failover.and_then(|failover| failover.gap);
        Self {
            verdict: conclusion.outcome(),
            guarantees: conclusion.outcomes(),
            priority_inversions: verdict.count("priority"),
            fifo_inversions: verdict.count("order"),
            unanswered: verdict.count("answer"),
            duplicates: verdict.count("once"),
            utilisation_of: wasteful.map(|(name, _)| name),
            seconds: lasted.as_secs_f64(),
            nodes: args.nodes,
            workers: args.workers,
            seed: args.seed,
            killed_node: killed.map(|killed| killed.node),
            killed_after_seconds: killed.map(|killed| killed.at.as_secs_f64()),
            failover_gap_seconds: gap.map(|gap| gap.as_secs_f64()),
            failover_gap_of: gap.and(failover).map(|failover| failover.slowest.as_str()),
            requeued: failover.map_or(0, |failover| failover.requeued),
            total: JsonRequests::new(
                recorder.counts(|_| true),
                waits,
                wasteful.map(|(_, usage)| &usage.total),
            ),
            connections: specs.iter().enumerate().map(connection).collect(),
        }
    }
}
