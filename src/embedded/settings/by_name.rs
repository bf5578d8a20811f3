//! Serializes an algorithm by its name, for serde's `with` attribute.

use serde::de::Error as _;
use serde::{Deserialize as _, Deserializer, Serializer};

use crate::engine::model::algorithm::Algorithm;

/// Whether the field can be omitted.
pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

pub fn serialize<S: Serializer>(algorithm: &Algorithm, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(algorithm.name())
}

pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Algorithm, D::Error> {
    String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
}
