//! The cold-start wait: the time for which connections are not charged, because earlier charges may
//! be missing from the ledger.
//!
//! A cluster that starts with no history, or with an incomplete history, may follow a cluster that
//! has just granted slots. The new cluster therefore assumes that every window was full at its
//! start. A checkpoint bounds what is missing, and so [shortens](super::SaveStep::ShortenWait) the
//! wait.

use std::time::Duration;

use super::Level;
use crate::accounting::limiter::{Limiter, Loss, Losses, MAX_REMAINING, SHORT_WINDOW};
use crate::base::fault::Fault;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::rate::Niceness;

/// The longest cold-start wait below [`Level::of_saves`].
const PREVIOUS_MAX_WAIT: Duration = Duration::from_hours(8 * 24);

/// A cold-start wait. Each connection waits for as long as a charge made at `since` would count
/// against its limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename = "Hold"))]
pub struct ColdStart {
    since: LedgerTime,
    at_most: Duration,
    /// What may be missing even after `at_most`. The ages count at `since`.
    #[cfg_attr(feature = "serde", serde(with = "Since::<20>"))]
    losses: Losses,
    /// The latest time until which the wait has held a connection back.
    #[cfg_attr(feature = "serde", serde(with = "Since::<20>"))]
    held_until: Option<LedgerTime>,
}

impl ColdStart {
    /// A wait that begins at `since` and lasts `at_most` this long. If a limit counts charges for
    /// longer, an earlier charge may still count when the wait ends.
    pub(super) fn new(since: LedgerTime, at_most: Duration, level: Level) -> Self {
        let longest = if level >= Level::of_saves() { MAX_REMAINING } else { PREVIOUS_MAX_WAIT };
        Self { since, at_most: at_most.min(longest), losses: Losses::default(), held_until: None }
    }

    pub(super) const fn with(self, losses: Losses) -> Self {
        Self { losses, ..self }
    }

    /// Whether the wait covers every window.
    #[must_use]
    pub fn is_whole(self) -> bool {
        self.at_most == MAX_REMAINING
    }

    /// When a connection with this limiter may be charged again.
    #[must_use]
    pub fn until(self, limiter: &Limiter) -> LedgerTime {
        self.unknown_until(limiter).max(limiter.full_until(&self.losses, self.since))
    }

    /// When this limiter lacks no charge any more. Until then, its leases must not grow.
    pub(super) fn lacks_charges_until(self, limiter: &Limiter) -> LedgerTime {
        self.unknown_until(limiter).max(limiter.outlasts_all(&self.losses, self.since))
    }

    fn unknown_until(self, limiter: &Limiter) -> LedgerTime {
        let is_capped = Fault::ColdStartWaitCapped.is_planted();
        let ends_at = if is_capped { self.since + Duration::from_mins(1) } else { self.ends_at() };
        limiter.outlasts_loss_at(self.since).min(ends_at)
    }

    /// The most that may be charged beside the losses, by dimension.
    pub(super) fn available(self, limiter: &Limiter, now: LedgerTime, class: Niceness) -> Cost {
        limiter.available_beside(&self.losses, self.since, now, class)
    }

    /// When to try again, if `cost` does not fit beside the losses.
    #[must_use]
    pub fn capacity_at(
        self,
        limiter: &Limiter,
        now: LedgerTime,
        cost: Cost,
        class: Niceness,
    ) -> Option<LedgerTime> {
        limiter.capacity_beside_at(&self.losses, self.since, now, cost, class)
    }

    /// Records that the wait holds a connection back.
    pub(super) fn note_hold(&mut self, until: LedgerTime) {
        self.held_until = self.held_until.max(Some(until));
    }

    /// The wait as callers see it if ledger time stands still for another `standstill`.
    #[must_use]
    pub fn after(self, standstill: Duration) -> Self {
        let held_until = self.held_until.map(|until| until + standstill);
        Self { since: self.since + standstill, held_until, ..self }
    }

    /// When the wait began.
    pub(super) const fn since(self) -> LedgerTime {
        self.since
    }

    /// When the wait ends for all connections, apart from the losses.
    pub(super) fn ends_at(self) -> LedgerTime {
        self.since + self.at_most
    }

    /// The latest time until which the wait has held a connection back, if it has.
    #[must_use]
    pub const fn held_until(self) -> Option<LedgerTime> {
        self.held_until
    }

    /// Until when operators should know of the wait. A wait of whole windows lasts for a year, but
    /// matters only for the windows that are in use.
    #[must_use]
    pub fn matters_until(self) -> LedgerTime {
        let of_short_windows = self.ends_at().min(self.since + SHORT_WINDOW);
        of_short_windows.max(self.held_until.unwrap_or_default())
    }

    /// What is left at `now`: for how long charges may count of which nothing is known, and the
    /// losses. A wait of whole windows becomes a loss, so that the next cluster does not begin it
    /// again.
    pub(super) fn rest_at(self, now: LedgerTime) -> (Duration, Losses) {
        let age = now.saturating_since(self.since);
        let losses = self.losses.after(age);
        if self.is_whole() {
            (Duration::ZERO, losses.and(Loss::whole(age)))
        } else {
            (self.ends_at().saturating_since(now), losses)
        }
    }

    /// Whether no missing charge counts any more.
    pub(super) fn is_over(self, now: LedgerTime) -> bool {
        self.ends_at() <= now && self.losses.after(now.saturating_since(self.since)).is_empty()
    }
}
