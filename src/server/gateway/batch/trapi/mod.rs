//! Queries of the Translator Reasoner API (TRAPI), versions 1.3 to 1.5.
//!
//! Queries that ask the same question about different nodes become one query about all of them.
//! Source: <https://github.com/NCATSTranslator/ReasonerAPI>.

mod answer;
mod bindings;
mod independence;
mod knowledge;
mod query;
mod remarks;
mod table;

use std::time::SystemTime;

use axum::body::Bytes;
use serde::Serialize;

use self::answer::{share, split};
use self::query::{Query, merge};
use super::batcher::{BadBody, Batcher, CallFailure, Shape};
use super::habits::Habits;
use super::object::Object;
use super::parts::Parts;

/// Merges TRAPI queries.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Trapi {
    /// A failed call is an HTTP error, unless this is false. Then it is an answer without results
    /// that says why.
    pub strict_errors: Option<bool>,
    /// Whether the provider also answers for subclasses or synonyms of an id. It binds such a node
    /// to one id of the query only, so the callers of related ids would lose results. `None` if its
    /// answers have to show it.
    pub expands_ids: Option<bool>,
}

/// An entry of the field `logs`.
#[derive(Debug, Serialize)]
struct LogEntry {
    timestamp: String,
    level: &'static str,
    code: &'static str,
    message: String,
}

impl LogEntry {
    #[expect(clippy::disallowed_methods, reason = "the time is for humans, and decides nothing")]
    fn new(level: &'static str, code: &'static str, message: String) -> Self {
        Self { timestamp: timestamp(SystemTime::now()), level, code, message }
    }
}

/// Formats a time by RFC 3339.
fn timestamp(time: SystemTime) -> String {
    format!("{:.0}", jiff::Timestamp::try_from(time).unwrap_or_default())
}

impl Batcher for Trapi {
    fn shape(&self, request: &[u8]) -> Result<Shape, BadBody> {
        let query = Query::parse(request)?;
        let group = query.group()?;
        let ids = query.pinned().map(|(_, ids)| ids.len()).sum();
        let is_mergeable = ids > 0 && query.is_independent() && self.expands_ids != Some(true);
        Ok(Shape { group: is_mergeable.then_some(group), ids })
    }

    fn merge(&self, requests: &[Bytes]) -> Result<Bytes, BadBody> {
        merge(requests)
    }

    fn share(&self, parts: &mut Parts, habits: &mut Habits) -> Result<(), BadBody> {
        share(self, parts, habits)
    }

    fn split(&self, parts: &mut Parts, habits: &mut Habits) -> Result<(), BadBody> {
        split(self, parts, habits)
    }

    fn has_habits_by_group(&self) -> bool {
        false
    }

    fn failure(&self, request: &[u8], cause: &CallFailure) -> Option<Vec<u8>> {
        #[derive(Serialize)]
        struct Message<'a> {
            #[serde(flatten)]
            own: &'a Object<'a>,
            results: [(); 0],
        }
        #[derive(Serialize)]
        struct Answer<'a> {
            message: Message<'a>,
            logs: [LogEntry; 1],
        }
        if self.strict_errors != Some(false) {
            return None;
        }
        let request: Object<'_> = serde_json::from_slice(request).ok()?;
        let mut own: Object<'_> = super::object::parse(request.get("message")?).ok()?;
        own.remove("results");
        let log = LogEntry::new("ERROR", cause.code(), cause.to_string());
        let message = Message { own: &own, results: [] };
        serde_json::to_vec(&Answer { message, logs: [log] }).ok()
    }

    fn passes_errors_on(&self) -> bool {
        false
    }
}

#[cfg(test)]
pub(super) mod tests;
