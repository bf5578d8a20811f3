//! The fields of an upstream as a table of the settings file, or of a preset.

use std::time::Duration;

use serde::de::{DeserializeSeed as _, Error, MapAccess};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::limits::parse_entry;
use super::upstream_fields::{UpstreamFields, bytes, entries};
use crate::engine::model::algorithm::Algorithm;
use crate::engine::model::headroom::Headroom;
use crate::engine::model::rate::{Niceness, RateLimit};
use crate::gateway::{Declared, Field, FieldMut, Notation, Object, Objects};
use crate::settings::by_name;
use crate::spelling::{self, RESERVE_FORMS, Redacted, duration};
use crate::wire::fields::{BadField, to_duration, to_limit};
use crate::wire::limit::{KindFields, OptionFields, parse_dimension};
use crate::wire::v1;

impl<'de> Deserialize<'de> for UpstreamFields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut message = v1::Upstream::default();
        Object(&mut File, &mut message).deserialize(deserializer)?;
        Ok(Self(message))
    }
}

/// Reads a table, in which spans and sizes may have units, and a list may be a single entry.
struct File;

impl Notation for File {
    /// A flag may add what a preset lacks.
    const IS_STRICT: bool = false;

    fn names<M: Declared>(field: &Field<M>) -> Vec<String> {
        let as_in_api = field.is_span().then(|| format!("{}_seconds", field.key));
        [field.key.to_owned()].into_iter().chain(as_in_api).collect()
    }

    fn read<'de, A: MapAccess<'de>>(
        &mut self,
        _: &str,
        place: FieldMut<'_>,
        map: &mut A,
    ) -> Result<(), A::Error> {
        match place {
            FieldMut::Required(text) => *text = map.next_value()?,
            FieldMut::Text(text) => *text = map.next_value()?,
            FieldMut::List(texts) => *texts = map.next_value::<Texts>()?.0,
            FieldMut::Limits(limits) => *limits = map.next_value::<Limits>()?.0,
            FieldMut::Number(number, _) | FieldMut::Amount(number) => *number = map.next_value()?,
            FieldMut::Size(size, _) => *size = Some(map.next_value::<Size>()?.0),
            FieldMut::Span(span, _) => *span = Some(to_duration(map.next_value::<Span>()?.0)),
            FieldMut::Switch(is_on) => *is_on = map.next_value()?,
            FieldMut::YesOrNo(answer) => *answer = map.next_value()?,
            FieldMut::Batching(batching) => {
                map.next_value_seed(Object(self, batching.get_or_insert_default()))?;
                batching.take_if(|given| *given == v1::Batching::default());
            }
            FieldMut::Routes(routes) => drop(map.next_value_seed(Objects(|| Self, routes))?),
            FieldMut::Scopes(scopes) => drop(map.next_value_seed(Objects(|| Self, scopes))?),
        }
        Ok(())
    }
}

#[derive(Deserialize)]
struct Texts(#[serde(deserialize_with = "texts")] Vec<String>);

#[derive(Deserialize)]
struct Limits(#[serde(deserialize_with = "rate_limits")] Vec<v1::RateLimit>);

#[derive(Deserialize)]
struct Size(#[serde(deserialize_with = "size")] u64);

#[derive(Deserialize)]
struct Span(#[serde(deserialize_with = "required_span")] Duration);

/// A limit of the settings file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct FileLimit {
    request_count: Option<u32>,
    #[serde(default, deserialize_with = "optional_span", alias = "window_seconds")]
    window: Option<Duration>,
    per: Option<String>,
    time_zone: Option<String>,
    max_concurrent: Option<u32>,
    #[serde(default, deserialize_with = "optional_span", alias = "lease_seconds")]
    lease: Option<Duration>,
    dimension: Option<String>,
    #[serde(default, with = "by_name")]
    algorithm: Algorithm,
    #[serde(default, deserialize_with = "optional_span")]
    delivery_bound: Option<Duration>,
    #[serde(default, deserialize_with = "optional_span")]
    guard: Option<Duration>,
    #[serde(default, deserialize_with = "headroom")]
    headroom: FileHeadroom,
    #[serde(default, deserialize_with = "follow")]
    follow: Option<v1::Follow>,
}

/// How a limit of the settings file follows its platform.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FileFollow {
    #[serde(alias = "leavePercent")]
    leave_percent: Option<u32>,
    #[serde(alias = "upTo")]
    up_to: Option<u32>,
    #[serde(default)]
    source: String,
}

/// Reads `true`, `false`, the name of a source, or a table.
fn follow<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<v1::Follow>, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let any = v1::Follow::default();
    if let Some(is_on) = value.as_bool().or_else(|| spelling::switch(value.as_str()?)) {
        return Ok(is_on.then_some(any));
    }
    if let Value::String(source) = value {
        return Ok(Some(v1::Follow { source, ..any }));
    }
    let FileFollow { leave_percent, up_to, source } =
        FileFollow::deserialize(value).map_err(Error::custom)?;
    Ok(Some(v1::Follow { leave_percent, up_to, source }))
}

/// The headroom of a limit of the settings file.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct FileHeadroom {
    /// A number, or a percentage as text.
    reserve: Option<Value>,
    #[serde(alias = "upToNiceness")]
    up_to_niceness: u32,
    pace: bool,
    /// Whether the file has `headroom = true`.
    #[serde(skip)]
    is_default: bool,
}

