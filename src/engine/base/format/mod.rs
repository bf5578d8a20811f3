//! Formats: the versions of the binary encoding that nodes store and send to each other.
//!
//! The encoding has no tags, so each added field or variant makes a new format. The addition is
//! marked with [`Since`], and one type then reads and writes every format from
//! [`Format::OLDEST_READ`] on:
//!
//! ```text
//! #[serde(with = "Since::<18>")]                       a new field
//! labels: Vec<Label>,
//!
//! #[serde(serialize_with = "Since::<18>::variant",     a new variant, at the end
//!         deserialize_with = "Since::<18>::deserialize")]
//! Ticket(Ticket),
//! ```
//!
//! A value is written in [`Format::OLDEST_WRITTEN`] unless it needs a newer format. So the previous
//! release can read all that a node writes until something new is used, and the ledger's
//! [`Level`](crate::accounting::ledger::Level) decides from when on that is allowed.

#[cfg(feature = "serde")]
mod since;

use std::fmt;

#[cfg(feature = "serde")]
pub use self::since::{BetweenNodes, Since};

/// A version of the binary encoding. It is the first byte of every encoded value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Format(u8);

/// Each format with the first release that wrote it, oldest first. Two builds were released as
/// 0.1.0.
const RELEASES: [(Format, &str); 14] = [
    (Format(3), "0.1.0 (ed96f4a)"),
    (Format(8), "0.1.0 (758cafa)"),
    (Format(9), "0.2.0"),
    (Format(10), "0.2.0"),
    (Format(11), "0.2.0"),
    (Format(12), "0.2.0"),
    (Format(13), "0.2.0"),
    (Format(14), "0.3.0"),
    (Format(15), "0.3.0"),
    (Format(16), "0.3.0"),
    (Format(17), "0.3.0"),
    (Format(18), "0.4.0"),
    (Format(19), "0.5.0"),
    (Format(20), "0.6.0"),
];

impl Format {
    /// The oldest format that today's types read. Older data directories are migrated.
    pub const OLDEST_READ: Self = Self(8);

    /// The oldest format that a node stores or sends. Its peers must know this format.
    pub const OLDEST_WRITTEN: Self = Self(19);

    /// The newest format that this release knows.
    pub const NEWEST: Self = {
        let [.., (newest, _)] = RELEASES;
        newest
    };

    /// The format with this number.
    #[must_use]
    pub const fn new(number: u8) -> Self {
        Self(number)
    }

    /// The number of the format.
    #[must_use]
    pub const fn get(self) -> u8 {
        self.0
    }

    /// Whether today's types read this format.
    #[must_use]
    pub fn is_supported(self) -> bool {
        (Self::OLDEST_READ..=Self::NEWEST).contains(&self)
    }

    /// The first release that wrote this format. `None` if this release knows of none.
    #[must_use]
    pub fn first_release(self) -> Option<&'static str> {
        RELEASES.iter().find(|(format, _)| *format == self).map(|(_, release)| *release)
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The version of this release, such as `0.2.0`.
pub const RELEASE: &str = env!("CARGO_PKG_VERSION");
