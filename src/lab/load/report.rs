//! The report of a load, as a page and as JSON.

use std::path::Path;
use std::time::Duration;

use hdrhistogram::Histogram;
use serde::Serialize;

use super::json::JsonWaits;
use super::{Counts, LoadArgs, Recorder};
use turnstile_cli::admin::printable;
use turnstile_cli::table::{Row, table};

/// The heads of the columns. Waits are in seconds.
const HEAD: [&str; 7] = ["niceness", "granted", "p50", "p90", "p99", "p99.9", "longest"];

pub(super) const QUANTILES: [f64; 4] = [0.5, 0.9, 0.99, 0.999];

pub(super) fn page(recorder: &Recorder, lasted: Duration, args: &LoadArgs, nodes: u32) -> String {
    let Counts { granted, refused, failed, cancelled, .. } = recorder.counts(|_| true);
    let niceness = recorder.niceness();
    let mut rows: Vec<Row<7>> = niceness
        .iter()
        .map(|niceness| {
            let waits = recorder.waits(|class| class.niceness == *niceness);
            Row::Full(cells(niceness.to_string(), &waits))
        })
        .collect();
    if niceness.len() > 1 {
        rows.push(Row::Full(cells("all".to_owned(), &recorder.waits(|_| true))));
    }
    let plural = |count: u32, what: &str| {
        if count == 1 { format!("1 {what}") } else { format!("{count} {what}s") }
    };
    let mut page = format!(
        "{:.1} s, {}, {}, {}, seed {}\n\n{}",
        lasted.as_secs_f64(),
        plural(args.concurrency, "caller"),
        plural(args.connections.unwrap_or(1), "connection"),
        plural(nodes, "node"),
        args.seed,
        table(HEAD, 0, &rows)
    );
    page.push_str("(seconds in the queue, of the granted requests)\n\n");
    page.push_str(&format!(
        "{granted} granted, {:.1} a second; {failed} failed; {cancelled} still waited at the end\n",
        per_second(granted, lasted)
    ));
    if args.call.is_some() {
        page.push_str(&format!("the platform refused {refused} of these calls\n"));
    }
    if let Some(failure) = recorder.first_failure() {
        page.push_str(&format!("the first failure: {}\n", printable(&failure)));
    }
    if let Some(history) = &args.history {
        let history = history.display();
        page.push_str(&format!("`turnstile check {history}` judges the recorded history\n"));
    }
    page
}

fn cells(name: String, waits: &Histogram<u64>) -> [String; 7] {
    let seconds = |micros: u64| {
        if waits.is_empty() { "-".to_owned() } else { format!("{:.3}", of_micros(micros)) }
    };
    let [p50, p90, p99, p999] =
        QUANTILES.map(|quantile| seconds(waits.value_at_quantile(quantile)));
    [name, waits.len().to_string(), p50, p90, p99, p999, seconds(waits.max())]
}

/// What `turnstile load --json` prints.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct JsonReport<'a> {
    seconds: f64,
    #[serde(flatten)]
    counts: Counts,
    grants_per_second: f64,
    first_failure: Option<String>,
    #[serde(flatten)]
    waits: JsonWaits,
    history: Option<&'a Path>,
    seed: u64,
}

impl<'a> JsonReport<'a> {
    pub(super) fn new(recorder: &Recorder, lasted: Duration, args: &'a LoadArgs) -> Self {
        let counts = recorder.counts(|_| true);
        Self {
            seconds: lasted.as_secs_f64(),
            counts,
            grants_per_second: per_second(counts.granted, lasted),
            first_failure: recorder.first_failure(),
            waits: JsonWaits::new(recorder, |_| true),
            history: args.history.as_deref(),
            seed: args.seed,
        }
    }
}

fn per_second(granted: u64, lasted: Duration) -> f64 {
    f64::from(u32::try_from(granted).unwrap_or(u32::MAX)) / lasted.as_secs_f64().max(0.001)
}

pub(super) fn of_micros(micros: u64) -> f64 {
    Duration::from_micros(micros).as_secs_f64()
}
