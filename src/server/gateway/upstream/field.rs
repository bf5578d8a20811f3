//! What a field of an upstream is, and the walks over all fields that do not depend on a notation.
//!
//! A definition travels as its protobuf message. Each [`Field`] names its place in that message, so
//! that JSON, flags and the settings file are read and written by loops over `fields.rs`.

use std::fmt;
use std::time::Duration;

use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};

use crate::wire::fields::{BadField, parse_duration, to_duration};
use crate::wire::v1;

/// A message whose fields are declared: an upstream, its batching, a route or a scope.
pub trait Declared: Clone + Default + PartialEq + 'static {
    /// The fields, in the order in which they are printed.
    const FIELDS: &'static [Field<Self>];
}

/// One field of the message `M`.
#[derive(Debug)]
#[cfg_attr(
    not(all(test, feature = "openapi")),
    allow(dead_code, reason = "flags and references each use a part")
)]
pub struct Field<M> {
    /// The name in the message and in the settings file. The other names follow from it.
    pub key: &'static str,
    /// What the field means, without a full stop at the end.
    pub text: &'static str,
    pub place: fn(&mut M) -> FieldMut<'_>,
    /// What stands for the value of its flag, if its type does not tell.
    pub value_name: Option<&'static str>,
    /// What applies if it is not set, for a field without a default value.
    pub unset: Option<&'static str>,
    pub shape: Shape,
}

