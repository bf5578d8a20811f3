//! `turnstile demo`: saturates emulated platforms through a cluster, kills a node, and checks every
//! guarantee.
//!
//! ```text
//! demo ─┬─ starts ─► `turnstile platform`, which counts calls        (child)
//!       ├─ starts ─► `turnstile node`, several of them               (child, cluster)
//!       ├─ starts ─► the load, which calls one through the others    (traffic, lab/load)
//!       │               └─ records ─► history ─► the live view       (view)
//!       ├─ kills ──► a node, or the majority, in the middle          (cluster)
//!       └─ judges ─► the history                           (lab/check, guarantees, report)
//! ```
//!
//! Promises: its processes end before it returns, or with it, however it ends.

mod allocation;
mod child;
mod cluster;
mod conclusion;
mod disk;
mod gateway;
mod guarantees;
mod json;
mod output;
mod page;
mod report;
mod style;
mod traffic;
mod view;

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use child::{ChildError, ChildProcess};
use cluster::{Cluster, ClusterError, Kill, Victim};
use conclusion::Conclusion;
use json::JsonResults;
use report::Results;
use tokio::task::JoinSet;
use view::View;

use super::check::{self, CheckError, Outcome};
use super::connections::{self, ConnectionSpec, ConnectionsError};
use super::load::{Call, Load, RecordError, Recorder};
use super::platform::{self, CallError, PlatformClient};
use crate::client::{AllocationError, ConnectError};
use crate::engine::model::invalid::InvalidInput;
use turnstile_cli::admin::CommandError;
use turnstile_cli::{shutdown, time};

pub(crate) use allocation::{DemoClientArgs, run_client};

/// The connections of the demo, with the sources of their limits.
const CONNECTIONS: &str = include_str!("connections.toml");

/// Flags of `turnstile demo`.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct DemoArgs {
    /// How long the load lasts; utilisation is measured after three windows of a connection
    #[arg(
        long,
        value_name = "SECONDS",
        default_value_t = 30,
        value_parser = clap::value_parser!(u32).range(1..=3600)
    )]
    seconds: u32,
    /// The number of nodes, a process each; five keep the log, and more only route requests
    #[arg(
        long,
        value_name = "N",
        default_value_t = 3,
        value_parser = clap::value_parser!(u32).range(3..=32)
    )]
    nodes: u32,
    /// The number of workers that share the load, each with a session of its own
    #[arg(
        long,
        value_name = "N",
        default_value_t = 4,
        value_parser = clap::value_parser!(u32).range(1..=64)
    )]
    workers: u32,
    /// The seed of the random numbers of the load
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Which node to kill in the middle of the run
    #[arg(long, value_name = "WHICH", default_value = "owner")]
    kill: Kill,
    /// Call the platforms with plain HTTP through the gateway, instead of the client library
    #[arg(long)]
    gateway: bool,
    /// Show clients that spend shares of a limit, while some die and return
    #[arg(long, conflicts_with_all = ["gateway", "workers", "seed", "history"])]
    allocation: bool,
    /// Print the URL of the web UI, and run until Ctrl-C; the node is killed after half
    /// of --seconds
    #[arg(long, conflicts_with_all = ["allocation", "history", "json"])]
    ui: bool,
    /// Keep the recorded history in this file, for `turnstile check`
    #[arg(long, value_name = "FILE", value_parser = crate::spelling::path)]
    history: Option<PathBuf>,
    /// Print the result as one JSON object, the last line on standard output; everything else goes
    /// to standard error
    #[arg(long)]
    json: bool,
}

