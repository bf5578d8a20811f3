//! JSON objects, optional fields, numbers and seconds, with precise error messages.

use std::fmt;
use std::marker::PhantomData;
use std::time::Duration;

use serde::de::value::MapAccessDeserializer;
use serde::de::{Deserialize, Deserializer, Error, MapAccess, Unexpected, Visitor};

use crate::wire::fields::BadField;

/// The largest whole number that every JSON parser keeps exact: 2^53.
pub const LARGEST_EXACT: u64 = 1 << 53;

/// A value that must be a JSON object. By default, serde also accepts an array of the fields.
#[derive(Debug, Clone, PartialEq)]
pub struct JsonObject<T>(pub T);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for JsonObject<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ObjectVisitor(PhantomData)).map(Self)
    }
}

struct ObjectVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for ObjectVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<T, M::Error> {
        T::deserialize(MapAccessDeserializer::new(map))
    }
}

/// An option that is either switched on with its defaults, switched off, or an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(untagged)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub(crate) enum SwitchOrObject<T> {
    Object(T),
    Switch(bool),
}

// A derived implementation would hide which field of the object is wrong.
impl<'de, T: Deserialize<'de>> Deserialize<'de> for SwitchOrObject<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(SwitchOrObjectVisitor(PhantomData))
    }
}

struct SwitchOrObjectVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for SwitchOrObjectVisitor<T> {
    type Value = SwitchOrObject<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object, true or false")
    }

    fn visit_bool<E: Error>(self, is_on: bool) -> Result<Self::Value, E> {
        Ok(SwitchOrObject::Switch(is_on))
    }

    fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<Self::Value, M::Error> {
        T::deserialize(MapAccessDeserializer::new(map)).map(SwitchOrObject::Object)
    }
}

/// A whole number from 0 to 4,294,967,295. JSON does not distinguish `3` and `3.0`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct WholeNumber(pub u32);

impl<'de> Deserialize<'de> for WholeNumber {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        whole_number(deserializer, 0).map(Self)
    }
}

fn whole_number<'de, D: Deserializer<'de>>(deserializer: D, min: u64) -> Result<u32, D::Error> {
    let range = WholeNumberVisitor { min, max: u32::MAX.into() };
    u32::try_from(deserializer.deserialize_any(range)?).map_err(Error::custom)
}

/// Deserializes a field that can be omitted. The reader of a request removes `null` first.
pub fn optional<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

/// Deserializes an object that can be omitted, but is not a list.
pub(crate) fn optional_object<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    JsonObject::deserialize(deserializer).map(|JsonObject(object)| Some(object))
}

/// Deserializes a whole number.
pub(crate) fn whole<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    whole_number(deserializer, 0)
}

/// Deserializes a whole percentage below 100 that can be omitted.
pub(super) fn optional_percent<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<u32>, D::Error> {
    let percent = deserializer.deserialize_any(WholeNumberVisitor { min: 0, max: 99 });
    let percent = percent.map_err(|error| Error::custom(format!("write 5 for 5 %: {error}")))?;
    u32::try_from(percent).map(Some).map_err(Error::custom)
}

/// Deserializes a whole number of at least 1.
pub fn positive<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    whole_number(deserializer, 1)
}

/// Deserializes a whole number of at least 1 that can be omitted.
pub fn optional_positive<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<u32>, D::Error> {
    positive(deserializer).map(Some)
}

/// Deserializes a number of bytes of at least 1 that can be omitted.
pub fn optional_size<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    deserializer.deserialize_any(WholeNumberVisitor { min: 1, max: LARGEST_EXACT }).map(Some)
}

/// Deserializes a number of seconds, which can have a fraction.
pub fn seconds<'de, D: Deserializer<'de>>(deserializer: D) -> Result<f64, D::Error> {
    deserializer.deserialize_any(SecondsVisitor)
}

/// Deserializes a number of seconds that can be omitted.
pub fn optional_seconds<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<f64>, D::Error> {
    seconds(deserializer).map(Some)
}

