//! The holds that no call has and that their first owner can't end, because their connection has
//! moved or their slot was granted by another node. Each would keep its place for a lease.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use crate::engine::hold::HoldId;
use crate::engine::key::ConnectionKey;

/// The holds that this node has yet to end. There are at most as many as places were granted.
#[derive(Debug, Clone, Default)]
pub(crate) struct UnusedHolds(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    queue: Mutex<Vec<(ConnectionKey, HoldId)>>,
    arrived: Notify,
    /// Those in the queue, and those whose end is on its way.
    count: watch::Sender<usize>,
}

impl UnusedHolds {
    pub(crate) fn add(&self, holds: impl IntoIterator<Item = (ConnectionKey, HoldId)>) {
        for hold in holds {
            self.0.count.send_modify(|count| *count += 1);
            self.0.queue.lock().push(hold);
            self.0.arrived.notify_one();
        }
    }

    /// Waits for holds, and takes them. They count until they have [`Self::ended`]. Cancel-safe.
    pub(crate) async fn take(&self) -> Vec<(ConnectionKey, HoldId)> {
        loop {
            let holds = std::mem::take(&mut *self.0.queue.lock());
            if !holds.is_empty() {
                return holds;
            }
            self.0.arrived.notified().await;
        }
    }

    pub(crate) fn ended(&self, ended: usize) {
        self.0.count.send_modify(|count| *count -= ended);
    }

    pub(super) async fn all_ended(&self) {
        // The channel cannot close, because `self` has its sender.
        drop(self.0.count.subscribe().wait_for(|count| *count == 0).await);
    }
}
