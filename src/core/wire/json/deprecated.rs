//! The former names of fields in the answers of the HTTP API. Each type is flattened into its
//! answer, and repeats values that the answer has under their current names.
//!
//! `openapi.json` marks a field as deprecated if its comment begins with "Deprecated:".

use serde::Serialize;

use super::JsonPolicy;

#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema))]
pub(super) struct FormerGrantFields {
    /// Deprecated: use `grantNumber`.
    #[serde(rename = "release")]
    pub(super) grant_number: u64,
    /// Deprecated: use `ownerGeneration`.
    #[serde(rename = "tenure")]
    pub(super) owner_generation: String,
}

#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema))]
pub struct FormerReconciledFields<T> {
    /// Deprecated: use `overage`.
    #[serde(rename = "owed")]
    pub overage: T,
}

#[derive(Debug, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema))]
pub(super) struct FormerConnectionFields {
    /// Deprecated: use `policy`.
    #[serde(rename = "rule", skip_serializing_if = "Option::is_none")]
    pub(super) policy: Option<JsonPolicy>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema))]
pub(super) struct FormerStatusFields {
    /// Deprecated: use `learners`.
    #[serde(rename = "spares")]
    pub(super) learners: Vec<String>,
    /// Deprecated: use `activeKeys`.
    #[serde(rename = "connections")]
    pub(super) active_keys: u64,
}

#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema))]
pub(super) struct FormerPeerFields {
    /// Deprecated: use `lastError`.
    #[serde(rename = "trouble")]
    pub(super) last_error: Option<String>,
}
