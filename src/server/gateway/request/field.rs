//! The values of named fields of a request: in its query, or in a body that is JSON or a form.
//!
//! Promises: a field counts as absent only if all of the body that could have it was searched.

use std::fmt;
use std::io::Read as _;
use std::sync::Arc;

use axum::body::Bytes;
use axum::http::HeaderMap;
use memchr::memmem;
use serde::de::{Deserializer as _, IgnoredAny, MapAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;

use super::body::{BodyError, BufferBudget, MAX_READ_FAR, Reservation};
use crate::gateway::tokens::{form, is_compressed, media_type};
use crate::gateway::{GatewayError, coding};
use crate::spelling::without_mark;
use crate::wire::fields::BadField;

/// The longest body that is searched on a thread that serves, in bytes.
const MAX_SEARCHED_AT_ONCE: usize = 256 * 1024;

/// How much of a value counts, in bytes. Values with the same beginning share their scope.
const MAX_VALUE_BYTES: usize = 64 * 1024;

/// How many bytes are decompressed at a time.
const STEP: u64 = 64 * 1024;

/// The fields that name the scopes or the tenant of a request.
#[derive(Debug, Default)]
pub(in crate::gateway) struct Fields(Vec<Field>);

#[derive(Debug)]
struct Field {
    name: String,
    /// At most two different ones, which are enough to refuse the request.
    values: Vec<String>,
}

impl Fields {
    /// Finds the fields with these `names`. `start` is the body as far as it has arrived. In JSON,
    /// only the top level counts.
    ///
    /// # Errors
    /// If a field may be in a part of the body that cannot be read, or memory is short.
    pub(in crate::gateway) async fn read(
        names: Vec<String>,
        query: &str,
        headers: &HeaderMap,
        start: Bytes,
        is_whole: bool,
        budget: &Arc<BufferBudget>,
    ) -> Result<Self, GatewayError> {
        if names.is_empty() {
            return Ok(Self::default());
        }
        let unread = names.into_iter().map(|name| Field { name, values: Vec::new() });
        let mut fields = Self(unread.collect());
        fields.search_pairs(query.as_bytes());
        if start.len() <= MAX_SEARCHED_AT_ONCE && !is_compressed(headers) {
            return Ok(fields.with_content(headers, &start, is_whole)?);
        }
        let headers = headers.clone();
        let mut memory = Reservation::new(budget);
        let searching = tokio::task::spawn_blocking(move || {
            if !is_compressed(&headers) {
                return Ok(fields.with_content(&headers, &start, is_whole)?);
            }
            let (content, is_all) = decompress(&headers, &start, &mut memory)?;
            Ok(fields.with_content(&headers, &content, is_whole && is_all)?)
        });
        searching.await.unwrap_or(Err(GatewayError::Stopping))
    }

    /// The different values of a field.
    pub(super) fn values(&self, name: &str) -> &[String] {
        self.0.iter().find(|field| field.name == name).map_or(&[], |field| &field.values)
    }

    /// Adds the values in the `content` of a body, which is cut off unless it `is_whole`.
    fn with_content(
        mut self,
        headers: &HeaderMap,
        content: &[u8],
        is_whole: bool,
    ) -> Result<Self, BadField> {
        // A value that is cut off would name another scope.
        let until_last = |separator: &str| {
            let end = if is_whole {
                content.len()
            } else {
                memmem::rfind(content, separator.as_bytes()).unwrap_or(0)
            };
            content.split_at(end).0
        };
        let may_have_fields = if let Some(boundary) = form::boundary(headers) {
            form::read(until_last(&format!("\r\n--{boundary}")), boundary, |part| {
                if !part.is_file {
                    self.add(part.name, &String::from_utf8_lossy(part.content));
                }
            });
            true
        } else if without_mark(content).trim_ascii_start().starts_with(b"{") {
            let mut json = serde_json::Deserializer::from_slice(without_mark(until_last(",")));
            // The members before an error count.
            drop(json.deserialize_map(&mut self));
            true
        } else {
            self.search_pairs(without_mark(until_last("&")).trim_ascii());
            let kind = media_type(headers);
            matches!(&*kind, "" | "application/x-www-form-urlencoded")
                || (content.is_empty() && kind.ends_with("json"))
        };
        match self.0.iter().find(|field| field.values.is_empty()) {
            Some(field) if may_have_fields && !is_whole => {
                let rule = format!(
                    "names a scope or a tenant, but is not in the {} bytes of the body that could \
                     be read: send it first or in the query, and compress only with gzip, deflate, \
                     br or zstd",
                    content.len()
                );
                Err(BadField::new(&field.name, rule))
            }
            Some(_) | None => Ok(self),
        }
    }

    fn search_pairs(&mut self, encoded: &[u8]) {
        for (name, value) in form_urlencoded::parse(encoded) {
            self.add(&name, &value);
        }
    }

    fn add(&mut self, name: &str, value: &str) {
        let Some(field) = self.0.iter_mut().find(|field| field.name == name) else { return };
        let (value, _) = value.split_at(value.floor_char_boundary(MAX_VALUE_BYTES));
        if field.values.len() < 2 && field.values.iter().all(|known| known != value) {
            field.values.push(value.to_owned());
        }
    }
}

/// Returns the content of a compressed body as far as it can be read, and whether that is all.
fn decompress(
    headers: &HeaderMap,
    body: &[u8],
    memory: &mut Reservation,
) -> Result<(Vec<u8>, bool), BodyError> {
    let mut content = Vec::new();
    let Some(mut decoder) = coding::decoder(headers, body) else { return Ok((content, false)) };
    while memory.bytes() <= MAX_READ_FAR {
        memory.grow(STEP)?;
        match decoder.by_ref().take(STEP).read_to_end(&mut content) {
            Ok(0) => return Ok((content, true)),
            Ok(_) => {}
            Err(_) => break,
        }
    }
    Ok((content, false))
}

/// Reads the texts and numbers of an object, which may repeat a name.
impl<'de> Visitor<'de> for &mut Fields {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(name) = map.next_key::<String>()? {
            if self.0.iter().all(|field| field.name != name) {
                map.next_value::<IgnoredAny>()?;
                continue;
            }
            // A parsed array or object could take many times the memory of its text.
            let text = map.next_value::<&RawValue>()?.get();
            if text.starts_with(['[', '{']) {
                continue;
            }
            match serde_json::from_str(text) {
                Ok(Value::String(text)) => self.add(&name, &text),
                Ok(Value::Number(number)) => self.add(&name, &number.to_string()),
                Ok(_) | Err(_) => {}
            }
        }
        Ok(())
    }
}
