//! The name of the connection in which a request waits: `CALLER`, or `CALLER/QUEUE` if its route
//! has a queue. Also the names of its scopes and its tenant.

use std::time::Duration;

use axum::http::{HeaderMap, Method};

use super::Call;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::rate::RateLimit;
use crate::engine::model::scope::Scoping;
use crate::gateway::record::Record;
use crate::gateway::request::connection::{Parts, connection_name, shown_segment};
use crate::gateway::request::field::Fields;
use crate::gateway::request::named_queues::Allowance;
use crate::gateway::request::route::Route;
use crate::gateway::request::scoping::Sources;
use crate::gateway::tokens::RequestReader;
use crate::gateway::upstream::routes::Matched;
use crate::gateway::{Gateway, GatewayError, Upstream};
use crate::wire::fields::BadField;

/// How long a queue that a caller has named counts at least. Otherwise a short window would let it
/// open queues almost without a bound.
const MIN_COUNTED: Duration = Duration::from_secs(60);

/// The parts of a request that may name its connection and its scopes.
pub(super) struct Naming<'a> {
    pub route: &'a Route,
    pub matched: Option<Matched<'a>>,
    /// The one that the request asks for, if it overrides its own.
    pub method: &'a Method,
    pub headers: &'a HeaderMap,
    pub query: &'a str,
    pub fields: &'a Fields,
    pub reader: &'a RequestReader,
}

impl Naming<'_> {
    /// Returns the key of the connection, and the queue of the route.
    ///
    /// # Errors
    /// If the name is invalid or not allowed, or the caller uses too many queues of the route.
    pub(super) fn connection(
        &self,
        gateway: &Gateway,
        upstream: &Upstream,
        record: &Record,
    ) -> Result<(ConnectionKey, Option<String>), GatewayError> {
        let Self { route, matched, headers, query, reader, .. } = *self;
        let queue = matched.and_then(|matched| matched.queue());
        let by_parts;
        let caller = match &route.caller {
            // Another node names the connection that it has found for its caller.
            Some(connection) if record.is_relayed => {
                caller_in(upstream, connection, queue.as_deref())
            }
            Some(_) if upstream.no_caller_queues => {
                let rule = "names a caller after @, which this upstream does not allow: remove it";
                return Err(BadField::new("path", rule).into());
            }
            Some(_) | None => {
                let model = reader.model(&route.rest, &upstream.model_groups);
                let parts = Parts {
                    headers,
                    query,
                    caller: route.caller.as_deref(),
                    model: model.as_deref(),
                };
                let plain = &gateway.config.plain_headers;
                by_parts = connection_name(&route.upstream, upstream, parts, plain)?;
                &by_parts
            }
        };
        let key = key(upstream, caller, queue.as_deref())?;
        if let (Some(matched), Some(queue)) = (matched, &queue)
            && let Some(max) = matched.route.max_queues
        {
            let windows = upstream.limits_of(Some(queue)).iter().map(RateLimit::window);
            let allowance =
                Allowance { names: max, span: windows.fold(MIN_COUNTED, Duration::max) };
            let user = (&route.upstream, matched.index, caller);
            if !gateway.named_queues.admit(user, queue, allowance, gateway.clock.now()) {
                return Err(GatewayError::TooManyQueues { max });
            }
        }
        Ok((key, queue))
    }

    /// Returns the scopes and the tenant. `None` if the request has neither.
    ///
    /// # Errors
    /// If a part that names one is invalid.
    pub(super) fn scoping(
        &self,
        upstream: &Upstream,
        is_relayed: bool,
    ) -> Result<Option<Scoping>, BadField> {
        let Self { route, matched, method, headers, query, fields, reader } = *self;
        if !upstream.is_scoped(matched.map(|matched| matched.index)) {
            return Ok(None);
        }
        let caller = route.caller.as_deref().filter(|_| !is_relayed);
        let model = reader.model(&route.rest, &upstream.model_groups);
        let model = model.as_deref();
        Sources { upstream, matched, method, headers, query, fields, caller, model, is_relayed }
            .scoping()
    }
}

impl Call {
    /// The keys that a refusal of the caller's whole account concerns: the call's own, that of the
    /// caller's requests without a route, and those of its queues with a fixed name.
    pub(in crate::gateway) fn account_keys(&self) -> Vec<ConnectionKey> {
        let own = self.wanted.connection.key();
        let caller = caller_in(&self.upstream, own.connection(), self.wanted.queue.as_deref());
        let queues = self.upstream.routes.fixed_queues().map(Some).chain([None]);
        let others = queues.filter_map(|queue| key(&self.upstream, caller, queue.as_deref()).ok());
        let mut keys: Vec<_> = others.chain([own.clone()]).collect();
        keys.sort_unstable();
        keys.dedup();
        keys
    }
}

fn key(upstream: &Upstream, caller: &str, queue: Option<&str>) -> Result<ConnectionKey, BadField> {
    let key = match queue {
        Some(queue) if !caller.is_empty() => {
            ConnectionKey::new(&upstream.platform, &[caller, &shown(upstream, queue)].join("/"))
        }
        Some(_) | None => ConnectionKey::new(&upstream.platform, caller),
    };
    key.map_err(|invalid| BadField::new("connection", invalid))
}

/// The caller in the name of a connection that [`key`] has made.
fn caller_in<'a>(upstream: &Upstream, connection: &'a str, queue: Option<&str>) -> &'a str {
    let caller = |queue| connection.strip_suffix(&shown(upstream, queue))?.strip_suffix('/');
    queue.and_then(caller).unwrap_or(connection)
}

/// A queue as it appears in the name of a connection.
fn shown(upstream: &Upstream, queue: &str) -> String {
    upstream.routes.map_values(queue, |name, value| shown_segment(upstream, name, value))
}