/// The place of a field in its message, by the type of the field.
#[derive(Debug)]
pub enum FieldMut<'a> {
    /// A text that must be set.
    Required(&'a mut String),
    Text(&'a mut Option<String>),
    List(&'a mut Vec<String>),
    Limits(&'a mut Vec<v1::RateLimit>),
    Number(&'a mut Option<u32>, Bounded<u32>),
    /// Any number, which has no default.
    Amount(&'a mut Option<u32>),
    /// A number of bytes of at least 1, and its default.
    Size(&'a mut Option<u64>, u64),
    Span(&'a mut Option<prost_types::Duration>, Bounded<Duration>),
    Switch(&'a mut bool),
    /// A switch that is not the same when it is off and when it is not set.
    YesOrNo(&'a mut Option<bool>),
    Batching(&'a mut Option<v1::Batching>),
    Routes(&'a mut Vec<v1::UpstreamRoute>),
    Scopes(&'a mut Vec<v1::UpstreamScope>),
}

/// The range of a value, with both ends included, and its default.
#[derive(Debug, Clone, Copy)]
pub struct Bounded<T> {
    pub min: T,
    pub max: T,
    pub default: T,
}

/// What a text, or each text of a list, looks like. The parser of the definition enforces it.
#[derive(Debug, Clone, Copy)]
#[cfg_attr(
    not(all(test, feature = "openapi")),
    allow(dead_code, reason = "flags and references each use a part")
)]
pub enum Shape {
    Any,
    OneOf(&'static [&'static str]),
    /// It matches a regular expression, and has at most so many bytes.
    Matching(&'static str, usize),
    /// A list of at most so many texts, each of which matches a regular expression.
    Each(&'static str, usize),
    /// The same, and no text is repeated.
    Distinct(&'static str, usize),
}

impl<M: Declared> Field<M> {
    pub(super) const fn new(
        key: &'static str,
        text: &'static str,
        place: fn(&mut M) -> FieldMut<'_>,
    ) -> Self {
        Self { key, text, place, value_name: None, unset: None, shape: Shape::Any }
    }

    pub(super) const fn shaped(self, value_name: &'static str, shape: Shape) -> Self {
        Self { value_name: Some(value_name), shape, ..self }
    }

    pub(super) const fn unset(self, unset: &'static str) -> Self {
        Self { unset: Some(unset), ..self }
    }

    /// Looks at the type of the field.
    pub fn inspect<T>(&self, look: impl FnOnce(FieldMut<'_>) -> T) -> T {
        look((self.place)(&mut M::default()))
    }

    pub fn is_span(&self) -> bool {
        self.inspect(|place| matches!(place, FieldMut::Span(..)))
    }

    pub(super) fn is_required(&self) -> bool {
        self.inspect(|place| matches!(place, FieldMut::Required(_)))
    }
}

/// Gives each number and span that is not set its default, and checks the others.
///
/// # Errors
/// Names the first field that is missing or out of its range.
pub(in crate::gateway) fn complete<M: Declared>(message: &mut M) -> Result<(), BadField> {
    for Field { key, place, .. } in M::FIELDS {
        let bad = |rule: String| Err(BadField::new(*key, rule));
        match place(message) {
            FieldMut::Required(text) if text.is_empty() => return Err(BadField::missing(key)),
            FieldMut::Number(number, Bounded { min, max, default }) => {
                let number = *number.get_or_insert(default);
                if !(min..=max).contains(&number) {
                    return bad(format!("is {number}: must be {min} to {max}"));
                }
            }
            FieldMut::Size(Some(0), _) => return bad("is 0: must be at least 1".to_owned()),
            FieldMut::Size(size, default) => *size = size.or(Some(default)),
            FieldMut::Span(span, Bounded { min, max, default }) => {
                let span = parse_duration(key, *span.get_or_insert(to_duration(default)))?;
                if !(min..=max).contains(&span) {
                    let span = span.as_secs_f64();
                    let min = min.as_secs();
                    let max = max.as_secs();
                    return bad(format!("is {span} s: must be {min} to {max} s"));
                }
            }
            FieldMut::Required(_)
            | FieldMut::Text(_)
            | FieldMut::List(_)
            | FieldMut::Limits(_)
            | FieldMut::Switch(_)
            | FieldMut::YesOrNo(_)
            | FieldMut::Amount(_)
            | FieldMut::Batching(_)
            | FieldMut::Routes(_)
            | FieldMut::Scopes(_) => {}
        }
    }
    Ok(())
}

/// The span of a message that [`complete`] has checked.
pub(in crate::gateway) fn checked_span(span: Option<prost_types::Duration>) -> Duration {
    span.and_then(|span| span.try_into().ok()).unwrap_or_default()
}

/// A way to write a definition as an object: JSON, or a table of the settings file.
pub trait Notation {
    /// Whether an object without a required field is refused while it is read.
    const IS_STRICT: bool;

    /// The names of a field.
    fn names<M: Declared>(field: &Field<M>) -> Vec<String>;

    /// Reads the next value of `map`, which has this name, into its place.
    ///
    /// # Errors
    /// If the value has the wrong type.
    fn read<'de, A: MapAccess<'de>>(
        &mut self,
        name: &str,
        place: FieldMut<'_>,
        map: &mut A,
    ) -> Result<(), A::Error>;
}

/// Reads an object in the notation `N` into a message. Its errors read as those of derived code.
pub struct Object<'a, N, M>(pub &'a mut N, pub &'a mut M);

impl<'de, N: Notation, M: Declared> DeserializeSeed<'de> for Object<'_, N, M> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_map(self)
    }
}

impl<'de, N: Notation, M: Declared> Visitor<'de> for Object<'_, N, M> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let Self(notation, message) = self;
        let named = |field| N::names(field).into_iter().map(move |name| (name, field));
        let names: Vec<_> = M::FIELDS.iter().flat_map(named).collect();
        let mut seen = Vec::new();
        while let Some((name, field)) = map.next_key_seed(Name(&names))? {
            if seen.contains(&field.key) {
                return Err(Error::custom(format!("duplicate field `{name}`")));
            }
            seen.push(field.key);
            notation.read(name, (field.place)(message), &mut map)?;
        }
        let is_missing = |field: &&Field<M>| field.is_required() && !seen.contains(&field.key);
        match M::FIELDS.iter().find(is_missing) {
            Some(missing) if N::IS_STRICT => Err(Error::missing_field(missing.key)),
            Some(_) | None => Ok(()),
        }
    }
}

/// Reads a list of objects, each with a notation of its own. It returns these notations.
pub struct Objects<'a, N, M>(pub fn() -> N, pub &'a mut Vec<M>);

impl<'de, N: Notation, M: Declared> DeserializeSeed<'de> for Objects<'_, N, M> {
    type Value = Vec<N>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Vec<N>, D::Error> {
        deserializer.deserialize_seq(self)
    }
}

impl<'de, N: Notation, M: Declared> Visitor<'de> for Objects<'_, N, M> {
    type Value = Vec<N>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of objects")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Vec<N>, A::Error> {
        let Self(new_notation, messages) = self;
        let mut notations = Vec::new();
        loop {
            let mut notation = new_notation();
            let mut message = M::default();
            if list.next_element_seed(Object(&mut notation, &mut message))?.is_none() {
                return Ok(notations);
            }
            notations.push(notation);
            messages.push(message);
        }
    }
}

/// Reads a key, which must be one of these names.
struct Name<'a, T>(&'a [(String, T)]);

impl<'de, 'a, T> DeserializeSeed<'de> for Name<'a, T> {
    type Value = &'a (String, T);

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        let key: String = serde::Deserialize::deserialize(deserializer)?;
        self.0.iter().find(|(name, _)| *name == key).ok_or_else(|| {
            let names: Vec<_> = self.0.iter().map(|(name, _)| format!("`{name}`")).collect();
            Error::custom(format!("unknown field `{key}`, expected one of {}", names.join(", ")))
        })
    }
}
