//! Which limits apply: requests declare them, operators replace them.

use super::{LimitEntry, LimitState, Limiter};
use crate::base::time::{LedgerTime, LedgerTimeLine};
use crate::model::rate::{Issuer, Limits, MAX_LIMITS, RateLimit};

impl LimitEntry {
    fn is_outdated(&self, issuer: Issuer, limits: &Limits) -> bool {
        self.limit.issuer() == Some(issuer) && !limits.contains(&self.limit)
    }
}

impl Limiter {
    /// Declares `limits` at `now`. A limit expires if it is not declared again within its own
    /// window.
    ///
    /// # Errors
    /// More than [`MAX_LIMITS`] limits would apply, even if those that differ only in their counts
    /// are merged. Returns when the first of the others may expire, and changes nothing.
    pub fn declare_limits(&mut self, limits: &Limits, now: LedgerTime) -> Result<(), LedgerTime> {
        self.declare_provisionally(limits, now)?;
        self.confirm(limits, now);
        Ok(())
    }

    /// Applies limits that were declared provisionally to all requests, for a window from `now`.
    #[inline]
    pub(super) fn confirm(&mut self, limits: &Limits, now: LedgerTime) {
        // Each of the limits has an entry now, and usually there is no other entry.
        let are_all = self.entries.len() == limits.iter().len();
        for entry in
            self.entries.iter_mut().filter(|entry| are_all || limits.contains(&entry.limit))
        {
            entry.declared_at = now;
            entry.is_provisional = false;
        }
    }

    /// Applies `limits` in addition to those in force until the next declaration. If the request
    /// that declares them gets no grant, they leave no trace.
    ///
    /// # Errors
    /// As for [`Limiter::declare_limits`].
    pub fn declare_provisionally(
        &mut self,
        limits: &Limits,
        now: LedgerTime,
    ) -> Result<(), LedgerTime> {
        self.end_operators_limits();
        if let Some(issuer) = limits.issuer() {
            self.retire(issuer, limits, now);
        }
        // The usual case: the limits have not changed.
        if self.has_exactly(limits) && self.replaced.is_empty() {
            return Ok(());
        }
        self.add_limits(limits, MAX_LIMITS, now)
    }

    /// Gives each of `limits` an entry and removes the expired entries. At most `max` entries stay.
    pub(super) fn add_limits(
        &mut self,
        limits: &Limits,
        max: usize,
        now: LedgerTime,
    ) -> Result<(), LedgerTime> {
        let is_declared = |limit: &RateLimit| limits.contains(limit);
        let applies = |entry: &LimitEntry| is_declared(&entry.limit) || entry.expires_at() > now;
        let others =
            self.entries.iter().filter(|entry| applies(entry) && !is_declared(&entry.limit));
        let count = others.clone().count() + limits.iter().len();
        let first_expiry = others.map(LimitEntry::expires_at).min().unwrap_or(now);
        // A ledger of a previous level must refuse what its other replicas refuse.
        if count > max && !self.counts_by_call {
            return Err(first_expiry);
        }
        let added = limits
            .iter()
            .filter(|limit| self.entries.iter().all(|entry| entry.limit != **limit))
            .map(|limit| LimitEntry {
                // An issuer's limit applies immediately, because it takes over the charges of the
                // limits that it has retired.
                is_provisional: limit.issuer().is_none(),
                ..self.entry_of(limit, now)
            });
        let mut entries = Vec::with_capacity(count);
        entries.extend(added);
        if count > max {
            entries.extend(self.entries.iter().filter(|entry| applies(entry)).cloned());
            while entries.len() > max {
                self.merge_two(&mut entries, limits).ok_or(first_expiry)?;
            }
        } else {
            entries.extend(std::mem::take(&mut self.entries).into_iter().filter(applies));
        }
        self.entries = entries.into();
        self.entries.sort_unstable_by_key(|entry| entry.limit);
        self.keep_replaced(Box::default(), limits, now);
        self.reserve_in_new_limits(now);
        Ok(())
    }

