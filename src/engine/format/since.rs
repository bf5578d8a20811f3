//! Leaves a field or a variant out of the formats that are older than it.
//!
//! serde passes no context to a field, so the format of the value that is being encoded or decoded
//! is a variable of the thread. It is set only for the duration of [`Format::apply`].

use std::cell::Cell;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Format;

thread_local! {
    /// The format in use, and the oldest one that can hold what was serialized so far.
    static FORMATS: Cell<(Format, Format)> = const { Cell::new((Format::NEWEST, Format::OLDEST)) };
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
        Self::require();
        Self::write(content, serializer)
    }

    /// Notes that the value which is being serialized needs the format `FORMAT`. For a value of a
    /// former type that former releases would refuse.
    pub fn require() {
        let (in_use, needed) = FORMATS.get();
        FORMATS.set((in_use, needed.max(Format(FORMAT))));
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

    fn write<T: Serialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
        if Self::exists() { value.serialize(serializer) } else { Absent.serialize(serializer) }
    }

    fn exists() -> bool {
        const { assert!(FORMAT <= Format::NEWEST.0, "add the format to `RELEASES`") };
        FORMATS.get().0 >= Format(FORMAT)
    }
}

impl Format {
    /// Runs `work`, which serializes or deserializes in this format. Also returns the oldest format
    /// that can hold all that it has serialized. If that one is newer, its output is incomplete.
    pub fn apply<T>(self, work: impl FnOnce() -> T) -> (T, Self) {
        let outer = FORMATS.replace((self, Self::OLDEST));
        let result = work();
        (result, FORMATS.replace(outer).1)
    }
}
