//! Merges two limits that differ only in their counts and reserves, when too many would apply.
//!
//! Promises: no limit ends early, because the stricter limit applies for as long as either would.
//! A low count is prolonged only if no two closer counts can be merged instead.

use super::{LimitEntry, Limiter};
use crate::base::fault::Fault;
use crate::model::rate::{Limits, RateLimit};

/// A limit that ends, and the stricter limit that applies in its place.
#[derive(Clone, Copy)]
struct Merge<'a> {
    looser: &'a LimitEntry,
    stricter: &'a LimitEntry,
}

impl Merge<'_> {
    /// Whether the stricter limit outlasts the looser limit anyway.
    fn is_free(self) -> bool {
        !self.stricter.is_provisional && self.stricter.declared_at >= self.looser.declared_at
    }

    /// The stricter count as a fraction of the looser count, with 32 bits after the point.
    fn closeness(self) -> u64 {
        let count = |entry: &LimitEntry| u64::from(entry.limit.request_count().get());
        (count(self.stricter) << 32) / count(self.looser)
    }

    const fn limits(self) -> (RateLimit, RateLimit) {
        (self.looser.limit, self.stricter.limit)
    }
}

impl Limiter {
    /// Merges the two limits that cost callers the least capacity, from now on. At ledger levels up
    /// to 12, the limit that was declared last is merged, however far below the next count is.
    #[inline]
    pub const fn merge_closest(&mut self) {
        self.merges_closest = true;
    }

    /// Replaces a limit that is not among `declared` by a stricter one of the same kind, which then
    /// applies for as long as either would. Returns `None` if there is no such pair.
    pub(super) fn merge_two(&self, entries: &mut Vec<LimitEntry>, declared: &Limits) -> Option<()> {
        let others = entries.iter().filter(|entry| !declared.contains(&entry.limit));
        let merges = others
            .flat_map(|looser| entries.iter().map(move |stricter| Merge { looser, stricter }))
            .filter(|merge| merge.stricter.limit.is_stricter_than(&merge.looser.limit));
        let merge = if self.merges_closest && !Fault::LatestLimitMerged.is_planted() {
            merges.max_by_key(|merge| (merge.is_free(), merge.closeness(), merge.limits()))
        } else {
            merges
                .filter(|merge| {
                    merge.stricter.limit.request_count() < merge.looser.limit.request_count()
                })
                .max_by_key(|merge| (merge.looser.declared_at, merge.limits()))
        }?;
        let declared_at = merge.looser.declared_at;
        let (looser, stricter) = merge.limits();
        entries.retain(|entry| entry.limit != looser);
        let kept = entries.iter_mut().find(|entry| entry.limit == stricter)?;
        kept.declared_at = kept.declared_at.max(declared_at);
        kept.is_provisional = false;
        Some(())
    }
}
