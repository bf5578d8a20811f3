//! Upstreams as JSON objects: the bodies of `/v1/upstreams`, which the commands print, too.

use serde::de::{DeserializeSeed as _, MapAccess};
use serde::ser::{Error as _, SerializeMap};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Upstream;
use super::field::{Declared, Field, FieldMut, Notation, Object, Objects};
use super::keys::hide_keys;
use crate::engine::accounting::ledger::UpstreamName;
use crate::wire::fields::{BadField, parse_limit, to_duration, to_limit};
use crate::wire::json::JsonLimit;
use crate::wire::json::value::{
    JsonObject, WholeNumber, in_seconds, optional_positive, optional_size, parse_seconds, seconds,
};
use crate::wire::throttle::MAX_WAIT as LONGEST_SPAN;
use crate::wire::v1;

/// The definition of an upstream. Fields with their default are left out.
#[derive(Debug, Clone, PartialEq)]
pub struct JsonUpstream {
    message: v1::Upstream,
    /// The first value that has the right type, but cannot be part of a message.
    invalid: Option<BadField>,
}

/// An upstream with its name.
#[derive(Debug, Serialize)]
pub struct JsonNamedUpstream {
    name: String,
    #[serde(flatten)]
    upstream: JsonUpstream,
}

/// All upstreams, in the order of their names.
#[derive(Debug, Serialize)]
#[cfg_attr(all(test, feature = "openapi"), derive(schemars::JsonSchema))]
#[cfg_attr(all(test, feature = "openapi"), schemars(rename = "UpstreamList"))]
pub struct JsonUpstreams {
    /// The upstreams with their definitions.
    pub upstreams: Vec<JsonNamedUpstream>,
}

/// The result of registering an upstream.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(all(test, feature = "openapi"), derive(schemars::JsonSchema))]
#[cfg_attr(all(test, feature = "openapi"), schemars(rename = "UpstreamSet"))]
pub struct JsonUpstreamSet {
    /// Whether it was registered before.
    pub has_replaced: bool,
    /// Routes whose path was rewritten, or probably matches nothing. Not set if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

impl JsonUpstream {
    /// Converts the object to a message, whose other rules are checked with it. [`json_field`]
    /// converts the names of the invalid fields back.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub fn into_message(self, name: String) -> Result<v1::Upstream, BadField> {
        self.invalid.map_or(Ok(v1::Upstream { name, ..self.message }), Err)
    }
}

impl JsonNamedUpstream {
    pub fn new(name: &UpstreamName, upstream: &Upstream) -> Self {
        let mut message = upstream.message.clone();
        message.platform.take_if(|platform| platform == name.as_str());
        remove_defaults(&mut message);
        // With fair turns, it has another default.
        if !message.fairness_by.is_empty() {
            message.min_niceness = Some(upstream.min_niceness.get());
            message.min_niceness.take_if(|_| upstream.min_niceness == upstream.niceness);
        }
        Self { name: name.to_string(), upstream: JsonUpstream { message, invalid: None } }
    }

    /// Hides the keys in its paths.
    pub(crate) fn without_keys(mut self) -> Self {
        hide_keys(&mut self.upstream.message);
        self
    }

    /// The definition without the name.
    pub fn into_definition(self) -> JsonUpstream {
        self.upstream
    }
}

fn remove_defaults<M: Declared>(message: &mut M) {
    for field in M::FIELDS {
        let place = (field.place)(message);
        if let FieldMut::Number(number, bounds) = place {
            number.take_if(|number| *number == bounds.default);
        } else if let FieldMut::Size(size, default) = place {
            size.take_if(|size| *size == default);
        } else if let FieldMut::Span(span, bounds) = place {
            span.take_if(|span| *span == to_duration(bounds.default));
        } else if let FieldMut::Routes(routes) = place {
            for route in routes {
                remove_defaults(route);
            }
        }
    }
}

/// The name in JSON of a field of the message, such as `rate_limits[0]`.
pub fn json_field(path: &str) -> String {
    fn name_of<M: Declared>(key: &str) -> Option<String> {
        M::FIELDS.iter().find(|field| field.key == key).map(json_name)
    }
    let declared = match path.split_once('.') {
        Some(("batching", key)) => {
            name_of::<v1::Batching>(key).map(|name| format!("batching.{name}"))
        }
        Some(_) | None => name_of::<v1::Upstream>(path),
    };
    declared.unwrap_or_else(|| camel_case(path))
}

/// The name of a field in JSON, where that of a span ends in its unit.
pub fn json_name<M: Declared>(field: &Field<M>) -> String {
    camel_case(field.key) + if field.is_span() { "Seconds" } else { "" }
}

fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |name, word| {
        let (initial, rest) = word.split_at(word.len().min(1));
        name + &initial.to_ascii_uppercase() + rest
    })
}

impl<'de> Deserialize<'de> for JsonUpstream {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut json = Json::default();
        let mut message = v1::Upstream::default();
        Object(&mut json, &mut message).deserialize(deserializer)?;
        Ok(Self { message, invalid: json.invalid })
    }
}

