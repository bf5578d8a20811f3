//! An account: the ledger's record of one connection or scope.

use std::collections::BTreeSet;
use std::time::Duration;

use super::command::{Adjustment, ChargeStart, Demand, Reconcile, Release, SlotReturn};
use super::level::Level;
use super::outcome::{AdjustmentOutcome, Verdict};
use super::permits::{End, Permits};
use super::policies::Policies;
use super::saves::{SaveWait, Unsaved};
use super::waits::Waits;
use crate::accounting::allocation::{ClientId, LeaseRound, Leases, Token};
use crate::accounting::limiter::{
    Availability, CallsReport, Limiter, MAX_DELIVERY, RETRY_IF_IMPOSSIBLE,
};
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::LedgerTime;
use crate::model::calendar::Calendar;
use crate::model::cost::{Cost, Dimension};
use crate::model::grant::{Charge, Incarnation};
use crate::model::key::ConnectionKey;
use crate::model::policy::Policy;
use crate::model::rate::{Limits, Niceness};

/// The retry delay for a demand that waits for an event instead of a time: for a concurrency slot,
/// for the bounds of a period, or for its owner to learn of a limit.
pub(super) const RETRY_AFTER_EVENT: Duration = Duration::from_millis(100);

/// The rules that apply to a connection in addition to the limits that its callers state.
#[derive(Debug)]
pub(super) struct Rules<'a> {
    /// Replaces some or all limits of callers.
    pub(super) policy: Option<&'a Policy>,
    pub(super) calendar: Option<&'a Calendar>,
    pub(super) waits: Waits<'a>,
}

impl<'a> Rules<'a> {
    pub(super) fn of(key: &ConnectionKey, policies: &'a Policies, waits: Waits<'a>) -> Self {
        let policy = policies.effective_policy(key).map(|(_, policy)| policy);
        Self { policy, calendar: policies.calendar().map(|calendar| &**calendar), waits }
    }

    /// Whether a charge declares limits of its callers.
    pub(super) fn keeps_stated_limits(&self) -> bool {
        self.policy.is_none_or(|policy| policy.is_partial)
    }
}

/// The run of a node that charged the connection last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Charger {
    pub(super) owner: Incarnation,
    /// The stamp of this run's first charge since another run charged. The run may give back the
    /// slots that were charged since then.
    since: LedgerTime,
    /// The stamp of this run's last charge.
    latest: LedgerTime,
}

/// The ledger's record of one connection.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Account {
    pub(super) limiter: Limiter,
    pub(super) charger: Option<Charger>,
    /// `None` until a charge has an estimate or a permit is released by id.
    permits: Option<Box<Permits>>,
    /// `None` until a client shares the connection.
    leases: Option<Box<Leases>>,
    /// The account's position in the order of expiry. It is never later than the time when the
    /// account expires.
    pub(super) listed_at: LedgerTime,
    /// `None` until a long limit is charged in a cluster whose checkpoints state a lead.
    #[cfg_attr(feature = "serde", serde(with = "Since::<20>"))]
    pub(super) unsaved: Option<Box<Unsaved>>,
}

impl Account {
    /// Whether a caller may still end a hold, or reconcile an estimate.
    pub(super) fn has_open_permits(&self, now: LedgerTime) -> bool {
        self.limiter.held(now) > 0
            || self.permits.as_ref().is_some_and(|permits| permits.closed_at() > now)
    }

    /// Switches the limiter to the rules of the ledger's level. Call this before every change.
    #[inline]
    pub(super) fn follow_level(&mut self, level: Level) {
        if level >= Level::of_progress() {
            self.limiter.use_newest_rules();
        }
        if level >= Level::of_call_reports() {
            self.limiter.count_by_call();
        }
        if level >= Level::of_closest_merges() {
            self.limiter.merge_closest();
        }
        if level >= Level::of_equal_guards() {
            self.limiter.guard_every_limit();
        }
    }

