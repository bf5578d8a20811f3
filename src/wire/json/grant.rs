//! A slot that was granted.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Serialize;

use super::deprecated::FormerGrantFields;
use super::value::in_seconds;
use crate::wire::v1;

/// A slot that was granted.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct JsonGrant {
    granted: bool,
    /// Opaque token, in URL-safe base64.
    pub(crate) permit: String,
    pub(crate) request_id: String,
    pub(crate) waited_seconds: f64,
    /// `None` when the limits accept any jitter.
    pub(crate) start_within_seconds: Option<f64>,
    arrival: u64,
    grant_number: u64,
    /// Hexadecimal text, because JSON numbers hold only 53 bits.
    owner_generation: String,
    #[serde(flatten)]
    former: FormerGrantFields,
}

impl From<&v1::Grant> for JsonGrant {
    fn from(grant: &v1::Grant) -> Self {
        let owner_generation = format!("{:016x}", grant.owner_generation);
        Self {
            granted: true,
            permit: URL_SAFE_NO_PAD.encode(&grant.permit),
            request_id: grant.request_id.clone(),
            waited_seconds: grant.waited.map(in_seconds).unwrap_or_default(),
            start_within_seconds: grant.start_within.map(in_seconds),
            arrival: grant.arrival,
            grant_number: grant.grant_number,
            owner_generation: owner_generation.clone(),
            former: FormerGrantFields { grant_number: grant.grant_number, owner_generation },
        }
    }
}
