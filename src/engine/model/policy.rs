//! A policy: the limits that an operator has set, and which limits of callers they replace.

use crate::base::fault::Fault;
use crate::model::headroom::Headroom;
use crate::model::invalid::InvalidInput;
use crate::model::rate::{Limits, RateLimit};

/// The limits that an operator has set for a pattern.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Policy {
    /// The operator's limits.
    pub limits: Limits,
    /// Whether the limits replace only the callers' limits of the same kind and window, and keep
    /// the callers' headroom. Otherwise the policy replaces all limits of callers.
    pub is_partial: bool,
}

impl Policy {
    /// A policy that replaces all limits of callers.
    #[must_use]
    pub const fn replacing_all(limits: Limits) -> Self {
        Self { limits, is_partial: false }
    }

    /// A policy that replaces only the callers' limits of the same kind and window.
    #[must_use]
    pub const fn partial(limits: Limits) -> Self {
        Self { limits, is_partial: true }
    }

    /// Whether a limit that a caller states does not apply under this policy.
    #[must_use]
    pub fn replaces(&self, stated: &RateLimit) -> bool {
        !self.is_partial
            || self.limits.iter().any(|own| is_alike(own, stated))
            || stated.is_unlimited()
    }

    /// The policy of a pattern that had `previous`, once this one is set. A partial policy also
    /// keeps the operator's own limits of other kinds and windows, and what those have replaced.
    ///
    /// # Errors
    /// As [`Limits::new`], if the kept limits do not go together with the new ones.
    pub(crate) fn set_over(self, previous: Option<&Self>) -> Result<Self, InvalidInput> {
        let previous = previous.filter(|_| !Fault::EarlierPolicyDropped.is_planted());
        let Some(previous) = previous.filter(|_| self.is_partial) else { return Ok(self) };
        let kept = previous.limits.iter().filter(|limit| !self.replaces(limit));
        let limits = Limits::new(self.limits.iter().chain(kept).copied())?;
        Ok(Self { limits, is_partial: previous.is_partial })
    }

    /// The limits that a partial policy applies to a request that states `stated`.
    pub(crate) fn combined_with(&self, stated: &[RateLimit]) -> Limits {
        let own = self.limits.iter().map(|own| with_headroom_of(own, stated));
        let kept = stated.iter().copied().filter(|limit| !self.replaces(limit));
        Limits::unbounded(own.chain(kept))
    }

    /// Whether `limit` without its headroom is a limit of this policy.
    pub(crate) fn has_without_headroom(&self, limit: &RateLimit) -> bool {
        limit.with_headroom(Headroom::NONE).is_ok_and(|bare| self.limits.contains(&bare))
    }
}

/// Whether both limits count the same thing over the same time.
fn is_alike(one: &RateLimit, other: &RateLimit) -> bool {
    let period = |limit: &RateLimit| limit.calendar().map(|(period, _)| period);
    // The window of a concurrency limit is its lease.
    if one.is_concurrent() || other.is_concurrent() {
        return one.is_concurrent() == other.is_concurrent();
    }
    one.dimension() == other.dimension()
        && one.window() == other.window()
        && period(one) == period(other)
}

/// An operator's limit with the headroom of the limits that it replaces, unless it has its own.
fn with_headroom_of(own: &RateLimit, stated: &[RateLimit]) -> RateLimit {
    if own.headroom().is_some() || Fault::PartialPolicyDropsHeadroom.is_planted() {
        return *own;
    }
    let replaced = stated.iter().filter(|limit| limit.headroom().is_some() && is_alike(own, limit));
    let strictest = replaced.map(|limit| headroom_within(own, limit)).reduce(|one, other| {
        let up_to_niceness = one.up_to_niceness.min(other.up_to_niceness);
        Headroom::new(one.reserve.max(other.reserve), up_to_niceness, one.pace || other.pace)
    });
    strictest.and_then(|headroom| own.with_headroom(headroom).ok()).unwrap_or(*own)
}

/// The headroom of `stated` under the count of `own`. The reserve shrinks with a lower count, so
/// that requests which are not urgent keep their part of the limit.
fn headroom_within(own: &RateLimit, stated: &RateLimit) -> Headroom {
    let headroom = stated.headroom();
    let count = own.request_count().get();
    let scaled = (u64::from(headroom.reserve) * u64::from(count))
        .div_ceil(stated.request_count().get().into());
    let reserve = u32::try_from(scaled).unwrap_or(u32::MAX).min(headroom.reserve).min(count - 1);
    Headroom { reserve, ..headroom }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limits(text: &str) -> Limits {
        Limits::new(text.split(' ').map(|limit| limit.parse().unwrap())).unwrap()
    }

    #[test]
    fn a_partial_policy_replaces_only_its_own_kind_and_window() {
        for (set, stated, expected) in [
            ("100/1s", "3/24h", "100/1s 3/24h"),
            ("50:concurrent", "3/30s", "50:concurrent 3/30s"),
            ("50:concurrent", "3:concurrent:lease=5s", "50:concurrent"),
            ("100/m", "5/60s:token_bucket 900/m:tokens", "100/m 900/m:tokens"),
            ("100/m", "200/m:headroom", "100/m:reserve=10:pace"),
            ("900/m", "200/m:headroom", "900/m:reserve=20:pace"),
            ("1/m", "200/m:headroom", "1/m:pace"),
            ("100/m", "50/m:reserve=5 60/m:pace", "100/m:reserve=5:pace"),
            ("100/m:reserve=1", "200/m:headroom", "100/m:reserve=1"),
        ] {
            let combined = Policy::partial(limits(set)).combined_with(limits(stated).as_slice());
            assert_eq!(combined, limits(expected), "{set} over {stated}");
        }
    }

    #[test]
    fn a_partial_policy_keeps_what_the_operator_has_set_before() {
        let partial = |text| Policy::partial(limits(text));
        let whole = |text| Policy::replacing_all(limits(text));
        for (previous, set, expected) in [
            (partial("2/24h 5/1s:headroom"), partial("10/1s"), partial("2/24h 10/1s")),
            (whole("2/24h"), partial("10/1s"), whole("2/24h 10/1s")),
            (partial("2/24h"), whole("10/1s"), whole("10/1s")),
        ] {
            assert_eq!(set.set_over(Some(&previous)), Ok(expected));
        }
    }
}
