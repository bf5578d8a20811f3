//! `turnstile node`: runs one node that serves callers in other processes, alone or in a cluster.
//!
//! ```text
//! settings ──► bind ──► open the log ──► declare ──► ready line ──► serve
//!               │                                                   │
//!               └─ /livez: "starting"                               ├─ signal or drained: exit 0
//!                                                                   └─ node failure: exit 1
//! ```
//!
//! Promises: the ready line is printed once, when calls are accepted. The data directory is
//! unlocked when the process has ended.
//!
//! Must not: start anything before all settings are valid.

mod declaring;
mod descriptors;
pub(super) mod logs;
mod metrics;
mod public_api;
mod settings_file;
mod shared_socket;
mod traces;

use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::num::NonZeroUsize;

use serde::{Deserialize, Serialize};
use tokio::runtime::{Builder, Runtime};
use tracing_subscriber::util::TryInitError;

use self::traces::Traces;
use super::settings::{self, Security, Settings, SettingsArgs, SettingsProblem};
use super::shutdown;
use crate::admin::Recovery;
use crate::api;
use crate::node::{Node, StartError, StopReason};
use crate::security::SecurityError;
use declaring::Declarer;
use descriptors::TooFewDescriptors;
use metrics::Recorder;
use public_api::{ListenError, PublicApi};
use settings_file::SettingsFile;
use shared_socket::SharedSocketArgs;

/// Flags of `turnstile node`.
#[derive(Debug, clap::Args)]
#[command(
    after_help = settings::SOURCES,
    after_long_help = settings::sources_and_examples(&[
        "turnstile node --data /var/lib/turnstile",
        "turnstile node --data /var/lib/turnstile \\\n    --peer-listen 10.0.0.1:7978 --peers \
         10.0.0.1:7978,10.0.0.2:7978,10.0.0.3:7978 \\\n    --tls-cert node.crt --tls-key node.key \
         --tls-ca ca.crt",
    ])
)]
pub(crate) struct NodeArgs {
    #[command(flatten)]
    settings: SettingsArgs,
    /// End when standard input closes, for a node that another program has started
    #[arg(long, help_heading = settings::TESTING)]
    until_input_ends: bool,
    #[command(flatten)]
    shared_socket: SharedSocketArgs,
}

/// The end of the help of `turnstile proxy`.
pub(crate) fn proxy_help() -> String {
    settings::sources_and_examples(&[
        "turnstile proxy",
        "curl 127.0.0.1:7878/register/kp -H 'Content-Type: application/json' \\\n    -d \
         '{\"url\":\"https://kp.example.com/query\",\"request_qty\":3,\"request_duration\":\"0:01\"}'",
    ])
}

impl NodeArgs {
    /// The same flags, with the log in memory if no setting says where it is.
    pub(crate) fn with_memory(mut self) -> Self {
        self.settings.default_to_memory(&settings::environment());
        self
    }
}

