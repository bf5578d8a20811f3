//! JSON objects of which only a few members are understood.
//!
//! All others are kept as text and passed on byte for byte.

use std::borrow::{Borrow, Cow};
use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;

use hmac_sha256::Hash;
use serde::de::{self, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;

/// The members of an object by their names. Of several with the same name, the last one counts.
pub(super) type Object<'a> = BTreeMap<Text<'a>, &'a RawValue>;

/// A text that is part of a larger one, unless it has escapes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
#[serde(transparent)]
pub(super) struct Text<'a>(#[serde(borrow)] pub Cow<'a, str>);

impl Borrow<str> for Text<'_> {
    fn borrow(&self) -> &str {
        &self.0
    }
}

/// An object that is read in one pass, member by member. Reading its text first would cost a pass
/// for each level.
pub(super) trait FromMembers<'de>: Default {
    /// Takes the value of the next member, after its name.
    fn add<A: MapAccess<'de>>(&mut self, name: Text<'de>, members: &mut A) -> Result<(), A::Error>;
}

/// Deserializes an object.
pub(super) fn read<'de, T: FromMembers<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<T, D::Error> {
    struct Reader<T>(PhantomData<T>);

    impl<'de, T: FromMembers<'de>> Visitor<'de> for Reader<T> {
        type Value = T;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("an object")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<T, A::Error> {
            let mut object = T::default();
            while let Some(name) = members.next_key()? {
                object.add(name, &mut members)?;
            }
            Ok(object)
        }
    }

    deserializer.deserialize_map(Reader(PhantomData))
}

/// Parses a part of a larger text.
///
/// # Errors
/// If it has another type than `T`.
pub(super) fn parse<'a, T: Deserialize<'a>>(part: &'a RawValue) -> serde_json::Result<T> {
    serde_json::from_str(part.get())
}

/// Parses a member that may be missing or null.
///
/// # Errors
/// If it has another type than `T`.
pub(super) fn parse_member<'a, T: Deserialize<'a>>(
    object: &Object<'a>,
    name: &str,
) -> serde_json::Result<Option<T>> {
    object.get(name).map_or(Ok(None), |&member| parse(member))
}

/// Whether a value is null, false, zero or empty.
pub(super) fn is_nothing(value: &RawValue) -> bool {
    let text = value.get().bytes().filter(|byte| !byte.is_ascii_whitespace());
    let start: Vec<u8> = text.take(6).collect();
    matches!(&*start, b"null" | b"false" | b"0" | b"\"\"" | b"[]" | b"{}")
}

/// The SHA-256 digest of a JSON value. Equal values have equal digests, in whatever order their
/// objects have their members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Digest([u8; 32]);

impl Digest {
    /// The digest of these parts.
    pub(super) fn of<'a>(parts: impl IntoIterator<Item = &'a [u8]>) -> Self {
        let mut hash = Hash::new();
        for part in parts {
            hash.update(part.len().to_le_bytes());
            hash.update(part);
        }
        Self(hash.finalize())
    }

    /// The digest of an object with these members.
    pub(super) fn of_members<N: AsRef<str>>(members: &BTreeMap<N, Self>) -> Self {
        let parts = members.iter().flat_map(|(name, digest)| [name.as_ref().as_bytes(), &digest.0]);
        Self::of([b"object".as_slice()].into_iter().chain(parts))
    }

    pub(super) const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl AsRef<str> for Text<'_> {
    fn as_ref(&self) -> &str {
        &self.0
    }
}

impl<'de> Deserialize<'de> for Digest {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(DigestVisitor)
    }
}

struct DigestVisitor;

impl<'de> Visitor<'de> for DigestVisitor {
    type Value = Digest;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E: de::Error>(self) -> Result<Digest, E> {
        Ok(Digest::of([b"null".as_slice()]))
    }

    fn visit_bool<E: de::Error>(self, value: bool) -> Result<Digest, E> {
        Ok(Digest::of([b"bool".as_slice(), &[u8::from(value)]]))
    }

    fn visit_u64<E: de::Error>(self, value: u64) -> Result<Digest, E> {
        Ok(Digest::of([b"whole".as_slice(), &value.to_le_bytes()]))
    }

    fn visit_i64<E: de::Error>(self, value: i64) -> Result<Digest, E> {
        Ok(Digest::of([b"negative".as_slice(), &value.to_le_bytes()]))
    }

    fn visit_f64<E: de::Error>(self, value: f64) -> Result<Digest, E> {
        Ok(Digest::of([b"float".as_slice(), &value.to_le_bytes()]))
    }

    fn visit_str<E: de::Error>(self, value: &str) -> Result<Digest, E> {
        Ok(Digest::of([b"string".as_slice(), value.as_bytes()]))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Digest, A::Error> {
        let mut hash = Hash::new();
        hash.update(b"array");
        while let Some(Digest(item)) = items.next_element()? {
            hash.update(item);
        }
        Ok(Digest(hash.finalize()))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Digest, A::Error> {
        let mut digests = BTreeMap::<String, Digest>::new();
        while let Some((name, digest)) = members.next_entry()? {
            digests.insert(name, digest);
        }
        Ok(Digest::of_members(&digests))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn digest(text: &str) -> Digest {
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn equal_values_have_equal_digests() {
        let value = digest(r#"{"a":[1,{"b":null,"c":"é"}],"d":1.5}"#);
        assert_eq!(value, digest(r#" {"d": 1.50, "a": [1, {"c": "\u00e9", "b": null}]} "#));
        for other in [
            r#"{"a":[{"b":null,"c":"é"},1],"d":1.5}"#,
            r#"{"a":[1,{"b":null,"c":"é"}],"d":"1.5"}"#,
            r#"{"a":[1,{"b":null,"c":"é"}],"d":1.5,"e":null}"#,
            r#"{"a":[1,{"b":null}],"c":"é","d":1.5}"#,
            r#"{"a":[1,{"b":0,"c":"é"}],"d":1.5}"#,
        ] {
            assert_ne!(value, digest(other), "{other}");
        }
        assert_ne!(digest("[]"), digest("{}"));
        assert_ne!(digest("[[1],2]"), digest("[[1,2]]"));
    }

    #[test]
    fn members_that_no_one_reads_stay_as_they_came() {
        let text = r#"{"a":1.0000000000000000000001,"b":{"c" : [ "\u0041" ]}}"#;
        let object: Object<'_> = serde_json::from_str(text).unwrap();
        assert_eq!(serde_json::to_string(&object).unwrap(), text);
    }
}
