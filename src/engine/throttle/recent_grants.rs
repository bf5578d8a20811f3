//! Granted requests that may be sent again.
//!
//! A second call with the id of a granted request is refused. If a call sends its own request
//! again, its grant was lost on the way: the slot is reclaimed, and the request waits again at its
//! old position. The same applies to a call that has returned its slot because it could not start
//! in time.

use std::collections::VecDeque;
use std::hash::BuildHasher as _;

use foldhash::fast::FixedState;
use hashbrown::HashTable;
use hashbrown::hash_table::Entry;

use crate::cost::Cost;
use crate::grant::{ArrivalNumber, Attempt, Charge, Grant, GrantNumber, RequestId};
use crate::growth::reserve_one;
use crate::queue::Waiter;
use crate::rate::{Limits, Niceness};
use crate::scope::Scoping;
use crate::terms::Terms;
use crate::throttle::{Acquire, Refusal};
use crate::time::{LedgerTime, Timestamp};

/// The most grants remembered for one connection. The oldest are forgotten first.
pub const MAX_RECENT_GRANTS: usize = 16_384;

/// The most grants that are searched one by one. Larger sets have an index.
const MAX_SCANNED: usize = 16;

/// The slot of a granted request, and its position in the queue.
#[derive(Debug, Clone, Copy)]
pub(super) struct PriorGrant {
    pub(super) charge: Charge,
    pub(super) grant_number: GrantNumber,
    pub(super) arrival: ArrivalNumber,
    pub(super) arrived_at: Timestamp,
    pub(super) state: SlotState,
}

/// What has become of a granted slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SlotState {
    Granted,
    /// The slot was returned. Only the position is left.
    Returned,
    /// The call sent its request again, and the slot was taken back. A session that is lost, but
    /// not known to be, may still return it.
    Reclaimed,
}

/// A granted request. Kept small, because there are many.
#[derive(Debug, Clone, Copy)]
struct GrantRecord {
    request: RequestId,
    attempt: Option<Attempt>,
    prior: PriorGrant,
    /// A hash of the arguments. If two requests collide, a reused id is refused as `AlreadyGranted`
    /// instead of `RequestIdReused`.
    fingerprint: u64,
    expires_at: LedgerTime,
}

impl GrantRecord {
    fn has_same_arguments<T>(&self, acquire: &Acquire<T>) -> bool {
        self.fingerprint
            == fingerprint(
                acquire.terms.niceness,
                acquire.terms.cost,
                &acquire.terms.limits,
                acquire.terms.scoping.as_ref(),
            )
    }

    /// Whether this is the granted call, sending its request again. Returns `Some(false)` for an
    /// older message that arrives late: the call may have started meanwhile. Returns `None` for any
    /// other call.
    fn is_resend<T>(&self, acquire: &Acquire<T>) -> Option<bool> {
        acquire
            .attempt?
            .precedes(self.attempt?)
            .map(|precedes| !precedes)
            .filter(|_| self.has_same_arguments(acquire))
    }
}

/// The grants of retryable requests. Each is kept until its slot has left the window, and for at
/// least one window.
#[derive(Debug, Default)]
pub struct RecentGrants {
    /// Sorted by grant number.
    grants: VecDeque<GrantRecord>,
    /// Only present if there are many grants.
    index: Option<Box<GrantIndex>>,
}

/// Finds the latest grant of each request. Holds only numbers, so that it stays in the CPU caches
/// when the grants do not fit.
#[derive(Debug, Default)]
struct GrantIndex {
    /// Serial numbers of grants, consecutive from `oldest` and wrapping after `u32::MAX`. Never
    /// iterated.
    numbers: HashTable<u32>,
    /// The serial number of the oldest grant.
    oldest: u32,
}

impl GrantIndex {
    fn of(grants: &VecDeque<GrantRecord>) -> Self {
        let mut index = Self::default();
        grants
            .iter()
            .zip(0..)
            .for_each(|(record, position)| index.insert(record.request, position, grants));
        index
    }

    /// The request of the grant at this position.
    fn request(grants: &VecDeque<GrantRecord>, position: u32) -> Option<RequestId> {
        grants.get(usize::try_from(position).ok()?).map(|record| record.request)
    }

    /// Records the grant of a request at this position. The grant may be added to `grants` later.
    fn insert(&mut self, request: RequestId, position: u32, grants: &VecDeque<GrantRecord>) {
        let (oldest, number) = (self.oldest, self.oldest.wrapping_add(position));
        let is_same =
            |other: &u32| Self::request(grants, other.wrapping_sub(oldest)) == Some(request);
        let hash_of =
            |other: &u32| Self::request(grants, other.wrapping_sub(oldest)).map_or(0, hash);
        match self.numbers.entry(hash(request), is_same, hash_of) {
            Entry::Occupied(mut prior) => *prior.get_mut() = number,
            Entry::Vacant(free) => drop(free.insert(number)),
        }
    }

    fn position(&self, request: RequestId, grants: &VecDeque<GrantRecord>) -> Option<usize> {
        let is_same =
            |number: &u32| Self::request(grants, number.wrapping_sub(self.oldest)) == Some(request);
        let number = self.numbers.find(hash(request), is_same)?;
        usize::try_from(number.wrapping_sub(self.oldest)).ok()
    }

    /// Removes the oldest grant, which belongs to this request.
    fn forget_oldest(&mut self, request: RequestId) {
        // If the request was granted again, the index has the later number.
        if let Ok(oldest) = self.numbers.find_entry(hash(request), |number| *number == self.oldest)
        {
            oldest.remove();
        }
        self.oldest = self.oldest.wrapping_add(1);
    }
}

