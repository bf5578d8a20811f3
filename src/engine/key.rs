//! The key of a connection: its platform and its name on that platform.

use std::fmt;

use arcstr::ArcStr;

use crate::engine::invalid::InvalidInput;

/// The maximum length of a platform or connection name, in bytes.
pub const MAX_PART_BYTES: usize = 256;

/// Separates the two names in the text of a key.
const SEPARATOR: &str = "\0";

/// The key of a connection: its platform and its name on that platform.
///
/// Both names are non-empty UTF-8 of at most [`MAX_PART_BYTES`] bytes without NUL. Keys are cheap
/// to clone, and ordered by platform, then by connection.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnectionKey {
    /// `platform NUL connection`. Names contain no NUL, so this orders by platform first. The pointer
    /// is half the size of an `Arc<str>`, and a node has several for each connection.
    text: ArcStr,
}

impl ConnectionKey {
    /// The key of the connection `connection` on `platform`.
    ///
    /// # Errors
    /// [`InvalidInput`] if a name is empty, longer than [`MAX_PART_BYTES`], or contains a NUL byte.
    pub fn new(platform: &str, connection: &str) -> Result<Self, InvalidInput> {
        check_part("platform", platform)?;
        check_part("connection", connection)?;
        Ok(Self { text: [platform, connection].join(SEPARATOR).into() })
    }

    /// The name of the platform, such as `slack`.
    #[must_use]
    pub fn platform(&self) -> &str {
        self.parts().0
    }

    /// The name of the connection on its platform, such as a workspace.
    #[must_use]
    pub fn connection(&self) -> &str {
        self.parts().1
    }

    fn parts(&self) -> (&str, &str) {
        // Names are short, so this is several times as fast as a search for a pattern.
        let end = self.text.bytes().position(|byte| byte == 0).unwrap_or(self.text.len());
        let (platform, rest) = self.text.split_at(end);
        (platform, rest.strip_prefix(SEPARATOR).unwrap_or_default())
    }

    /// A lower bound for all key texts that start with `prefix`. It is not the key of a
    /// connection.
    pub(super) fn range_start(prefix: &str) -> Self {
        Self { text: prefix.into() }
    }

    /// `platform NUL connection`. Sorts like the keys.
    pub(super) fn text(&self) -> &str {
        &self.text
    }
}

/// Checks one name.
fn check_part(part: &'static str, value: &str) -> Result<(), InvalidInput> {
    if value.is_empty() {
        return Err(InvalidInput::EmptyKey { part });
    }
    if value.contains('\0') {
        return Err(InvalidInput::NulInKey { part, value: value.chars().take(64).collect() });
    }
    if value.len() > MAX_PART_BYTES {
        return Err(InvalidInput::OversizeKey { part, bytes: value.len() });
    }
    Ok(())
}

impl AsRef<Self> for ConnectionKey {
    fn as_ref(&self) -> &Self {
        self
    }
}

impl fmt::Display for ConnectionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.platform(), self.connection())
    }
}

impl fmt::Debug for ConnectionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ConnectionKey({:?}, {:?})", self.platform(), self.connection())
    }
}

#[cfg(feature = "serde")]
impl serde::Serialize for ConnectionKey {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.platform(), self.connection()).serialize(serializer)
    }
}

#[cfg(feature = "serde")]
impl<'de> serde::Deserialize<'de> for ConnectionKey {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (platform, connection) = <(String, String)>::deserialize(deserializer)?;
        Self::new(&platform, &connection).map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_concatenations_of_names_are_different_keys() {
        let (a, b) =
            (ConnectionKey::new("a", "bc").unwrap(), ConnectionKey::new("ab", "c").unwrap());
        assert_ne!(a, b);
        assert!(a < b, "a platform sorts before longer names that start with it");
        assert_eq!((a.platform(), a.connection()), ("a", "bc"));
    }

    #[test]
    fn an_invalid_name_is_rejected_with_a_reason() {
        let long = "x".repeat(257);
        for (platform, connection, message) in [
            ("", "c", "platform is empty: must be 1 to 256 bytes of UTF-8"),
            ("p", "", "connection is empty: must be 1 to 256 bytes of UTF-8"),
            ("p", long.as_str(), "connection has 257 bytes: must be 1 to 256 bytes of UTF-8"),
            ("p\0", "c", "platform \"p\\0\" contains a NUL byte: must be text without NUL"),
        ] {
            assert_eq!(ConnectionKey::new(platform, connection).unwrap_err().to_string(), message);
        }
        let widest = "é".repeat(128);
        assert_eq!(ConnectionKey::new(&widest, "c").unwrap().platform(), widest);
    }
}