/// Parses a duration in seconds.
///
/// # Errors
/// If it is negative, or longer than `max`.
pub fn parse_seconds(field: &str, seconds: f64, max: Duration) -> Result<Duration, BadField> {
    let rule = || format!("is {seconds}: must be 0 to {} seconds", max.as_secs());
    let span = Duration::try_from_secs_f64(seconds).map_err(|_| BadField::new(field, rule()))?;
    if span > max { Err(BadField::new(field, rule())) } else { Ok(span) }
}

/// Converts a duration of a message. One that is negative becomes 0.
pub fn in_seconds(span: prost_types::Duration) -> f64 {
    Duration::try_from(span).unwrap_or_default().as_secs_f64()
}

struct SecondsVisitor;

impl Visitor<'_> for SecondsVisitor {
    type Value = f64;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a number of seconds")
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<f64, E> {
        Ok(number)
    }

    #[expect(
        clippy::cast_precision_loss,
        reason = "a number that loses precision exceeds every bound"
    )]
    fn visit_u64<E: Error>(self, number: u64) -> Result<f64, E> {
        Ok(number as f64)
    }

    #[expect(clippy::cast_precision_loss, reason = "every negative number is rejected")]
    fn visit_i64<E: Error>(self, number: i64) -> Result<f64, E> {
        Ok(number as f64)
    }
}

struct WholeNumberVisitor {
    min: u64,
    /// At most [`LARGEST_EXACT`].
    max: u64,
}

impl WholeNumberVisitor {
    fn check(&self, number: Option<u64>) -> Option<u64> {
        number.filter(|number| (self.min..=self.max).contains(number))
    }
}

impl Visitor<'_> for WholeNumberVisitor {
    type Value = u64;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a whole number from {} to {}", self.min, self.max)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<u64, E> {
        self.check(Some(number))
            .ok_or_else(|| E::invalid_value(Unexpected::Unsigned(number), &self))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<u64, E> {
        self.check(u64::try_from(number).ok())
            .ok_or_else(|| E::invalid_value(Unexpected::Signed(number), &self))
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "its fraction is checked, and a number outside the range saturates"
    )]
    fn visit_f64<E: Error>(self, number: f64) -> Result<u64, E> {
        let whole = (number >= 0.0 && number.fract() == 0.0).then_some(number as u64);
        self.check(whole).ok_or_else(|| E::invalid_value(Unexpected::Float(number), &self))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_value_is_rejected_with_its_rule() {
        let mut zero = serde_json::Deserializer::from_str("0");
        let refused = positive(&mut zero).unwrap_err().to_string();
        assert!(refused.contains("expected a whole number from 1 to 4294967295"), "{refused}");
        let mut text = serde_json::Deserializer::from_str("\"60\"");
        let refused = seconds(&mut text).unwrap_err().to_string();
        assert!(refused.contains("expected a number of seconds"), "{refused}");
        assert_eq!(seconds(&mut serde_json::Deserializer::from_str("60")).unwrap(), 60.0);
    }

    #[test]
    fn whole_numbers_are_accepted_in_every_notation() {
        let read = |text: &str| {
            serde_json::from_str::<WholeNumber>(text).map_err(|error| error.to_string())
        };
        for (text, number) in [
            ("0", 0),
            ("3", 3),
            ("3.0", 3),
            ("3e0", 3),
            ("4294967295", u32::MAX),
            ("4294967295.0", u32::MAX),
        ] {
            assert_eq!(read(text), Ok(WholeNumber(number)), "{text}");
        }
        for text in [
            "-1",
            "0.5",
            "4294967296",
            "4294967296.0",
            "1e300",
            "\"3\"",
            "null",
            "true",
            "18446744073709551616",
        ] {
            assert!(
                read(text)
                    .expect_err(text)
                    .contains("expected a whole number from 0 to 4294967295"),
                "{text}"
            );
        }
    }
}
