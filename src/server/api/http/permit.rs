//! `POST /v1/give-back` and `POST /v1/reconcile`: calls about an earlier grant, at any node.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use serde::{Deserialize, Serialize};

use super::HttpState;
use super::body::JsonBody;
use super::message::parse_permit;
use super::routes::{Route, route};
use crate::api::access::AuthorizedCaller;
use crate::api::within_quorum_timeout;
use crate::engine::model::cost::Cost;
use crate::serving::{HttpError, Problem};
use crate::wire::fields::BadField;
#[cfg(feature = "openapi")]
use crate::wire::json::schema;
use crate::wire::json::value::{WholeNumber, optional};
use crate::wire::throttle::parse_usage;
use crate::wire::v1::Usage;

pub(super) static ROUTES: &[Route] = &[
    route! {
        /// Give an unused slot back.
        ///
        /// The request must not have started, and must not start later. The call is idempotent.
        post "/v1/give-back", Client, give_back;
        id: "giveBack", tag: "slots",
        success: "The slot is free again.",
        errors: [NotFound, BoundReached, Unavailable],
    },
    route! {
        /// Report the tokens that a request used.
        ///
        /// Replaces the estimate of the grant. Unused tokens are free again; excess tokens count
        /// from now on and delay later requests. The hold of the grant ends. The call is
        /// idempotent.
        post "/v1/reconcile", Client, reconcile;
        id: "reconcile", tag: "slots",
        success: "The used tokens count instead of the estimate.",
        errors: [NotFound, BoundReached, Unavailable],
    },
];

/// An unused slot.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "GiveBack"))]
struct GiveBackBody {
    /// The `permit` of the grant.
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Permit"))]
    permit: String,
}

/// The tokens that a request used. At least one of the three numbers must be set.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Reconcile"))]
#[cfg_attr(feature = "openapi", schemars(extend("anyOf" = [
    { "required": ["tokens"] }, { "required": ["inputTokens"] }, { "required": ["outputTokens"] },
])))]
struct ReconcileBody {
    /// The `permit` of the grant.
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Permit"))]
    permit: String,
    /// Number of tokens, input and output together. Default: the sum of the other two fields if
    /// both are set, else the estimate.
    #[serde(default, deserialize_with = "optional")]
    tokens: Option<WholeNumber>,
    /// Number of input tokens. Default: the estimate.
    #[serde(default, deserialize_with = "optional")]
    input_tokens: Option<WholeNumber>,
    /// Number of output tokens. Default: the estimate.
    #[serde(default, deserialize_with = "optional")]
    output_tokens: Option<WholeNumber>,
}

/// The tokens that a reconcile refunded, and those that it charged in addition.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Reconciled"))]
struct ReconciledBody {
    /// Tokens that no longer count.
    refunded: TokenCountBody,
    /// Tokens that count in addition to the estimate.
    overage: TokenCountBody,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct TokenCountBody {
    /// Input and output tokens together.
    tokens: u64,
    /// Input tokens.
    input_tokens: u64,
    /// Output tokens.
    output_tokens: u64,
}

impl From<Cost> for TokenCountBody {
    fn from(cost: Cost) -> Self {
        Self {
            tokens: cost.tokens,
            input_tokens: cost.input_tokens,
            output_tokens: cost.output_tokens,
        }
    }
}

async fn give_back(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    JsonBody(body): JsonBody<GiveBackBody>,
) -> Result<StatusCode, HttpError> {
    let claim = parse_permit(&body.permit)?;
    caller.check_platform(claim.key.platform())?;
    let released = within_quorum_timeout(shared.slots.give_back(&claim)).await?;
    if released.map_err(|error| HttpError::from_acquire_error(&error))? {
        Ok(StatusCode::NO_CONTENT)
    } else {
        Err(Problem::not_open().into())
    }
}

async fn reconcile(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    JsonBody(body): JsonBody<ReconcileBody>,
) -> Result<Json<ReconciledBody>, HttpError> {
    let ReconcileBody { permit, tokens, input_tokens, output_tokens } = body;
    let claim = parse_permit(&permit)?;
    caller.check_platform(claim.key.platform())?;
    let number = |field: Option<WholeNumber>| field.map(|WholeNumber(number)| number);
    let tokens = number(tokens);
    let input_tokens = number(input_tokens);
    let output_tokens = number(output_tokens);
    let usage = Usage { tokens, input_tokens, output_tokens };
    let rule = "is not set: set tokens, inputTokens or outputTokens";
    let actual = parse_usage("tokens", Some(usage), claim.slot.cost)
        .map_err(|_| BadField::new("tokens", rule))?;
    let reconciled = within_quorum_timeout(shared.slots.reconcile_and_end(&claim, actual))
        .await?
        .map_err(|error| Problem::from_reconcile_error(&error))?;
    Ok(Json(ReconciledBody {
        refunded: reconciled.refunded.into(),
        overage: reconciled.overage.into(),
    }))
}
