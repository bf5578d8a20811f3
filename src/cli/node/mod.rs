//! `turnstile node`: runs one node that serves callers in other processes, alone or in a cluster.
//!
//! ```text
//! settings ──► log, metrics, runtime ──► Server::start ──► ready line ─┬─ signal, drained: exit 0
//!                                                                      └─ node failure: exit 1
//! ```
//!
//! Promises: the ready line is printed once, when calls are accepted. The data directory is
//! unlocked when the process has ended.
//!
//! Must not: start anything before all settings are valid.

mod descriptors;
pub(super) mod logs;
mod metrics;
mod restart;
mod shared_socket;
mod traces;

use std::io::{self, Write as _};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::num::NonZeroUsize;

use serde::{Deserialize, Serialize};
use tokio::runtime::{Builder, Runtime};
use tracing_subscriber::util::TryInitError;
use turnstile_embedded::assembly::{Server, ServerError, Settings};

use self::metrics::Recorder;
use self::shared_socket::{SharedSocket, SharedSocketArgs};
use self::traces::{Traces, TracesError};
use super::local::EmbeddedRecord;
use super::setting_flags::{self, SettingsArgs};
use super::shutdown;
use crate::settings::{self, SettingsProblem};
use turnstile_core::node::StopReason;

/// Flags of `turnstile node`.
#[derive(Debug, clap::Args)]
#[command(
    after_help = setting_flags::SOURCES,
    after_long_help = setting_flags::sources_and_examples(&[
        "turnstile node --data /var/lib/turnstile",
        "turnstile node --data /var/lib/turnstile \\\n    --peer-listen 10.0.0.1:7978 --peers \
         10.0.0.1:7978,10.0.0.2:7978,10.0.0.3:7978 \\\n    --tls-cert node.crt --tls-key node.key \
         --tls-ca ca.crt",
    ])
)]
pub(crate) struct NodeArgs {
    #[command(flatten)]
    settings: SettingsArgs,
    /// End when standard input closes, and serve only this user, for a node of another program
    #[arg(long, help_heading = settings::TESTING)]
    until_input_ends: bool,
    /// Print the address as soon as the node listens, without its id, in place of the ready line
    #[arg(long, help_heading = settings::TESTING)]
    announce_early: bool,
    /// Keep the log in the user's directory for an embedded node without peers
    #[arg(long, hide = true)]
    default_data: bool,
    /// The token of the program that has started this node
    #[arg(long, hide = true)]
    parent_token: Option<String>,
    #[command(flatten)]
    shared_socket: SharedSocketArgs,
}

/// The end of the help of `turnstile proxy`.
pub(crate) fn proxy_help() -> String {
    setting_flags::sources_and_examples(&[
        "turnstile proxy",
        "curl 127.0.0.1:7878/register/kp -H 'Content-Type: application/json' \\\n    -d \
         '{\"url\":\"https://kp.example.com/query\",\"request_qty\":3,\"request_duration\":\"0:01\"}'",
    ])
}

