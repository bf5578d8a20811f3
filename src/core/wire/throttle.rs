//! Messages of `ThrottleService`, converted to the engine's types and back.
//!
//! Every message from a client is parsed here, once. Parsed values are valid; an invalid value is
//! rejected with the path of its field, the value and the rule.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use super::blocker::{parse_optional_blocker, to_blocker};
use super::cause::{parse_cause, to_advised_cause};
use super::fields::{
    BadField, parse_duration, parse_is_look, parse_key, parse_limits, parse_required_duration,
    parse_ticket, to_duration,
};
use super::scoping::parse_scoping;
use super::v1;
use crate::engine::base::time::Timestamp;
use crate::engine::model::cost::{Cost, Dimension, TokenEstimate};
use crate::engine::model::grant::{Attempt, RequestId};
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::label::Label;
use crate::engine::model::rate::{Limits, Niceness, RateLimit};
use crate::engine::model::scope::{Scope, Scoping};
use crate::engine::model::ticket::Ticket;
use crate::engine::scheduling::acquire_request::WaitBounds;
use crate::engine::scheduling::throttle::{Explained, Explanation};

/// Maximum of `timeout`, `max_wait` and `waited`.
pub const MAX_WAIT: Duration = Duration::from_secs(30 * 24 * 3600);

/// The header in which a node states its id when it accepts a session.
pub const NODE_HEADER: &str = "turnstile-node";

/// The header in which a client states, with the value `true`, that it can use other nodes. A node
/// without contact with a majority then refuses or ends the session.
pub const FAILOVER_HEADER: &str = "turnstile-failover";

/// The header in which a client asks for heartbeats, and a node promises them, with the value
/// `true`. A heartbeat is an empty response. Unlike an HTTP/2 ping, no proxy sends one for the node.
pub const HEARTBEATS_HEADER: &str = "turnstile-heartbeats";

/// Request header of a session: the name by which `turnstile doctor` reports a late worker.
pub const WORKER_HEADER: &str = "turnstile-worker";

/// The header in which a node states how many requests a client should keep open in its session.
pub const MAX_REQUESTS_HEADER: &str = "turnstile-max-requests";

/// The most requests that a client keeps open in a session. With more, a few clients would fill the
/// queue of a connection.
pub const MAX_SESSION_REQUESTS: usize = 10_000;

/// The time between two heartbeats of a session.
pub const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

/// A client's request id: the id within the cluster, and the text that the client has sent.
///
/// `Display` writes that text. It is stored only if it differs from the usual text of a UUID.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientRequestId {
    pub id: RequestId,
    text: Option<Arc<str>>,
}

impl ClientRequestId {
    /// Parses the text of a request id.
    ///
    /// # Errors
    /// If it is empty or too long.
    pub fn parse(field: &str, text: &str) -> Result<Self, BadField> {
        let id = parse_request_id(field, text)?;
        Ok(Self { id, text: (!id.is_written_as(text)).then(|| text.into()) })
    }

    /// The same as `to_string`, and faster. Each answer in a session has this text twice.
    #[cfg(feature = "server")]
    pub fn to_text(&self) -> String {
        self.text.as_deref().map_or_else(|| self.id.to_text(), str::to_owned)
    }
}

/// An id that the server has generated.
impl From<RequestId> for ClientRequestId {
    fn from(id: RequestId) -> Self {
        Self { id, text: None }
    }
}

impl fmt::Display for ClientRequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.text {
            Some(text) => f.write_str(text),
            None => self.id.fmt(f),
        }
    }
}

/// A parsed acquire. All fields are valid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParsedAcquire {
    /// `None` if the server generates the id.
    pub id: Option<ClientRequestId>,
    pub key: ConnectionKey,
    pub limits: Limits,
    pub scoping: Option<Scoping>,
    pub label: Option<Label>,
    pub niceness: Niceness,
    /// Number of units that the request uses, at least 1.
    pub units: u32,
    pub tokens: TokenEstimate,
    pub wait_bounds: WaitBounds,
    pub ticket: Option<Box<Ticket>>,
    pub is_look: bool,
    /// Time that the request has already waited at another server.
    pub waited: Duration,
    /// When the call was made, by this node's clock. Only a session can convert that time.
    pub made_at: Option<Timestamp>,
    /// Identifies the call among those with the same request id.
    pub attempt: Option<Attempt>,
}

