//! Starts the node of a worker while the node of the worker's previous run may still hand over.
//!
//! A worker that a signal kills cannot wait for its node, and a supervisor starts it again at once.

use std::io::ErrorKind;
use std::time::Duration;

use turnstile_embedded::assembly::{Server, ServerError, Settings};

use crate::clock::{self, Clock};
use crate::shutdown::Signals;
use turnstile_core::node::{StartError, StorageError};

/// An ordinary hand-over takes less. A real conflict is reported this much later.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(5);

const RETRY_DELAY: Duration = Duration::from_millis(250);

/// As [`Server::start_unless`], but it waits a while for its ports and its data directory.
pub(super) async fn start_after_previous(
    settings: Settings,
    signals: &mut Signals,
) -> Result<Option<Server>, ServerError> {
    let clock = Clock::start();
    let gives_up_at = clock.now() + HANDOVER_TIMEOUT;
    loop {
        match Server::start_unless(settings.clone(), signals.shutdown_requested()).await {
            Err(error) if is_in_use(&error) && clock.now() < gives_up_at => {
                tracing::debug!(target: crate::LOG_TARGET, %error, "waiting for the previous node to end");
            }
            started => return started,
        }
        if clock::timeout(RETRY_DELAY, signals.shutdown_requested()).await.is_ok() {
            return Ok(None);
        }
    }
}

fn is_in_use(error: &ServerError) -> bool {
    if let ServerError::Listen { source, .. } = error {
        return source.kind() == ErrorKind::AddrInUse;
    }
    if let ServerError::Node(StartError::Listen(bind)) = error {
        return bind.source.kind() == ErrorKind::AddrInUse;
    }
    matches!(
        error,
        ServerError::SecondLoneNode
            | ServerError::Node(StartError::Storage(StorageError::Locked { .. }))
    )
}