impl NodeArgs {
    /// The same flags, with a default for the log.
    pub(crate) const fn for_proxy(mut self) -> Self {
        self.settings.0.default_data = Some("proxy.data");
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
        source: TracesError,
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
    Start(#[from] ServerError),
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
pub struct Ready {
    pub node: String,
    pub listening: SocketAddr,
    pub pid: u32,
    /// Whether clients need `https://`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub tls: bool,
}

impl Ready {
    fn of(server: &Server) -> Self {
        let node = server.node().id().to_string();
        Self { node, listening: server.address(), pid: std::process::id(), tls: server.has_tls() }
    }

    /// The address by which a command on the node's machine reaches the node.
    pub(crate) fn local_address(&self) -> String {
        let mut address = self.listening;
        if address.ip().is_unspecified() {
            address.set_ip(match address {
                SocketAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
                SocketAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
            });
        }
        format!("{}{address}", if self.tls { "https://" } else { "" })
    }
}

/// Runs a node until the process receives a signal to end.
///
/// # Errors
/// See [`NodeError`].
pub(crate) fn run(args: NodeArgs) -> Result<(), NodeError> {
    let NodeArgs {
        settings: mut flags,
        until_input_ends,
        announce_early,
        default_data,
        parent_token,
        shared_socket,
    } = args;
    if default_data {
        flags.0.default_data = Some(settings::EMBEDDED_DATA);
    }
    if shared_socket.is_shared() {
        descriptors::close_inherited();
    }
    let mut settings =
        Settings::load(flags.0).map_err(|problems| NodeError::Settings { problems })?;
    if until_input_ends {
        settings.embed(parent_token.as_deref());
    }
    if shared_socket.is_shared() {
        settings.share_with_own_user();
    }
    if announce_early {
        settings.announce_early(print_address);
    }
    let values = settings.values();
    logs::start(values.process.log.clone(), values.process.log_format)
        .map_err(|source| NodeError::Log { source })?;
    let recorder = Recorder::install().map_err(|source| NodeError::Metrics { source })?;
    let traces = Traces::start(values.otlp_endpoint.as_deref());
    let traces = traces.map_err(|source| NodeError::Traces { source })?;
    values.gateway.has_spans = traces.is_some();
    let runtime =
        runtime(values.process.threads).map_err(|source| NodeError::Runtime { source })?;
    descriptors::raise_limit();
    let rendering = recorder.clone();
    let settings = settings.with_metrics(move || rendering.text());
    let serving =
        start_and_serve(settings, until_input_ends, (!announce_early).then_some(&shared_socket));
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

/// Without `shared_socket`, the node has announced itself already.
async fn start_and_serve(
    settings: Settings,
    until_input_ends: bool,
    shared_socket: Option<&SharedSocketArgs>,
) -> Result<(), NodeError> {
    let signals = shutdown::Signals::listen();
    let signals =
        if until_input_ends { signals.and_then(shutdown::Signals::with_stdin) } else { signals };
    let mut signals = signals.map_err(|source| NodeError::Signals { source })?;
    let started = if until_input_ends {
        restart::start_after_previous(settings, &mut signals).await?
    } else {
        Server::start_unless(settings, signals.shutdown_requested()).await?
    };
    let Some(server) = started else { return Ok(()) };
    let _record = until_input_ends.then(|| EmbeddedRecord::create(&Ready::of(&server)));
    let announced = shared_socket.map_or(Ok(None), |shared| announce(&server, shared));
    // The socket stays until the node has ended, so that no program starts a second one before.
    let (ended, _socket) = match announced {
        Ok(socket) => (until_end(&server, socket.as_ref(), signals).await, socket),
        Err(error) => (Err(error), None),
    };
    server.shutdown().await;
    ended
}

fn print_address(listening: SocketAddr, tls: bool) {
    let line = serde_json::json!({ "listening": listening, "pid": std::process::id(), "tls": tls });
    if let Err(error) = writeln!(io::stdout(), "{line}") {
        tracing::warn!(target: crate::LOG_TARGET, %error, "cannot write the address to standard output");
    }
}

/// Prints the ready line, and offers it to the programs of this user if they share the node.
fn announce(server: &Server, shared: &SharedSocketArgs) -> Result<Option<SharedSocket>, NodeError> {
    let line = serde_json::to_string(&Ready::of(server)).map(|line| line + "\n");
    let line = line.map_err(|error| NodeError::Announce { source: error.into() })?;
    let socket = shared.bind(line.clone()).map_err(|source| NodeError::SharedSocket { source })?;
    let mut stdout = io::stdout().lock();
    let written = stdout.write_all(line.as_bytes()).and_then(|()| stdout.flush());
    written.map(|()| socket).map_err(|source| NodeError::Announce { source })
}

/// Returns when the process receives a signal, the node was drained or has failed, or no program
/// uses it any more.
async fn until_end(
    server: &Server,
    socket: Option<&SharedSocket>,
    mut signals: shutdown::Signals,
) -> Result<(), NodeError> {
    let unused = async {
        match socket {
            Some(socket) => {
                socket.serve_until_idle(server.open_connections(), server.admin()).await
            }
            None => std::future::pending().await,
        }
    };
    let parent_stops = signals.parent_stops();
    let passing_on = async {
        loop {
            parent_stops.notified().await;
            server.node().announce_stop();
        }
    };
    // Cancel-safe: all arms only wait.
    tokio::select! {
        never = passing_on => never,
        () = signals.shutdown_requested() => Ok(()),
        ended = server.ended() => ended.map_err(|reason| NodeError::Stopped { reason }),
        () = unused => Ok(()),
    }
}
