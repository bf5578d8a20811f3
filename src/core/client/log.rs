//! What a client reports through `tracing`.
//!
//! Promises: the number of events does not grow with the number of requests or sessions.

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use crate::engine::time::Timestamp;
use crate::events;

const LONG_WAIT: Duration = Duration::from_secs(10);

/// The shortest time between two warnings about waits, and between two of a kind about nodes.
const WAIT_INTERVAL: Duration = Duration::from_secs(60);
const NODE_INTERVAL: Duration = Duration::from_secs(10);

/// When a client may next warn of each kind.
#[derive(Debug, Default)]
pub(super) struct QuietTimes {
    wait: Timestamp,
    failover: Timestamp,
    loss: Timestamp,
}

/// The log of one session. All sessions of a client share their [`QuietTimes`] and their clock.
#[derive(Debug, Default)]
pub(super) struct ClientLog {
    quiet: Arc<Mutex<QuietTimes>>,
    /// The failures since a node has served.
    failures: usize,
    /// The node that has served last, and why it has failed since.
    in_use: Option<(String, Option<String>)>,
    has_reported_loss: bool,
    next_wait_check: Timestamp,
}

impl ClientLog {
    /// The log of another session of the same client.
    pub(super) fn sibling(&self) -> Self {
        Self { quiet: Arc::clone(&self.quiet), ..Self::default() }
    }

    /// One of `nodes` nodes has failed, or could not be reached.
    pub(super) fn on_failure(&mut self, now: Timestamp, node: &str, why: &str, nodes: usize) {
        self.failures += 1;
        if let Some((_, reason)) = &mut self.in_use {
            reason.get_or_insert_with(|| why.to_owned());
        }
        if self.failures >= nodes
            && !self.has_reported_loss
            && is_due(&mut self.quiet.lock().loss, now, NODE_INTERVAL)
        {
            self.has_reported_loss = true;
            events::warn!(node, error = why, "no node is available");
        }
    }

    /// A node serves.
    pub(super) fn on_served(&mut self, now: Timestamp, node: &str) {
        self.failures = 0;
        let former = self.in_use.replace((node.to_owned(), None));
        if std::mem::take(&mut self.has_reported_loss) {
            events::info!(node, "a node is available");
        } else if let Some((from, Some(error))) = former
            && from != node
            && is_due(&mut self.quiet.lock().failover, now, NODE_INTERVAL)
        {
            events::warn!(from, to = node, error, "failed over");
        }
    }

    /// Reports a long wait. `oldest` returns the connection and the start of the longest one, and
    /// is called only when that one may have become long.
    pub(super) fn check_wait<C: Display>(
        &mut self,
        now: Timestamp,
        waiting: usize,
        oldest: impl FnOnce() -> Option<(C, Timestamp)>,
    ) {
        if now < self.next_wait_check || now < self.quiet.lock().wait {
            return;
        }
        let Some((connection, since)) = oldest() else { return };
        self.next_wait_check = since + LONG_WAIT;
        if now >= since + LONG_WAIT && is_due(&mut self.quiet.lock().wait, now, WAIT_INTERVAL) {
            let (connection, waited) = (connection.to_string(), now.saturating_since(since));
            events::warn!(connection, ?waited, waiting, "a call has waited long");
        }
    }
}

/// Whether a warning may be logged now. The next one then waits for `interval`.
fn is_due(quiet_until: &mut Timestamp, now: Timestamp, interval: Duration) -> bool {
    let is_due = now >= *quiet_until;
    if is_due {
        *quiet_until = now + interval;
    }
    is_due
}