/// Reads `true`, `false` or a table.
fn headroom<'de, D: Deserializer<'de>>(deserializer: D) -> Result<FileHeadroom, D::Error> {
    let value = Value::deserialize(deserializer)?;
    match value.as_bool().or_else(|| spelling::switch(value.as_str()?)) {
        Some(is_default) => Ok(FileHeadroom { is_default, ..FileHeadroom::default() }),
        None if value.is_object() => FileHeadroom::deserialize(value).map_err(Error::custom),
        None => Err(Error::custom("headroom must be true, false or a table")),
    }
}

impl FileHeadroom {
    fn of(&self, limit: &RateLimit) -> Result<Headroom, BadField> {
        if self.is_default {
            return Ok(limit.with_default_headroom().headroom());
        }
        Ok(Headroom::new(self.reserve_of(limit)?, Niceness::new(self.up_to_niceness), self.pace))
    }

    fn reserve_of(&self, limit: &RateLimit) -> Result<u32, BadField> {
        let Some(text) = self.reserve.as_ref().map(text_of) else { return Ok(0) };
        spelling::reserve(&text, limit.request_count().get()).ok_or_else(|| {
            let rule = format!("is {:?}; it must be {RESERVE_FORMS}", Redacted::new(&text));
            BadField::new("headroom.reserve", rule)
        })
    }
}

impl FileLimit {
    pub(super) fn parse(&self) -> Result<RateLimit, String> {
        let text = |invalid: crate::engine::model::invalid::InvalidInput| invalid.to_string();
        let fields = KindFields {
            request_count: self.request_count,
            window: self.window,
            per: self.per.as_deref().map(str::parse).transpose().map_err(text)?,
            time_zone: self.time_zone.as_deref(),
            max_concurrent: self.max_concurrent,
            lease: self.lease,
            has_algorithm: self.algorithm != Algorithm::default(),
            has_dimension: self.dimension.is_some(),
        };
        let limit = fields.parse().and_then(|limit| {
            let headroom = self.headroom.of(&limit)?;
            let options = OptionFields {
                dimension: parse_dimension(self.dimension.as_deref())?,
                algorithm: self.algorithm,
                delivery_bound: self.delivery_bound,
                guard: self.guard,
                headroom,
                follow: self.follow.as_ref(),
            };
            options.apply(limit)
        });
        // The other rules name their field themselves.
        limit.map_err(
            |BadField { field, rule }| {
                if rule.starts_with("is ") { format!("{field} {rule}") } else { rule }
            },
        )
    }
}

/// Reads one limit or a list of them, each as text or as a table.
fn rate_limits<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<v1::RateLimit>, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let limits = if let Value::Array(limits) = value { limits } else { vec![value] };
    let mut messages = Vec::new();
    for (index, entry) in limits.into_iter().enumerate() {
        let parsed = parse_entry(&format!("[{index}]"), entry).map_err(D::Error::custom)?;
        messages.extend(parsed.iter().map(to_limit));
    }
    Ok(messages)
}

/// Reads a list, which may be one text with commas.
fn texts<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let list = if value.is_string() { Value::Array(vec![value]) } else { value };
    Ok(entries(&Vec::deserialize(list).map_err(Error::custom)?))
}

fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Reads a value that may be text or a number.
pub(super) fn parsed<'de, T, D: Deserializer<'de>>(
    deserializer: D,
    parse: fn(&str) -> Result<T, &'static str>,
) -> Result<T, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let text = text_of(&value);
    parse(&text).map_err(|rule| {
        let shown = Redacted::new(&text);
        let shown = if value.is_string() { format!("{shown:?}") } else { shown.to_string() };
        Error::custom(format!("is {shown}; {rule}"))
    })
}

fn size<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    parsed(deserializer, bytes)
}

pub(super) fn required_span<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Duration, D::Error> {
    parsed(deserializer, duration)
}

fn optional_span<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    required_span(deserializer).map(Some)
}