impl RecentGrants {
    /// Remembers the grant of a waiter until ledger time `expires_at`.
    pub(super) fn insert<T>(
        &mut self,
        waiter: &Waiter<T>,
        charge: Charge,
        grant_number: GrantNumber,
        expires_at: LedgerTime,
    ) {
        let Waiter {
            request,
            attempt,
            terms: Terms { niceness, cost, limits, .. },
            arrival,
            arrived_at,
            ..
        } = waiter;
        let prior = PriorGrant {
            charge,
            grant_number,
            arrival: *arrival,
            arrived_at: *arrived_at,
            state: SlotState::Granted,
        };
        if self.grants.len() == MAX_RECENT_GRANTS {
            self.forget_oldest();
        }
        if let Some(index) = &mut self.index {
            index.insert(
                *request,
                u32::try_from(self.grants.len()).unwrap_or(u32::MAX),
                &self.grants,
            );
        }
        reserve_one(&mut self.grants);
        self.grants.push_back(GrantRecord {
            request: *request,
            attempt: *attempt,
            prior,
            fingerprint: fingerprint(*niceness, *cost, limits, waiter.terms.scoping.as_ref()),
            expires_at,
        });
        if self.index.is_none() && self.grants.len() > MAX_SCANNED {
            self.index = Some(Box::new(GrantIndex::of(&self.grants)));
        }
    }

    fn position(&self, request: RequestId) -> Option<usize> {
        match &self.index {
            Some(index) => index.position(request, &self.grants),
            None => self.grants.iter().rposition(|record| record.request == request),
        }
    }

    /// The latest grant of a request, unless its slot was reclaimed.
    fn get(&self, request: RequestId) -> Option<&GrantRecord> {
        self.grants
            .get(self.position(request)?)
            .filter(|record| record.prior.state != SlotState::Reclaimed)
    }

    fn latest_mut(&mut self, request: RequestId) -> Option<&mut GrantRecord> {
        self.position(request).and_then(|position| self.grants.get_mut(position))
    }

    /// Whether this call was granted before and sends its request again: the grant was lost, or
    /// arrived too late.
    pub(super) fn has_undelivered_grant<T>(&self, acquire: &Acquire<T>) -> bool {
        self.get(acquire.request).is_some_and(|record| record.is_resend(acquire) == Some(true))
    }

    /// Marks the grant of a call that sends its request again as reclaimed, and returns it. Returns
    /// `None` if there is nothing to reclaim and the request may be granted.
    ///
    /// # Errors
    /// If a request with this id must not be granted again.
    pub(super) fn reclaim<T>(
        &mut self,
        acquire: &Acquire<T>,
    ) -> Result<Option<PriorGrant>, Refusal> {
        let Some(record) = self.get(acquire.request) else { return Ok(None) };
        let prior = record.prior;
        match record.is_resend(acquire) {
            Some(true) => {
                if let Some(record) = self.latest_mut(acquire.request) {
                    record.prior.state = SlotState::Reclaimed;
                }
                return Ok(Some(prior));
            }
            Some(false) => return Err(Refusal::Superseded),
            None => {}
        }
        match prior.state {
            SlotState::Granted if record.has_same_arguments(acquire) => {
                Err(Refusal::AlreadyGranted)
            }
            SlotState::Granted => Err(Refusal::RequestIdReused),
            SlotState::Returned | SlotState::Reclaimed => Ok(None),
        }
    }

    /// Whether the slot of this grant was reclaimed. Such a slot must not be returned again.
    pub(super) fn was_reclaimed(&self, grant: &Grant) -> bool {
        let position = self
            .grants
            .binary_search_by_key(&grant.grant_number, |record| record.prior.grant_number);
        let record = position.ok().and_then(|position| self.grants.get(position));
        record.is_some_and(|record| record.prior.state == SlotState::Reclaimed)
    }

    /// Records that the slot of a request was returned. The request may be granted again, unless
    /// another call with its id has got a slot since.
    pub fn mark_returned(&mut self, request: RequestId, charge: Charge) {
        if let Some(record) =
            self.latest_mut(request).filter(|record| record.prior.charge == charge)
        {
            record.prior.state = SlotState::Returned;
        }
    }

    /// Forgets expired grants.
    pub fn prune(&mut self, now: LedgerTime) {
        while self.grants.front().is_some_and(|oldest| oldest.expires_at <= now) {
            self.forget_oldest();
        }
    }

    /// When the oldest grant expires, or [`LedgerTime::ZERO`] if there is none.
    pub fn next_expiry(&self) -> LedgerTime {
        self.grants.front().map_or(LedgerTime::ZERO, |oldest| oldest.expires_at)
    }

    /// Whether no grant is remembered.
    pub fn is_empty(&self) -> bool {
        self.grants.is_empty()
    }

    fn forget_oldest(&mut self) {
        let Some(forgotten) = self.grants.pop_front() else { return };
        if let Some(index) = &mut self.index {
            index.forget_oldest(forgotten.request);
        }
        if self.grants.is_empty() {
            *self = Self::default();
        }
    }
}

fn fingerprint(niceness: Niceness, cost: Cost, limits: &Limits, scoping: Option<&Scoping>) -> u64 {
    FixedState::default().hash_one((niceness, cost, limits, scoping))
}

fn hash(request: RequestId) -> u64 {
    FixedState::default().hash_one(request)
}
