//! Saves the ledger's snapshots to disk while the ledger keeps changing, and reads the newest one.

#![expect(clippy::result_large_err, reason = "the error is openraft's")]

use std::sync::Arc;
use std::time::Duration;

use openraft::{
    EmptyNode, LogId, RaftSnapshotBuilder, Snapshot, SnapshotMeta, StorageError, StorageIOError,
    StoredMembership,
};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::snapshot_codec::{self, ChunkError};
use super::storage::{self, SnapshotStore};
use super::types::TypeConfig;
use crate::clock;
use crate::engine::ledger::{LedgerSnapshot, Level};
use crate::events;
use crate::wire::codec::CodecError;

/// The Unix niceness of the thread that saves a snapshot.
#[cfg(target_os = "linux")]
const BACKGROUND_NICENESS: i32 = 10;

/// The longest pause after a chunk of a snapshot. Without it, a machine that was suspended would
/// pause for as long again.
const MAX_PAUSE: Duration = Duration::from_secs(1);

pub(super) type Meta = SnapshotMeta<u64, EmptyNode>;

/// The metadata of a snapshot that covers the log up to `last_log_id`.
pub(super) fn meta_of(
    last_log_id: Option<LogId<u64>>,
    last_membership: StoredMembership<u64, EmptyNode>,
) -> Meta {
    // Replicas that applied the same entries have equal snapshots, so the last entry identifies
    // one.
    let snapshot_id = last_log_id.map_or_else(
        || "empty".to_owned(),
        |last| format!("{}-{}", last.leader_id.term, last.index),
    );
    Meta { last_log_id, last_membership, snapshot_id }
}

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
        self.store.require_format(level.format())?;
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
    pub(super) async fn save(&mut self) -> Result<Meta, StorageError<u64>> {
        let (meta, ledger, snapshots) =
            (self.meta.clone(), std::mem::take(&mut self.ledger), Arc::clone(&self.snapshots));
        in_background(move || {
            let error = |error| StorageIOError::write_snapshot(Some(meta.signature()), &error);
            let level = ledger.level();
            snapshots
                .save(&meta, level, at_half_speed(snapshot_codec::encode(ledger)))
                .map_err(error)?;
            Ok(meta)
        })
        .await
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    /// A failed snapshot does no harm while the log is complete, but openraft would stop on an
    /// error. So this returns the former snapshot's metadata, and openraft keeps the log.
    async fn build_snapshot(&mut self) -> Result<Snapshot<TypeConfig>, StorageError<u64>> {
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
    work: impl FnOnce() -> Result<T, StorageError<u64>> + Send + 'static,
) -> Result<T, StorageError<u64>> {
    let (sender, receiver) = oneshot::channel();
    let error = |error: std::io::Error| StorageIOError::write_snapshot(None, &error).into();
    let run = move || {
        // On Linux this changes the priority of the calling thread only.
        #[cfg(target_os = "linux")]
        if let Err(error) = rustix::process::setpriority_process(None, BACKGROUND_NICENESS) {
            events::debug!(%error, "could not lower the priority of a snapshot");
        }
        drop(sender.send(work()));
    };
    std::thread::Builder::new().name("snapshot".to_owned()).spawn(run).map_err(error)?;
    receiver.await.unwrap_or_else(|_| Err(error(std::io::Error::other("the snapshot panicked"))))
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
    work: impl FnOnce() -> Result<T, StorageError<u64>> + Send + 'static,
) -> Result<T, StorageError<u64>> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result,
        Err(error) => Err(StorageIOError::read_state_machine(&error).into()),
    }
}