/// The reason why a node did not run, or stopped.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NodeError {
    #[error("the settings have {} errors", problems.len())]
    Settings { problems: Vec<SettingsProblem> },
    #[error("cannot start logging")]
    Log {
        #[source]
        source: TryInitError,
    },
    #[error("cannot start the metrics")]
    Metrics {
        #[source]
        source: metrics_exporter_prometheus::BuildError,
    },
    #[error("cannot start the export of spans")]
    Traces {
        #[source]
        source: opentelemetry_otlp::ExporterBuildError,
    },
    #[error("cannot start the threads of the node")]
    Runtime {
        #[source]
        source: io::Error,
    },
    #[error("cannot handle signals")]
    Signals {
        #[source]
        source: io::Error,
    },
    #[error(transparent)]
    Descriptors(#[from] TooFewDescriptors),
    #[error(transparent)]
    Listen(#[from] ListenError),
    #[error(transparent)]
    Security(#[from] SecurityError),
    #[error("the node did not start")]
    Start {
        #[source]
        source: StartError,
    },
    #[error("cannot create the socket for programs of this user")]
    SharedSocket {
        #[source]
        source: io::Error,
    },
    #[error("cannot write the ready line to standard output")]
    Announce {
        #[source]
        source: io::Error,
    },
    /// The node has failed. It grants nothing any more.
    #[error("the node has stopped by itself: {reason}")]
    Stopped { reason: StopReason },
}

/// The line that announces where the node serves.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Ready {
    pub(crate) node: String,
    pub(crate) listening: SocketAddr,
    pub(crate) pid: u32,
    /// Whether clients need `https://`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) tls: bool,
}

/// Runs a node until the process receives a signal to end.
///
/// # Errors
/// See [`NodeError`].
pub(crate) fn run(args: NodeArgs) -> Result<(), NodeError> {
    let NodeArgs { settings: flags, until_input_ends, shared_socket } = args;
    let loaded = settings::load(&flags, &settings::environment());
    let file = SettingsFile::of(flags, &loaded);
    let mut settings = loaded.settings.map_err(|problems| NodeError::Settings { problems })?;
    settings.node.counts_downtime = shared_socket.is_shared();
    logs::start(settings.process.log.clone(), settings.process.log_format)
        .map_err(|source| NodeError::Log { source })?;
    loaded.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
    let recorder = Recorder::install().map_err(|source| NodeError::Metrics { source })?;
    let traces = settings.otlp_endpoint.as_deref().map(Traces::export_to).transpose();
    let traces = traces.map_err(|source| NodeError::Traces { source })?;
    settings.gateway.has_spans = traces.is_some();
    let runtime =
        runtime(settings.process.threads).map_err(|source| NodeError::Runtime { source })?;
    let serving = start_and_serve(settings, file, until_input_ends, &shared_socket, &recorder);
    runtime.block_on(async {
        tokio::select! {
            ended = serving => ended,
            never = recorder.upkeep() => match never {},
        }
    })
}

/// A single thread gets the scheduler without work stealing, which takes less processor time.
fn runtime(threads: NonZeroUsize) -> io::Result<Runtime> {
    match threads.get() {
        1 => Builder::new_current_thread().enable_all().build(),
        threads => Builder::new_multi_thread().worker_threads(threads).enable_all().build(),
    }
}

async fn start_and_serve(
    settings: Settings,
    file: Option<SettingsFile>,
    until_input_ends: bool,
    shared_socket: &SharedSocketArgs,
    recorder: &Recorder,
) -> Result<(), NodeError> {
    let signals = shutdown::Signals::listen();
    let signals =
        if until_input_ends { signals.and_then(shutdown::Signals::with_stdin) } else { signals };
    let mut signals = signals.map_err(|source| NodeError::Signals { source })?;
    let Security { tls, access_file, origins } = settings.security;
    let gate = api::Gate { access: access_file.map(api::Access::from_file).transpose()?, origins };
    let (listen, source) = (settings.listen, &settings.listen_source);
    let mut surface = PublicApi::bind(listen, source, descriptors::bounds()?, tls.as_ref()).await?;
    if shared_socket.is_shared() {
        surface.reserve_for_own_user();
    }
    let recovery = Recovery::default();
    surface.offer_recovery(&recovery, &gate);
    let starting = async {
        tokio::select! {
            started = Node::start_with(settings.node, recovery) => Some(started),
            // Cancelling the start is like a crash, which the log survives. Nothing was granted
            // yet.
            () = signals.shutdown_requested() => None,
        }
    };
    let Some(started) = surface.while_starting(Box::pin(starting)).await else { return Ok(()) };
    let node = started.map_err(|source| NodeError::Start { source })?;
    let mut declarer = file.map(|file| Declarer::new(&node, file, settings.declared));
    if let Some(declarer) = &mut declarer {
        // No caller is served before the cluster has the limits and pauses of the file.
        let declaring = async {
            tokio::select! {
                () = declarer.declare_first() => true,
                () = signals.shutdown_requested() => false,
            }
        };
        if !surface.while_starting(Box::pin(declaring)).await {
            node.shutdown().await;
            return Ok(());
        }
    }
    let recorder = recorder.clone();
    let served =
        api::ApiServices::new(node.throttler(), node.admin()).with_metrics(move || recorder.text());
    let served = served
        .with_gate(gate)
        .with_fault_injection(settings.process.fault_injection)
        .with_gateway(settings.gateway);
    let following = async {
        match declarer {
            Some(declarer) => Box::pin(declarer.follow()).await,
            None => std::future::pending().await,
        }
    };
    let ended = tokio::select! {
        ended = serve(&node, surface, served, shared_socket, signals) => ended,
        never = following => match never {},
    };
    node.shutdown().await;
    ended
}

/// Serves until the process receives a signal, the node was drained or has failed, or no program
/// uses it any more. Returns when all calls have ended.
async fn serve(
    node: &Node,
    surface: PublicApi,
    served: api::ApiServices,
    shared_socket: &SharedSocketArgs,
    mut signals: shutdown::Signals,
) -> Result<(), NodeError> {
    let (id, listening) = (node.id().to_string(), surface.address());
    let (pid, tls) = (std::process::id(), surface.has_tls());
    let ready = ready_line(&Ready { node: id, listening, pid, tls })?;
    let shared_socket = shared_socket.bind(ready.clone());
    let shared_socket = shared_socket.map_err(|source| NodeError::SharedSocket { source })?;
    announce(&ready)?;
    let open_connections = surface.open_connections();
    let unused = async {
        match &shared_socket {
            Some(socket) => socket.serve_until_idle(open_connections, node.admin()).await,
            None => std::future::pending().await,
        }
    };
    let mut reason = None;
    let shutdown = async {
        // Cancel-safe: all arms only wait.
        tokio::select! {
            () = signals.shutdown_requested() => {}
            stopped = node.stopped() => reason = Some(stopped),
            () = node.drained() => {}
            () = unused => {}
        }
        tracing::info!(node = %node.id(), "shutting down");
    };
    Box::pin(surface.serve(served, shutdown)).await;
    reason.map_or(Ok(()), |reason| Err(NodeError::Stopped { reason }))
}

fn ready_line(ready: &Ready) -> Result<String, NodeError> {
    let line = serde_json::to_string(ready).map(|line| line + "\n");
    line.map_err(|error| NodeError::Announce { source: error.into() })
}

fn announce(line: &str) -> Result<(), NodeError> {
    let mut stdout = io::stdout().lock();
    let written = stdout.write_all(line.as_bytes()).and_then(|()| stdout.flush());
    written.map_err(|source| NodeError::Announce { source })
}
