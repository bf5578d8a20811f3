//! An upstream for unit tests.

use std::time::Duration;

use super::Upstream;
use super::definition::declared_limits;
use crate::engine::ledger::{CredentialKey, UpstreamName};
use crate::engine::rate::Niceness;

/// An upstream without limits, with the default of each field.
pub(in crate::gateway) fn upstream(url: &str) -> Upstream {
    Upstream {
        url: url.to_owned(),
        rate_limits: Vec::new(),
        limits: declared_limits(&UpstreamName::new("example").unwrap(), &[]).unwrap(),
        platform: "example".to_owned(),
        limit_by: Vec::new(),
        model_groups: Vec::new(),
        tokens: None,
        output_estimate: 1000,
        niceness: Niceness::new(3),
        min_niceness: Niceness::URGENT,
        max_wait: Duration::from_secs(180),
        first_byte_timeout: Duration::from_secs(600),
        idle_timeout: Duration::from_secs(300),
        max_body_bytes: 512 << 20,
        early_events: false,
        no_caller_queues: false,
        batching: None,
        credential_key: CredentialKey::new([7; 32]),
    }
}
