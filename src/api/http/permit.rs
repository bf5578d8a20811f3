//! `POST /v1/give-back` and `POST /v1/reconcile`: calls about an earlier grant, at any node.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use serde::{Deserialize, Serialize};

use super::HttpState;
use super::body::JsonBody;
use super::message::parse_permit;
use crate::api::access::AuthorizedCaller;
use crate::api::within_quorum_timeout;
use crate::engine::cost::Cost;
use crate::serving::{HttpError, Problem};
use crate::wire::fields::BadField;
use crate::wire::json::FormerReconciledFields;
use crate::wire::json::value::{WholeNumber, optional};
use crate::wire::throttle::parse_usage;
use crate::wire::v1::Usage;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct GiveBackBody {
    permit: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct ReconcileBody {
    permit: String,
    #[serde(default, deserialize_with = "optional")]
    tokens: Option<WholeNumber>,
    #[serde(default, deserialize_with = "optional")]
    input_tokens: Option<WholeNumber>,
    #[serde(default, deserialize_with = "optional")]
    output_tokens: Option<WholeNumber>,
}

/// The tokens that a reconcile refunded, and those that it charged in addition.
#[derive(Debug, Serialize)]
pub(super) struct ReconciledBody {
    refunded: TokenCountBody,
    overage: TokenCountBody,
    #[serde(flatten)]
    former: FormerReconciledFields<TokenCountBody>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct TokenCountBody {
    tokens: u64,
    input_tokens: u64,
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

pub(super) async fn give_back(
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

pub(super) async fn reconcile(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    JsonBody(body): JsonBody<ReconcileBody>,
) -> Result<Json<ReconciledBody>, HttpError> {
    let ReconcileBody { permit, tokens, input_tokens, output_tokens } = body;
    let claim = parse_permit(&permit)?;
    caller.check_platform(claim.key.platform())?;
    let number = |field: Option<WholeNumber>| field.map(|WholeNumber(number)| number);
    let (tokens, input_tokens, output_tokens) =
        (number(tokens), number(input_tokens), number(output_tokens));
    let usage = Usage { tokens, input_tokens, output_tokens };
    let rule = "is not set: set tokens, inputTokens or outputTokens";
    let actual = parse_usage("tokens", Some(usage), claim.slot.cost)
        .map_err(|_| BadField::new("tokens", rule))?;
    let reconciled = within_quorum_timeout(shared.slots.reconcile(&claim, actual))
        .await?
        .map_err(|error| Problem::from_reconcile_error(&error))?;
    Ok(Json(ReconciledBody {
        refunded: reconciled.refunded.into(),
        overage: reconciled.overage.into(),
        former: FormerReconciledFields { overage: reconciled.overage.into() },
    }))
}
