//! What refuses a request, in the details of its gRPC status. Each limit is a message
//! `turnstile.v1.RateLimit`, and scopes are in the metadata of `ErrorInfo`.

use prost::Message as _;
use prost_types::Any;
use tonic::Status;

use super::fields::parse_limit;
use super::limit::to_shown_limit;
use super::v1;
use crate::engine::model::rate::RateLimit;

const TYPE_URL: &str = "type.googleapis.com/turnstile.v1.RateLimit";

/// The key of the scope that has caused an error.
pub const SCOPE_KEY: &str = "scope";

/// Adds limits to the details of a status.
pub fn with_limits(status: &Status, limits: &[RateLimit]) -> Status {
    let mut details = decode(status);
    details.details.extend(limits.iter().map(|limit| Any {
        type_url: TYPE_URL.to_owned(),
        value: to_shown_limit(limit).encode_to_vec(),
    }));
    Status::with_details(status.code(), status.message(), details.encode_to_vec().into())
}

/// Returns the limits in the details of a status. Other details, and invalid ones, are skipped.
pub(crate) fn limits_of(status: &Status) -> Vec<RateLimit> {
    let details = decode(status).details.into_iter();
    let limits = details.filter(|detail| detail.type_url == TYPE_URL).filter_map(|detail| {
        let limit = v1::RateLimit::decode(detail.value.as_slice()).ok()?;
        parse_limit(&limit).ok()
    });
    limits.collect()
}

fn decode(status: &Status) -> tonic_types::Status {
    tonic_types::Status::decode(status.details()).unwrap_or_default()
}
