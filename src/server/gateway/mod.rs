//! The queueing gateway: HTTP requests wait for their turn and are then forwarded.
//!
//! `POST /proxy/openai/v1/chat/completions` waits in the queue of its connection, is sent to the
//! registered upstream `openai`, and the answer is streamed back. Any HTTP client can use it by
//! changing its base URL.
//!
//! ```text
//! request ──► route, options ──► body ──► queue ──► client ──► answer ──► response
//!                                           ▲                    │
//!                                           └───── retry ◄───────┘ 429
//! ```
//!
//! For some upstreams, waiting requests are merged into one: see `batch`.
//!
//! Promises: a request is sent only with a slot of its connection and its scopes, and only to
//! permitted addresses. No header, path, query or body is logged or stored, except for the parts
//! that name a connection, a scope or a tenant.
//! Must not: change requests and responses, except for headers that concern the gateway, links to
//! the upstream, where cookies apply, and the bodies that it merges.

mod batch;
mod call;
mod client;
mod coding;
mod config;
mod error;
mod proxy_config;
mod record;
mod request;
mod response;
mod tokens;
#[cfg(feature = "opentelemetry")]
mod trace;
mod upstream;
mod waiting;

use std::sync::Arc;

use axum::extract::Request;
use axum::http::Uri;
use axum::response::Response;
use tokio::runtime::Handle;
use tokio::sync::watch;

use self::batch::Batches;
use self::call::Call;
use self::client::Pool;
pub use self::config::GatewayConfig;
pub use self::config::normalize_host;
use self::error::GatewayError;
pub use self::proxy_config::{InvalidProxyUrl, ProxyConfig, ProxyUrl};
pub(crate) use self::record::OpenRequests;
use self::record::{GatewayMetrics, Outcome, Record};
use self::request::body::BufferBudget;
use self::request::named_queues::NamedQueues;
pub(crate) use self::request::options::{ANSWER_WITHIN, seconds as header_seconds};
pub(crate) use self::request::route::PREFIX;
use self::request::route::Route;
use self::response::early;
use self::tokens::{Prompts, Unsettled};
pub use self::upstream::Upstream;
pub(crate) use self::upstream::definition::encode_stored_upstream;
pub use self::upstream::definition::encode_upstream;
pub use self::upstream::definition::parse_upstream;
pub use self::upstream::field::{Declared, Field, FieldMut, Notation, Object, Objects, Shape};
pub use self::upstream::json::json_name;
pub use self::upstream::json::{
    JsonNamedUpstream, JsonUpstream, JsonUpstreamSet, JsonUpstreams, json_field,
};
pub use self::upstream::keys::hide_keys;
pub use self::upstream::keys::{check_keys, without_keys};
pub use self::upstream::registry::Upstreams;
#[cfg(any(test, fuzzing))]
pub use self::upstream::routes::check_route_pattern;
pub use self::upstream::routes::clarify_routes;
#[cfg(all(test, feature = "openapi"))]
pub(crate) use self::upstream::schema::schemas as upstream_schemas;
pub use self::upstream::target::parse_url;
use self::upstream::{ConnectionPart, TokenAccounting};
use self::waiting::places::Places;
use self::waiting::queue::Queue;
use self::waiting::room::Room;
use crate::clock::Clock;
use crate::peers::Relay;
use crate::serving::Slots;

/// The gateway of one node.
#[derive(Debug)]
pub(crate) struct Gateway {
    config: Arc<GatewayConfig>,
    upstreams: Upstreams,
    clock: Clock,
    queue: Queue,
    named_queues: NamedQueues,
    batches: Batches,
    pool: Pool,
    prompts: Prompts,
    unsettled: Unsettled,
    buffers: Arc<BufferBudget>,
    metrics: Arc<GatewayMetrics>,
    open: OpenRequests,
    runtime: Handle,
    relay: Relay,
}

impl Gateway {
    /// Forwards requests to `upstreams`. At most `max_waiting` of them wait. When `draining` turns
    /// true, they end.
    pub(crate) fn new(
        config: Arc<GatewayConfig>,
        upstreams: Upstreams,
        relay: Relay,
        slots: Slots,
        draining: watch::Receiver<bool>,
        open: OpenRequests,
        max_waiting: usize,
    ) -> Arc<Self> {
        let clock = Clock::start();
        let places = Places::new(max_waiting);
        let buffers = BufferBudget::new(config.buffer_bytes, slots.memory());
        let room = Room::new(max_waiting, Arc::clone(&buffers), slots.memory());
        let gateway = Arc::new(Self {
            buffers,
            pool: Pool::new(clock, &config.proxy),
            config,
            queue: Queue::new(slots, upstreams.clone(), clock, draining, places, room),
            upstreams,
            clock,
            named_queues: NamedQueues::new(),
            batches: Batches::default(),
            prompts: Prompts::default(),
            unsettled: Unsettled::default(),
            metrics: Arc::new(GatewayMetrics::new()),
            open,
            runtime: Handle::current(),
            relay,
        });
        gateway.relay.serve(Arc::new(batch::relay::RelayedRequests(Arc::downgrade(&gateway))));
        gateway
    }

    /// The upstream of a request. `None` if the request is invalid, or the upstream is unknown.
    pub(crate) fn upstream_of(&self, uri: &Uri) -> Option<Arc<Upstream>> {
        self.upstreams.get(&Route::parse(uri).ok()?.upstream)
    }

    /// Forwards a request when its turn has come. Dropping the future ends the request, wherever it
    /// is.
    ///
    /// # Errors
    /// When there is no answer of the upstream.
    pub(crate) async fn forward(
        self: Arc<Self>,
        request: Request,
    ) -> Result<Response, GatewayError> {
        let method = request.method().clone();
        // Requests may wait for long, and futures have room for all of their variables at once. So
        // the large ones are boxed.
        let record = Record::new(&self.metrics, &self.open, self.clock, method);
        let mut record = Box::new(record);
        let call = match Box::pin(Call::receive(self, request, &mut record)).await {
            Ok(call) => Box::new(call),
            Err(error) => {
                record.outcome = Outcome::Refused;
                return Err(error);
            }
        };
        if call.is_mergeable {
            return Box::pin(call.run_merged(record)).await;
        }
        let Some(format) = call.early_events() else { return Box::pin(call.run(record)).await };
        early::respond(Box::pin(call.run(record)), format, early::Timing::USUAL).await
    }
}
