//! What an answer has besides its results and graphs: `logs`, `description` and unknown fields.
//!
//! They describe the merged call. Promises: no caller gets one that mentions an id which only other
//! callers have asked about.

use serde_json::value::RawValue;

use super::super::mentions::{Ids, Readers};
use super::super::object::{Object, Text, parse};

/// The further members of an object.
#[derive(Debug)]
pub(super) struct Fields<'a>(Vec<(Text<'a>, &'a RawValue, [Readers; 2])>);

impl<'a> Fields<'a> {
    pub(super) fn new(members: Object<'a>, ids: &Ids) -> Self {
        let field = |(name, value): (Text<'a>, &'a RawValue)| {
            let readers = [ids.readers(&name.0), ids.readers(value.get())];
            (name, value, readers)
        };
        Self(members.into_iter().map(field).collect())
    }

    /// Those that the query with this number gets.
    pub(super) fn of(&self, query: usize) -> Object<'a> {
        let own = self.0.iter().filter(|(.., readers)| readers.iter().all(|of| of.include(query)));
        own.map(|(name, value, _)| (name.clone(), *value)).collect()
    }
}

/// The entries of `logs`.
#[derive(Debug)]
pub(super) struct Logs<'a>(Vec<(&'a RawValue, Readers)>);

impl<'a> Logs<'a> {
    pub(super) fn new(logs: &'a RawValue, ids: &Ids) -> Self {
        let entries: Vec<&RawValue> = parse(logs).unwrap_or_else(|_| vec![logs]);
        Self(entries.into_iter().map(|entry| (entry, ids.readers(entry.get()))).collect())
    }

    /// Those that the query with this number gets.
    pub(super) fn of(&self, query: usize) -> Vec<&'a RawValue> {
        let own = self.0.iter().filter(|(_, readers)| readers.include(query));
        own.map(|(entry, _)| *entry).collect()
    }
}
