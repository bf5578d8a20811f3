//! The values of a named field of a request: in its query, or in a body that is JSON or a form.

use std::fmt;

use serde::de::{Deserializer as _, IgnoredAny, MapAccess, Visitor};
use serde_json::Value;

use crate::spelling::without_mark;

/// The longest body that is searched, in bytes. It is read on a thread that serves.
const MAX_BODY_BYTES: usize = 256 * 1024;

/// Returns all values of the field `name`. In JSON, only the top level counts.
pub(super) fn values(name: &str, query: &str, body: &[u8]) -> Vec<String> {
    let in_form = |form: &[u8]| -> Vec<String> {
        let pairs = form_urlencoded::parse(form).filter(|(other, _)| other == name);
        pairs.map(|(_, value)| value.into_owned()).collect()
    };
    let mut values = in_form(query.as_bytes());
    let body = without_mark(body).trim_ascii();
    values.extend(match body.first() {
        _ if body.len() > MAX_BODY_BYTES => Vec::new(),
        Some(b'{') => {
            let mut json = serde_json::Deserializer::from_slice(body);
            json.deserialize_map(Members(name)).unwrap_or_default()
        }
        Some(_) | None => in_form(body),
    });
    values
}

/// Reads the texts and numbers that an object has under a name, which it may repeat.
struct Members<'a>(&'a str);

impl<'de> Visitor<'de> for Members<'_> {
    type Value = Vec<String>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Vec<String>, A::Error> {
        let mut values = Vec::new();
        while let Some(name) = map.next_key::<String>()? {
            if name != self.0 {
                map.next_value::<IgnoredAny>()?;
                continue;
            }
            match map.next_value()? {
                Value::String(text) => values.push(text),
                Value::Number(number) => values.push(number.to_string()),
                Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => {}
            }
        }
        Ok(values)
    }
}
