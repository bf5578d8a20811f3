//! What holds a demand back although its limits have capacity: the cold-start wait, and the wait
//! for a save.

use std::time::Duration;

use super::account::Account;
use super::saves::{SaveWait, Unsaved};
use super::{ColdStart, Level, Saves};
use crate::accounting::limiter::{Limiter, RETRY_IF_IMPOSSIBLE};
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::rate::Niceness;

/// The cheapest call that every limit counts.
const LEAST_COST: Cost = Cost { units: 1, tokens: 1, input_tokens: 1, output_tokens: 1 };

/// The parts of the ledger that make demands wait, and record that they do.
#[derive(Debug)]
pub(super) struct Waits<'a> {
    cold_start: Option<&'a mut ColdStart>,
    pub(super) saves: &'a mut Saves,
    level: Level,
}

impl<'a> Waits<'a> {
    #[inline]
    pub(super) const fn new(
        cold_start: &'a mut Option<ColdStart>,
        saves: &'a mut Saves,
        level: Level,
    ) -> Self {
        Self { cold_start: cold_start.as_mut(), saves, level }
    }

    /// Applies the cold-start wait. Returns its end if it holds the limiter back.
    #[inline]
    pub(super) fn hold(&mut self, limiter: &mut Limiter, now: LedgerTime) -> Option<LedgerTime> {
        let cold_start = self.cold_start.as_mut()?;
        let until = cold_start.until(limiter);
        // A pause would outlast the end of the wait, so only previous levels store one.
        if self.level < Level::of_saves() {
            limiter.pause(until);
            return None;
        }
        (until > now).then(|| {
            cold_start.note_hold(until);
            until.max(limiter.paused_until(now).unwrap_or_default())
        })
    }

    /// Keeps leases from growing in the round at `now`, if they must wait.
    pub(super) fn hold_leases(&mut self, limiter: &mut Limiter, now: LedgerTime) {
        let is_held = self.hold(limiter, now).is_some();
        let lacks_charges = self.level >= Level::of_saves()
            && self.cold_start.as_ref().is_some_and(|wait| wait.lacks_charges_until(limiter) > now);
        if !self.saves.admits_leases(limiter, now) || is_held || lacks_charges {
            limiter.pause(now + Duration::from_nanos(1));
        }
    }

    /// The most that may be charged beside the losses of previous clusters, by dimension.
    #[inline]
    pub(super) fn available(&self, limiter: &Limiter, now: LedgerTime, class: Niceness) -> Cost {
        self.cold_start.as_ref().map_or(Cost::MAX, |wait| wait.available(limiter, now, class))
    }

    /// When to try again, if `cost` does not fit beside the losses of previous clusters.
    #[inline]
    pub(super) fn capacity_at(
        &self,
        limiter: &Limiter,
        now: LedgerTime,
        cost: Cost,
        class: Niceness,
    ) -> Option<LedgerTime> {
        let cold_start = self.cold_start.as_ref()?;
        let at = cold_start.capacity_at(limiter, now, cost, class)?;
        // An owner knows no losses, so it applies a refusal to cheaper requests, too.
        let fits_cheaper = LEAST_COST.fits_in(cold_start.available(limiter, now, class));
        Some(if fits_cheaper { at.min(now + RETRY_IF_IMPOSSIBLE) } else { at })
    }
}

impl Account {
    /// The most that may be charged at `now` without a further save, by dimension.
    #[inline]
    pub(super) fn allowance(&self, saves: &Saves, now: LedgerTime) -> Cost {
        if !saves.has_lead() || !self.limiter.has_long_limit() {
            return Cost::MAX;
        }
        self.unsaved.as_deref().unwrap_or(&Unsaved::default()).allowance(saves, &self.limiter, now)
    }

    /// Counts a charge against the allowance.
    #[inline]
    pub(super) fn count_unsaved(&mut self, saves: &Saves, now: LedgerTime, cost: Cost) {
        if saves.has_lead() && self.limiter.has_long_limit() {
            self.unsaved.get_or_insert_default().count(saves, now, cost);
        }
    }

    /// Announces a cost that fits the limits but not the allowance, and requests a save.
    pub(super) fn announce(&mut self, saves: &mut Saves, now: LedgerTime, cost: Cost) -> SaveWait {
        let wait = self.unsaved.get_or_insert_default().announce(saves, now, cost);
        saves.request(self.announced_at(now).unwrap_or(now));
        wait
    }

    pub(super) fn announced_at(&self, now: LedgerTime) -> Option<LedgerTime> {
        self.unsaved.as_ref()?.announced_at(now)
    }

    /// See [`Unsaved::charge_announced`].
    pub(super) fn charge_announced(&mut self, now: LedgerTime) {
        if let Some(unsaved) = &mut self.unsaved {
            unsaved.charge_announced(&mut self.limiter, now);
        }
    }
}
