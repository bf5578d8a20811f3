//! The public API of a node, on one address.

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;

use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;

use super::ServerError;
use crate::admin::Recovery;
use crate::api;
use crate::port::StartingApi;
use crate::security::TlsFiles;
use crate::settings::SettingSource;

/// The released target of this module's events.
const TARGET: &str = "turnstile::cli::node::public_api";

/// How many connections may wait to be accepted. The kernel ignores further ones, and their clients
/// try again only after a second, which is too late for a health check.
const BACKLOG: u32 = 1024;

/// A bound address with the API that it serves.
#[derive(Debug)]
pub(super) struct PublicApi {
    starting: StartingApi,
    address: SocketAddr,
    has_tls: bool,
}

impl PublicApi {
    /// Binds the address. `setting` is named in errors.
    ///
    /// # Errors
    /// If the address is in use or does not belong to this machine, or a file for TLS cannot be used.
    pub(super) async fn bind(
        address: SocketAddr,
        setting: &SettingSource,
        bounds: api::Bounds,
        tls: Option<&TlsFiles>,
    ) -> Result<Self, ServerError> {
        let failed = |source| ServerError::Listen { setting: setting.to_string(), address, source };
        let listener = listen(address).map_err(failed)?;
        let address = listener.local_addr().map_err(failed)?;
        let starting = StartingApi::with_bounds(bounds, listener);
        let starting = match tls {
            Some(files) => starting.with_tls(files)?,
            None => starting,
        };
        tracing::info!(target: TARGET, %address, "starting; health checks are served");
        Ok(Self { starting, address, has_tls: tls.is_some() })
    }

    /// The address, with the actual port if port 0 was configured.
    pub(super) const fn address(&self) -> SocketAddr {
        self.address
    }

    pub(super) const fn has_tls(&self) -> bool {
        self.has_tls
    }

    /// How many connections are open.
    pub(super) fn open_connections(&self) -> watch::Receiver<usize> {
        self.starting.open_connections()
    }

    /// Lets operators see and end an outage while the node is starting.
    pub(super) fn offer_recovery(
        &self,
        recovery: &Recovery,
        access_control: &api::AccessControl,
        holds_gateway: bool,
    ) {
        self.starting.offer_recovery(recovery, access_control, holds_gateway);
    }

    /// Binds the address for health checks and metrics alone, and returns the task that serves it.
    ///
    /// # Errors
    /// If the address is in use or does not belong to this machine.
    pub(super) fn bind_probes(
        &self,
        address: SocketAddr,
        setting: &SettingSource,
        recovery: Recovery,
    ) -> Result<impl Future<Output = Infallible> + Send + use<>, ServerError> {
        let failed = |source| ServerError::Listen { setting: setting.to_string(), address, source };
        Ok(self.starting.serve_probes(listen(address).map_err(failed)?, recovery))
    }

    /// Refuses the calls of other users of this machine. Returns whether users can be told apart.
    pub(super) fn reserve_for_own_user(&mut self) -> bool {
        self.starting.reserve_for_own_user()
    }

    /// Runs `start`. Until it ends, the API responds that the node is starting.
    pub(super) async fn while_starting<T>(&mut self, start: impl Future<Output = T>) -> T {
        self.starting.serve_while(start).await
    }

    /// Serves until `shutdown`. Open calls are then notified and have 5 s to end.
    pub(super) async fn serve(self, served: api::ApiServices, shutdown: impl Future<Output = ()>) {
        self.starting.serve(served, shutdown).await;
    }
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // A node that restarts must not wait for the connections of its predecessor to time out.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}
