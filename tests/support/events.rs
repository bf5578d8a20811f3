//! The events that a test's own thread reports through `tracing`.

use tracing::subscriber::{DefaultGuard, NoSubscriber};
use tracing::{Dispatch, Subscriber};

/// Sends the events of this thread to `subscriber` until the result is dropped.
pub(crate) fn subscribe(
    subscriber: impl Subscriber + Send + Sync + 'static,
) -> (DefaultGuard, Dispatch) {
    // With only one subscriber, a thread of another test could disable the events for all.
    let other = NoSubscriber::new().into();
    (tracing::subscriber::set_default(subscriber), other)
}
