//! Events that may concern any number of connections: a changed policy, or a session that responds
//! again. The shard updates these connections in steps, between its other events.

use std::collections::BTreeMap;
use std::mem;

use super::{MAX_AT_ONCE, ReplyChannel, Shard};
use crate::engine::key::ConnectionKey;
use crate::engine::pattern::LimitPattern;
use crate::engine::throttle::Now;

/// The unfinished sweeps, each with the key at which it continues.
#[derive(Debug, Default)]
pub(super) struct Sweeps {
    /// Through [`Shard::waiting`], for each pattern with a changed policy.
    pub(super) policies: BTreeMap<LimitPattern, ConnectionKey>,
    /// Through [`Shard::suspended`].
    suspended: Option<ConnectionKey>,
    /// Whether another sweep through [`Shard::suspended`] is needed. The current one ends first, or
    /// its last keys might never be reached.
    pub(super) has_session_returned: bool,
}

impl Sweeps {
    pub(super) fn are_running(&self) -> bool {
        !self.policies.is_empty() || self.suspended.is_some() || self.has_session_returned
    }
}

impl<T: ReplyChannel> Shard<T> {
    /// Applies changed policies to the next connections with waiting requests.
    pub(super) fn sweep_policies(&mut self, now: Now) {
        let mut left = MAX_AT_ONCE;
        while left > 0
            && let Some((pattern, first)) = self.sweeps.policies.pop_first()
        {
            let matching = self.waiting.range(first..).take_while(|key| pattern.matches(key));
            let (keys, next) = split_step(matching, left);
            left -= keys.len().max(1);
            self.sweeps.policies.extend(next.map(|next| (pattern, next)));
            keys.iter().for_each(|key| self.update(now, key, |_, _, _| ()));
        }
    }

    /// Queues the suspended requests of the next connections again, if their sessions respond.
    pub(super) fn sweep_suspended(&mut self, now: Now) {
        if self.sweeps.suspended.is_none() && mem::take(&mut self.sweeps.has_session_returned) {
            self.sweeps.suspended = self.suspended.first().cloned();
        }
        let Some(first) = self.sweeps.suspended.take() else { return };
        let (keys, next) = split_step(self.suspended.range(first..), MAX_AT_ONCE);
        self.sweeps.suspended = next;
        let slowest = self.slowest.get(now.local);
        let present = |reply: &T, silence| reply.is_present(now.local, silence);
        for key in keys {
            self.update(now, &key, |throttle, sequence, _| {
                throttle.recall(slowest, sequence, present)
            });
        }
    }
}

/// Returns the first `count` keys, and the one after them.
fn split_step<'a>(
    mut keys: impl Iterator<Item = &'a ConnectionKey>,
    count: usize,
) -> (Vec<ConnectionKey>, Option<ConnectionKey>) {
    (keys.by_ref().take(count).cloned().collect(), keys.next().cloned())
}
