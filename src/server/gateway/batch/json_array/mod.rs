//! Requests with an array of ids, answered by an array of items that carry them. Many bulk
//! endpoints work like this.
//!
//! JSON pointers (RFC 6901) say where the arrays and the ids are.

mod envelope;
mod pointer;
mod wanted;

use std::borrow::Cow;
use std::cell::LazyCell;
use std::collections::HashSet;

use axum::body::Bytes;
use serde_json::value::{RawValue, to_raw_value};

use self::envelope::{Envelope, EnvelopeReader};
pub(crate) use self::pointer::Pointer;
use self::pointer::Replaced;
use self::wanted::Wanted;
use super::batcher::{BadBody, Batcher, CallFailure, Shape};
use super::habits::Habits;
use super::mentions::Readers;
use super::object::{Digest, Text, is_nothing, parse};
use super::parts::{Parts, Writer};

/// A longer answer is not searched to see whether it has no items.
const MAX_EMPTY_BYTES: usize = 4096;

/// Merges requests that ask for the items with some ids.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JsonArray {
    /// Where a request has its array of ids, such as `/ids`.
    pub ids: Pointer,
    /// Where an answer has its array of items. The default is the whole answer.
    pub items: Pointer,
    /// Where an item has its id.
    pub id: Pointer,
}

fn whole(body: &[u8]) -> Result<&RawValue, BadBody> {
    Ok(serde_json::from_slice(body)?)
}

/// An id as a platform that is strict about it sees it, except that `7` and `"7"` are the same.
fn id_text(id: &RawValue) -> Result<Cow<'_, str>, BadBody> {
    Ok(if id.get().starts_with('"') { parse::<Text<'_>>(id)?.0 } else { id.get().into() })
}

impl JsonArray {
    /// The ids of a request, in their order.
    fn ids<'a>(&self, request: &'a [u8]) -> Result<Vec<&'a RawValue>, BadBody> {
        let ids = self.ids.find(whole(request)?)?;
        let not_an_array = |_| BadBody(format!("has no array at {}", self.ids));
        parse(ids).map_err(not_an_array)
    }

    fn wanted<'a>(&self, requests: &'a [Bytes]) -> Result<Wanted<'a>, BadBody> {
        let mut wanted = Wanted::default();
        for (number, request) in requests.iter().enumerate() {
            let mut own = Vec::new();
            for id in self.ids(request)? {
                let next = wanted.positions.len();
                let position = *wanted.positions.entry(id_text(id)?).or_insert(next);
                wanted.callers.resize_with(wanted.positions.len(), Vec::new);
                if let Some(callers) = wanted.callers.get_mut(position) {
                    callers.push(number);
                }
                own.push(position);
            }
            wanted.requests.push(own);
        }
        Ok(wanted)
    }

    /// The position of the id of an item. `None` if it fits no caller.
    fn position(&self, item: &RawValue, wanted: &Wanted<'_>) -> Option<usize> {
        wanted.positions.get(&id_text(self.id.find(item).ok()?).ok()?).copied()
    }

    /// Writes the answer with only these items.
    fn write_part(
        &self,
        to: &mut Writer<'_>,
        answer: &RawValue,
        envelope: &Envelope,
        items: &[&RawValue],
    ) -> Result<(), BadBody> {
        let mut counted: Option<Box<RawValue>> = None;
        for path in &envelope.counts {
            let value = counted.as_deref().unwrap_or(answer);
            counted = Some(to_raw_value(&Replaced { value, path, new: &items.len() })?);
        }
        let value = counted.as_deref().unwrap_or(answer);
        to.json(&Replaced { value, path: &self.items.0, new: &items })
    }
}

impl Batcher for JsonArray {
    fn shape(&self, request: &[u8]) -> Result<Shape, BadBody> {
        let ids = self.ids(request)?;
        let mut distinct = HashSet::new();
        let mut are_texts = HashSet::new();
        for (index, id) in ids.iter().enumerate() {
            let invalid =
                |error| BadBody(format!("has an invalid id at {}/{index}: {error}", self.ids));
            parse::<Digest>(id).map_err(invalid)?;
            distinct.insert(id_text(id)?);
            are_texts.insert(id.get().starts_with('"'));
        }
        // No ids may stand for all. An id may be answered as often as it is named, and a platform
        // may tell `7` from `"7"`.
        let is_plain = distinct.len() == ids.len() && are_texts.len() == 1;
        let kind = are_texts.contains(&true);
        let without_ids = Replaced { value: whole(request)?, path: &self.ids.0, new: &kind };
        let group = serde_json::from_slice(&serde_json::to_vec(&without_ids)?)?;
        Ok(Shape { group: is_plain.then_some(group), ids: ids.len() })
    }

