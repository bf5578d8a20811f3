//! Events that may concern any number of connections: a changed policy or calendar, or a session
//! that responds again. The shard updates these connections in steps, between its other events.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use super::MAX_CONNECTIONS_PER_STEP;
use crate::model::key::ConnectionKey;
use crate::model::pattern::LimitPattern;

/// The unfinished sweeps, each with the key at which it continues.
#[derive(Debug, Default)]
pub(super) struct Sweeps {
    /// The sweeps through the waiting connections, one for each pattern with a changed policy.
    policies: BTreeMap<LimitPattern, ConnectionKey>,
    /// The sweep through all waiting connections, because the calendar or the cold-start wait has
    /// changed.
    all: Option<ConnectionKey>,
    /// The sweep through the connections with suspended requests.
    suspended: Option<ConnectionKey>,
    /// Whether the suspended requests need another sweep. The current sweep ends first, or its last
    /// keys might never be reached.
    has_session_returned: bool,
}

impl Sweeps {
    pub(super) fn are_running(&self) -> bool {
        !self.policies.is_empty()
            || self.all.is_some()
            || self.suspended.is_some()
            || self.has_session_returned
    }

    pub(super) fn policy_changed(&mut self, pattern: &LimitPattern) {
        self.policies.insert(pattern.clone(), pattern.range_start());
    }

    pub(super) fn all_changed(&mut self, waiting: &BTreeSet<ConnectionKey>) {
        self.all = waiting.first().cloned();
    }

    pub(super) const fn session_returned(&mut self) {
        self.has_session_returned = true;
    }

    /// The next waiting connections with a changed policy or calendar. Their number is subtracted
    /// from `left`, the work that this step may still do. `None` if `left` is 0, or all sweeps are
    /// done.
    pub(super) fn step_policies(
        &mut self,
        waiting: &BTreeSet<ConnectionKey>,
        left: &mut usize,
    ) -> Option<Vec<ConnectionKey>> {
        if *left == 0 {
            return None;
        }
        if let Some(first) = self.all.take() {
            let (keys, next) = split_step(waiting.range(first..), *left);
            self.all = next;
            *left -= keys.len().max(1);
            return Some(keys);
        }
        let (pattern, first) = self.policies.pop_first()?;
        let matching = waiting.range(first..).take_while(|key| pattern.matches(key));
        let (keys, next) = split_step(matching, *left);
        *left -= keys.len().max(1);
        self.policies.extend(next.map(|next| (pattern, next)));
        Some(keys)
    }

    /// The next connections with suspended requests. `None` if no sweep is needed.
    pub(super) fn step_suspended(
        &mut self,
        suspended: &BTreeSet<ConnectionKey>,
    ) -> Option<Vec<ConnectionKey>> {
        if self.suspended.is_none() && mem::take(&mut self.has_session_returned) {
            self.suspended = suspended.first().cloned();
        }
        let (keys, next) =
            split_step(suspended.range(self.suspended.take()?..), MAX_CONNECTIONS_PER_STEP);
        self.suspended = next;
        Some(keys)
    }
}

/// Returns the first `count` keys, and the one after them.
fn split_step<'a>(
    mut keys: impl Iterator<Item = &'a ConnectionKey>,
    count: usize,
) -> (Vec<ConnectionKey>, Option<ConnectionKey>) {
    (keys.by_ref().take(count).cloned().collect(), keys.next().cloned())
}
