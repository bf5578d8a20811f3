//! The connection, the scopes and the cost for which a request waits.

use std::sync::Arc;
use std::time::Duration;

use crate::client::Connection;
use crate::engine::model::cost::TokenEstimate;
use crate::engine::model::grant::{Attempt, RequestId};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::label::Label;
use crate::engine::model::rate::Niceness;
use crate::engine::model::scope::Scoping;
use crate::engine::model::terms::Terms;
use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::engine::scheduling::throttle::Patience;
use crate::gateway::Upstream;
use crate::gateway::tokens::{OpenCall, Prompt};

/// What a request waits for.
#[derive(Debug, Clone)]
pub(in crate::gateway) struct Wanted {
    pub connection: Connection,
    /// The queue of the request's route, which may have a key and is never shown.
    pub queue: Option<Arc<str>>,
    pub scoping: Option<Scoping>,
    pub label: Option<Label>,
    /// The span of the request, if it is recorded.
    #[cfg(feature = "opentelemetry")]
    pub trace: Option<Box<opentelemetry::Context>>,
    /// The position of the request's route.
    pub route: Option<usize>,
    /// The memory that the body takes while the request waits.
    pub body_bytes: usize,
    pub(super) units: u32,
    pub tokens: TokenEstimate,
    /// Whether `tokens` is an estimate, and not stated by a route.
    pub is_estimated: bool,
    /// Replaces `tokens` if the platform may have a part of the input in its cache.
    pub prompt: Option<Arc<Prompt>>,
    /// `None` if the usage of calls cannot lower their estimates.
    pub open: Option<Arc<OpenCall>>,
    /// The name of the upstream.
    pub(super) upstream: Arc<str>,
    /// Whether the upstream has limits. Otherwise requests wait only for those of an operator, and
    /// for pauses.
    pub is_limited: bool,
}

impl Wanted {
    pub(in crate::gateway) fn new(
        key: ConnectionKey,
        name: &str,
        upstream: &Upstream,
        queue: Option<&str>,
        niceness: Niceness,
        units: u32,
        tokens: TokenEstimate,
    ) -> Self {
        let connection = Connection::from_parts(key, upstream.limits_of(queue).clone());
        let is_limited = upstream.is_limited(queue);
        Self {
            connection: connection.with_niceness(niceness),
            queue: queue.map(Arc::from),
            scoping: None,
            label: None,
            #[cfg(feature = "opentelemetry")]
            trace: None,
            route: None,
            body_bytes: 0,
            units,
            tokens,
            is_estimated: false,
            prompt: None,
            open: None,
            upstream: name.into(),
            is_limited,
        }
    }

    /// A new request with an id of its own.
    pub(super) fn request(&self, patience: Patience) -> AcquireRequest {
        AcquireRequest {
            key: self.connection.key().clone(),
            id: RequestId::random(),
            terms: Terms {
                retryable: false,
                is_look: false,
                niceness: self.connection.niceness(),
                cost: self.tokens.cost(self.units.into()),
                unstated: self.tokens.unstated(),
                limits: self.connection.limits().clone(),
                scoping: self.scoping.clone(),
                label: self.label.clone(),
            },
            patience,
            ticket: None,
            waited: Duration::ZERO,
            made_at: None,
            attempt: Attempt::new(rand::random()),
        }
    }
}
