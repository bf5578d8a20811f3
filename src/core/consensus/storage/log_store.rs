//! The Raft log behind openraft's storage traits, in memory or on disk.
//!
//! A snapshot policy must bound the log's size: see [`LogStore::log_bytes`]. On disk, every change
//! goes through one writer thread, which syncs all queued appends at once.
//!
//! Promises: an append's callback reports success only after its entries are durable. Vote,
//! truncate and purge return only after they are durable. After the first failure every change
//! fails, and [`LogStore::failure`] holds the cause.

use std::fmt::{self, Debug};
use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use openraft::entry::RaftEntry as _;
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{LogIdOptionExt as _, LogState, OptionalSend, RaftTypeConfig};
use tokio::sync::{oneshot, watch};

use super::data_dir::DataDir;
use super::disk::{Disk, Failure, require_snapshot};
use super::error::StorageError;
use super::log_reader::LogReader;
use super::memory::{MemoryLog, Payload};
use super::record::Record;
use super::wal::WalResult;
use super::writer::{DiskChange, Writer};
use crate::consensus::stopwatch::Stopwatch;
use crate::consensus::types::{LogId, LogTypes, Vote};
use crate::wire::codec::{self, CodecError};

/// The Raft log of one node.
///
/// Dropping it completes the queued changes and joins the writer thread, which takes as long as a
/// sync.
pub(crate) struct LogStore<C: RaftTypeConfig> {
    reader: LogReader<C>,
    medium: Medium,
    stopwatch: Stopwatch,
    failure: watch::Receiver<Failure>,
}

enum Medium {
    /// Nothing is persisted and nothing fails. The sender only keeps the `failure` channel open.
    Memory(
        #[expect(dead_code, reason = "held so that receivers do not see a closed channel")]
        watch::Sender<Failure>,
    ),
    Disk(Writer),
}

impl<C: LogTypes> LogStore<C> {
    /// Creates a log that is lost when the process ends, for tests and demonstrations.
    pub(crate) fn in_memory() -> Self {
        let (sender, failure) = watch::channel(None);
        Self {
            reader: LogReader::new(MemoryLog::new(None, None), None),
            medium: Medium::Memory(sender),
            stopwatch: Stopwatch::default(),
            failure,
        }
    }

    /// Opens the log in a data directory and reads all of it. Blocks on the disk.
    ///
    /// # Errors
    /// Fails when the log, the vote or the purge point is damaged or cannot be read.
    pub(crate) fn open(directory: &Arc<DataDir>) -> Result<Self, StorageError> {
        let (sender, failure) = watch::channel(None);
        let (mut disk, contents) = Disk::open(Arc::clone(directory), sender)?;
        let mut memory = MemoryLog::new(contents.purged, contents.vote);
        for Record { index, payload } in contents.records {
            let entry = codec::decode(&payload)
                .map_err(|source| StorageError::entry(directory.path(), index, source))?;
            memory.append(entry, Payload::OnDisk { length: payload.len() })?;
        }
        disk.recover()?;
        let stopwatch = disk.stopwatch.clone();
        let writer = Writer::spawn(disk, directory.path())?;
        Ok(Self {
            reader: LogReader::new(memory, writer.reader()),
            medium: Medium::Disk(writer),
            stopwatch,
            failure,
        })
    }

    /// Checks that the current snapshot covers all purged entries. `snapshot` is its last entry.
    ///
    /// # Errors
    /// Fails when an entry was purged that the snapshot does not cover.
    pub(crate) fn require_snapshot(&self, snapshot: Option<LogId>) -> Result<(), StorageError> {
        require_snapshot(self.reader.memory.lock().purged(), snapshot)
    }

    pub(crate) fn reader(&self) -> LogReader<C> {
        self.reader.clone()
    }

    /// Times the operations of the disk.
    pub(crate) fn stopwatch(&self) -> Stopwatch {
        self.stopwatch.clone()
    }

