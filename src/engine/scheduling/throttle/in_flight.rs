//! The proposal that waits for the ledger's verdict, and the slots that the verdict charges.

use std::time::Duration;

use super::Now;
use super::mirror::Mirror;
use crate::accounting::ledger::{Demand, SlotReturn};
use crate::accounting::limiter::CallsReport;
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::cost::Cost;
use crate::model::grant::Charge;
use crate::model::hold::ConcurrencySlots;
use crate::model::rate::{Limits, Niceness};
use crate::scheduling::queue::Waiter;

/// Slots that the ledger has charged and that no request holds yet.
#[derive(Debug)]
pub(super) struct ChargedSlots {
    pub proposed_at: Timestamp,
    pub charge: Charge,
    pub cost: Cost,
    /// The limits under which the slots were charged.
    pub limits: Limits,
    /// The least urgent class that may get the slots. See `Limiter::class_of`.
    pub class: Niceness,
    /// Until when later requests may get the slots. `None` if the slots are only for requests that
    /// wait already.
    pub prefetched_until: Option<Timestamp>,
    /// The concurrency slots of the charge, if a limit counts concurrent calls.
    pub concurrency_slots: Option<ConcurrencySlots>,
}

impl ChargedSlots {
    /// Whether a call can still start in time with one of the slots.
    #[inline]
    pub(super) fn are_fresh(&self, now: Now) -> bool {
        let delivery = self.charge.delivery;
        delivery.is_zero()
            || now.local <= self.prefetched_until.unwrap_or(self.proposed_at + delivery)
            // A slow commit may end after `prefetched_until`, and can still serve its waiters.
            || now.local <= self.proposed_at + delivery / 2
    }

    /// Whether the slots were charged for the class of a waiter, and under all of the waiter's
    /// limits. The slots may exceed a limit under which they were not charged.
    #[inline]
    pub(super) fn may_go_to<T>(&self, waiter: &Waiter<T>, mirror: &Mirror) -> bool {
        mirror.limiter().class_of(waiter.terms.niceness) <= self.class
            && (mirror.ignores_stated_limits() || self.limits.contains_all(&waiter.terms.limits))
    }
}

/// What the owner must remember of a proposal. The verdict consumes this value, so that the slots
/// of a charge exist only once.
#[derive(Debug)]
pub(super) struct InFlight {
    proposed_at: Timestamp,
    returns: Vec<SlotReturn>,
    reports: Vec<CallsReport>,
    /// `None` if the proposal demands no slots.
    demanded: Option<Demanded>,
}

/// How the slots of a demand may be used.
#[derive(Debug)]
struct Demanded {
    limits: Limits,
    most: Cost,
    delivery: Duration,
    class: Niceness,
    /// Until when later requests may get the slots, if the demand prefetches any.
    prefetched_until: Option<Timestamp>,
}

impl InFlight {
    #[inline]
    pub(super) fn new(
        proposed_at: Timestamp,
        returns: &[SlotReturn],
        reports: &[CallsReport],
        demand: Option<&Demand>,
        prefetched_until: Option<Timestamp>,
    ) -> Self {
        let demanded = demand.map(|demand| Demanded {
            limits: demand.limits.clone(),
            most: demand.most,
            delivery: demand.delivery,
            class: demand.class,
            prefetched_until,
        });
        Self { proposed_at, returns: returns.to_vec(), reports: reports.to_vec(), demanded }
    }

    pub(super) const fn has_demand(&self) -> bool {
        self.demanded.is_some()
    }

    /// Records in the mirror that the ledger lacks capacity for the whole demand before `at`.
    pub(super) fn refused(&self, mirror: &mut Mirror, stamp: LedgerTime, at: LedgerTime) {
        if let Some(Demanded { limits, most, class, .. }) = &self.demanded
            && !mirror.explains_refusal(stamp, limits, *class, *most)
        {
            mirror.refused(stamp, at, *class);
        }
    }

    /// Cancels the prefetch, so that the slots that no waiter takes are returned.
    pub(super) const fn give_up_prefetch(&mut self) {
        if let Some(demanded) = &mut self.demanded {
            demanded.prefetched_until = None;
        }
    }

    /// The slots that the ledger has charged at `stamp`. `None` if none were demanded.
    #[inline]
    pub(super) fn into_slots(self, stamp: LedgerTime, cost: Cost) -> Option<ChargedSlots> {
        let Demanded { limits, delivery, class, prefetched_until, .. } = self.demanded?;
        let proposed_at = self.proposed_at;
        let charge = Charge { stamp, delivery };
        Some(ChargedSlots {
            proposed_at,
            charge,
            cost,
            limits,
            class,
            prefetched_until,
            concurrency_slots: None,
        })
    }

    /// The returns and the reports, which must be proposed again if the ledger has applied nothing.
    pub(super) fn into_reports(self) -> (Vec<SlotReturn>, Vec<CallsReport>) {
        (self.returns, self.reports)
    }
}
