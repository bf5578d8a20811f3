//! The set of limits that apply to one connection or scope.

use std::sync::Arc;
use std::time::Duration;

use super::{Issuer, MAX_LIMITS, RateLimit, following};
use crate::model::invalid::InvalidInput;

/// The limits of one connection: 1 to [`MAX_LIMITS`], sorted, without duplicates. All of these
/// limits apply together.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Limits(Arc<[RateLimit]>);

impl Limits {
    /// Sorts the limits and removes duplicates.
    ///
    /// # Errors
    /// [`InvalidInput::LimitCount`] if there are no limits, or more than [`MAX_LIMITS`] different
    /// ones. [`InvalidInput::AmbiguousFollow`] if a reading could be meant for several of them.
    pub fn new(limits: impl IntoIterator<Item = RateLimit>) -> Result<Self, InvalidInput> {
        let limits = Self::of_several_callers(limits)?;
        following::check_sources(&limits.0)?;
        Ok(limits)
    }

    fn of_several_callers(
        limits: impl IntoIterator<Item = RateLimit>,
    ) -> Result<Self, InvalidInput> {
        let limits = Self::unbounded(limits);
        if limits.0.is_empty() || limits.0.len() > MAX_LIMITS {
            return Err(InvalidInput::LimitCount { count: limits.0.len() });
        }
        Ok(limits)
    }

    /// Any number of limits. An operator's limits and those of callers may exceed [`MAX_LIMITS`]
    /// together.
    pub(crate) fn unbounded(limits: impl IntoIterator<Item = RateLimit>) -> Self {
        let mut limits: Vec<_> = limits.into_iter().collect();
        limits.sort_unstable();
        limits.dedup();
        Self(limits.into())
    }

    pub(crate) fn as_slice(&self) -> &[RateLimit] {
        &self.0
    }

    /// No limits. Only a scope may have none.
    pub(crate) fn none() -> Self {
        Self(Arc::default())
    }

    /// The same limits from this issuer, or from none.
    #[doc(hidden)]
    #[must_use]
    pub fn issued_by(&self, issuer: Option<Issuer>) -> Self {
        Self(self.iter().map(|limit| limit.issued_by(issuer)).collect())
    }

    /// Whether any of the limits has headroom.
    #[doc(hidden)]
    pub fn have_headroom(&self) -> bool {
        self.iter().any(|limit| limit.headroom().is_some())
    }

    /// The issuer of these limits, if all limits have the same issuer.
    #[doc(hidden)]
    pub fn issuer(&self) -> Option<Issuer> {
        let issuer = self.0.first()?.issuer?;
        self.iter().all(|limit| limit.issuer == Some(issuer)).then_some(issuer)
    }

    /// The limits in order.
    pub fn iter(&self) -> std::slice::Iter<'_, RateLimit> {
        self.0.iter()
    }

    /// The shortest [`RateLimit::start_allowance`].
    #[must_use]
    pub fn start_allowance(&self) -> Duration {
        self.iter().map(RateLimit::start_allowance).min().unwrap_or_default()
    }

    /// Whether `limit` is one of these limits.
    #[must_use]
    pub fn contains(&self, limit: &RateLimit) -> bool {
        self.0.binary_search(limit).is_ok()
    }

    /// Whether both have the same limits. Fast if they share one allocation.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self == other
    }

    /// Whether all limits of `other` are among these. Fast if they share one allocation.
    #[must_use]
    pub fn contains_all(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || other.iter().all(|limit| self.contains(limit))
    }

    /// All limits of both.
    ///
    /// # Errors
    /// [`InvalidInput::LimitCount`] if there are more than [`MAX_LIMITS`].
    pub fn union(&self, other: &Self) -> Result<Self, InvalidInput> {
        Self::of_several_callers(self.iter().chain(other).copied())
    }
}

impl From<RateLimit> for Limits {
    fn from(limit: RateLimit) -> Self {
        Self(Arc::from([limit]))
    }
}

impl<'a> IntoIterator for &'a Limits {
    type Item = &'a RateLimit;
    type IntoIter = std::slice::Iter<'a, RateLimit>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}
