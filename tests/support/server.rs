//! A server in this process.

use std::net::SocketAddr;

use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use turnstile::{Node, NodeConfig, Throttler};
use turnstile_embedded::port;
use turnstile_server::api::{ApiServices, Bounds, FaultInjection};

use super::deadline::soon;
use super::waiters::wait_for_waiters;

/// A server and its node, which keeps its log in memory.
pub(crate) struct Server {
    pub(crate) node: Node,
    pub(crate) throttler: Throttler,
    pub(crate) address: SocketAddr,
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl Server {
    pub(crate) async fn start() -> Self {
        Self::start_with_bounds(Bounds::default()).await
    }

    pub(crate) async fn start_with_bounds(bounds: Bounds) -> Self {
        Self::start_with(bounds, FaultInjection::Disabled).await
    }

    pub(crate) async fn start_with(bounds: Bounds, fault_injection: FaultInjection) -> Self {
        let node = Node::start(NodeConfig::in_memory()).await.unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (stop, stopped) = oneshot::channel();
        let throttler = node.throttler();
        let served =
            ApiServices::new(throttler.clone(), node.admin()).with_fault_injection(fault_injection);
        let task = tokio::spawn(port::serve_with_bounds(bounds, served, listener, async {
            drop(stopped.await)
        }));
        Self { node, throttler, address, stop, task }
    }

    /// Waits until `count` requests are queued.
    pub(crate) async fn wait_for_waiters(&self, count: usize) {
        wait_for_waiters(&self.throttler, count).await;
    }

    /// Stops the server, waits until it has ended, and stops the node.
    pub(crate) async fn stop(self) {
        soon(self.stop_serving().await.shutdown()).await;
    }

    /// Stops the server, and returns its node.
    pub(crate) async fn stop_serving(self) -> Node {
        drop(self.stop);
        soon(self.task).await.unwrap();
        self.node
    }
}
