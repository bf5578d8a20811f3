//! Nodes in this process, with a gateway that may call this machine.

use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use turnstile::client::ConnectionKey;
use turnstile::discovery::PeerSource;
use turnstile::{ClusterConfig, Node, NodeConfig, Throttler};
use turnstile_embedded::port;
use turnstile_server::api::{ApiServices, Bounds, GatewayConfig};

use super::upstream::Upstream;
use crate::support::{
    HttpResponse, free_addresses, get, send_request, soon, start_request, wait_for_waiters,
    wait_until_complete,
};

/// A node and its server.
pub(crate) struct Gateway {
    pub(crate) address: SocketAddr,
    throttler: Throttler,
    node: Node,
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl Gateway {
    /// Starts a node with `upstream` under the name `u`. `definition` has the other fields.
    pub(crate) async fn start(upstream: &Upstream, definition: Value) -> Self {
        let gateway = Self::start_with_defaults().await;
        gateway.register("u", &format!("http://{}", upstream.address), definition).await;
        gateway
    }

    /// Starts a node without upstreams.
    pub(crate) async fn start_with_defaults() -> Self {
        Self::start_with(NodeConfig::in_memory(), Bounds::default()).await
    }

    pub(crate) async fn start_with(config: NodeConfig, bounds: Bounds) -> Self {
        let node = Node::start(config).await.unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let mut settings = GatewayConfig::default();
        settings.allow_hosts = vec!["127.0.0.1".to_owned()];
        let (stop, stopped) = oneshot::channel();
        let throttler = node.throttler();
        let served = ApiServices::new(throttler.clone(), node.admin()).with_gateway(settings);
        let task = tokio::spawn(port::serve_with_bounds(bounds, served, listener, async {
            drop(stopped.await)
        }));
        Self { address, throttler, node, stop, task }
    }

    /// Starts a cluster of `count` nodes that all know `upstream`.
    pub(crate) async fn cluster(count: usize, upstream: &Upstream, definition: Value) -> Vec<Self> {
        let addresses = free_addresses(count);
        let peers: Vec<PeerSource> =
            addresses.iter().map(|address| address.to_string().parse().unwrap()).collect();
        let expect = NonZeroUsize::new(count).unwrap();
        let starting = addresses.iter().map(|address| {
            let cluster = ClusterConfig::new(*address, peers.clone(), expect);
            let config = NodeConfig::in_memory().with_cluster(cluster);
            Self::start_with(config.with_cold_start_hold(Duration::ZERO), Bounds::default())
        });
        let nodes = soon(futures_util::future::join_all(starting)).await;
        wait_until_complete(&nodes.iter().map(|node| node.address).collect::<Vec<_>>()).await;
        for node in &nodes {
            let url = format!("http://{}", upstream.address);
            node.register("u", &url, definition.clone()).await;
        }
        nodes
    }

    /// Registers an upstream.
    pub(crate) async fn register(&self, name: &str, url: &str, definition: Value) {
        register(self.address, name, url, definition).await;
    }

    /// Sends a GET request through the gateway.
    pub(crate) async fn get(&self, path: &str) -> HttpResponse {
        get(self.address, path).await
    }

    /// Sends a GET request. `read_response` reads the response.
    pub(crate) async fn start_get(&self, path: &str) -> TcpStream {
        self.start_request("GET", path, &[], b"").await
    }

    /// Sends a request. `read_response` reads the response.
    pub(crate) async fn start_request(
        &self,
        method: &str,
        path: &str,
        headers: &[&str],
        body: &[u8],
    ) -> TcpStream {
        start_request(self.address, method, path, headers, body).await
    }

    /// Waits until `count` requests are queued.
    pub(crate) async fn wait_for_waiters(&self, count: usize) {
        wait_for_waiters(&self.throttler, count).await;
    }

    /// Pauses a connection of the upstream `u`.
    pub(crate) async fn pause(&self, connection: &str, pause: Duration) {
        let key = ConnectionKey::new("u", connection).unwrap();
        self.throttler.penalize(&key, pause).await.unwrap();
    }

    /// Ends the pause of a connection of the upstream `u`.
    pub(crate) async fn resume(&self, connection: &str) {
        self.throttler.resume(&ConnectionKey::new("u", connection).unwrap()).await.unwrap();
    }

    /// Sets the limits of an operator for all connections of the upstream `u`.
    pub(crate) async fn set_limits(&self, limit: turnstile::RateLimit) {
        let pattern = turnstile::admin::LimitPattern::new("u", "*").unwrap();
        self.node.admin().set_limits(pattern, limit.into()).await.unwrap();
    }

    /// The node's id.
    pub(crate) fn id(&self) -> String {
        self.node.id().to_string()
    }

    /// Stops accepting requests, and returns when all calls have ended.
    pub(crate) async fn stop_serving(self) -> Node {
        drop(self.stop);
        soon(self.task).await.unwrap();
        self.node
    }

    /// Ends the node and its server without any notice.
    pub(crate) fn kill(self) {
        self.task.abort();
        drop(self.node);
    }
}

/// Registers an upstream at a node. `definition` has the fields besides the URL.
pub(crate) async fn register(address: SocketAddr, name: &str, url: &str, mut definition: Value) {
    definition["url"] = json!(url);
    let path = format!("/v1/upstreams/{name}");
    let body = definition.to_string();
    let kind = ["Content-Type: application/json"];
    let set = send_request(address, "PUT", &path, &kind, body.as_bytes()).await;
    assert_eq!(set.status, 200, "{set:?}");
}

/// A limit of `count` requests per window, with the default margins.
pub(crate) fn limit(count: u32, window: Duration) -> Value {
    json!({ "rateLimits": [{
        "requestCount": count, "windowSeconds": window.as_secs_f64(),
    }] })
}

/// A limit of one call at a time, so that the upstream sees the order of the grants.
pub(crate) fn one_at_a_time() -> Value {
    json!({
        "rateLimits": [{ "maxConcurrent": 1, "leaseSeconds": 3600 }], "maxWaitSeconds": 86_400,
    })
}

/// Adds a field to a definition.
pub(crate) fn with(mut definition: Value, name: &str, value: impl Into<Value>) -> Value {
    definition[name] = value.into();
    definition
}
