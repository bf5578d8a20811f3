//! The body of `/register/{name}`, converted to the definition of an upstream.

use std::time::Duration;

use serde::Deserialize;

use super::span::Span;
use crate::engine::model::algorithm::Algorithm;
use crate::engine::model::rate::RateLimit;
use crate::wire::fields::{BadField, to_duration, to_limits};
use crate::wire::json::value::WholeNumber;
use crate::wire::v1;

/// The platform in the connection keys of all upstreams of the proxy.
const PLATFORM: &str = "proxy";

/// The longest request that is accepted.
const MAX_BODY_BYTES: u64 = 16 << 20;

/// How long a call to the upstream may take, unless the registration says otherwise.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// The shortest window of a limit.
const MIN_WINDOW: Duration = Duration::from_millis(1);

/// An upstream as clients register it. `null` stands for the default of each optional field.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(in crate::api::http) struct Registration {
    /// The address to which queries go.
    url: String,
    /// How many calls the upstream allows per duration. 0 stands for no limit.
    request_qty: WholeNumber,
    pub(super) request_duration: Span,
    /// How many calls may follow each other at once. By default, they have equal distances.
    burst: Option<WholeNumber>,
    max_batch_size: Option<WholeNumber>,
    max_batch_ids: Option<WholeNumber>,
    batch_delay: Option<Span>,
    timeout: Option<Span>,
    batcher: Option<String>,
    strict_errors: Option<bool>,
    expands_ids: Option<bool>,
}

/// The name that a field of the upstream's definition has here.
pub(super) fn field_name(field: String) -> String {
    match field.as_str() {
        "batching.format" => "batcher",
        "batching.max_size" => "max_batch_size",
        "batching.max_ids" => "max_batch_ids",
        "batching.delay" => "batch_delay",
        "batching.path" => "url",
        "first_byte" => "timeout",
        _ => return field,
    }
    .to_owned()
}

impl Registration {
    /// # Errors
    /// Names the first invalid field.
    pub(super) fn into_upstream(self, name: String) -> Result<v1::Upstream, BadField> {
        let rate_limits = self.rate_limits()?;
        let url = self.url.trim_end_matches('/');
        let authority = url.find("://").map_or(0, |scheme| scheme + 3);
        let path = url.get(authority..).and_then(|rest| rest.rfind('/'));
        let Some((base, last)) = path.and_then(|slash| url.split_at_checked(authority + slash))
        else {
            // The URL is not repeated, because it may contain a password.
            return Err(BadField::new("url", "has no path: it must have one, such as /query"));
        };
        let batching = v1::Batching {
            format: self.batcher.unwrap_or_else(|| "trapi".to_owned()),
            path: last.to_owned(),
            max_size: self.max_batch_size.map(|WholeNumber(size)| size),
            max_ids: self.max_batch_ids.map(|WholeNumber(ids)| ids),
            expands_ids: self.expands_ids,
            delay: self.batch_delay.map(|Span(delay)| to_duration(delay)),
            strict_errors: self.strict_errors,
            ..v1::Batching::default()
        };
        let timeout = self.timeout.map_or(CALL_TIMEOUT, |Span(timeout)| timeout);
        Ok(v1::Upstream {
            name,
            url: base.to_owned(),
            rate_limits: to_limits(&rate_limits),
            platform: Some(PLATFORM.to_owned()),
            niceness: Some(0),
            first_byte: Some(to_duration(timeout)),
            max_body_bytes: Some(MAX_BODY_BYTES),
            batching: Some(batching),
            ..v1::Upstream::default()
        })
    }

    fn rate_limits(&self) -> Result<Vec<RateLimit>, BadField> {
        let WholeNumber(quantity) = self.request_qty;
        if quantity == 0 {
            return Ok(Vec::new());
        }
        let Span(duration) = self.request_duration;
        // Rounded up, so that the pace is never faster than the upstream allows.
        let distance = duration.as_nanos().div_ceil(u128::from(quantity));
        let distance = u64::try_from(distance).map_or(Duration::MAX, Duration::from_nanos);
        let limit = match self.burst {
            Some(WholeNumber(burst @ 2..)) => RateLimit::new(burst, distance.saturating_mul(burst))
                .map(|limit| limit.with_algorithm(Algorithm::TokenBucket))
                .map_err(|bad| BadField::new("burst", bad))?,
            _ if distance >= MIN_WINDOW => {
                RateLimit::new(1, distance).map_err(|bad| BadField::new("request_duration", bad))?
            }
            _ => {
                let count = MIN_WINDOW.as_nanos() / distance.as_nanos().max(1);
                let count = u32::try_from(count).unwrap_or(u32::MAX);
                RateLimit::new(count, MIN_WINDOW)
                    .map_err(|bad| BadField::new("request_qty", bad))?
            }
        };
        Ok(vec![limit])
    }
}
