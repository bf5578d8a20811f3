//! I1 for windows and buckets that follow their platform: calls never exceed the count in force.
//!
//! `limit` judges them by `up_to`, which always holds. This finds the calls that pass there.

use std::collections::HashMap;
use std::num::NonZeroU32;
use std::time::Duration;

use super::attempts::{ConnectionHistory, History, refill_time};
use super::counts::{Counts, InForce};
use super::verdict::Finding;
use crate::connections::Limit;

/// Calls that started although each count that may have been in force was used up.
pub(super) fn early_starts(history: &History, connection: &ConnectionHistory) -> Vec<Finding> {
    let counts = Counts::of(history, connection);
    let starts = connection.grants();
    let mut buckets = HashMap::new();
    let mut found = Vec::new();
    for (index, (grant, attempt)) in starts.iter().enumerate() {
        for stated in &attempt.stated {
            let Some(((limit, _), count)) = stated.window().zip(counts.in_force(stated, grant))
            else {
                continue;
            };
            let is_over = if limit.algorithm.is_bucket() {
                let bucket: &mut Bucket = buckets.entry(*stated).or_default();
                bucket.overflows(&limit, count, grant.at, attempt.cost)
                    && count.highest < stated.count
            } else {
                let (until, _) = starts.split_at(index + 1);
                let first =
                    until.partition_point(|(earlier, _)| earlier.at + limit.window <= grant.at);
                let units: u64 = until.iter().skip(first).map(|(_, earlier)| earlier.cost).sum();
                counts.most(stated, grant, attempt.cost) < units && units <= stated.count
            };
            if is_over {
                let what = format!(
                    "{}: {} started beyond the count in force, which was at most {} per {:?}",
                    connection.name,
                    attempt.name(),
                    count.highest,
                    limit.window
                );
                found.push(Finding::new(grant.at, what));
            }
        }
    }
    found
}

/// A bucket since the last change of its count. A history does not show what it held before.
#[derive(Debug, Default)]
struct Bucket {
    since: Duration,
    full_at: Duration,
}

impl Bucket {
    /// Takes a call, and returns whether it has taken more than the bucket held.
    fn overflows(&mut self, limit: &Limit, count: InForce, at: Duration, cost: u64) -> bool {
        if self.since != count.since {
            *self = Self { since: count.since, full_at: Duration::ZERO };
        }
        let requests = u32::try_from(count.highest).ok().and_then(NonZeroU32::new);
        let limit = Limit { requests: requests.unwrap_or(limit.requests), ..*limit };
        // A full bucket admits any cost.
        self.full_at = self.full_at.max(at) + refill_time(&limit, cost.min(count.highest));
        self.full_at > at + limit.window
    }
}