    /// Whether `limits` replace other limits of their issuer.
    #[must_use]
    pub fn has_outdated(&self, limits: &Limits) -> bool {
        let is_outdated =
            |issuer| self.entries.iter().any(|entry| entry.is_outdated(issuer, limits));
        limits.issuer().is_some_and(is_outdated)
    }

    /// Marks `limits` as coming from `issuer`, and ends the issuer's other limits. The ended limits
    /// keep their charges.
    pub(super) fn retire(&mut self, issuer: Issuer, limits: &Limits, now: LedgerTime) {
        for entry in &mut self.entries {
            if let Some(limit) = limits.iter().find(|limit| **limit == entry.limit) {
                entry.limit = *limit;
            }
        }
        if self.has_outdated(limits) {
            let all = std::mem::take(&mut self.entries).into_iter();
            let (retired, kept): (Vec<_>, Vec<_>) =
                all.partition(|entry| entry.is_outdated(issuer, limits));
            self.entries = kept.into();
            // The newest limits come first, because only `MAX_LIMITS` are kept.
            let replaced = retired.into_iter().chain(std::mem::take(&mut self.replaced));
            self.replaced =
                replaced.filter(|entry| entry.state.empty_at() > now).take(MAX_LIMITS).collect();
        }
    }

    /// Ends the limits that an operator had set and has now deleted. The ended limits keep their
    /// charges, which the next limits inherit.
    #[inline]
    pub fn end_operators_limits(&mut self) {
        if self.entries.iter().any(|entry| entry.is_operators) {
            let all = std::mem::take(&mut self.entries).into_iter();
            let (ended, kept): (Vec<_>, Vec<_>) = all.partition(|entry| entry.is_operators);
            self.entries = kept.into();
            let replaced = std::mem::take(&mut self.replaced).into_iter().chain(ended);
            self.replaced = replaced.take(MAX_LIMITS).collect();
        }
    }

    /// Forgets all charges and holds. Pauses and the leases of allocations stay.
    pub fn reset(&mut self) {
        self.entries = Default::default();
        self.replaced = Default::default();
        self.holds = Default::default();
    }

    /// Replaces all limits by `limits` at `now`. Earlier charges count against the new limits, and
    /// later ones against the replaced limits as well.
    pub fn replace_limits(&mut self, limits: &Limits, now: LedgerTime) {
        if !self.has_exactly(limits) {
            let entries = limits.iter().map(|limit| self.entry_of(limit, now)).collect();
            let previous = std::mem::replace(&mut self.entries, entries);
            self.keep_replaced(previous, limits, now);
            self.reserve_in_new_limits(now);
        }
        for entry in self.all_mut() {
            entry.declared_at = now;
            entry.is_provisional = false;
        }
        for entry in &mut self.entries {
            entry.is_operators = self.has_newest_rules;
            entry.has_callers_headroom = false;
        }
    }

    /// Keeps the replaced limits and the `previous` limits until they expire, except for those in
    /// `limits`.
    pub(super) fn keep_replaced(
        &mut self,
        previous: Box<[LimitEntry]>,
        limits: &Limits,
        now: LedgerTime,
    ) {
        let is_kept =
            |entry: &LimitEntry| !limits.contains(&entry.limit) && entry.expires_at() > now;
        // The limits that were replaced first are the callers' own.
        let all = std::mem::take(&mut self.replaced).into_iter().chain(previous);
        self.replaced = all.filter(is_kept).take(MAX_LIMITS).collect();
    }