    /// Charges as much of the demand as all limits have capacity for, unless the connection is
    /// paused. A policy replaces some or all limits of the demand.
    pub(super) fn charge(
        &mut self,
        owner: Incarnation,
        demand: &Demand,
        rules: &mut Rules<'_>,
        stamp: LedgerTime,
    ) -> Verdict {
        if let Err(at) = self.prepare(&demand.limits, rules, stamp) {
            return Verdict::NotBefore { stamp, at };
        }
        // Concurrency slots are charged only for a list of calls. The owner sends such a list once
        // the owner knows the limit.
        if self.limiter.limits_concurrency() {
            return Verdict::NotBefore { stamp, at: stamp + RETRY_AFTER_EVENT };
        }
        if let Some(at) = self.capacity_at(&rules.waits, stamp, demand.least, demand.class) {
            return Verdict::NotBefore { stamp, at };
        }
        if rules.keeps_stated_limits()
            && let Err(at) = self.limiter.declare_under(rules.policy, &demand.limits, stamp)
        {
            return Verdict::NotBefore { stamp, at };
        }
        let available = self.limiter.available_for(stamp, demand.class);
        let beside_losses = rules.waits.available(&self.limiter, stamp, demand.class);
        let fitting = demand.most.min(available).min(beside_losses);
        let allowance = self.allowance(rules.waits.saves, stamp);
        if !demand.least.fits_in(allowance) {
            return match self.announce(rules.waits.saves, stamp, fitting) {
                SaveWait::Brief => Verdict::AwaitsSave(stamp),
                SaveWait::Overdue { retry_at } => Verdict::NotBefore { stamp, at: retry_at },
            };
        }
        let cost = fitting.min(allowance);
        debug_assert!(cost.fits_in(demand.most), "a charge never exceeds its demand");
        self.commit(owner, Charge { stamp, delivery: demand.delivery }, cost);
        self.count_unsaved(rules.waits.saves, stamp, cost);
        Verdict::Charged { stamp, cost }
    }

    /// Applies the policy, the limits of a demand, and the cold-start wait. Fails with the
    /// time to try again if nothing can be charged, whatever the capacity.
    #[inline]
    pub(super) fn prepare(
        &mut self,
        limits: &Limits,
        rules: &mut Rules<'_>,
        stamp: LedgerTime,
    ) -> Result<(), LedgerTime> {
        if let Some(leases) = &mut self.leases {
            leases.end_expired(stamp, &mut self.limiter);
        }
        self.limiter.prepare_under(rules.policy, limits, stamp)?;
        if let Some(calendar) = rules.calendar {
            self.limiter.follow(calendar);
        }
        let held_until = rules.waits.hold(&mut self.limiter, stamp);
        if self.limiter.lacks_period(stamp) {
            return Err(stamp + RETRY_AFTER_EVENT);
        }
        if let Some(until) = held_until {
            return Err(until);
        }
        // A stamp identifies one charge. An entry has two demands for a connection only if a shard
        // has crashed and its successor has proposed again.
        if self.charger.is_some_and(|charger| charger.latest == stamp) {
            return Err(stamp + Duration::from_nanos(1));
        }
        Ok(())
    }

    /// Returns when to try again, or `None` if `cost` fits now.
    #[inline]
    pub(super) fn capacity_at(
        &self,
        waits: &Waits<'_>,
        stamp: LedgerTime,
        cost: Cost,
        class: Niceness,
    ) -> Option<LedgerTime> {
        match self.limiter.check_for(stamp, cost, class) {
            Availability::Ready => waits.capacity_at(&self.limiter, stamp, cost, class),
            Availability::NotBefore(at) => Some(at),
            Availability::Never => Some(stamp + RETRY_IF_IMPOSSIBLE),
        }
    }

    /// Charges a cost that fits.
    #[inline]
    pub(super) fn commit(&mut self, owner: Incarnation, charge: Charge, cost: Cost) {
        self.limiter.charge(charge, cost);
        if let Some(until) = self.limiter.reconcilable_until(charge) {
            self.permits.get_or_insert_default().estimate(charge, cost, until);
        }
        let since = self
            .charger
            .filter(|charger| charger.owner == owner)
            .map_or(charge.stamp, |charger| charger.since);
        self.charger = Some(Charger { owner, since, latest: charge.stamp });
    }

