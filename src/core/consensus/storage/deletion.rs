//! Deletes large amounts of data step by step, on a thread of its own.
//!
//! A file system frees the space of deleted files while it syncs another file. After 100 MB, each
//! append to the log would take ten times as long for a while.

use std::convert::Infallible;
use std::sync::mpsc::{self, Sender};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use super::error::StorageError;
use crate::events;

/// How much data one step should delete, in bytes.
pub(super) const STEP_BYTES: u64 = 8 << 20;

/// The pause after each step.
const PAUSE: Duration = Duration::from_millis(100);

/// Data that is being deleted. Dropping it deletes the rest without pauses.
#[derive(Debug)]
pub(super) struct Deletion {
    /// Nothing is sent. The pauses end when it is dropped.
    pauses: Option<Sender<Infallible>>,
    thread: Option<JoinHandle<()>>,
}

impl Deletion {
    /// Starts to delete. Each item of `steps` deletes a part.
    pub(super) fn start(
        steps: impl Iterator<Item = Result<(), StorageError>> + Send + 'static,
    ) -> Self {
        let (pauses, pause) = mpsc::channel();
        let delete = move || {
            for step in steps {
                if let Err(error) = step {
                    events::warn!(%error, "cannot delete old data; the next start will delete it");
                }
                let _ended = pause.recv_timeout(PAUSE);
            }
        };
        let thread = thread::Builder::new().name("turnstile-delete".to_owned()).spawn(delete);
        let failed = |error| {
            events::warn!(%error, "cannot start a thread to delete old data; the next start will \
                                    delete it")
        };
        Self { pauses: Some(pauses), thread: thread.map_err(failed).ok() }
    }
}

impl Drop for Deletion {
    fn drop(&mut self) {
        self.pauses.take();
        if self.thread.take().is_some_and(|thread| thread.join().is_err()) {
            events::error!("the thread that deletes old data panicked");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[test]
    fn all_is_deleted_when_the_deletion_is_dropped() {
        // With pauses, this would take more than an hour.
        const STEPS: u32 = 50_000;
        let deleted = Arc::<AtomicU32>::default();
        let counted = Arc::clone(&deleted);
        drop(Deletion::start((0..STEPS).map(move |_| {
            counted.fetch_add(1, Ordering::Relaxed);
            Ok(())
        })));
        assert_eq!(deleted.load(Ordering::Relaxed), STEPS);
    }
}
