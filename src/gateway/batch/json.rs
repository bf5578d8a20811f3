//! The merging of requests as a JSON object: a part of the definition of an upstream.

use serde::{Deserialize, Serialize};

use super::definition::Batching;
use crate::wire::fields::{BadField, to_duration};
use crate::wire::json::value::{
    in_seconds, optional, optional_positive, optional_seconds, parse_seconds,
};
use crate::wire::throttle::MAX_WAIT as LONGEST_SPAN;
use crate::wire::v1;

/// How the requests of an upstream are merged.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct JsonBatching {
    format: String,
    path: String,
    #[serde(
        default,
        deserialize_with = "optional_positive",
        skip_serializing_if = "Option::is_none"
    )]
    max_size: Option<u32>,
    #[serde(
        default,
        deserialize_with = "optional_positive",
        skip_serializing_if = "Option::is_none"
    )]
    max_ids: Option<u32>,
    #[serde(
        default,
        deserialize_with = "optional_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    delay_seconds: Option<f64>,
    #[serde(
        default,
        deserialize_with = "optional_positive",
        skip_serializing_if = "Option::is_none"
    )]
    max_calls: Option<u32>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    strict_errors: bool,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    expands_ids: Option<bool>,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    ids: Option<String>,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    items: Option<String>,
    #[serde(default, deserialize_with = "optional", skip_serializing_if = "Option::is_none")]
    id: Option<String>,
}

impl JsonBatching {
    /// # Errors
    /// If a span is too long for a message.
    pub(in crate::gateway) fn into_message(self) -> Result<v1::Batching, BadField> {
        let delay =
            self.delay_seconds.map(|delay| parse_seconds("delaySeconds", delay, LONGEST_SPAN));
        Ok(v1::Batching {
            format: self.format,
            path: self.path,
            max_size: self.max_size,
            max_ids: self.max_ids,
            expands_ids: self.expands_ids,
            delay: delay.transpose()?.map(to_duration),
            max_calls: self.max_calls,
            strict_errors: self.strict_errors,
            ids: self.ids,
            items: self.items,
            id: self.id,
        })
    }
}

impl From<&Batching> for JsonBatching {
    fn from(batching: &Batching) -> Self {
        let message = batching.to_message();
        Self {
            format: message.format,
            path: message.path,
            max_size: message.max_size,
            max_ids: message.max_ids,
            expands_ids: message.expands_ids,
            delay_seconds: message.delay.map(in_seconds),
            max_calls: message.max_calls,
            strict_errors: message.strict_errors,
            ids: message.ids,
            items: message.items,
            id: message.id,
        }
    }
}
