//! Applies an operator's policy together with the limits that callers state.
//!
//! A partial policy declares its limits as callers do, with the headroom of each request. So if
//! callers differ in their headroom, the operator's limit has one entry for each headroom.
//!
//! Promises: each limit of the policy always has an entry. A limit that the policy replaces, and a
//! limit of a previous policy, end immediately, and their charges still count.

use std::borrow::Cow;

use super::{LimitEntry, Limiter};
use crate::base::fault::Fault;
use crate::base::time::LedgerTime;
use crate::model::policy::Policy;
use crate::model::rate::{Limits, MAX_LIMITS, RateLimit};

impl LimitEntry {
    /// Whether the entry still applies under a partial policy.
    fn stays_under(&self, policy: &Policy) -> bool {
        if !self.is_operators {
            return !policy.replaces(&self.limit);
        }
        if self.has_callers_headroom {
            policy.has_without_headroom(&self.limit)
        } else {
            policy.limits.contains(&self.limit)
        }
    }

    /// Whether this is the entry of `limit`, which a policy has.
    fn enforces(&self, limit: &RateLimit) -> bool {
        let is_own = |headroom| self.limit.with_headroom(headroom).is_ok_and(|own| own == *limit);
        self.is_operators
            && (self.limit == *limit || self.has_callers_headroom && is_own(limit.headroom()))
    }
}

impl Limiter {
    /// Whether the limits of callers apply beside the policy. Clients lease shares of the policy's
    /// limits, and their calls could not be counted against any other limit.
    fn combines_with(&self, policy: &Policy) -> bool {
        policy.is_partial
            && self.reservation.is_none()
            && !Fault::PartialPolicyReplacesAll.is_planted()
    }

    /// The limits that a request is charged under if it states `stated`.
    #[inline]
    pub(crate) fn limits_under<'a>(
        &self,
        policy: Option<&'a Policy>,
        stated: &'a Limits,
    ) -> Cow<'a, Limits> {
        match policy {
            None => Cow::Borrowed(stated),
            Some(policy) if self.combines_with(policy) => {
                Cow::Owned(policy.combined_with(stated.as_slice()))
            }
            Some(policy) => Cow::Borrowed(&policy.limits),
        }
    }

    /// As [`Limiter::declare_provisionally`], under the policy of the connection.
    ///
    /// # Errors
    /// As for [`Limiter::declare_limits`].
    #[inline]
    pub fn prepare_under(
        &mut self,
        policy: Option<&Policy>,
        stated: &Limits,
        now: LedgerTime,
    ) -> Result<(), LedgerTime> {
        match policy {
            None => self.declare_provisionally(stated, now),
            Some(policy) => self.combine(policy, stated, now).map(drop),
        }
    }

    /// As [`Limiter::declare_limits`], under the policy of the connection.
    ///
    /// # Errors
    /// As for [`Limiter::declare_limits`].
    #[inline]
    pub fn declare_under(
        &mut self,
        policy: Option<&Policy>,
        stated: &Limits,
        now: LedgerTime,
    ) -> Result<(), LedgerTime> {
        let Some(policy) = policy else { return self.declare_limits(stated, now) };
        if let Some(combined) = self.combine(policy, stated, now)? {
            self.confirm(&combined, now);
            // These limits apply again with their charges if the operator deletes the policy.
            for entry in self.replaced.iter_mut().filter(|entry| stated.contains(&entry.limit)) {
                entry.declared_at = now;
            }
        }
        Ok(())
    }

    /// Applies a policy without a request. The limits of a partial policy take the headroom that
    /// callers have stated recently.
    pub fn apply_policy(&mut self, policy: &Policy, now: LedgerTime) {
        if !self.combines_with(policy) {
            return self.replace_limits(&policy.limits, now);
        }
        let has_entry = |limit| self.entries.iter().any(|entry| entry.enforces(limit));
        if self.entries.iter().all(|entry| entry.stays_under(policy))
            && policy.limits.iter().all(has_entry)
        {
            return;
        }
        let replaced: Vec<_> = self.stated(now).filter(|limit| policy.replaces(limit)).collect();
        let own = policy.combined_with(&replaced);
        let mut entries: Vec<_> = own.iter().map(|limit| self.entry_of(limit, now)).collect();
        let (kept, ended): (Vec<_>, Vec<_>) = std::mem::take(&mut self.entries)
            .into_iter()
            .partition(|entry| !entry.is_operators && entry.stays_under(policy));
        entries.extend(kept);
        entries.sort_unstable_by_key(|entry| entry.limit);
        self.entries = entries.into();
        self.mark_operators(policy, &own);
        self.keep_replaced(ended.into(), &own, now);
        self.reserve_in_new_limits(now);
    }

    /// Applies the policy, and provisionally what remains of `stated`. Returns the limits of the
    /// request, or `None` if the policy replaces all limits.
    fn combine(
        &mut self,
        policy: &Policy,
        stated: &Limits,
        now: LedgerTime,
    ) -> Result<Option<Limits>, LedgerTime> {
        if !self.combines_with(policy) {
            self.replace_limits(&policy.limits, now);
            return Ok(None);
        }
        if let Some(issuer) = stated.issuer() {
            self.retire(issuer, stated, now);
        }
        self.apply_policy(policy, now);
        let combined = policy.combined_with(stated.as_slice());
        if !self.has_exactly(&combined) {
            self.add_limits(&combined, MAX_LIMITS + policy.limits.iter().len(), now)?;
            self.mark_operators(policy, &combined);
        }
        Ok(Some(combined))
    }

    /// Marks the entries of those of `limits` that come from the policy.
    fn mark_operators(&mut self, policy: &Policy, limits: &Limits) {
        let is_operators = |limit: &RateLimit| limits.contains(limit) && policy.replaces(limit);
        for entry in self.entries.iter_mut().filter(|entry| is_operators(&entry.limit)) {
            entry.is_operators = true;
            entry.has_callers_headroom = !policy.limits.contains(&entry.limit);
        }
    }
}
