//! The former names of fields in the answers of the HTTP API. Each type is flattened into its
//! answer, and repeats values that the answer has under their current names.
//!
//! `openapi.json` marks all of them as deprecated.

use serde::Serialize;

use super::JsonPolicy;

#[derive(Debug, Serialize)]
pub(super) struct FormerGrantFields {
    #[serde(rename = "release")]
    pub(super) grant_number: u64,
    #[serde(rename = "tenure")]
    pub(super) owner_generation: String,
}

#[derive(Debug, Serialize)]
pub(crate) struct FormerReconciledFields<T> {
    #[serde(rename = "owed")]
    pub(crate) overage: T,
}

#[derive(Debug, Default, Serialize)]
pub(super) struct FormerConnectionFields {
    #[serde(rename = "rule", skip_serializing_if = "Option::is_none")]
    pub(super) policy: Option<JsonPolicy>,
}

#[derive(Debug, Serialize)]
pub(super) struct FormerStatusFields {
    #[serde(rename = "spares")]
    pub(super) learners: Vec<String>,
    #[serde(rename = "connections")]
    pub(super) active_keys: u64,
}

#[derive(Debug, Serialize)]
pub(super) struct FormerPeerFields {
    #[serde(rename = "trouble")]
    pub(super) last_error: Option<String>,
}
