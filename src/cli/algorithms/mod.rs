//! `turnstile algorithms`: compares when each algorithm grants the same calls. It uses a virtual
//! clock, so it does not wait.
//!
//! Promises: the times are exact to the nanosecond. They are those of the plain algorithms, without
//! the margins of a cluster.

mod input;
mod plot;

use std::io::{self, Write as _};
use std::num::NonZeroU32;
use std::time::Duration;

use serde::Serializer as _;

use self::input::{amount, capacity, gap, period};
use crate::engine::accounting::limiter::{ScheduleError, ScheduledCall, grant_times};
use crate::engine::base::time::Timestamp;
use crate::engine::model::algorithm::Algorithm;
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::rate::RateLimit;
use crate::palette::Palette;

const MAX_CALLS: i64 = 1_000_000;

/// Flags of `turnstile algorithms`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile algorithms --capacity 4 --period 2s --count 8
  turnstile algorithms --capacity 4 --period 2s --amounts 1,2,1 --gaps 0.3,0,0.1 --count 6")]
pub(crate) struct AlgorithmsArgs {
    /// Units of the limit: the most in one period, or in one burst
    #[arg(long, value_name = "UNITS", value_parser = capacity, allow_hyphen_values = true)]
    capacity: NonZeroU32,
    /// Window, or time in which an empty bucket is full again, such as 2s or 200ms
    #[arg(long, value_name = "SPAN", value_parser = period, allow_hyphen_values = true)]
    period: Duration,
    /// Units that the calls cost, in turn
    #[arg(
        long,
        value_name = "UNITS",
        value_parser = amount,
        value_delimiter = ',',
        default_value = "1",
        allow_hyphen_values = true
    )]
    amounts: Vec<u32>,
    /// Times between a grant and the next call, in turn, such as 0.3,0,100ms
    #[arg(
        long,
        value_name = "SPANS",
        value_parser = gap,
        value_delimiter = ',',
        default_value = "0",
        allow_hyphen_values = true
    )]
    gaps: Vec<Duration>,
    /// Number of calls; amounts and gaps repeat [default: one for each amount]
    #[arg(long, value_name = "CALLS", value_parser = clap::value_parser!(u32).range(1..=MAX_CALLS))]
    count: Option<u32>,
    /// Algorithm to show; repeat it or separate several by commas [default: all]
    #[arg(
        long = "algorithm",
        value_name = "NAME",
        value_parser = str::parse::<Algorithm>,
        value_delimiter = ','
    )]
    algorithms: Vec<Algorithm>,
    /// Print a JSON object with the grant times in seconds by algorithm
    #[arg(long)]
    json: bool,
}

/// The reason why nothing was printed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AlgorithmsError {
    #[error(transparent)]
    Limit(#[from] InvalidInput),
    /// A call is never granted.
    #[error("{algorithm}")]
    NoTime { algorithm: Algorithm, source: ScheduleError },
    #[error("cannot write to standard output")]
    Write {
        #[source]
        source: io::Error,
    },
}

/// The grant times of one algorithm.
struct Row {
    algorithm: Algorithm,
    times: Vec<Timestamp>,
}

/// Prints when each algorithm grants each call.
///
/// # Errors
/// See [`AlgorithmsError`]. Nothing was printed then.
pub(crate) fn run(args: AlgorithmsArgs) -> Result<(), AlgorithmsError> {
    let limit = RateLimit::new(args.capacity.get(), args.period)?;
    let calls = calls(&args);
    let mut shown: Vec<Algorithm> = Algorithm::ALL
        .into_iter()
        .filter(|algorithm| args.algorithms.contains(algorithm))
        .collect();
    if shown.is_empty() {
        shown.extend(Algorithm::ALL);
    }
    let row = |algorithm: Algorithm| match grant_times(
        &limit.with_algorithm(algorithm),
        calls.iter().copied(),
    ) {
        Ok(times) => Ok(Row { algorithm, times }),
        Err(source) => Err(AlgorithmsError::NoTime { algorithm, source }),
    };
    let rows = shown.into_iter().map(row).collect::<Result<Vec<_>, _>>()?;
    let answer = if args.json {
        json(&rows).map_err(|source| AlgorithmsError::Write { source })?
    } else {
        let palette = Palette::for_stdout();
        format!(
            "{limit}, {}\n\n{}\n{}",
            counted(calls.len()),
            plot::table(&calls, &rows),
            plot::timelines(palette, &calls, &rows)
        )
    };
    let mut stdout = io::stdout().lock();
    let written = stdout.write_all(answer.as_bytes()).and_then(|()| stdout.flush());
    written.map_err(|source| AlgorithmsError::Write { source })
}

/// The first call is made at once. Each later call is made a gap after the previous grant.
fn calls(args: &AlgorithmsArgs) -> Vec<ScheduledCall> {
    let count =
        args.count.and_then(|count| usize::try_from(count).ok()).unwrap_or(args.amounts.len());
    let amounts = args.amounts.iter().copied().cycle();
    let gaps = std::iter::once(Duration::ZERO).chain(args.gaps.iter().copied().cycle());
    amounts
        .zip(gaps)
        .take(count)
        .map(|(amount, after)| ScheduledCall { amount, gap: after })
        .collect()
}

fn counted(calls: usize) -> String {
    if calls == 1 { "1 call".to_owned() } else { format!("{calls} calls") }
}

fn json(rows: &[Row]) -> io::Result<String> {
    let mut bytes = Vec::new();
    let times = |row: &Row| {
        row.times.iter().map(|at| seconds(Duration::from_nanos(at.as_nanos()))).collect::<Vec<_>>()
    };
    let entries = rows.iter().map(|row| (row.algorithm.name(), times(row)));
    serde_json::Serializer::new(&mut bytes).collect_map(entries)?;
    bytes.push(b'\n');
    String::from_utf8(bytes).map_err(io::Error::other)
}

/// Formats a duration in seconds with all its digits.
fn seconds(span: Duration) -> String {
    let whole = span.as_secs();
    let rest = span.subsec_nanos();
    if rest == 0 {
        return whole.to_string();
    }
    format!("{whole}.{rest:09}").trim_end_matches('0').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_are_formatted_without_trailing_zeros() {
        for (nanos, text) in
            [(0, "0"), (1, "0.000000001"), (500_000_000, "0.5"), (10_000_000_000, "10")]
        {
            assert_eq!(seconds(Duration::from_nanos(nanos)), text);
        }
        assert_eq!(seconds(Duration::from_nanos(u64::MAX)), "18446744073.709551615");
    }
}
