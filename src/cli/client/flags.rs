//! The flags of a request for a slot.

use std::time::Duration;

use super::request::SlotRequest;
use super::scopes::ScopingArgs;
use crate::admin::{CommandError, KeyArgs, LimitsArgs, NodesArgs, max_wait, request_id, timeout};
use crate::engine::model::cost::TokenEstimate;
use crate::engine::model::grant::{Attempt, RequestId};
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::label::Label;
use crate::engine::model::rate::Niceness;
use crate::engine::model::terms::Terms;
use crate::engine::model::ticket::Ticket;
use crate::engine::model::warnings;
use crate::engine::scheduling::acquire_request::{AcquireRequest, WaitBounds};
use crate::engine::scheduling::throttle::Patience;

/// The flags that describe the request.
#[derive(Debug, clap::Args)]
pub(super) struct SlotArgs {
    #[command(flatten)]
    key: KeyArgs,
    #[command(flatten)]
    limits: LimitsArgs,
    /// Priority; 0 is served first
    #[arg(long, value_name = "NUMBER", default_value_t = 0, allow_hyphen_values = true)]
    niceness: u32,
    /// Units that the request costs
    #[arg(
        long,
        value_name = "UNITS",
        value_parser = clap::value_parser!(u32).range(1..),
        default_value_t = 1,
        allow_hyphen_values = true
    )]
    cost: u32,
    #[command(flatten)]
    scoping: ScopingArgs,
    /// Estimated tokens, or 0; required if a limit counts tokens
    #[arg(long, value_name = "TOKENS", conflicts_with_all = ["input_tokens", "output_tokens"])]
    tokens: Option<u32>,
    /// Estimated input tokens, for limits that count them separately
    #[arg(long, value_name = "TOKENS")]
    input_tokens: Option<u32>,
    /// Maximum output tokens, for limits that count them separately
    #[arg(long, value_name = "TOKENS")]
    output_tokens: Option<u32>,
    /// Request id, 1 to 256 bytes; a retry with the same id keeps its position [default: random]
    #[arg(long, value_name = "ID", value_parser = request_id, allow_hyphen_values = true)]
    request_id: Option<String>,
    /// Text that operators see in the list of waiters, at most 256 bytes
    #[arg(long, value_name = "TEXT", value_parser = label, allow_hyphen_values = true)]
    label: Option<String>,
    #[command(flatten)]
    nodes: NodesArgs,
}

fn label(text: &str) -> Result<String, InvalidInput> {
    Label::new(text).map(|_| text.to_owned())
}

/// The flags that limit the wait.
#[derive(Debug, clap::Args)]
pub(super) struct WaitArgs {
    /// Time after which the request fails, such as 30 or 5m [default: none]
    #[arg(long, value_name = "SECONDS", value_parser = timeout, allow_hyphen_values = true)]
    timeout: Option<Duration>,
    /// Longest accepted wait; fails at once if the wait is known to be longer [default: none]
    #[arg(long, value_name = "SECONDS", value_parser = max_wait, allow_hyphen_values = true)]
    max_wait: Option<Duration>,
    /// Longest wait here; a longer one ends with a ticket for the request's position [default:
    /// none]
    #[arg(
        long,
        value_name = "SECONDS",
        value_parser = max_wait,
        allow_hyphen_values = true,
        conflicts_with = "max_wait"
    )]
    defer_after: Option<Duration>,
    /// Ticket of a deferred request, whose position this request takes
    #[arg(long, value_name = "TICKET")]
    ticket: Option<Ticket>,
}

impl WaitArgs {
    /// The request does not wait.
    pub(super) const NEVER: Self =
        Self { timeout: None, max_wait: Some(Duration::ZERO), defer_after: None, ticket: None };
}

impl SlotArgs {
    /// The request that the flags describe.
    ///
    /// # Errors
    /// [`CommandError`] if the flags are invalid together.
    pub(super) fn into_request(self, wait: WaitArgs) -> Result<SlotRequest, CommandError> {
        let WaitArgs { timeout, max_wait, defer_after, ticket } = wait;
        let input = self.input_tokens;
        let output = self.output_tokens;
        let tokens = TokenEstimate { tokens: self.tokens, input, output };
        let id = self.request_id.as_deref().and_then(|id| id.parse().ok());
        let request = AcquireRequest {
            key: self.key.into_key(),
            id: id.unwrap_or_else(RequestId::random),
            terms: Terms {
                retryable: id.is_some(),
                is_look: false,
                niceness: Niceness::new(self.niceness),
                cost: tokens.cost(self.cost.into()),
                unstated: tokens.unstated(),
                limits: self.limits.limits()?,
                scoping: self.scoping.into_scoping()?,
                label: self.label.and_then(|text| Label::new(&text).ok()?),
            },
            patience: Patience::Endless,
            ticket: ticket.map(Box::new),
            waited: Duration::ZERO,
            made_at: None,
            attempt: Attempt::new(rand::random()),
        };
        for warning in warnings::of_limits(&request.terms.limits) {
            crate::admin::warn(&warning);
        }
        let bounds = WaitBounds { timeout, max_wait, defer_after };
        Ok(SlotRequest { nodes: self.nodes.resolve()?, request, given_id: self.request_id, bounds })
    }
}
