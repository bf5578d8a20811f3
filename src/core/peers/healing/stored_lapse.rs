//! Keeps a lapse of the mandate in the data directory, so that a restart does not forget that
//! another cluster may have granted.

use std::sync::Arc;

use tokio::sync::watch;

use crate::consensus::ClusterIdentity;
use crate::stop_reason::StopReason;

/// Stores each change of `has_lapsed`. Returns only when the disk fails.
pub(super) async fn store_lapses(
    identity: Arc<ClusterIdentity>,
    mut has_lapsed: watch::Receiver<bool>,
) -> StopReason {
    while has_lapsed.changed().await.is_ok() {
        let has_lapsed = *has_lapsed.borrow_and_update();
        let identity = Arc::clone(&identity);
        match tokio::task::spawn_blocking(move || identity.store_lapse(has_lapsed)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => return StopReason::from(&error),
            Err(error) => return StopReason::internal(error.to_string()),
        }
    }
    // The healer has ended the run for a reason of its own.
    std::future::pending().await
}
