//! How the requests of an upstream are merged: a part of its definition.

use std::time::Duration;

use super::batcher::Batcher;
use super::json_array::{JsonArray, Pointer};
use super::trapi::Trapi;
use crate::gateway::upstream::field::{checked_span, complete};
use crate::gateway::upstream::fields::{DEFAULT_ID, DEFAULT_IDS, DEFAULT_MAX_IDS, MAX_PATH_BYTES};
use crate::gateway::without_keys;
use crate::spelling::Redacted;
use crate::wire::fields::{BadField, to_duration};
use crate::wire::v1;

/// How the requests of an upstream are merged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Batching {
    pub format: Format,
    /// The path of the requests that are merged, with a slash in front.
    pub path: String,
    /// The most requests that are merged into one.
    pub max_size: u32,
    /// The most ids of a merged request. A request with more is sent alone.
    pub max_ids: u32,
    /// How long the first request waits for others while the upstream is idle.
    pub delay: Duration,
    /// How many calls this node makes at the same time.
    pub max_calls: u32,
}

/// What the merged requests look like.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Format {
    /// Requests are not merged.
    None,
    Trapi(Trapi),
    JsonArray(JsonArray),
}

impl Format {
    /// The names of all formats in settings, requests and output.
    pub(crate) const NAMES: [&str; 3] = ["trapi", "json-array", "none"];

    /// The name in settings, requests and output.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Trapi(_) => "trapi",
            Self::JsonArray(_) => "json-array",
        }
    }

    /// What an operator has to know about a definition. `None` if merging is safe.
    pub const fn warning(&self) -> Option<&'static str> {
        match self {
            Self::Trapi(Trapi { expands_ids: None, .. }) => Some(
                "if this provider also answers for subclasses or synonyms of an id, merged callers \
                 can lose results until an answer shows it: set expands_ids to true if it does, and \
                 to false if it does not",
            ),
            Self::None | Self::Trapi(_) | Self::JsonArray(_) => None,
        }
    }

    /// Merges and splits. `None` if requests are not merged.
    pub(super) fn batcher(&self) -> Option<&dyn Batcher> {
        match self {
            Self::None => None,
            Self::Trapi(trapi) => Some(trapi),
            Self::JsonArray(json_array) => Some(json_array),
        }
    }
}

impl Batching {
    /// Whether requests to this path are merged.
    pub(in crate::gateway) fn merges(&self, path: &str) -> bool {
        self.format != Format::None && self.path == path
    }

    /// # Errors
    /// Names the first invalid field.
    pub(in crate::gateway) fn parse(mut message: v1::Batching) -> Result<Self, BadField> {
        complete(&mut message)?;
        let format = match message.format.as_str() {
            "none" => Format::None,
            "trapi" => Format::Trapi(Trapi {
                strict_errors: message.strict_errors,
                expands_ids: message.expands_ids,
            }),
            "json-array" => Format::JsonArray(JsonArray {
                ids: pointer("ids", message.ids.as_deref().unwrap_or(DEFAULT_IDS))?,
                items: pointer("items", message.items.as_deref().unwrap_or_default())?,
                id: pointer("id", message.id.as_deref().unwrap_or(DEFAULT_ID))?,
            }),
            other => {
                let shown = Redacted::new(other);
                let rule = format!("is {shown:?}: must be trapi, json-array or none");
                return Err(BadField::new("format", rule));
            }
        };
        let path = std::mem::take(&mut message.path);
        if !path.starts_with('/') || path.len() > MAX_PATH_BYTES || path.contains(['?', '#', ' ']) {
            let shown = Redacted::new(&without_keys(&path));
            let rule = format!("is {shown:?}: must be a path such as /query, without a query");
            return Err(BadField::new("path", rule));
        }
        let max_size = message.max_size();
        let max_ids = message.max_ids();
        let delay = checked_span(message.delay);
        let max_calls = message.max_calls();
        Ok(Self { format, path, max_size, max_ids, delay, max_calls })
    }

    /// Converts the definition. All fields are set that its format has.
    pub(in crate::gateway) fn to_message(&self) -> v1::Batching {
        let mut trapi = Default::default();
        let mut ids = Default::default();
        let mut items = Default::default();
        let mut id = Default::default();
        match &self.format {
            Format::None => {}
            Format::Trapi(own) => trapi = *own,
            Format::JsonArray(array) => {
                ids = Some(array.ids.to_string());
                items = Some(array.items.to_string());
                id = Some(array.id.to_string());
            }
        }
        let Trapi { strict_errors, expands_ids } = trapi;
        v1::Batching {
            format: self.format.name().to_owned(),
            path: self.path.clone(),
            max_size: Some(self.max_size),
            delay: Some(to_duration(self.delay)),
            max_calls: Some(self.max_calls),
            // Not the default, so that a stored definition keeps its bytes and its fingerprint.
            max_ids: Some(self.max_ids).filter(|max| *max != DEFAULT_MAX_IDS),
            strict_errors,
            expands_ids,
            ids,
            items,
            id,
        }
    }
}

fn pointer(field: &str, text: &str) -> Result<Pointer, BadField> {
    Pointer::parse(text).filter(|_| text.len() <= MAX_PATH_BYTES).ok_or_else(|| {
        let shown = Redacted::new(text);
        BadField::new(field, format!("is {shown:?}: must be a JSON pointer such as /data/ids"))
    })
}
