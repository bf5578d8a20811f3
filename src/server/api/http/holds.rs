//! `POST /v1/done` and `POST /v1/renew`: the holds of calls in flight, at any node.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use serde::{Deserialize, Serialize};

use super::HttpState;
use super::body::JsonBody;
use super::message::parse_permit;
use super::routes::{Route, route};
use crate::api::access::AuthorizedCaller;
use crate::api::{QUORUM_TIMEOUT, within_quorum_timeout};
use crate::client::{PermitRef, Renewal};
use crate::serving::{HttpError, Problem};
use crate::wire::fields::BadField;
#[cfg(feature = "openapi")]
use crate::wire::json::schema;
use crate::wire::json::value::optional;

pub(super) static ROUTES: &[Route] = &[
    route! {
        /// End the hold of a call.
        ///
        /// For a grant with `leaseSeconds`. If the hold has ended or lapsed before, the answer is
        /// 404, and nothing changes.
        post "/v1/done", Client, done;
        id: "done", tag: "slots",
        success: "The concurrency slots of the call are free.",
        errors: [NotFound, Unavailable],
    },
    route! {
        /// Renew the holds of calls.
        ///
        /// Begins their leases anew. For one `permit`, a hold that has ended or lapsed is a 404. For
        /// `permits`, each gets its own outcome.
        post "/v1/renew", Client, renew;
        id: "renew", tag: "slots",
        success: "The lease of the permit has begun anew, or the outcomes of the permits.",
        errors: [NotFound, Unavailable],
    },
];

/// A call that has ended.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Done"))]
struct DoneBody {
    /// The `permit` of the grant.
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Permit"))]
    permit: String,
}

/// Calls that are still in flight.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Renew"))]
#[cfg_attr(feature = "openapi", schemars(extend("oneOf" = schema::exactly_one_of("permit", "permits"))))]
struct RenewBody {
    /// The `permit` of a grant.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Permit"))]
    permit: Option<String>,
    /// The `permit` of each of several grants.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(with = "Vec<schema::Permit>", length(min = 1)))]
    permits: Option<Vec<String>>,
}

/// The result of a renewal.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Renewed"))]
struct RenewedBody {
    /// For one `permit`: time for which the hold lasts at least, from the sending of the request on.
    #[serde(skip_serializing_if = "Option::is_none")]
    lease_seconds: Option<f64>,
    /// For `permits`: one result for each, in their order.
    #[serde(skip_serializing_if = "Option::is_none")]
    renewals: Option<Vec<RenewalBody>>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct RenewalBody {
    /// `renewed`; `not_held` if the hold has ended or lapsed; or `unanswered` if the previous lease
    /// applies, and the renewal must be sent again.
    outcome: &'static str,
    /// Set if the hold was renewed.
    #[serde(skip_serializing_if = "Option::is_none")]
    lease_seconds: Option<f64>,
}

impl From<Renewal> for RenewalBody {
    fn from(renewal: Renewal) -> Self {
        let (outcome, lease_seconds) = match renewal {
            Renewal::Renewed(lease) => ("renewed", Some(lease.as_secs_f64())),
            Renewal::NotHeld => ("not_held", None),
            Renewal::Unanswered => ("unanswered", None),
        };
        Self { outcome, lease_seconds }
    }
}

fn permit_of(caller: &AuthorizedCaller, field: &str, text: &str) -> Result<PermitRef, Problem> {
    let permit = parse_permit(text).map_err(|bad| BadField::new(field, bad.rule))?;
    caller.check_platform(permit.key.platform())?;
    Ok(permit)
}

async fn done(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    JsonBody(body): JsonBody<DoneBody>,
) -> Result<StatusCode, HttpError> {
    let permit = permit_of(&caller, "permit", &body.permit)?;
    let ended = within_quorum_timeout(shared.slots.end_hold(&permit)).await?;
    if ended.map_err(|error| HttpError::from_acquire_error(&error))? {
        Ok(StatusCode::NO_CONTENT)
    } else {
        Err(Problem::not_held().into())
    }
}

async fn renew(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    JsonBody(body): JsonBody<RenewBody>,
) -> Result<Json<RenewedBody>, HttpError> {
    let texts = match (body.permit, body.permits) {
        (Some(text), None) => {
            return renew_one(&shared, permit_of(&caller, "permit", &text)?).await;
        }
        (None, Some(texts)) if !texts.is_empty() => texts,
        (Some(_), Some(_)) => {
            return Err(BadField::new("permits", "is set beside permit: set only one").into());
        }
        (None, _) => {
            return Err(BadField::new("permit", "is not set: set permit or permits").into());
        }
    };
    let parse =
        |(index, token): (usize, &String)| permit_of(&caller, &format!("permits[{index}]"), token);
    let permits: Vec<_> = texts.iter().enumerate().map(parse).collect::<Result<_, _>>()?;
    let renewals = shared.slots.renew(&permits, QUORUM_TIMEOUT).await;
    let renewals = Some(renewals.into_iter().map(RenewalBody::from).collect());
    Ok(Json(RenewedBody { lease_seconds: None, renewals }))
}

async fn renew_one(shared: &HttpState, permit: PermitRef) -> Result<Json<RenewedBody>, HttpError> {
    match shared.slots.renew(&[permit], QUORUM_TIMEOUT).await.first() {
        Some(Renewal::Renewed(lease)) => {
            Ok(Json(RenewedBody { lease_seconds: Some(lease.as_secs_f64()), renewals: None }))
        }
        Some(Renewal::NotHeld) => Err(Problem::not_held().into()),
        Some(Renewal::Unanswered) | None => {
            let message = "the connection's owner did not answer in time; the former lease applies";
            Err(Problem::unavailable("OWNER_UNAVAILABLE", message.to_owned()).into())
        }
    }
}
