//! Leaves a field or a variant out of the formats that are older than it.
//!
//! serde passes no context to a field, so the format of the value that is being encoded or decoded
//! is a variable of the thread. It is set only for the duration of [`Format::apply`].

use std::cell::Cell;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Format;

/// In use outside of [`Format::apply`], where programs save values for themselves.
const NONE_APPLIED: Format = Format(u8::MAX);

thread_local! {
    /// The format in use, and the oldest one that can hold what was serialized so far.
    static FORMATS: Cell<(Format, Format)> =
        const { Cell::new((NONE_APPLIED, Format::OLDEST_READ)) };
}

/// Marks a field or a variant that exists from the format `FORMAT` on.
///
/// In older formats the field takes no bytes and is read as its default. So the default must mean
/// what the type meant without the field.
#[derive(Debug)]
pub struct Since<const FORMAT: u8>;

/// Stands in the place of what a format does not have. Its encoding is empty.
#[derive(Serialize, Deserialize)]
struct Absent;

impl<const FORMAT: u8> Since<FORMAT> {
    /// Serializes a field. It needs the format `FORMAT` unless it has its default.
    ///
    /// # Errors
    /// Those of the serializer.
    pub fn serialize<T: Serialize + Default + PartialEq, S: Serializer>(
        field: &T,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        if *field == T::default() {
            Self::write(field, serializer)
        } else {
            Self::variant(field, serializer)
        }
    }

    /// Serializes the content of a variant. It always needs the format `FORMAT`.
    ///
    /// # Errors
    /// Those of the serializer.
    pub fn variant<T: Serialize, S: Serializer>(
        content: &T,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let (in_use, needed) = FORMATS.get();
        FORMATS.set((in_use, needed.max(Format(FORMAT))));
        Self::write(content, serializer)
    }

    /// Deserializes a field or the content of a variant.
    ///
    /// # Errors
    /// Those of the deserializer.
    pub fn deserialize<'de, T: Deserialize<'de> + Default, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<T, D::Error> {
        if Self::exists() {
            T::deserialize(deserializer)
        } else {
            Absent::deserialize(deserializer).map(|Absent| T::default())
        }
    }

    /// Deserializes the content of a variant that has no default.
    ///
    /// # Errors
    /// Those of the deserializer, and one in a format that does not have the variant.
    pub fn content<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<T, D::Error> {
        #[derive(Deserialize)]
        enum Unknown {}

        if Self::exists() {
            T::deserialize(deserializer)
        } else {
            Unknown::deserialize(deserializer).map(|unknown| match unknown {})
        }
    }

    /// Serializes a variant without content.
    ///
    /// # Errors
    /// Those of the serializer.
    pub fn unit<S: Serializer>(serializer: S) -> Result<S::Ok, S::Error> {
        Self::variant(&(), serializer)
    }

    fn write<T: Serialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
        if Self::exists() { value.serialize(serializer) } else { Absent.serialize(serializer) }
    }

    fn exists() -> bool {
        const { assert!(FORMAT <= Format::NEWEST.0, "add the format to `RELEASES`") };
        FORMATS.get().0 >= Format(FORMAT)
    }
}

/// As [`Since`], for a field of a type that programs have saved without the names of its fields.
/// Only nodes read and write it. Skip it if [`BetweenNodes::is_left_out`].
#[derive(Debug)]
pub struct BetweenNodes<const FORMAT: u8>;

impl<const FORMAT: u8> BetweenNodes<FORMAT> {
    /// Whether a program is saving the value.
    pub fn is_left_out<T>(_: &T) -> bool {
        FORMATS.get().0 == NONE_APPLIED
    }

    /// Deserializes a field that [`Since::serialize`] has written, unless it was left out.
    ///
    /// # Errors
    /// Those of the deserializer.
    pub fn deserialize<'de, T: Deserialize<'de> + Default, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<T, D::Error> {
        if Self::is_left_out(&()) {
            Absent::deserialize(deserializer).map(|Absent| T::default())
        } else {
            Since::<FORMAT>::deserialize(deserializer)
        }
    }
}

impl Format {
    /// Runs `work`, which serializes or deserializes in this format. Also returns the oldest format
    /// that can hold all that it has serialized. If that one is newer, its output is incomplete.
    pub fn apply<T>(self, work: impl FnOnce() -> T) -> (T, Self) {
        let outer = FORMATS.replace((self, Self::OLDEST_READ));
        let result = work();
        (result, FORMATS.replace(outer).1)
    }
}