    fn merge(&self, requests: &[Bytes]) -> Result<Bytes, BadBody> {
        let first = match requests {
            [] => return Err(self.ids.missing()),
            [only] => return Ok(only.clone()),
            [first, ..] => first,
        };
        let mut merged = Vec::new();
        let mut known = HashSet::new();
        for request in requests {
            for id in self.ids(request)? {
                if known.insert(id_text(id)?) {
                    merged.push(id);
                }
            }
        }
        let merged = Replaced { value: whole(first)?, path: &self.ids.0, new: &merged };
        Ok(serde_json::to_vec(&merged)?.into())
    }

    fn share(&self, parts: &mut Parts, habits: &mut Habits) -> Result<(), BadBody> {
        let answer = parts.answer();
        let requests = parts.requests();
        // Requests that differ share only an error, which may repeat their ids.
        if requests.iter().any(|request| Some(request) != requests.first()) {
            let ids = self.wanted(&requests)?.ids();
            let readers = ids.readers(&String::from_utf8_lossy(&answer));
            if !(0..requests.len()).all(|request| readers.include(request)) {
                return Ok(());
            }
        }
        let reader = EnvelopeReader { items_at: &self.items.0, item_count: 0, is_id: &|_| false };
        let is_empty = |answer: &RawValue| {
            self.items.find(answer).is_ok_and(is_nothing) && reader.read(answer).is_some()
        };
        habits.answers_without_items |=
            answer.len() <= MAX_EMPTY_BYTES && whole(&answer).is_ok_and(is_empty);
        parts.add_whole();
        Ok(())
    }

    fn split(&self, parts: &mut Parts, habits: &mut Habits) -> Result<(), BadBody> {
        let requests = parts.requests();
        let answer = parts.answer();
        let wanted = self.wanted(&requests)?;
        let read = whole(&answer)
            .and_then(|answer| Ok((answer, parse::<Vec<&RawValue>>(self.items.find(answer)?)?)));
        // A single request gets any answer as it is.
        let Ok((answer, items)) = read else { return Ok(()) };
        let found = items.iter().map(|item| self.position(item, &wanted));
        let Some(found) = found.collect::<Option<Vec<usize>>>() else { return Ok(()) };
        let are_answered = wanted.are_answered(&found, habits);
        let ids = LazyCell::new(|| wanted.ids());
        let is_id = |text: &str| {
            wanted.positions.contains_key(text) || matches!(ids.readers(text), Readers::Only(_))
        };
        let reader =
            EnvelopeReader { items_at: &self.items.0, item_count: items.len(), is_id: &is_id };
        let Some(envelope) = reader.read(answer) else { return Ok(()) };
        // Without its items, so that each count copies little.
        let emptied = Replaced { value: answer, path: &self.items.0, new: &() };
        let emptied = to_raw_value(&emptied)?;
        let answer = if envelope.counts.is_empty() { answer } else { &*emptied };
        let mut own: Vec<Vec<&RawValue>> = vec![Vec::new(); requests.len()];
        for (item, position) in items.iter().zip(&found) {
            for caller in wanted.callers.get(*position).into_iter().flatten() {
                if let Some(items) = own.get_mut(*caller) {
                    items.push(item);
                }
            }
        }
        let answered = own.iter().enumerate().zip(are_answered).filter(|(_, is)| *is);
        for ((number, items), _) in answered {
            parts.add(number, |to| self.write_part(to, answer, &envelope, items))?;
        }
        Ok(())
    }

    fn has_habits_by_group(&self) -> bool {
        // Another field of the request may set the size of a page.
        true
    }

    fn failure(&self, _: &[u8], _: &CallFailure) -> Option<Vec<u8>> {
        None
    }

    fn passes_errors_on(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests;