    /// Takes unused slots back, and applies the owner's reports of calls.
    #[inline]
    pub(super) fn report(
        &mut self,
        owner: Incarnation,
        returns: &[SlotReturn],
        starts: &[ChargeStart],
        reports: &[CallsReport],
        now: LedgerTime,
    ) {
        for returned in returns {
            self.give_back(owner, returned, now);
        }
        for start in starts {
            start.apply_to(&mut self.limiter);
        }
        for report in reports {
            self.limiter.record_report(now, report);
        }
    }

    /// The run of a client that has the lease with this id.
    pub(super) fn lease_holder(&self, lease: ClientId) -> Option<Token> {
        self.leases.as_ref()?.holder(lease)
    }

    /// Changes the leases of clients. A connection without a policy has no leases.
    pub(super) fn lease(
        &mut self,
        round: &LeaseRound,
        policy: Option<&Limits>,
        stamp: LedgerTime,
        waits: &mut Waits<'_>,
    ) -> Verdict {
        if let Some(policy) = policy {
            self.limiter.replace_limits(policy, stamp);
        }
        waits.hold_leases(&mut self.limiter, stamp);
        let leases = self.leases.get_or_insert_default();
        let shares = leases.change(stamp, &mut self.limiter, round, policy.is_some());
        if leases.is_empty() {
            self.leases = None;
        }
        Verdict::Leased { stamp, shares, reservation: self.limiter.reservation().copied() }
    }

    /// Takes slots back, if this owner charged them and no other run has charged since.
    pub(super) fn give_back(&mut self, owner: Incarnation, returned: &SlotReturn, now: LedgerTime) {
        self.limiter.return_concurrency_slots(returned.charge.stamp, returned.concurrency_slots);
        let may_return = self.charger.is_some_and(|charger| {
            charger.owner == owner && charger.since <= returned.charge.stamp
        });
        if may_return && returned.cost != Cost::ZERO {
            self.limiter.refund(now, returned.charge, returned.cost);
            if let Some(permits) = &mut self.permits {
                permits.give_back(returned.charge, returned.cost);
            }
        }
    }

    /// Applies an adjustment, whichever owner has proposed it.
    pub(super) fn adjust(
        &mut self,
        adjustment: &Adjustment,
        stamp: LedgerTime,
    ) -> AdjustmentOutcome {
        match adjustment {
            Adjustment::Penalize(pause) => self.pause(stamp + *pause),
            Adjustment::Pause => self.pause(LedgerTime::END),
            Adjustment::Resume => {
                self.limiter.resume();
                AdjustmentOutcome::Resumed
            }
            Adjustment::Reset(()) => {
                self.limiter.reset();
                // No earlier charge can be returned or reconciled. If a charge has this stamp, the
                // stamp stays taken. Otherwise the permits of that charge would pass for permits of
                // a new charge.
                let since = stamp + Duration::from_nanos(1);
                let of_this_entry = self.charger.filter(|charger| charger.latest == stamp);
                self.charger = of_this_entry.map(|charger| Charger { since, ..charger });
                self.permits = None;
                AdjustmentOutcome::Reset(())
            }
            Adjustment::Release(release) => self.release(release, stamp),
            Adjustment::Reconcile(reconcile) => self.reconcile(reconcile, stamp),
            Adjustment::Report(start) => {
                start.postpone_in(&mut self.limiter);
                AdjustmentOutcome::Reported(*start)
            }
            Adjustment::EndHold(id) if self.limiter.end_hold(stamp, *id) => {
                AdjustmentOutcome::HoldEnded(*id)
            }
            Adjustment::EndHold(_) => AdjustmentOutcome::Unknown,
            Adjustment::Renew(id) => (self.limiter.renew(stamp, *id))
                .map_or(AdjustmentOutcome::Unknown, |lease| {
                    AdjustmentOutcome::Renewed((*id, lease))
                }),
        }
    }

    fn pause(&mut self, until: LedgerTime) -> AdjustmentOutcome {
        self.limiter.pause(until);
        AdjustmentOutcome::Paused { until }
    }

