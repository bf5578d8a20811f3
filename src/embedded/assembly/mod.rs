//! The complete node: its settings, its public port, and the entries that its file declares.
//!
//! ```text
//! settings ──► bind ──► open the log ──► join ──► declare ──► serve ──► shutdown
//!               └─ /livez: "starting" ───────────────────┘
//! ```
//!
//! Promises: no caller is served before the cluster has the entries of the settings file.
//!
//! Must not: change the process. The runtime, signals, logger and metrics recorder are those of the
//! program, be it `turnstile node` or a worker.

mod declaring;
mod descriptors;
#[doc(hidden)]
pub mod directories;
mod error;
mod public_api;
mod settings;
mod settings_file;

use std::convert::Infallible;
use std::net::SocketAddr;
use std::pin::{Pin, pin};
use std::sync::Arc;

use futures_util::future::BoxFuture;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;

use self::declaring::Declarer;
pub use self::error::{ServerError, with_causes};
use self::public_api::PublicApi;
pub use self::settings::{InvalidSettings, Settings, SettingsBuilder};
use crate::admin::{Admin, Recovery};
use crate::api::{Access, AccessControl, ApiServices};
use crate::checkpoint::Checkpoints;
use crate::client::Throttler;
use crate::config::Storage;
use crate::export::ExportAsCheckpoint;
use crate::node::{Node, StartError, StopReason, StorageError};
use crate::settings::{Security, Values, wall_clock};

/// The released target of this module's events.
const TARGET: &str = "turnstile::cli::node";

/// A node with all that `turnstile node` has: settings, declared limits, probes, the public API,
/// the gateway and the page.
///
/// ```no_run
/// # mod turnstile { pub use {turnstile_core::*, turnstile_embedded::assembly::*}; }
/// use turnstile::{Connection, RateLimit, Server, Settings};
///
/// # #[tokio::main]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let server = Server::start(Settings::from_environment()?).await?;
/// let slack = Connection::new("slack", "acme", "20/60s".parse::<RateLimit>()?)?;
/// server.throttler().throttle(&slack, || async { println!("call") }).await?;
/// server.shutdown().await;
/// # Ok(())
/// # }
/// ```
///
/// [`Server::shutdown`] stops it in order, and returns when its ports and its data directory are
/// free. Dropping it stops the node as a crash does, and frees them a moment later.
#[derive(Debug)]
pub struct Server {
    node: Node,
    address: SocketAddr,
    has_tls: bool,
    open_connections: watch::Receiver<usize>,
    /// Dropping it closes the public port in order.
    closing: oneshot::Sender<()>,
    /// The one task that serves the port and follows the file. Dropping the set aborts it.
    serving: JoinSet<()>,
    /// The task that serves `probe_listen`, if that is set.
    probes: JoinSet<Infallible>,
}

impl Server {
    /// Starts a node in the current runtime, and returns when it serves, which needs a majority of
    /// its cluster's voters. Meanwhile `/livez` answers 200, and `/readyz` 503.
    ///
    /// # Errors
    /// See [`ServerError`].
    pub async fn start(settings: Settings) -> Result<Self, ServerError> {
        match Self::start_unless(settings, std::future::pending()).await? {
            Some(server) => Ok(server),
            // Nothing cancels this start.
            None => std::future::pending().await,
        }
    }

    /// Like [`Server::start`], but returns `None` if `cancelled` completes first, as on SIGTERM. A
    /// node that has already joined its cluster then leaves it in order. One that has not frees its
    /// ports and its data directory a moment later, as if it were dropped.
    ///
    /// # Errors
    /// See [`ServerError`].
    pub async fn start_unless(
        settings: Settings,
        cancelled: impl Future<Output = ()> + Send,
    ) -> Result<Option<Self>, ServerError> {
        Self::assemble(settings, pin!(cancelled)).await
    }

