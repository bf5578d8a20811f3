//! The content of a log entry, which may stay encoded until it is applied.
//!
//! openraft reads all entries that it is about to apply, and after a restart that is the whole log.
//! Decoded, they would take several times the memory of the ledger.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer, ser};

use crate::engine::accounting::ledger::LedgerEntry;

/// It is stored and sent as a plain [`LedgerEntry`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum EntryBody {
    /// Shared, because openraft clones an entry for the log, for each follower and to apply it.
    Decoded(Arc<LedgerEntry>),
    /// The whole entry of the log, of any kind. Only the state machine gets this form.
    Encoded(Arc<[u8]>),
}

impl From<LedgerEntry> for EntryBody {
    fn from(entry: LedgerEntry) -> Self {
        Self::Decoded(Arc::new(entry))
    }
}

impl Serialize for EntryBody {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Decoded(entry) => entry.serialize(serializer),
            Self::Encoded(_) => Err(ser::Error::custom("an entry for the state machine was sent")),
        }
    }
}

impl<'de> Deserialize<'de> for EntryBody {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        LedgerEntry::deserialize(deserializer).map(Self::from)
    }
}

impl fmt::Display for EntryBody {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Decoded(entry) => entry.fmt(f),
            Self::Encoded(bytes) => write!(f, "an entry of {} bytes", bytes.len()),
        }
    }
}
