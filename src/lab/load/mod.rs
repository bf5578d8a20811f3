//! `turnstile load`: many callers request slots at once, through sessions with the given nodes.
//!
//! Promises: requests that still wait at the end leave their queues, and the seed determines all
//! random numbers. Without `--call` and `--hold`, a call ends as soon as it is granted.

mod caller;
mod gateways;
mod history_file;
mod json;
mod limits;
mod machine;
mod recorder;
mod report;
mod tenants;
mod traffic;

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressFinish, ProgressStyle};

use super::platform::{CallError, PlatformClient};
use crate::Connection;
use crate::client::ConnectError;
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::key::ConnectionKey;
use crate::spelling::duration as span;
use turnstile_cli::admin::{self, CommandError, KeyArgs, LimitsArgs, NodesArgs, address};
use turnstile_cli::client::ScopingArgs;
use turnstile_cli::operate::statuses;
use turnstile_cli::shutdown::Signals;
use turnstile_cli::time;

use report::JsonReport;

pub(crate) use json::JsonWaits;
pub(crate) use machine::MachineDelays;
pub(crate) use recorder::{Class, Counts, RecordError, Recorder};
pub(crate) use traffic::{Call, Load, Pace, Traffic};

/// How often the progress bar is drawn.
const FRAME: Duration = Duration::from_millis(100);

/// Flags of `turnstile load`.
#[derive(Debug, clap::Args)]
pub(crate) struct LoadArgs {
    #[command(flatten)]
    key: KeyArgs,
    #[command(flatten)]
    limits: LimitsArgs,
    #[command(flatten)]
    scoping: ScopingArgs,
    /// Spread the requests over this many tenants at random; the fairness key and the name of the
    /// first scope of each end in -1 to -N
    #[arg(
        long,
        value_name = "COUNT",
        value_parser = clap::value_parser!(u32).range(1..=100_000),
        conflicts_with = "connections"
    )]
    tenants: Option<u32>,
    /// How long the load lasts, such as 30 or 5m
    #[arg(
        long,
        value_name = "SECONDS",
        value_parser = duration,
        default_value = "10",
        allow_hyphen_values = true
    )]
    seconds: Duration,
    /// The number of callers; each makes one request after another
    #[arg(
        long,
        value_name = "CALLERS",
        value_parser = clap::value_parser!(u32).range(1..=10_000),
        default_value_t = 50
    )]
    concurrency: u32,
    /// The priorities of the requests, 0 first; each request takes one of them at random
    #[arg(
        long,
        value_name = "NUMBERS",
        value_delimiter = ',',
        default_value = "0",
        allow_hyphen_values = true
    )]
    niceness: Vec<u32>,
    /// How many requests all callers together make in a second, on average, at random moments
    /// [default: as many as they can]
    #[arg(
        long,
        value_name = "REQUESTS",
        value_parser = clap::value_parser!(u32).range(1..=1_000_000)
    )]
    rate: Option<u32>,
    /// Spread the requests over this many connections at random, named C-1 to C-N, where C is
    /// --connection [default: one, C itself]
    #[arg(
        long,
        value_name = "COUNT",
        value_parser = clap::value_parser!(u32).range(1..=100_000)
    )]
    connections: Option<u32>,
    /// With each slot, call the connection at the `turnstile platform` that listens there
    #[arg(long, value_name = "HOST:PORT", value_parser = address, conflicts_with = "connections")]
    call: Option<String>,
    /// How long each call lasts, such as 200ms; under a limit on concurrent calls, it keeps its
    /// slot for that long
    #[arg(
        long,
        value_name = "SECONDS",
        value_parser = up_to_a_day,
        default_value = "0",
        allow_hyphen_values = true
    )]
    hold: Duration,
    /// Longest wait in the queue; a request that would wait longer is deferred, and comes back with
    /// its ticket [default: none]
    #[arg(long, value_name = "SECONDS", value_parser = up_to_a_day, allow_hyphen_values = true)]
    defer_after: Option<Duration>,
    /// Record a history for `turnstile check` in this file
    #[arg(long, value_name = "FILE", value_parser = crate::spelling::path)]
    history: Option<PathBuf>,
    /// The seed of all random numbers
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    seed: u64,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

fn duration(text: &str) -> Result<Duration, String> {
    let duration = span(text)?;
    let is_valid =
        (Duration::from_millis(100)..=Duration::from_secs(24 * 3600)).contains(&duration);
    if is_valid { Ok(duration) } else { Err("it must be 0.1s to 24h".to_owned()) }
}

fn up_to_a_day(text: &str) -> Result<Duration, String> {
    let duration = span(text)?;
    let is_valid = duration <= Duration::from_hours(24);
    if is_valid { Ok(duration) } else { Err("it must be 0 to 24h".to_owned()) }
}