#[derive(Deserialize)]
struct Positive(#[serde(deserialize_with = "optional_positive")] Option<u32>);

#[derive(Deserialize)]
struct Size(#[serde(deserialize_with = "optional_size")] Option<u64>);

#[derive(Deserialize)]
struct Seconds(#[serde(deserialize_with = "seconds")] f64);

/// Reads JSON, in which no field is `null`.
#[derive(Default)]
struct Json {
    invalid: Option<BadField>,
}

impl Json {
    /// Keeps the first error for later, because serde could not name its field.
    fn valid<T>(&mut self, parsed: Result<T, BadField>) -> Option<T> {
        parsed.map_err(|invalid| self.invalid.get_or_insert(invalid)).ok()
    }

    fn read_objects<'de, A: MapAccess<'de>, M: Declared>(
        &mut self,
        name: &str,
        messages: &mut Vec<M>,
        map: &mut A,
    ) -> Result<(), A::Error> {
        let each = map.next_value_seed(Objects(Self::default, messages))?.into_iter();
        let invalid = each.enumerate().find_map(|(at, parsed)| Some((at, parsed.invalid?)));
        self.valid(invalid.map_or(Ok(()), |(at, bad)| Err(bad.within_item(name, at))));
        Ok(())
    }
}

impl Notation for Json {
    const IS_STRICT: bool = true;

    fn names<M: Declared>(field: &Field<M>) -> Vec<String> {
        vec![json_name(field)]
    }

    fn read<'de, A: MapAccess<'de>>(
        &mut self,
        name: &str,
        place: FieldMut<'_>,
        map: &mut A,
    ) -> Result<(), A::Error> {
        match place {
            FieldMut::Required(text) => *text = map.next_value()?,
            FieldMut::Text(text) => *text = Some(map.next_value()?),
            FieldMut::List(texts) => *texts = map.next_value()?,
            FieldMut::Limits(limits) => {
                let objects: Vec<JsonObject<JsonLimit>> = map.next_value()?;
                for (index, JsonObject(limit)) in objects.iter().enumerate() {
                    let parsed = limit.parse().map_err(|bad| bad.within_item(name, index));
                    limits.extend(self.valid(parsed).as_ref().map(to_limit));
                }
            }
            FieldMut::Number(number, bounds) if bounds.min == 0 => {
                *number = Some(map.next_value::<WholeNumber>()?.0);
            }
            FieldMut::Number(number, _) => *number = map.next_value::<Positive>()?.0,
            FieldMut::Amount(number) => *number = Some(map.next_value::<WholeNumber>()?.0),
            FieldMut::Size(size, _) => *size = map.next_value::<Size>()?.0,
            FieldMut::Span(span, _) => {
                let parsed = parse_seconds(name, map.next_value::<Seconds>()?.0, LONGEST_SPAN);
                *span = self.valid(parsed).map(to_duration);
            }
            FieldMut::Switch(is_on) => *is_on = map.next_value()?,
            FieldMut::YesOrNo(answer) => *answer = Some(map.next_value()?),
            FieldMut::Batching(batching) => {
                let mut inner = Self::default();
                map.next_value_seed(Object(&mut inner, batching.get_or_insert_default()))?;
                self.valid(inner.invalid.map_or(Ok(()), |bad| Err(bad.within(name))));
            }
            FieldMut::Routes(routes) => self.read_objects(name, routes, map)?,
            FieldMut::Scopes(scopes) => self.read_objects(name, scopes, map)?,
        }
        Ok(())
    }
}

impl Serialize for JsonUpstream {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        SetFields(&self.message).serialize(serializer)
    }
}

/// Writes the fields of a message that are set.
struct SetFields<'a, M>(&'a M);

/// A list of objects. `None` if it is empty.
fn objects<M>(messages: &[M]) -> Option<Vec<SetFields<'_, M>>> {
    (!messages.is_empty()).then(|| messages.iter().map(SetFields).collect())
}

impl<M: Declared> Serialize for SetFields<'_, M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        fn entry<O: SerializeMap>(
            object: &mut O,
            name: &str,
            value: Option<impl Serialize>,
        ) -> Result<(), O::Error> {
            value.map_or(Ok(()), |value| object.serialize_entry(name, &value))
        }
        let mut message = self.0.clone();
        let mut object = serializer.serialize_map(None)?;
        for field in M::FIELDS {
            let object = &mut object;
            let name = &json_name(field);
            match (field.place)(&mut message) {
                FieldMut::Required(text) => entry(object, name, Some(text)),
                FieldMut::Text(text) => entry(object, name, text.take()),
                FieldMut::List(texts) => {
                    entry(object, name, Some(texts).filter(|texts| !texts.is_empty()))
                }
                FieldMut::Limits(limits) => {
                    let json = |limit| parse_limit(limit).map(|limit| JsonLimit::from(&limit));
                    let limits: Result<Vec<_>, _> = limits.iter().map(json).collect();
                    let limits = limits.map_err(S::Error::custom)?;
                    entry(object, name, Some(limits).filter(|limits| !limits.is_empty()))
                }
                FieldMut::Number(number, _) | FieldMut::Amount(number) => {
                    entry(object, name, *number)
                }
                FieldMut::Size(size, _) => entry(object, name, *size),
                FieldMut::Span(span, _) => entry(object, name, span.map(in_seconds)),
                FieldMut::Switch(is_on) => entry(object, name, is_on.then_some(true)),
                FieldMut::YesOrNo(answer) => entry(object, name, *answer),
                FieldMut::Batching(batching) => {
                    entry(object, name, batching.as_ref().map(SetFields))
                }
                FieldMut::Routes(routes) => entry(object, name, objects(routes)),
                FieldMut::Scopes(scopes) => entry(object, name, objects(scopes)),
            }?;
        }
        object.end()
    }
}
