//! `POST /v1/observe`: what the response to a granted request says about the platform's budget.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::StatusCode;
use serde::Deserialize;
use serde_json::Value;

use super::HttpState;
use super::body::JsonBody;
use super::message::parse_permit;
use super::routes::{Route, route};
use crate::api::access::AuthorizedCaller;
use crate::client::MAX_PAUSE;
use crate::serving::HttpError;
use crate::wire::fields::{BadField, to_dimension, to_duration};
#[cfg(feature = "openapi")]
use crate::wire::json::schema;
use crate::wire::json::value::{WholeNumber, optional, optional_seconds, parse_seconds};
use crate::wire::limit::parse_dimension;
use crate::wire::v1;

pub(super) static ROUTES: &[Route] = &[route! {
    /// Report the response to a granted request.
    ///
    /// Limits with `follow` take their count and their remainder from it. The call does not wait
    /// for that. Readings that are of no use change nothing, and are no error.
    post "/v1/observe", Client, observe;
    id: "observe", tag: "slots",
    success: "The report is on its way to the owner of the connection.",
    errors: [],
}];

/// What a platform has answered.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Observe"))]
struct ObserveBody {
    /// The `permit` of the grant.
    #[cfg_attr(feature = "openapi", schemars(with = "schema::Permit"))]
    permit: String,
    /// HTTP status of the response.
    #[serde(default, deserialize_with = "optional")]
    status: Option<WholeNumber>,
    /// Headers of the response by name, each as a text, a number or a list of these. Only `Date`,
    /// `Age` and those with `limit` in their name are of use.
    #[serde(default, deserialize_with = "optional")]
    headers: Option<BTreeMap<String, Value>>,
    /// What the caller has read in the body of the response.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(length(max = 16)))]
    readings: Option<Vec<ReadingBody>>,
    /// Longest time for which this report may stop the connection, at most 7 days. Default: 1 hour.
    #[serde(default, deserialize_with = "optional_seconds")]
    #[cfg_attr(feature = "openapi", schemars(range(min = 0, max = 604_800)))]
    max_pause_seconds: Option<f64>,
}

/// What a platform says about one of its budgets.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
struct ReadingBody {
    /// Quantity that the budget counts.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::DimensionName"))]
    dimension: Option<String>,
    /// Size of the budget.
    limit: Option<f64>,
    /// What is left of it.
    remaining: Option<f64>,
    /// Set if the budget is a bucket: what it gains in a second.
    refill_per_second: Option<f64>,
    /// Time until the budget is renewed. Of no use beside `refillPerSecond`.
    reset_seconds: Option<f64>,
    /// `follow.source` of the limit that is meant, if several follow in this dimension.
    #[serde(default, deserialize_with = "optional")]
    #[cfg_attr(feature = "openapi", schemars(with = "schema::SourceName"))]
    source: Option<String>,
}

impl ObserveBody {
    /// The report without its permit.
    fn into_message(self) -> Result<v1::ObserveRequest, BadField> {
        let readings = self.readings.into_iter().flatten().enumerate().map(|(index, reading)| {
            let dimension = parse_dimension(reading.dimension.as_deref());
            let dimension = dimension.map_err(|bad| bad.within_item("readings", index))?;
            Ok(v1::Reading {
                dimension: to_dimension(dimension).into(),
                limit: reading.limit,
                remaining: reading.remaining,
                refill_per_second: reading.refill_per_second,
                reset_seconds: reading.reset_seconds,
                source: reading.source.unwrap_or_default(),
            })
        });
        let headers = self.headers.into_iter().flatten().flat_map(|(name, value)| {
            let values = if let Value::Array(values) = value { values } else { vec![value] };
            values.into_iter().filter(|value| !value.is_null()).map(move |item| {
                v1::ResponseHeader {
                    name: name.clone(),
                    value: item.as_str().map_or_else(|| item.to_string(), str::to_owned),
                }
            })
        });
        let parse = |seconds| parse_seconds("maxPauseSeconds", seconds, MAX_PAUSE);
        Ok(v1::ObserveRequest {
            permit: Vec::new(),
            status: self.status.map_or(0, |WholeNumber(status)| status),
            headers: headers.collect(),
            readings: readings.collect::<Result<_, BadField>>()?,
            max_pause: self.max_pause_seconds.map(parse).transpose()?.map(to_duration),
        })
    }
}

async fn observe(
    State(shared): State<HttpState>,
    caller: AuthorizedCaller,
    JsonBody(body): JsonBody<ObserveBody>,
) -> Result<StatusCode, HttpError> {
    let permit = parse_permit(&body.permit);
    crate::api::observe::observe(&shared.slots, &caller, permit, &body.into_message()?)?;
    Ok(StatusCode::NO_CONTENT)
}
