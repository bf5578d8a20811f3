//! Saves the ledger's snapshots to disk while the ledger keeps changing, and reads the newest one.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use openraft::RaftSnapshotBuilder;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::snapshot_codec::{self, ChunkError};
use super::storage::{self, SnapshotStore};
use super::types::{Meta, Snapshot, TypeConfig};
use crate::clock;
use crate::engine::accounting::ledger::{LedgerSnapshot, Level};
use crate::engine::base::format::Format;
use crate::events;
use crate::wire::codec::CodecError;

/// The Unix niceness of the thread that saves a snapshot.
#[cfg(target_os = "linux")]
const BACKGROUND_NICENESS: i32 = 10;

/// The longest pause after a chunk of a snapshot. Without it, a machine that was suspended would
/// pause for as long again.
const MAX_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Snapshots {
    store: SnapshotStore,
    /// The log position and membership that the newest snapshot covers.
    saved: Mutex<Meta>,
    /// Held during a save. openraft may install a snapshot while another one is built.
    writing: Mutex<()>,
}

impl Snapshots {
    /// The snapshots in `store`, of which the newest covers `saved`.
    pub(super) const fn new(store: SnapshotStore, saved: Meta) -> Self {
        Self { store, saved: Mutex::new(saved), writing: Mutex::new(()) }
    }

    /// Replaces the newest snapshot by the chunks of a ledger at `level`, unless it covers more.
    ///
    /// # Errors
    /// When the disk write fails. The former snapshot remains.
    pub(super) fn save(
        &self,
        meta: &Meta,
        level: Level,
        chunks: impl Iterator<Item = Result<Vec<u8>, CodecError>>,
    ) -> Result<(), storage::StorageError> {
        let _writing = self.writing.lock();
        if meta.last_log_id < self.saved.lock().last_log_id {
            return Ok(());
        }
        self.store.require_format(level.format().max(Format::OLDEST_WRITTEN))?;
        self.store.save(meta, chunks)?;
        *self.saved.lock() = meta.clone();
        Ok(())
    }
}

/// Reads the snapshot on disk. Returns an empty one if there is none.
pub(super) fn read(store: &SnapshotStore) -> Result<(Meta, LedgerSnapshot), storage::StorageError> {
    let mut ledger = LedgerSnapshot::default();
    let Some((meta, chunks)) = store.load()? else { return Ok((Meta::default(), ledger)) };
    for chunk in chunks {
        snapshot_codec::add(&mut ledger, &chunk?).map_err(|error| match error {
            ChunkError::UnknownLevel(level) => level.into(),
            ChunkError::Codec(source) => store.chunk_error(source),
        })?;
    }
    Ok((meta, ledger))
}

/// A copy of the ledger that is about to be saved.
#[derive(Debug)]
pub(crate) struct SnapshotBuilder {
    meta: Meta,
    ledger: LedgerSnapshot,
    snapshots: Arc<Snapshots>,
}

impl SnapshotBuilder {
    pub(super) const fn new(meta: Meta, ledger: LedgerSnapshot, snapshots: Arc<Snapshots>) -> Self {
        Self { meta, ledger, snapshots }
    }

    /// Saves the snapshot and returns what it covers.
    ///
    /// # Errors
    /// When the disk write fails. The former snapshot remains.
    pub(super) async fn save(&mut self) -> io::Result<Meta> {
        let meta = self.meta.clone();
        let ledger = std::mem::take(&mut self.ledger);
        let snapshots = Arc::clone(&self.snapshots);
        in_background(move || {
            let level = ledger.level();
            snapshots
                .save(&meta, level, at_half_speed(snapshot_codec::encode(ledger)))
                .map_err(io::Error::other)?;
            Ok(meta)
        })
        .await
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = Box<LedgerSnapshot>;

    /// A failed snapshot does no harm while the log is complete, but openraft would stop on an
    /// error. So this returns the former snapshot's metadata, and openraft keeps the log.
    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let meta = self.save().await.unwrap_or_else(|error| {
            events::warn!(
                %error,
                "cannot save a snapshot; the log is kept until a later attempt succeeds"
            );
            self.snapshots.saved.lock().clone()
        });
        Ok(Snapshot { meta, snapshot: Box::default() })
    }
}

/// Runs `work` on a thread of its own. It yields to the threads that serve, because a large ledger
/// takes seconds of processor time to encode.
async fn in_background<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let (sender, receiver) = oneshot::channel();
    let run = move || {
        // On Linux this changes the priority of the calling thread only.
        #[cfg(target_os = "linux")]
        if let Err(error) = rustix::process::setpriority_process(None, BACKGROUND_NICENESS) {
            events::debug!(%error, "could not lower the priority of a snapshot");
        }
        drop(sender.send(work()));
    };
    std::thread::Builder::new().name("snapshot".to_owned()).spawn(run)?;
    receiver.await.unwrap_or_else(|_| Err(io::Error::other("the snapshot panicked")))
}

/// Pauses after each chunk for as long as it took to encode and to write. Otherwise, the log would
/// wait for the disk as long as a snapshot is written, and with it every request.
fn at_half_speed<T>(chunks: impl Iterator<Item = T>) -> impl Iterator<Item = T> {
    let mut resumed_at = clock::machine_now();
    chunks.inspect(move |_| {
        clock::block(clock::machine_now().saturating_sub(resumed_at).min(MAX_PAUSE));
        resumed_at = clock::machine_now();
    })
}

/// Runs `work` on a thread that may block.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await?
}