    /// The size of the log in encoded bytes. The value is updated with every change.
    pub(crate) fn log_bytes(&self) -> Arc<AtomicU64> {
        self.reader.memory.lock().bytes()
    }

    /// Reports the first failed write or sync, after which the log accepts no more changes.
    pub(crate) fn failure(&self) -> watch::Receiver<Option<Arc<StorageError>>> {
        self.failure.clone()
    }

    /// Applies a change to the disk, if there is one, and waits until it is durable.
    async fn durably(&self, change: DiskChange) -> io::Result<()> {
        let Medium::Disk(writer) = &self.medium else {
            return Ok(());
        };
        let (sender, finished) = oneshot::channel();
        // The receiver is gone if this future was dropped. The change is completed anyway.
        let callback = Box::new(move |result: WalResult| drop(sender.send(result)));
        writer.reserve().await.map_err(io::Error::other)?.send(change, callback);
        let result =
            finished.await.unwrap_or_else(|_closed| Err(Arc::new(StorageError::WriterGone)));
        result.map_err(io::Error::other)
    }
}

impl<C: LogTypes> RaftLogStorage<C> for LogStore<C> {
    type LogReader = LogReader<C>;

    async fn get_log_state(&mut self) -> io::Result<LogState<C>> {
        Ok(self.reader.memory.lock().state())
    }

    async fn get_log_reader(&mut self) -> LogReader<C> {
        self.reader.clone()
    }

    /// That a candidate has won is not stored, which halves the syncs of an election. Raft is safe
    /// without it, and after a rollback the previous release must not resume this node's term: its
    /// followers may have entries that never reached this disk.
    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let candidate = self.reader.memory.lock().vote.map(|stored| stored.leader_id);
        if candidate != Some(vote.leader_id) {
            self.durably(DiskChange::SaveVote(*vote)).await?;
        }
        self.reader.memory.lock().vote = Some(*vote);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> io::Result<()>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries =
            encode_all(entries).map_err(StorageError::Encode).map_err(io::Error::other)?;
        match &self.medium {
            Medium::Memory(_) => {
                for (entry, bytes) in entries {
                    self.reader
                        .memory
                        .lock()
                        .append(entry, Payload::InMemory(bytes))
                        .map_err(io::Error::other)?;
                }
                callback.io_completed(Ok(()));
            }
            Medium::Disk(writer) => {
                // Reserve first: if this future is dropped while it waits, nothing has changed yet.
                let reservation = writer.reserve().await.map_err(io::Error::other)?;
                // Locked until the records are queued, so that no read gets ahead of them.
                let mut memory = self.reader.memory.lock();
                let mut records = Vec::new();
                for (entry, payload) in entries {
                    let index = entry.index();
                    let length = payload.len();
                    memory.append(entry, Payload::OnDisk { length }).map_err(io::Error::other)?;
                    records.push(Record { index, payload });
                }
                let done =
                    |result: WalResult| callback.io_completed(result.map_err(io::Error::other));
                reservation.send(DiskChange::Append(records), Box::new(done));
            }
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.reader.memory.lock().truncate_from(last.next_index());
        self.durably(DiskChange::TruncateFrom(last.next_index())).await
    }

    async fn purge(&mut self, log_id: LogId) -> io::Result<()> {
        let purged = self.reader.memory.lock().purge_to(log_id);
        tokio::task::spawn_blocking(move || drop(purged));
        self.durably(DiskChange::PurgeTo(log_id)).await
    }
}

impl<C: RaftTypeConfig> Debug for LogStore<C> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("LogStore").field("failure", &self.failure).finish_non_exhaustive()
    }
}

/// Each entry with its encoding.
type Encoded<E> = Vec<(E, Arc<[u8]>)>;

fn encode_all<E: serde::Serialize>(
    entries: impl IntoIterator<Item = E>,
) -> Result<Encoded<E>, CodecError> {
    entries
        .into_iter()
        .map(|entry| codec::encode(&entry).map(|bytes| (entry, bytes.into())))
        .collect()
}