/// The limits that a request states for its connection and for all its scopes.
pub(crate) fn all_limits<'a>(
    limits: &'a Limits,
    scoping: Option<&'a Scoping>,
) -> impl Iterator<Item = &'a RateLimit> {
    limits.iter().chain(Scoping::scopes_of(scoping).iter().flat_map(Scope::limits))
}

/// How soon a call must start if its caller cannot report the start. The tightest limit decides.
pub fn start_allowance(limits: &Limits, scoping: Option<&Scoping>) -> Duration {
    all_limits(limits, scoping).map(RateLimit::start_allowance).min().unwrap_or_default()
}

/// Parses the text of a request id.
///
/// # Errors
/// If it is empty or too long.
pub fn parse_request_id(field: &str, text: &str) -> Result<RequestId, BadField> {
    text.parse().map_err(|invalid: InvalidInput| BadField::new(field, invalid))
}

/// Parses a required acquire. `field` is its path in the message.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_acquire(field: &str, message: Option<v1::Acquire>) -> Result<ParsedAcquire, BadField> {
    let message = message.ok_or_else(|| BadField::missing(field))?;
    parse_acquire_fields(message).map_err(|bad| bad.within(field))
}

/// Parses the required acquire of a try, which must not set the fields about waiting.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_try_acquire(
    field: &str,
    message: Option<v1::Acquire>,
) -> Result<ParsedAcquire, BadField> {
    let parsed = parse_acquire(field, message)?;
    let WaitBounds { timeout, max_wait, defer_after } = parsed.wait_bounds;
    let waited = (!parsed.waited.is_zero()).then_some(parsed.waited);
    for (name, duration) in [
        ("waited", waited),
        ("timeout", timeout),
        ("max_wait", max_wait),
        ("defer_after", defer_after),
    ] {
        if let Some(duration) = duration {
            return Err(BadField::new(name, format!("is {duration:?}: a try must not set it"))
                .within(field));
        }
    }
    let others = [("ticket", parsed.ticket.is_some()), ("job_call", parsed.is_look)];
    if let Some((name, _)) = others.into_iter().find(|(_, is_set)| *is_set) {
        return Err(BadField::new(name, "is set: a try must not set it").within(field));
    }
    Ok(parsed)
}

fn parse_acquire_fields(message: v1::Acquire) -> Result<ParsedAcquire, BadField> {
    let id = match message.request_id.as_str() {
        "" => None,
        text => Some(ClientRequestId::parse("request_id", text)?),
    };
    let key = parse_key("key", message.key)?;
    let limits = parse_limits("limits", &message.limits)?;
    let scoping =
        parse_scoping(&message.scopes, &message.fairness_key, message.fairness_weight, None)?;
    let units = message.cost.unwrap_or(1);
    if units == 0 {
        return Err(BadField::new("cost", InvalidInput::ZeroCost));
    }
    let timeout = message.timeout.map(|span| parse_wait("timeout", span)).transpose()?;
    if timeout.is_some_and(|span| span.is_zero()) {
        return Err(BadField::new("timeout", "is 0s: must be more than 0s and at most 30 days"));
    }
    let max_wait = message.max_wait.map(|span| parse_wait("max_wait", span)).transpose()?;
    let waited =
        message.waited.map(|span| parse_wait("waited", span)).transpose()?.unwrap_or_default();
    let defer_after =
        message.defer_after.map(|span| parse_wait("defer_after", span)).transpose()?;
    let ticket = parse_ticket("ticket", &message.ticket)?;
    let niceness = Niceness::new(message.niceness);
    let wait_bounds = WaitBounds { timeout, max_wait, defer_after };
    let tokens = TokenEstimate {
        tokens: message.tokens,
        input: message.input_tokens,
        output: message.output_tokens,
    };
    let attempt = Attempt::new(message.attempt);
    Ok(ParsedAcquire {
        id,
        key,
        limits,
        scoping,
        label: Label::new(&message.label).map_err(|invalid| BadField::new("label", invalid))?,
        niceness,
        units,
        tokens,
        wait_bounds,
        ticket,
        is_look: parse_is_look("job_call", message.job_call)?,
        waited,
        made_at: None,
        attempt,
    })
}