    /// Counts the actual cost of a call instead of its estimate.
    fn reconcile(&mut self, reconcile: &Reconcile, stamp: LedgerTime) -> AdjustmentOutcome {
        let Reconcile { permit, charge, estimate, actual } = *reconcile;
        let oldest = self.oldest_charge(stamp);
        let Some(permits) = self.permits.as_mut().filter(|permits| !permits.has_forgotten(charge))
        else {
            return AdjustmentOutcome::Unknown;
        };
        match permits.end_of(charge, permit) {
            Some(End::Reconciled) => return AdjustmentOutcome::Duplicate,
            Some(End::Released) => return AdjustmentOutcome::Unknown,
            None => {}
        }
        if let Err(refused) = permits.reconcile(reconcile, stamp) {
            return refused;
        }
        permits.end(charge, permit, End::Reconciled, oldest);
        // Only tokens are reconciled. The units stay charged.
        let actual = actual.with(Dimension::Units, estimate.units);
        let refunded = self.limiter.refund(stamp, charge, estimate - actual);
        debug_assert!(refunded.fits_in(estimate), "a reconcile refunds at most the estimate");
        let overage = actual - estimate;
        self.limiter.charge_overage(stamp, overage);
        AdjustmentOutcome::Reconciled { charge, refunded, overage }
    }

    /// Takes back the slot of a permit, if its charge still counts.
    fn release(&mut self, release: &Release, stamp: LedgerTime) -> AdjustmentOutcome {
        let Release { permit, request, charge, cost } = *release;
        let permits = self.permits.as_ref();
        match permits.and_then(|permits| permits.end_of(charge, permit)) {
            Some(End::Released) => return AdjustmentOutcome::Duplicate,
            Some(End::Reconciled) => return AdjustmentOutcome::Unknown,
            None => {}
        }
        let is_over = self.limiter.counts_until(charge) <= stamp;
        if is_over || permits.is_some_and(|permits| permits.has_forgotten(charge)) {
            return AdjustmentOutcome::Unknown;
        }
        let refunded = self.limiter.refund(stamp, charge, cost);
        debug_assert!(refunded.fits_in(cost), "a release refunds at most the permit's cost");
        if refunded == Cost::ZERO {
            return AdjustmentOutcome::Unknown;
        }
        let oldest = self.oldest_charge(stamp);
        let permits = self.permits.get_or_insert_default();
        permits.end(charge, permit, End::Released, oldest);
        permits.give_back(charge, cost);
        AdjustmentOutcome::Released { request, charge, refunded }
    }

    /// The oldest charge that can still count, given the longest window and delivery bound.
    fn oldest_charge(&self, stamp: LedgerTime) -> LedgerTime {
        let longest = self.limiter.limits().map(|limit| limit.span()).max().unwrap_or_default();
        stamp.saturating_sub(longest + MAX_DELIVERY)
    }

    /// Updates the account's position in the order of expiry, after a change at `stamp`.
    pub(super) fn list(
        &mut self,
        key: &ConnectionKey,
        stamp: LedgerTime,
        expiries: &mut BTreeSet<(LedgerTime, ConnectionKey)>,
    ) {
        // A position in the order of expiry may be too early, but never too late. `prune` corrects
        // an early position, so a busy connection moves once per window instead of once per charge.
        if self.listed_at <= stamp || self.expires_at() < self.listed_at {
            // The listed key shares its text with that of the account.
            let position = (self.listed_at, key.clone());
            let (_, key) = expiries.take(&position).unwrap_or(position);
            self.listed_at = self.expires_at().max(stamp);
            expiries.insert((self.listed_at, key));
        }
    }

    /// The approximate memory use in bytes, without the struct itself.
    pub(super) fn heap_bytes(&self) -> usize {
        self.limiter.bytes()
            + self.permits.as_ref().map_or(0, |permits| permits.bytes())
            + self.leases.as_ref().map_or(0, |leases| leases.bytes())
            + self.unsaved.as_ref().map_or(0, |_| size_of::<Unsaved>())
    }

    /// When the record of the connection can be deleted.
    pub(super) fn expires_at(&self) -> LedgerTime {
        self.permits
            .as_ref()
            .map_or(LedgerTime::ZERO, |permits| permits.closed_at())
            .max(self.limiter.expires_at())
    }
}