/// Why there was no load, or no report of it.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LoadError {
    /// No node can be reached, or the flags are wrong.
    #[error(transparent)]
    Ask(#[from] CommandError),
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error(transparent)]
    Record(#[from] RecordError),
    #[error(transparent)]
    Call(#[from] CallError),
}

/// Puts load on the nodes and prints a report. The exit code is 1 if a request failed, or if none
/// was granted.
///
/// # Errors
/// When no node can be reached, or the history or the report cannot be written.
pub(crate) async fn run(args: LoadArgs) -> Result<ExitCode, LoadError> {
    let nodes = args.nodes.clone().resolve()?;
    let connections = connections(&args)?;
    let answers = statuses(&nodes).await;
    if answers.iter().all(Result::is_err) {
        let reasons =
            nodes.addresses().iter().zip(answers).map(|(address, answer)| {
                format!("{address}: {}", answer.err().unwrap_or_default())
            });
        return Err(CommandError::AllNodesFailed {
            reasons: reasons.collect::<Vec<_>>().join("; "),
        }
        .into());
    }
    let mut signals = Signals::listen().map_err(|source| CommandError::Signals { source })?;
    let recorder = Arc::new(Recorder::create(args.history.as_deref(), Duration::ZERO)?);
    let second = Duration::from_secs(args.concurrency.into());
    let traffic = Traffic {
        group: 0,
        connections,
        niceness: args.niceness.clone(),
        callers: args.concurrency,
        pace: args.rate.map_or(Pace::Continuous, |rate| Pace::Random { mean: second / rate }),
        call: call(&args)?,
        hold: args.hold,
        defer_after: args.defer_after,
    };
    let workers = u32::try_from(nodes.addresses().len()).unwrap_or(u32::MAX);
    let mut load = Load::start(vec![traffic], &nodes, workers, args.seed, &recorder)?;
    tokio::select! {
        // All of them only wait. The bar is removed when its future is dropped.
        () = show_progress(args.seconds, &recorder) => {}
        () = signals.shutdown_requested() => {}
        error = load.failed() => return Err(error.into()),
    }
    let lasted = recorder.now();
    load.stop().await?;
    recorder.finish()?;
    let text = if args.json {
        admin::json_line(&JsonReport::new(&recorder, lasted, &args))?
    } else {
        report::page(&recorder, lasted, &args, workers)
    };
    admin::write(&text)?;
    let Counts { granted, failed, .. } = recorder.counts(|_| true);
    Ok(if granted > 0 && failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn call(args: &LoadArgs) -> Result<Call, CallError> {
    let Some(address) = &args.call else { return Ok(Call::Nothing) };
    let crate::wire::v1::ConnectionKey { platform, connection, .. } = args.key.clone().message();
    let client = PlatformClient::new(address)?.one_of_many();
    Ok(Call::Platform(client, format!("{platform}/{connection}/load")))
}

/// All connections with their limits, scopes and tenants.
fn connections(args: &LoadArgs) -> Result<Vec<Connection>, CommandError> {
    let limits = args.limits.limits()?;
    let crate::wire::v1::ConnectionKey { platform, connection, .. } = args.key.clone().message();
    let scoping = args.scoping.clone().into_scoping()?;
    let wrong = |invalid: InvalidInput| CommandError::InvalidFlags {
        reason: format!("--connection: {invalid}"),
    };
    let one = |name: &str| {
        ConnectionKey::new(&platform, name)
            .map(|key| Connection::from_parts(key, limits.clone()).with_scoping(scoping.clone()))
            .map_err(wrong)
    };
    let of_tenant = |number| {
        let scoping = tenants::numbered(scoping.as_ref(), number)
            .map_err(|rule| CommandError::InvalidFlags { reason: format!("--tenants: {rule}") })?;
        Ok(one(&connection)?.with_scoping(scoping))
    };
    match (args.connections, args.tenants) {
        (None, None) => Ok(vec![one(&connection)?]),
        (None, Some(count)) => (1..=count).map(of_tenant).collect(),
        (Some(count), _) => {
            (1..=count).map(|number| one(&format!("{connection}-{number}"))).collect()
        }
    }
}

/// Shows a progress bar on a terminal until the time has passed.
async fn show_progress(duration: Duration, recorder: &Recorder) {
    let bar = ProgressBar::with_draw_target(Some(millis(duration)), ProgressDrawTarget::stderr())
        .with_finish(ProgressFinish::AndClear);
    if let Ok(style) = ProgressStyle::with_template("{bar:30} {percent:>3} %  {msg}") {
        bar.set_style(style);
    }
    while let Some(left) = duration.checked_sub(recorder.now()).filter(|left| !left.is_zero()) {
        let Counts { granted, failed, .. } = recorder.counts(|_| true);
        bar.set_position(millis(recorder.now()));
        bar.set_message(format!("{granted} granted, {failed} failed"));
        time::sleep(left.min(FRAME)).await;
    }
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}
