//! How the requests of an upstream are merged: as flags and as a table of the settings file.

use std::time::Duration;

use serde::Deserialize;

use super::fields::optional_span;
use crate::gateway::Format;
use crate::spelling::{duration as span, switch};
use crate::wire::fields::to_duration;
use crate::wire::v1;

/// The fields that are set. In the file, they are a table.
#[derive(Debug, Clone, Default, PartialEq, clap::Args, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct BatchingFields {
    /// Merge waiting requests of this format into one [default: do not merge]
    #[arg(id = "batching", long = "batching", value_name = "FORMAT", value_parser = Format::NAMES)]
    format: Option<String>,
    /// Path of the requests that are merged, such as /query
    #[arg(id = "batching-path", long = "batching-path", value_name = "PATH")]
    path: Option<String>,
    /// Largest number of merged requests [default: 100]
    #[arg(id = "batching-max-size", long = "batching-max-size", value_name = "NUMBER")]
    max_size: Option<u32>,
    /// Largest number of ids in a merged request [default: 1000]
    #[arg(id = "batching-max-ids", long = "batching-max-ids", value_name = "NUMBER")]
    max_ids: Option<u32>,
    /// How long the first request waits for others while the upstream is idle [default: 10ms]
    #[arg(
        id = "batching-delay",
        long = "batching-delay",
        value_name = "SPAN",
        value_parser = span
    )]
    #[serde(deserialize_with = "optional_span", alias = "delay_seconds")]
    delay: Option<Duration>,
    /// Calls that each node makes at the same time [default: 1]
    #[arg(id = "batching-max-calls", long = "batching-max-calls", value_name = "NUMBER")]
    max_calls: Option<u32>,
    /// For trapi: answer failed calls with an HTTP error, not with an answer without results
    #[arg(id = "batching-strict-errors", long = "batching-strict-errors")]
    strict_errors: bool,
    /// For trapi: whether the provider also answers for subclasses or synonyms of an id; then only
    /// equal queries share a call [default: as soon as an answer shows it]
    #[arg(
        id = "batching-expands-ids",
        long = "batching-expands-ids",
        value_name = "true|false",
        num_args = 0..=1,
        default_missing_value = "true",
        value_parser = |text: &str| switch(text).ok_or("it must be true or false")
    )]
    expands_ids: Option<bool>,
    /// For json-array: JSON pointer to the ids in a request [default: /ids]
    #[arg(id = "batching-ids", long = "batching-ids", value_name = "POINTER")]
    ids: Option<String>,
    /// For json-array: JSON pointer to the items in an answer [default: the whole answer]
    #[arg(id = "batching-items", long = "batching-items", value_name = "POINTER")]
    items: Option<String>,
    /// For json-array: JSON pointer to the id in an item [default: /id]
    #[arg(id = "batching-id", long = "batching-id", value_name = "POINTER")]
    id: Option<String>,
}

impl BatchingFields {
    /// The fields of `self`, and those of `others` if `self` has none.
    pub(super) fn or(self, others: Self) -> Self {
        if self == Self::default() { others } else { self }
    }

    /// The part of the message that defines an upstream. `None` if no field is set.
    pub(super) fn into_message(self) -> Option<v1::Batching> {
        (self != Self::default()).then(|| v1::Batching {
            format: self.format.unwrap_or_default(),
            path: self.path.unwrap_or_default(),
            max_size: self.max_size,
            max_ids: self.max_ids,
            expands_ids: self.expands_ids,
            delay: self.delay.map(to_duration),
            max_calls: self.max_calls,
            strict_errors: self.strict_errors,
            ids: self.ids,
            items: self.items,
            id: self.id,
        })
    }
}