/// Parses the usage of a request. Tokens that are not set keep their values from `estimate`.
///
/// # Errors
/// If no field is set.
pub fn parse_usage(
    field: &str,
    message: Option<v1::Usage>,
    estimate: Cost,
) -> Result<Cost, BadField> {
    let v1::Usage { tokens, input_tokens, output_tokens } = message.unwrap_or_default();
    if (tokens, input_tokens, output_tokens) == (None, None, None) {
        return Err(BadField::new(field, "is not set: set tokens, input_tokens or output_tokens"));
    }
    let input = input_tokens.map(u64::from);
    let output = output_tokens.map(u64::from);
    let sum = input.zip(output).map(|(input, output)| input + output);
    let used = [
        (Dimension::Tokens, tokens.map(u64::from).or(sum)),
        (Dimension::InputTokens, input),
        (Dimension::OutputTokens, output),
    ];
    let known = used.into_iter().filter_map(|(dimension, tokens)| Some((dimension, tokens?)));
    Ok(known.fold(estimate, |cost, (dimension, tokens)| cost.with(dimension, tokens)))
}

/// Converts the tokens of a cost. One that does not fit is left out: it is the sum of the others.
pub(crate) fn to_usage(cost: Cost) -> v1::Usage {
    let count = |tokens: u64| u32::try_from(tokens).ok();
    v1::Usage {
        tokens: count(cost.tokens),
        input_tokens: count(cost.input_tokens),
        output_tokens: count(cost.output_tokens),
    }
}

pub const fn to_token_count(cost: Cost) -> v1::TokenCount {
    let Cost { units: _, tokens, input_tokens, output_tokens } = cost;
    v1::TokenCount { tokens, input_tokens, output_tokens }
}

/// Parses numbers of tokens. A count that is not set is 0.
pub(crate) fn parse_token_count(message: Option<v1::TokenCount>) -> Cost {
    let v1::TokenCount { tokens, input_tokens, output_tokens } = message.unwrap_or_default();
    Cost { units: 0, tokens, input_tokens, output_tokens }
}

/// `node` is for the commands in the remedy.
pub fn to_explain_response(
    explained: &Explained,
    key: &ConnectionKey,
    node: Option<&str>,
) -> v1::ExplainResponse {
    let Explanation { position, ahead, estimated_wait, waited } = &explained.explanation;
    v1::ExplainResponse {
        position: count(*position),
        ahead: to_waiting_counts(ahead),
        estimated_wait: estimated_wait.map(to_duration),
        waited: Some(to_duration(*waited)),
        deferred_ahead: count(explained.deferred_ahead),
        blocked_by: explained
            .blocked_by
            .map(|blocker| to_blocker(&blocker, explained.scope.as_ref())),
        cause: explained.cause.as_ref().map(|cause| to_advised_cause(cause, key, node)),
    }
}

/// Parses the explanation of a waiting request.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_explain_response(message: v1::ExplainResponse) -> Result<Explained, BadField> {
    let v1::ExplainResponse {
        position,
        ahead,
        estimated_wait,
        waited,
        deferred_ahead,
        blocked_by,
        cause,
    } = message;
    let (blocked_by, scope) = parse_optional_blocker("blocked_by", blocked_by)?;
    let estimated_wait = estimated_wait.map(|wait| parse_duration("estimated_wait", wait));
    let explanation = Explanation {
        position: usize::try_from(position).unwrap_or(usize::MAX),
        ahead: parse_waiting_counts(&ahead),
        estimated_wait: estimated_wait.transpose()?,
        waited: parse_required_duration("waited", waited)?,
    };
    Ok(Explained {
        explanation,
        deferred_ahead: usize::try_from(deferred_ahead).unwrap_or(usize::MAX),
        blocked_by,
        scope,
        cause: parse_cause(cause)?,
    })
}

pub(super) fn parse_waiting_counts(waiting: &[v1::WaitingCount]) -> Vec<(Niceness, usize)> {
    waiting
        .iter()
        .map(|v1::WaitingCount { niceness, count }| {
            (Niceness::new(*niceness), usize::try_from(*count).unwrap_or(usize::MAX))
        })
        .collect()
}

pub(crate) fn to_waiting_counts(waiting: &[(Niceness, usize)]) -> Vec<v1::WaitingCount> {
    waiting
        .iter()
        .map(|(niceness, waiters)| v1::WaitingCount {
            niceness: niceness.get(),
            count: count(*waiters),
        })
        .collect()
}

fn count(number: usize) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}

fn parse_wait(field: &str, message: prost_types::Duration) -> Result<Duration, BadField> {
    let wait = parse_duration(field, message)?;
    if wait > MAX_WAIT {
        return Err(BadField::new(field, format!("is {wait:?}: must be at most 30 days")));
    }
    Ok(wait)
}