    /// As `dyn`, the future is compiled here, and not again in each crate that starts a server.
    fn assemble<'a>(
        settings: Settings,
        mut cancelled: Pin<&'a mut (dyn Future<Output = ()> + Send + 'a)>,
    ) -> BoxFuture<'a, Result<Option<Self>, ServerError>> {
        Box::pin(async move {
            let Settings {
                mut values,
                file,
                warnings,
                metrics,
                is_for_own_user,
                parent_token,
                on_listening,
            } = settings;
            for warning in &warnings {
                tracing::warn!(target: TARGET, "{warning}");
            }
            if let Some(name) = values.default_data {
                let directory = directories::default_data(name);
                let directory = directory.map_err(|source| ServerError::DefaultData { source })?;
                values.node.storage = Storage::Disk(directory);
                values.node.counts_downtime = true;
            }
            let checkpoints = checkpoints(&values);
            let Security { tls, access_file, origins, .. } = values.security;
            let access = access_file.map(Access::from_file).transpose()?;
            let peer_tls = values.node.cluster.as_ref().and_then(|cluster| cluster.tls.as_ref());
            let access_control = AccessControl {
                access,
                origins,
                peer_name: peer_tls.and_then(|tls| tls.own_name().ok()),
                parent_token,
            };
            let listen = values.listen;
            let bounds = descriptors::bounds(values.bounds)?;
            let mut port =
                PublicApi::bind(listen, &values.listen_source, bounds, tls.as_ref()).await?;
            if is_for_own_user && !port.reserve_for_own_user() {
                return Err(ServerError::UnknownUsers);
            }
            let recovery = Recovery::default();
            let has_early_callers = values.probe_listen.is_some() || on_listening.is_some();
            port.offer_recovery(&recovery, &access_control, has_early_callers);
            let mut probes = JoinSet::new();
            if let Some((address, setting)) = &values.probe_listen {
                probes.spawn(port.bind_probes(*address, setting, recovery.clone())?);
            }
            if let Some(announce) = on_listening {
                announce(port.address(), port.has_tls());
            }
            // Cancelling the start is like a crash, which the log survives. Nothing was granted
            // yet.
            let starting = Node::start_with(values.node, recovery, checkpoints);
            let starting = unless(&mut cancelled, starting);
            let node = match port.while_starting(starting).await {
                Some(Err(StartError::Storage(StorageError::Locked { .. })))
                    if values.default_data.is_some() =>
                {
                    return Err(ServerError::SecondLoneNode);
                }
                Some(started) => started?,
                None => return Ok(None),
            };
            let mut declarer = file.map(|file| Declarer::new(&node, file, values.declared));
            if let Some(declarer) = &mut declarer {
                let declaring = unless(&mut cancelled, Box::pin(declarer.declare_first()));
                if port.while_starting(declaring).await.is_none() {
                    node.shutdown().await;
                    return Ok(None);
                }
            }
            let services = ApiServices::new(node.throttler(), node.admin())
                .with_renderer(metrics)
                .with_gate(access_control)
                .with_fault_injection(values.process.fault_injection)
                .with_gateway(values.gateway);
            Ok(Some(Self::serve(node, port, services, declarer, probes)))
        })
    }

    fn serve(
        node: Node,
        port: PublicApi,
        services: ApiServices,
        file: Option<Declarer>,
        probes: JoinSet<Infallible>,
    ) -> Self {
        let address = port.address();
        let has_tls = port.has_tls();
        let open_connections = port.open_connections();
        let (closing, closed) = oneshot::channel();
        let mut serving = JoinSet::new();
        serving.spawn(async move {
            let following = async {
                match file {
                    Some(declarer) => Box::pin(declarer.follow()).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                () = Box::pin(port.serve(services, async { closed.await.unwrap_or(()) })) => {}
                never = following => match never {},
            }
        });
        Self { node, address, has_tls, open_connections, closing, serving, probes }
    }

    /// A handle for calls through this node.
    #[must_use]
    pub fn throttler(&self) -> Throttler {
        self.node.throttler()
    }

    /// A handle to inspect and operate the node and its cluster.
    #[must_use]
    pub fn admin(&self) -> Admin {
        self.node.admin()
    }

    /// The node itself.
    #[must_use]
    pub const fn node(&self) -> &Node {
        &self.node
    }

    /// The address of the public port, with the actual port if the settings have port 0.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Whether clients of the public port need `https://`.
    #[must_use]
    pub const fn has_tls(&self) -> bool {
        self.has_tls
    }

    #[doc(hidden)]
    pub fn open_connections(&self) -> watch::Receiver<usize> {
        self.open_connections.clone()
    }

    /// Waits until an operator has drained the node, or until it fails. Then the program should
    /// call [`Server::shutdown`] and end. Cancel-safe.
    ///
    /// # Errors
    /// With the reason if the node has failed, such as a full disk.
    pub async fn ended(&self) -> Result<(), StopReason> {
        // Cancel-safe: both arms only wait.
        tokio::select! {
            reason = self.node.stopped() => Err(reason),
            () = self.node.drained() => Ok(()),
        }
    }

    /// Closes the public port, and then stops the node as [`Node::shutdown`] does. Calls to the
    /// port have 5 s to end, and those that the gateway has forwarded have `gateway_drain`.
    pub async fn shutdown(self) {
        let Self { node, closing, mut serving, mut probes, .. } = self;
        tracing::info!(target: TARGET, node = %node.id(), "shutting down");
        drop(closing);
        if let Some(Err(error)) = serving.join_next().await {
            tracing::warn!(target: TARGET, %error, "the public port ended abnormally");
        }
        node.shutdown().await;
        probes.shutdown().await;
    }
}

fn checkpoints(values: &Values) -> Option<Checkpoints> {
    let format = ExportAsCheckpoint {
        declared: Arc::clone(&values.declared.settings),
        fingerprint: values.declared.fingerprint,
        date: wall_clock::format,
    };
    Some(Checkpoints { place: values.checkpoint.clone()?, format: Arc::new(format) })
}

/// Runs `work`, unless `cancelled` completes first.
async fn unless<T>(
    cancelled: impl Future<Output = ()>,
    work: impl Future<Output = T>,
) -> Option<T> {
    tokio::select! {
        result = work => Some(result),
        () = cancelled => None,
    }
}
