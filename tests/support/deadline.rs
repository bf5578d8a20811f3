//! How long a test waits at most.

use std::time::Duration;

/// Keeps a broken test from hanging. It is no claim about speed.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(120);

/// Fails if `future` takes longer than [`TIME_LIMIT`].
pub(crate) async fn soon<F: Future>(future: F) -> F::Output {
    tokio::time::timeout(TIME_LIMIT, future)
        .await
        .unwrap_or_else(|_| panic!("must finish within {TIME_LIMIT:?}"))
}
