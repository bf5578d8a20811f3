//! The definition of an upstream: where requests go, and how they are limited.

pub(super) mod definition;
#[cfg(test)]
pub(super) mod example;
pub(super) mod fairness;
pub(super) mod field;
pub(super) mod fields;
pub(super) mod json;
pub(super) mod keys;
pub(super) mod part;
pub(super) mod registry;
pub(super) mod routes;
#[cfg(all(test, feature = "openapi"))]
pub(super) mod schema;
pub(super) mod scopes;
pub(super) mod target;

use std::time::Duration;

use axum::http::Uri;

use self::fairness::Fairness;
pub(crate) use self::part::ConnectionPart;
use self::part::ScopePart;
use self::routes::Routes;
use self::scopes::Scopes;
use super::batch::Batching;
use crate::engine::accounting::ledger::CredentialKey;
use crate::engine::model::rate::{Limits, Niceness, RateLimit};
use crate::wire::v1;

/// A platform that the gateway forwards requests to.
#[derive(Debug, Clone, PartialEq)]
pub struct Upstream {
    /// The definition with all defaults, as the ledger stores it. It may have keys. The other
    /// fields are parts of it, in the types that the gateway works with.
    pub message: v1::Upstream,
    /// Scheme, host, port and path prefix, without a slash at the end.
    pub url: String,
    /// The same, parsed. It has no host if HTTP cannot express the URL.
    pub(super) uri: Uri,
    /// The limits of each connection. It may be empty.
    pub rate_limits: Vec<RateLimit>,
    /// What requests declare to the ledger: these limits, or one that is never reached.
    pub limits: Limits,
    /// The platform in the connection keys. Library callers that use the same name share the limit.
    pub platform: String,
    /// How requests are divided into connections. If it is empty, there is one connection.
    pub limit_by: Vec<ConnectionPart>,
    /// The models of a group share a connection.
    pub model_groups: Vec<String>,
    /// How the platform counts tokens. Required if a limit counts tokens.
    pub tokens: Option<TokenAccounting>,
    /// The output tokens of a request that states no maximum.
    pub output_estimate: u32,
    /// The niceness of requests that state none.
    pub niceness: Niceness,
    /// The most urgent niceness that callers can get.
    pub min_niceness: Niceness,
    /// The longest time that a request waits for its turn.
    pub max_wait: Duration,
    /// The longest time until the upstream's first byte.
    pub first_byte_timeout: Duration,
    /// The longest silence of the upstream after its first byte.
    pub idle_timeout: Duration,
    /// The largest request body.
    pub max_body_bytes: u64,
    /// Whether a streamed request that waits gets an early response with comments, so that its
    /// client does not give up.
    pub early_events: bool,
    /// Whether requests with a name after `@` are refused.
    pub no_caller_queues: bool,
    /// The longest pause that a refusal can impose.
    pub max_pause: Duration,
    /// The operator's pause after a refusal that names no time.
    pub penalty: Option<Duration>,
    /// Whether URLs of the upstream in JSON answers are rewritten to lead through the gateway.
    pub rewrite_urls: bool,
    /// Queues, limits and costs by method and path.
    pub routes: Routes,
    /// Further limits within each connection.
    pub(super) scopes: Scopes,
    /// Which requests take turns.
    pub(super) fairness: Fairness,
    /// Whether the model names a connection, a scope or a tenant.
    pub(super) is_model_a_part: bool,
    /// How waiting requests are merged. `None` if they are not.
    pub batching: Option<Batching>,
    /// Keys the hashes that stand for credentials in connection keys. It stays the same when the
    /// upstream is replaced.
    pub credential_key: CredentialKey,
}

impl Upstream {
    /// The definition as the API shows it.
    pub fn without_keys(&self) -> v1::Upstream {
        let mut message = self.message.clone();
        keys::hide_keys(&mut message);
        message
    }

    /// What the requests in the queue of a route declare, or those without such a queue.
    pub(super) fn limits_of(&self, queue: Option<&str>) -> &Limits {
        queue.and_then(|queue| self.routes.limits_of(queue)).unwrap_or(&self.limits)
    }

    /// Whether the requests of a route, or those without one, have scopes or a tenant.
    pub(super) fn is_scoped(&self, route: Option<usize>) -> bool {
        !self.scopes.of(route).is_empty() || !self.fairness.by.is_empty()
    }

    /// The fields that name the scopes or the tenant of the same requests.
    pub(super) fn field_names(&self, route: Option<usize>) -> Vec<String> {
        let of_scopes = self.scopes.of(route).iter().flat_map(|rule| &rule.by);
        let mut names = Vec::new();
        for part in of_scopes.chain(&self.fairness.by) {
            if let ScopePart::Field(name) = part
                && !names.contains(name)
            {
                names.push(name.clone());
            }
        }
        names
    }

    /// Whether the definition states limits for these requests.
    pub(super) fn is_limited(&self, queue: Option<&str>) -> bool {
        !self.rate_limits.is_empty()
            || queue.is_some_and(|name| self.routes.limits_of(name).is_some())
    }
}

/// How a platform counts tokens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TokenAccounting {
    /// The larger of text and output maximum. Usage only raises it.
    Openai,
    /// The sum of text and output maximum. Usage only raises it.
    Azure,
    /// What was used. Text and an output estimate stand in for it until the answer ends.
    Usage,
}

impl TokenAccounting {
    /// All ways to count.
    pub(crate) const ALL: [Self; 3] = [Self::Openai, Self::Azure, Self::Usage];

    /// Their names.
    const NAMES: [&str; 3] = [Self::Openai.name(), Self::Azure.name(), Self::Usage.name()];

    /// The name in settings, requests and output.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Openai => "openai",
            Self::Azure => "azure",
            Self::Usage => "usage",
        }
    }

    /// The way with this name.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|accounting| accounting.name() == name)
    }
}
