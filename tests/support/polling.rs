//! Waits until a condition holds.

use std::fmt::Display;
use std::time::{Duration, Instant};

use super::deadline::TIME_LIMIT;

const SHORTEST_PAUSE: Duration = Duration::from_millis(2);
const LONGEST_PAUSE: Duration = Duration::from_millis(100);

/// The pauses between the checks of one condition. They grow, because each check is work for the
/// nodes.
pub(crate) struct Polling {
    began: Instant,
}

impl Polling {
    pub(crate) fn start() -> Self {
        Self { began: Instant::now() }
    }

    /// The pause before the next check. Fails with `what` after [`TIME_LIMIT`].
    #[track_caller]
    pub(crate) fn next_pause(&self, what: impl Display) -> Duration {
        let waited = self.began.elapsed();
        assert!(waited < TIME_LIMIT, "{what}: not within {TIME_LIMIT:?}");
        (waited / 4).clamp(SHORTEST_PAUSE, LONGEST_PAUSE)
    }
}

/// Waits until `condition` holds. Fails after [`TIME_LIMIT`].
pub(crate) async fn eventually(what: &str, mut condition: impl AsyncFnMut() -> bool) {
    let polling = Polling::start();
    while !condition().await {
        tokio::time::sleep(polling.next_pause(what)).await;
    }
}

/// Like [`eventually`], but blocks the thread.
#[track_caller]
pub(crate) fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    let polling = Polling::start();
    while !condition() {
        std::thread::sleep(polling.next_pause(what));
    }
}