/// Why a run has no result.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DemoError {
    #[error("cannot use the built-in connections")]
    Connections(#[from] ConnectionsError),
    #[error("cannot use the limits of the built-in connections")]
    Limits(#[from] InvalidInput),
    #[error("cannot prepare the demo")]
    Prepare {
        #[source]
        source: io::Error,
    },
    #[error(transparent)]
    Process(#[from] ChildError),
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error(transparent)]
    Platform(#[from] CallError),
    #[error("cannot set the limits of the platforms")]
    Register(#[from] CommandError),
    #[error(transparent)]
    Allocation(#[from] AllocationError),
    #[error("the platform emulator has counted nothing")]
    NothingCounted,
    #[error(transparent)]
    Record(#[from] RecordError),
    #[error(transparent)]
    Check(#[from] CheckError),
    #[error("--allocation kills one node: give --kill owner, leader or none")]
    AllocationHeals,
    #[error("interrupted before the load began")]
    Interrupted,
    #[error("cannot write the result")]
    Output {
        #[source]
        source: io::Error,
    },
}

/// A node that was killed: its number from 1, and when.
#[derive(Debug, Clone, Copy)]
struct Killed {
    node: usize,
    at: Duration,
}

/// Runs the demo. The exit code is 1 if a guarantee was violated.
///
/// # Errors
/// When a process cannot be started or ends early, or a file cannot be written.
pub(crate) async fn run(args: DemoArgs) -> Result<ExitCode, DemoError> {
    if args.allocation && args.kill == Kill::Majority {
        return Err(DemoError::AllocationHeals);
    }
    if args.allocation {
        return allocation::run(&args).await;
    }
    if args.ui {
        return page::run(&args).await.map(|()| ExitCode::SUCCESS);
    }
    let specs = connections::parse(CONNECTIONS)?;
    let preparing = |source| DemoError::Prepare { source };
    let mut signals = shutdown::Signals::listen().map_err(preparing)?;
    let folder = tempfile::Builder::new().prefix("turnstile-demo-").tempdir().map_err(preparing)?;
    let history = args.history.clone().unwrap_or_else(|| folder.path().join("history.jsonl"));
    let windows = specs.iter().flat_map(|spec| &spec.limits).map(|limit| limit.window);
    let recorder = Recorder::create(Some(&history), windows.max().unwrap_or_default())?;
    let Started { platform, address, cluster } = tokio::select! {
        started = start(&args, folder.path(), CONNECTIONS, &[]) => started?,
        // Dropping the future kills the processes.
        () = signals.shutdown_requested() => return Err(DemoError::Interrupted),
    };
    let platforms = PlatformClient::new(address)?;
    let traffic = if args.gateway {
        gateway::register(&specs, address, &cluster.nodes()).await?;
        let http = gateway::http_client()?;
        traffic::plan(&specs, |spec| gateway::call(&http, spec))?
    } else {
        traffic::plan(&specs, |spec| Call::Platform(platforms.clone(), traffic::path(spec)))?
    };
    let recorder = Arc::new(recorder.restarted());
    let load = Load::start(traffic, &cluster.nodes(), args.workers, args.seed, &recorder)?;
    let mut disk = JoinSet::new();
    disk.spawn(disk::measure(folder.path().join("probe"), Arc::clone(&recorder)));
    let view = View::open(&args, &specs, &recorder);
    let mut run = Run {
        args: &args,
        specs: &specs,
        recorder: &recorder,
        platform,
        cluster,
        load,
        view,
        signals,
        healed_after: None,
    };
    let killed = run.go_on().await;
    let lasted = recorder.now();
    let Run { platform, cluster, load, view, healed_after, .. } = run;
    drop(view);
    let stopped = load.stop().await;
    disk.shutdown().await;
    let report = platforms.report().await;
    tokio::join!(platform.stop(), cluster.stop());
    let killed = killed?;
    stopped?;
    recorder.finish()?;

    let verdict = check::judge_file(&history)?;
    let failure = recorder.first_failure();
    let mut guarantees =
        guarantees::guarantees(&verdict, recorder.counts(|_| true), failure.as_deref());
    guarantees.extend(healed_after.map(|after| guarantees::healing(after, &verdict)));
    if args.gateway {
        guarantees.push(gateway::refusals(&report?, &verdict));
    }
    let conclusion =
        Conclusion { guarantees, utilisation: guarantees::utilisation(&specs, &verdict) };
    let results = Results {
        args: &args,
        specs: &specs,
        recorder: &recorder,
        verdict: &verdict,
        conclusion: &conclusion,
        killed,
        lasted,
    };
    let json = args.json.then(|| JsonResults::new(&results));
    let json = json.as_ref().map(serde_json::to_string).transpose();
    json.map_err(io::Error::from)
        .and_then(|json| output::print(|palette| results.page(palette), json))
        .map_err(|source| DemoError::Output { source })?;
    let is_violated = conclusion.outcome() == Outcome::Violated;
    Ok(if is_violated { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

/// The processes of a demo.
struct Started {
    platform: ChildProcess,
    /// Where the emulated platform listens.
    address: std::net::SocketAddr,
    cluster: Cluster,
}

/// Starts the emulator and the cluster, with their files in this folder.
async fn start(
    args: &DemoArgs,
    folder: &Path,
    connections: &str,
    node_flags: &[&str],
) -> Result<Started, DemoError> {
    let file = folder.join("connections.toml");
    std::fs::write(&file, connections).map_err(|source| DemoError::Prepare { source })?;
    let arguments = ["platform".to_owned(), format!("--limits={}", file.display())];
    let mut platform = ChildProcess::start("the platform emulator", folder, &arguments)?;
    let platform::Ready { listening } = platform.line().await?;
    let cluster = Cluster::start(args.nodes, args.kill, folder, node_flags).await?;
    Ok(Started { platform, address: listening, cluster })
}

/// Everything that runs.
struct Run<'a> {
    args: &'a DemoArgs,
    specs: &'a [ConnectionSpec],
    recorder: &'a Recorder,
    platform: ChildProcess,
    cluster: Cluster,
    load: Load,
    view: View<'a>,
    signals: shutdown::Signals,
    /// How long the cluster took to heal, if its majority was killed.
    healed_after: Option<Duration>,
}

impl Run<'_> {
    /// Lets the load go on until its time has passed or a signal comes, and kills a node halfway.
    async fn go_on(&mut self) -> Result<Option<Killed>, DemoError> {
        let duration = Duration::from_secs(self.args.seconds.into());
        if self.watch(duration / 2).await? {
            return Ok(None);
        }
        if self.args.kill == Kill::Majority {
            let killed = self.kill_majority().await?;
            if let Some(healing) = self.healed_after {
                self.watch(duration + healing).await?;
            }
            return Ok(Some(killed));
        }
        let killed = self.kill().await?;
        self.watch(duration).await?;
        Ok(killed)
    }

    /// Kills two voters and starts two new nodes. Returns when those serve, or a signal comes.
    async fn kill_majority(&mut self) -> Result<Killed, DemoError> {
        let [first, second] = self.cluster.following_voters().await?;
        let at = self.recorder.now();
        self.cluster.kill(first).await?;
        self.cluster.kill(second).await?;
        let what = format!("nodes {first} and {second}");
        let seconds = at.as_secs_f64();
        self.view.remark(format!(
            "{what}, two of the three voters, were killed at {seconds:.1} s; two new nodes start"
        ));
        let Self { cluster, view, signals, .. } = self;
        view.prolong(guarantees::LONGEST_HEALING);
        let has_healed = tokio::select! {
            healed = cluster.heal() => healed.map(|()| true)?,
            () = signals.shutdown_requested() => false,
            () = view.follow() => false,
        };
        let now = self.recorder.now();
        self.recorder.outage(at..now, &format!("kill {what}"));
        if has_healed {
            let took = *self.healed_after.insert(now.saturating_sub(at));
            let took = took.as_secs_f64();
            self.view.remark(format!("{what} were killed; the cluster healed after {took:.1} s"));
            self.view.prolong(now.saturating_sub(at));
        }
        Ok(Killed { node: first, at })
    }

    /// Shows the run until this moment. Returns true if a signal came before.
    async fn watch(&mut self, until: Duration) -> Result<bool, DemoError> {
        let Self { recorder, platform, cluster, load, view, signals, .. } = self;
        tokio::select! {
            () = time::sleep(until.saturating_sub(recorder.now())) => Ok(false),
            () = signals.shutdown_requested() => Ok(true),
            () = view.follow() => Ok(false),
            error = platform.ended() => Err(error.into()),
            error = cluster.ended() => Err(error.into()),
            error = load.failed() => Err(error.into()),
        }
    }

    /// Kills the node that the user chose, without a warning.
    async fn kill(&mut self) -> Result<Option<Killed>, DemoError> {
        let Some(busiest) = self.busiest() else { return Ok(None) };
        let victim = self.cluster.victim(self.args.kill, busiest).await?;
        let Some(Victim { node, reason }) = victim else { return Ok(None) };
        let at = self.recorder.now();
        self.cluster.kill(node).await?;
        self.recorder.fault(at, &format!("kill node {node}"));
        let seconds = at.as_secs_f64();
        self.view.remark(format!("node {node}, which {reason}, was killed at {seconds:.1} s"));
        Ok(Some(Killed { node, at }))
    }

    /// The connection with the most requests so far.
    fn busiest(&self) -> Option<&ConnectionSpec> {
        let requests = |(group, _): &(usize, &ConnectionSpec)| {
            let counts = self.recorder.counts(|class| class.group == *group);
            counts.granted + counts.waiting
        };
        self.specs.iter().enumerate().max_by_key(requests).map(|(_, spec)| spec)
    }
}
