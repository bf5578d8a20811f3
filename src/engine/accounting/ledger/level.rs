//! The ledger level: the version of the rules by which the ledger applies its entries.
//!
//! A Turnstile version that changes the meaning or the format of entries introduces a new level and
//! keeps the rules of all earlier levels. An entry of the log raises the level once all replicas
//! know the new one. Until then, nodes of both versions apply entries in the same way.
//!
//! A node serves only from [`Level::OLDEST_SERVED`] on. The rules of older levels exist to replay
//! stored logs, so that all replicas get the same ledger from them.
//!
//! Each level has a [`Format`] of its own: level 1 has format 8, level 2 has format 9, and so on.

use std::fmt;

use thiserror::Error;

use crate::base::format::{Format, RELEASE};

/// The format of [`Level::FIRST`].
const FIRST_FORMAT: Format = Format::new(8);

/// A ledger level. Levels start at 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Level(u32);

/// The ledger has a level that this version of Turnstile does not know.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error(
    "the cluster's ledger is at level {found}; this release knows levels up to {}: start a newer \
     release than {RELEASE}",
    Level::newest()
)]
#[non_exhaustive]
pub struct UnknownLevel {
    /// The level of the ledger.
    pub found: Level,
}

impl UnknownLevel {
    #[doc(hidden)]
    #[must_use]
    pub const fn of(found: Level) -> Self {
        Self { found }
    }
}

/// A new feature was requested in a cluster in which a previous release may still run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error(
    "this needs level {needed} of the ledger, but the cluster is at level {found}: upgrade all \
     nodes to release {} or later",
    needed.format().first_release().unwrap_or(RELEASE)
)]
#[non_exhaustive]
pub struct UpgradeNeeded {
    /// The level that the feature needs.
    pub needed: Level,
    /// The level of the cluster's ledger.
    pub found: Level,
}

impl Level {
    /// The level of an empty ledger, which the first entry raises.
    pub const FIRST: Self = Self(1);

    /// The oldest level at which a node grants slots.
    pub const OLDEST_SERVED: Self = Self::of(Format::OLDEST_WRITTEN);

    /// The newest level that this version knows.
    #[must_use]
    pub fn newest() -> Self {
        Self::of(Format::NEWEST)
    }

    /// The first level at which nodes may write `format`.
    #[must_use]
    pub const fn of(format: Format) -> Self {
        Self(Self::FIRST.0 + format.get().saturating_sub(FIRST_FORMAT.get()) as u32)
    }

    /// The newest format that nodes may write at this level.
    #[must_use]
    pub fn format(self) -> Format {
        let later = u8::try_from(self.0.saturating_sub(Self::FIRST.0)).unwrap_or(u8::MAX);
        Format::new(FIRST_FORMAT.get().saturating_add(later))
    }

    /// The level from which limiters follow their [newest rules].
    ///
    /// [newest rules]: crate::accounting::limiter::Limiter::use_newest_rules
    #[must_use]
    pub fn of_progress() -> Self {
        Self::of(Format::new(14))
    }

    /// The level from which an import counts the connections that the ledger has already.
    #[must_use]
    pub fn of_standings() -> Self {
        Self::of(Format::new(15))
    }

    /// The level from which a hold is renewed in all of its accounts or in none.
    #[must_use]
    pub fn of_atomic_renewals() -> Self {
        Self::of(Format::new(18))
    }

    /// The level from which a member that was marked down still gets its last verdicts.
    #[must_use]
    pub fn of_departed_answers() -> Self {
        Self::of(Format::new(18))
    }

    /// The level from which a slot counts for its longest guard until its own call is reported.
    #[must_use]
    pub fn of_call_reports() -> Self {
        Self::of(Format::new(19))
    }

    /// The level from which a limiter with too many limits merges the two closest limits.
    #[must_use]
    pub fn of_closest_merges() -> Self {
        Self::of(Format::new(20))
    }

    /// The level from which the ledger bounds what its checkpoint lacks, and from which a
    /// cold-start wait covers every window and can be ended.
    #[must_use]
    pub fn of_saves() -> Self {
        Self::of(Format::new(20))
    }

    /// The level from which every limit has its own full guard, whatever its kind.
    #[must_use]
    pub fn of_equal_guards() -> Self {
        Self::of(Format::new(20))
    }

    /// The level with this number, but at least [`Level::FIRST`].
    #[must_use]
    pub fn new(number: u32) -> Self {
        Self(number).max(Self::FIRST)
    }

    /// The number of the level.
    #[must_use]
    pub const fn get(self) -> u32 {
        self.0
    }

    /// Checks that this version knows the level.
    ///
    /// # Errors
    /// Fails if the level is newer than [`Level::newest`].
    pub fn check(self) -> Result<(), UnknownLevel> {
        if self <= Self::newest() { Ok(()) } else { Err(UnknownLevel { found: self }) }
    }

    /// Checks that a ledger at this level allows what needs the level `needed`.
    ///
    /// # Errors
    /// Fails if `needed` is newer.
    pub fn require(self, needed: Self) -> Result<(), UpgradeNeeded> {
        if needed <= self { Ok(()) } else { Err(UpgradeNeeded { needed, found: self }) }
    }
}

impl Default for Level {
    fn default() -> Self {
        Self::FIRST
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
