//! A slot that was granted.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Serialize;

use super::value::in_seconds;
use crate::wire::v1;

/// A slot that was granted.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Granted"))]
pub struct JsonGrant {
    /// Distinguishes a grant from a refusal, in which this field is false.
    #[cfg_attr(feature = "openapi", schemars(extend("const" = true)))]
    granted: bool,
    /// Opaque token for later calls about this grant, in URL-safe base64.
    pub permit: String,
    /// Id of the request as it was sent, or the UUID that the server generated.
    pub request_id: String,
    /// Time that the request waited.
    pub waited_seconds: f64,
    /// Time within which the caller must start its request, counted from the sending of this
    /// response. Under a window or a quota, it is at most 1 % of the window (20 to 100 ms), also if
    /// the delivery bound is longer, because an HTTP caller reports no start. `null` if the limits
    /// have no delivery bound.
    pub start_within_seconds: Option<f64>,
    /// Set if the grant has a hold: it takes a concurrency slot until
    /// `/v1/done`, or until its lease runs out. This is the length of the lease. Up to half of it may
    /// have passed, so call `/v1/renew` every third of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease_seconds: Option<f64>,
    /// True if a limit of the request follows its platform: report the response to `/v1/observe`.
    /// Not set otherwise.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub wants_readings: bool,
    /// Sequence number of the request's arrival at the owner of the connection.
    arrival: u64,
    /// Sequence number of this grant, from the same counter as `arrival`.
    grant_number: u64,
    /// Random id of the owner generation that issued the sequence numbers. Numbers of different
    /// generations do not compare. It is text of 16 hexadecimal digits, because JSON numbers hold
    /// only 53 bits.
    owner_generation: String,
}

impl From<&v1::Grant> for JsonGrant {
    fn from(grant: &v1::Grant) -> Self {
        Self {
            granted: true,
            permit: URL_SAFE_NO_PAD.encode(&grant.permit),
            request_id: grant.request_id.clone(),
            waited_seconds: grant.waited.map(in_seconds).unwrap_or_default(),
            start_within_seconds: grant.start_within.map(in_seconds),
            lease_seconds: grant.lease.map(in_seconds),
            wants_readings: grant.wants_readings,
            arrival: grant.arrival,
            grant_number: grant.grant_number,
            owner_generation: format!("{:016x}", grant.owner_generation),
        }
    }
}
