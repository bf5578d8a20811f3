//! Extras: parameters and fields that a route does not read, such as the `reason` of a pause.
//!
//! Programs may send them in three places: the query of a route that reads only a body, the body
//! of a pause, resume or reset, and the body of `GET` or `DELETE`.
//!
//! Promises: an extra is refused if its name suggests an effect, unless it repeats what the request
//! states in the right place. Any other extra is ignored, and its name is logged once.

use std::collections::BTreeSet;

use axum::http::Uri;
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use serde::de::{self, DeserializeOwned, Visitor};
use serde_json::{Map, Value};

use crate::events;
use crate::spelling::Redacted;
use crate::wire::fields::BadField;

/// Parameters or fields, by their names.
pub(super) type Fields = Map<String, Value>;

/// Names that suggest an effect at every route: on what a call concerns, how long or how urgent it
/// is, or whether it is carried out.
const EFFECTS: &str = "platform connection scope limit priority wait timeout dryRun \
                       seconds secs ms millis milliseconds minutes hours days \
                       duration for until ttl expires expiresAt expiresIn retryAfter";

/// Names that are at least this similar differ by a typo: one letter in five.
const MIN_SIMILARITY: f64 = 0.8;

/// No known name is nearly this long. The bound keeps comparisons cheap.
const MAX_COMPARED_CHARS: usize = 32;

/// Callers choose the names, so a process logs only this many.
const MAX_LOGGED_NAMES: usize = 256;

/// Refuses or ignores each of the `extras`. The route reads the names in `known`, and `stated` is
/// what the request states where the route reads it.
///
/// # Errors
/// Names the first extra without which the request would be misread, with the `remedy`.
pub(super) fn check(
    extras: &Fields,
    known: &[&str],
    stated: &Fields,
    remedy: &str,
) -> Result<(), BadField> {
    for (name, value) in extras {
        let is_repeated = stated.get(name).is_some_and(|other| text(other) == text(value));
        if !is_repeated && !value.is_null() && suggests_effect(name, known) {
            return Err(BadField::new(name.clone(), format!("would have no effect: {remedy}")));
        }
    }
    for name in extras.keys() {
        warn_once(name, remedy);
    }
    Ok(())
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn suggests_effect(name: &str, known: &[&str]) -> bool {
    let name = stem(name);
    // A label changes only what operators see.
    let known = known.iter().copied().filter(|known| *known != "label");
    let is_alike =
        |other| strsim::normalized_damerau_levenshtein(&name, &stem(other)) >= MIN_SIMILARITY;
    known.chain(EFFECTS.split(' ')).any(is_alike)
}

/// A name without its case, separators and suffix, so that `max_wait` equals `maxWaitSeconds`.
fn stem(name: &str) -> String {
    let letters = name.chars().filter(char::is_ascii_alphanumeric).take(MAX_COMPARED_CHARS);
    let name = letters.collect::<String>().to_ascii_lowercase();
    let suffixes = ["seconds", "minutes", "ms", "name"];
    let bare = suffixes.into_iter().find_map(|suffix| name.strip_suffix(suffix));
    bare.filter(|bare| !bare.is_empty()).unwrap_or(&name).to_owned()
}

fn warn_once(name: &str, remedy: &str) {
    static LOGGED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let name = Redacted::new(name).to_string();
    let is_new = {
        let mut logged = LOGGED.lock();
        logged.len() < MAX_LOGGED_NAMES && logged.insert(name.clone())
    };
    if is_new {
        events::warn!("ignoring `{name}` in HTTP requests: {remedy}");
    }
}

/// The pairs of a query or a form. Repeated names and invalid text are harmless in extras.
pub(super) fn of_form(form: &[u8]) -> Fields {
    form_urlencoded::parse(form).map(|(name, value)| (name.into(), value.into())).collect()
}

/// What a URL such as `/v1/limits/PLATFORM/CONNECTION?scope=SCOPE` states.
pub(super) fn stated_by(uri: &Uri) -> Fields {
    let mut stated = of_form(uri.query().unwrap_or_default().as_bytes());
    for (name, segment) in ["platform", "connection"].into_iter().zip(uri.path().split('/').skip(3))
    {
        stated.insert(name.to_owned(), percent_decode_str(segment).decode_utf8_lossy().into());
    }
    stated
}

/// The names of the fields of a struct that derives `Deserialize`.
pub(super) fn field_names<T: DeserializeOwned>() -> &'static [&'static str] {
    let mut names: &[&str] = &[];
    drop(T::deserialize(FieldNames(&mut names)));
    names
}

/// A deserializer that records which fields a struct expects, and then fails.
struct FieldNames<'a>(&'a mut &'static [&'static str]);

impl<'de> de::Deserializer<'de> for FieldNames<'_> {
    type Error = de::value::Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Self::Error> {
        Err(de::Error::custom("there is no value"))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        *self.0 = fields;
        self.deserialize_any(visitor)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}