    /// The entry of a limit that is declared at `now`, and may have been replaced before.
    pub(super) fn entry_of(&self, limit: &RateLimit, now: LedgerTime) -> LimitEntry {
        let known = self.all().find(|entry| entry.limit == *limit);
        // With its stated count, a restated limit could be full for a window, and get no reading.
        let budgets = self.all().filter(|entry| entry.limit.follows_with(limit));
        let budget =
            budgets.filter_map(|entry| entry.budget.as_ref()).max_by_key(|budget| budget.read_at);
        let budget = known.map_or(budget, |entry| entry.budget.as_ref()).cloned();
        let in_force = budget
            .as_ref()
            .map_or(*limit, |budget| limit.with_request_count(budget.count_of(limit)));
        let (reserved, state, counts_since) = known.map_or_else(
            || (0, self.initial_state(&in_force, now), self.inherited_since(limit, now)),
            |entry| (entry.reserved, entry.state.clone(), entry.counts_since),
        );
        let limit = *limit;
        let is_provisional = false;
        let is_operators = false;
        let declared_at = now;
        LimitEntry {
            limit,
            declared_at,
            is_provisional,
            reserved,
            state,
            counts_since,
            is_operators,
            has_callers_headroom: false,
            budget,
        }
    }

    /// The limits whose charges a new limit takes over.
    fn predecessors(&self, limit: &RateLimit) -> impl Iterator<Item = &LimitEntry> {
        let limit = *limit;
        let same_dimension = move || {
            let counts =
                |entry: &&LimitEntry| !self.has_newest_rules || !entry.limit.is_concurrent();
            self.all()
                .filter(move |entry| entry.limit.dimension() == limit.dimension())
                .filter(counts)
        };
        // A longer quota does not know how many of its units are recent, so all of them would
        // count.
        let is_longer_quota = move |entry: &LimitEntry| {
            entry.limit.calendar().is_some() && entry.limit.window() > limit.window()
        };
        let has_better = self.has_newest_rules && !same_dimension().all(is_longer_quota);
        // A bucket does not know that either, but a window that is at least as long knows every
        // recent charge.
        let is_rolling =
            |rolling: &RateLimit| rolling.calendar().is_none() && !rolling.algorithm().is_bucket();
        let knows_all =
            |entry: &LimitEntry| is_rolling(&entry.limit) && entry.limit.span() >= limit.span();
        let is_known =
            self.has_newest_rules && is_rolling(&limit) && same_dimension().any(knows_all);
        same_dimension().filter(move |entry| {
            !(has_better && is_longer_quota(entry)
                || is_known && entry.limit.algorithm().is_bucket())
        })
    }

    /// The stamp of the first charge that a new limit may take over.
    fn inherited_since(&self, limit: &RateLimit, now: LedgerTime) -> LedgerTime {
        if !self.has_newest_rules {
            return LedgerTime::ZERO;
        }
        let since =
            |entry: &LimitEntry| entry.counts_since.max(now.saturating_sub(entry.limit.span()));
        self.predecessors(limit).map(since).min().unwrap_or(LedgerTime::END)
    }

    /// The state of a new limit. It inherits the charges of the existing limits on the same
    /// dimension.
    fn initial_state(&self, limit: &RateLimit, now: LedgerTime) -> LimitState<LedgerTimeLine> {
        let mut state = LimitState::new(limit);
        if limit.is_concurrent() {
            return state;
        }
        if let LimitState::Quota(quota) = &mut state {
            let identity = |of: &RateLimit| (of.calendar(), of.dimension());
            let mut same =
                self.all().filter(|entry| identity(&entry.limit) == identity(limit)).peekable();
            // A quota of the same cycle knows the count exactly. Other limits know only an upper
            // bound.
            if same.peek().is_some() {
                for entry in same {
                    if let LimitState::Quota(previous) = &entry.state {
                        quota.continue_from(previous, now);
                    }
                }
                return state;
            }
        }
        for are_buckets in [false, true] {
            let is_next = |entry: &&LimitEntry| entry.limit.algorithm().is_bucket() == are_buckets;
            for existing in self.predecessors(limit).filter(is_next) {
                let postponed = existing.postponed_for(limit).filter(|_| self.has_newest_rules);
                state.inherit(limit, postponed.as_ref().unwrap_or(&existing.state), now);
            }
        }
        state
    }
}
