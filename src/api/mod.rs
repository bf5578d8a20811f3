//! The network API of a node: gRPC, HTTP/JSON, health checks and metrics on one port.
//!
//! Connections, requests and memory stay within [`Bounds`], and no client can stop the server. When
//! the server or its node stops, waiting calls end with an error that names this reason.
//!
//! ```no_run
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let node = turnstile::Node::start(turnstile::NodeConfig::in_memory()).await?;
//! let listener = tokio::net::TcpListener::bind("127.0.0.1:7878").await?;
//! let services = turnstile::api::ApiServices::new(node.throttler(), node.admin());
//! turnstile::api::serve(services, listener, async { drop(node.stopped().await) }).await;
//! # Ok(())
//! # }
//! ```

pub mod v1;

#[cfg(fuzzing)]
pub use turnstile_server::api::routes;
pub use turnstile_server::api::{
    ACCESS_RULES, Access, AccessRule, ApiServices, Bounds, FaultInjection, GatewayConfig,
    InvalidProxyUrl, Needed, ProxyConfig, ProxyUrl, StartingApi, serve, serve_with_bounds,
};
#[doc(hidden)]
#[expect(deprecated, reason = "these are the former names")]
pub use turnstile_server::api::{Served, Starting, serve_within};
