//! What a call is charged before it is sent, and what it costs afterwards.

use axum::http::StatusCode;

use super::Operation;
use super::usage::Report;
use crate::engine::model::cost::{Cost, TokenEstimate};
use crate::gateway::TokenAccounting;

/// The tokens that a request states or implies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Demand {
    pub input: u64,
    /// Whether a part of the input could only be estimated from its size.
    pub is_guess: bool,
    /// The stated maximum of output tokens of one answer.
    pub max_output: Option<u64>,
    /// How many answers are generated.
    pub answers: u64,
}

/// The tokens that the platform is expected to count for a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Estimate {
    accounting: TokenAccounting,
    demand: Demand,
    /// The output tokens of an answer that has no stated maximum.
    usual_output: u64,
}

impl Estimate {
    pub(super) fn new(
        mut demand: Demand,
        operation: Operation,
        accounting: TokenAccounting,
        usual_output: u32,
    ) -> Self {
        if operation != Operation::Generates {
            demand.answers = 0;
        }
        Self { accounting, demand, usual_output: usual_output.into() }
    }

    /// The estimated input, including what may be cached.
    pub(super) const fn input(&self) -> u64 {
        self.demand.input
    }

    /// What to charge if the platform reads `cached` tokens of the input from its cache.
    pub(super) fn charge(&self, cached: u64) -> TokenEstimate {
        let Self { accounting, demand, usual_output } = *self;
        let input = demand.input.saturating_sub(cached).max(1);
        let each = match (accounting, demand.max_output) {
            (TokenAccounting::Openai | TokenAccounting::Azure, Some(maximum)) => maximum,
            (TokenAccounting::Usage, Some(maximum)) => maximum.min(usual_output),
            (_, None) => usual_output,
        };
        let output = each.saturating_mul(demand.answers);
        let tokens = match accounting {
            TokenAccounting::Openai if demand.max_output.is_none() => input,
            TokenAccounting::Openai => input.max(output),
            TokenAccounting::Azure | TokenAccounting::Usage => input.saturating_add(output),
        };
        let stated = |tokens: u64| Some(u32::try_from(tokens).unwrap_or(u32::MAX));
        TokenEstimate { tokens: stated(tokens), input: stated(input), output: stated(output) }
    }

    /// The cost of a call that was `charged`, and whose response is not a success.
    pub(super) fn after_error(&self, charged: Cost, status: StatusCode) -> Cost {
        match status.as_u16() {
            // A time-out at the platform or at a proxy before it. The model may have finished.
            408 | 499 | 504 | 524 => charged,
            // The platform has redirected or refused the request, or had no capacity for it.
            300..=498 | 501 | 503 | 529 => charged.with_tokens(0),
            // It has failed after it accepted the request, and may have read the input.
            _ if self.accounting == TokenAccounting::Usage => {
                charged.with_input_output_tokens(charged_input(charged), 0)
            }
            _ => charged,
        }
    }

    /// The cost of a call that was `charged`, and whose response has this `report`.
    ///
    /// - For platforms that count what they reserved, the usage only raises the estimate.
    /// - Other platforms count the usage, without what was read from a cache.
    /// - Without a usage, the text of the answer is its output. It only raises the estimate unless
    ///   it is a finished stream, because the platform may have generated more than has passed.
    pub(super) fn after_answer(&self, charged: Cost, report: Report) -> Cost {
        let Report { usage, passed, is_finished, .. } = report;
        let passed = passed.filter(|_| self.demand.answers > 0);
        let output = match (usage.output, passed) {
            (Some(reported), _) if is_finished => Some(reported),
            (Some(reported), _) => Some(reported.max(passed.unwrap_or(0))),
            (None, Some(passed)) if is_finished && report.is_stream => Some(passed),
            (None, passed) => passed.filter(|passed| *passed > charged.output_tokens),
        };
        if usage.input.is_none() && output.is_none() {
            return charged;
        }
        let input = usage.input.unwrap_or_else(|| charged_input(charged));
        if self.accounting == TokenAccounting::Usage {
            return charged
                .with_input_output_tokens(input, output.unwrap_or(charged.output_tokens));
        }
        let input = input.saturating_add(usage.cached);
        let used = charged.with_input_output_tokens(input, output.unwrap_or(0));
        // The platform could read what the gateway has guessed, so it has reserved the real input.
        let reserved = if self.demand.is_guess && usage.input.is_some() {
            Self { demand: Demand { input, ..self.demand }, ..*self }.charge(0).cost(charged.units)
        } else {
            charged
        };
        // The maximum of each component.
        reserved + (used - reserved)
    }
}

/// The input of a charge. Its own component is cut only to a limit on input.
fn charged_input(charged: Cost) -> u64 {
    charged.input_tokens.min(charged.tokens)
}
