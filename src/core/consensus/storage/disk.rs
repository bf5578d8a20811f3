//! The files that the writer thread changes: the log, the purge point and the vote.
//!
//! Promises: each call returns after its change is durable. After the first failure of any file,
//! every later call returns that failure.

use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::data_dir::DataDir;
use super::error::StorageError;
use super::record::Record;
use super::small_file::SmallFile;
use super::wal::{Wal, WalResult};
use crate::consensus::stopwatch::Stopwatch;
use crate::consensus::types::{LogId, Vote};
use crate::wire::codec;

/// The first failure, if there was one.
pub(super) type Failure = Option<Arc<StorageError>>;

/// The durable part of a log store.
#[derive(Debug)]
pub(super) struct Disk {
    /// Keeps the directory locked while this value can write to it.
    directory: Arc<DataDir>,
    wal: Wal,
    purge_point: PurgePoint,
    failure: watch::Sender<Failure>,
    pub(super) stopwatch: Stopwatch,
}

/// The data found on disk when it was opened.
#[derive(Debug)]
pub(super) struct Contents {
    pub(super) records: Vec<Record>,
    pub(super) purged: Option<LogId>,
    pub(super) vote: Option<Vote>,
}

/// The position up to which the log is purged.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct PurgePoint {
    /// The first index that the log may hold. It follows `last`, except in a log that started at an
    /// index above zero without a purge.
    pub(super) begin: u64,
    pub(super) last: Option<LogId>,
}

/// Checks that the snapshot covers all purged entries. Both arguments are the last entry.
///
/// openraft does not check this: if the snapshot were lost, it would continue with an empty state
/// machine.
pub(super) fn require_snapshot(
    purged: Option<LogId>,
    snapshot: Option<LogId>,
) -> Result<(), StorageError> {
    match purged {
        Some(purged) if snapshot < Some(purged) => Err(StorageError::PurgedPastSnapshot {
            purged: purged.index,
            snapshot: snapshot.map(|id| id.index),
        }),
        Some(_) | None => Ok(()),
    }
}

impl Disk {
    /// Reads the log, the purge point and the vote of a data directory, and changes nothing.
    /// [`Self::recover`] must follow before the first change.
    pub(super) fn open(
        directory: Arc<DataDir>,
        failure: watch::Sender<Failure>,
    ) -> Result<(Self, Contents), StorageError> {
        let vote = read(&directory, SmallFile::Vote)?;
        let purge_point: PurgePoint = read(&directory, SmallFile::Purged)?.unwrap_or_default();
        let (mut wal, records) = Wal::load(directory.path(), purge_point.begin)?;
        // Purged entries are never decoded. Without this check, a log from an older backup would
        // pass for the rest of an interrupted purge.
        if let Some(Record { index, payload }) = wal.take_last_purged()
            && let Some(format) = codec::format_of(&payload).filter(|format| !format.is_supported())
        {
            let source = codec::CodecError::UnknownVersion { found: format.get() };
            return Err(StorageError::entry(directory.path(), index, source));
        }
        let contents = Contents { records, purged: purge_point.last, vote };
        Ok((
            Self { directory, wal, purge_point, failure, stopwatch: Stopwatch::default() },
            contents,
        ))
    }

    /// Removes what a crash has left in the log.
    pub(super) fn recover(&mut self) -> Result<(), StorageError> {
        self.wal.recover(self.purge_point.begin)
    }

    /// Appends all records with one write and one sync.
    ///
    /// Skips entries that were purged before they arrived, because a snapshot covers them.
    pub(super) fn append(&mut self, batch: &[Record]) -> WalResult {
        self.guarded(|disk| {
            let purged = batch.partition_point(|record| {
                disk.purge_point.last.is_some_and(|last| record.index <= last.index)
            });
            let batch = batch.get(purged..).unwrap_or_default();
            if let Some(first) = batch.first()
                && disk.wal.is_empty()
                && first.index > disk.wal.next_index()
            {
                disk.begin_at(PurgePoint { begin: first.index, ..disk.purge_point })?;
            }
            let formats = batch.iter().filter_map(|record| codec::format_of(&record.payload));
            formats.max().map_or(Ok(()), |format| disk.directory.require_format(format))?;
            disk.wal.append(batch)?;
            disk.wal.sync()
        })
    }

    /// Reads the entries with an index in the range.
    pub(super) fn read(&mut self, indices: &Range<u64>) -> WalResult<Vec<Record>> {
        self.guarded(|disk| Ok(disk.wal.read(indices)?))
    }

    /// Removes the entries from `index` on.
    pub(super) fn truncate_from(&mut self, index: u64) -> WalResult {
        self.guarded(|disk| disk.wal.truncate_from(index))
    }

    /// Removes the entries up to and including `last`.
    pub(super) fn purge_to(&mut self, last: LogId) -> WalResult {
        self.guarded(|disk| {
            let begin = disk.purge_point.begin.max(last.index.saturating_add(1));
            disk.begin_at(PurgePoint { begin, last: Some(last) })
        })
    }

    pub(super) fn save_vote(&mut self, vote: &Vote) -> WalResult {
        self.guarded(|disk| write(&disk.directory, SmallFile::Vote, vote).map_err(Arc::new))
    }

    /// Moves the start of the log to `purge_point`.
    ///
    /// The purge point is written before segments are deleted. After a crash in between, the
    /// leftover segments are deleted at the next start. In the other order, the log would have a
    /// hole.
    fn begin_at(&mut self, purge_point: PurgePoint) -> WalResult {
        write(&self.directory, SmallFile::Purged, &purge_point)?;
        self.purge_point = purge_point;
        self.wal.begin_at(purge_point.begin)
    }

    fn guarded<T>(&mut self, change: impl FnOnce(&mut Self) -> WalResult<T>) -> WalResult<T> {
        if let Some(failure) = self.failure.borrow().as_ref() {
            return Err(Arc::clone(failure));
        }
        let stopwatch = self.stopwatch.clone();
        let _running = stopwatch.start();
        change(self).inspect_err(|failure| {
            self.failure.send_replace(Some(Arc::clone(failure)));
        })
    }
}

fn read<T: serde::de::DeserializeOwned>(
    directory: &DataDir,
    file: SmallFile,
) -> Result<Option<T>, StorageError> {
    let path = directory.path().join(file.name());
    let body = directory.read(file)?;
    body.map(|body| codec::decode(&body).map_err(StorageError::codec(&path))).transpose()
}

fn write<T: Serialize>(
    directory: &DataDir,
    file: SmallFile,
    value: &T,
) -> Result<(), StorageError> {
    let body =
        codec::encode(value).map_err(StorageError::codec(&directory.path().join(file.name())))?;
    directory.write(file, &body)
}
