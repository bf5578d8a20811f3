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
use std::ops::RangeBounds;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{
    Entry, ErrorSubject, ErrorVerb, LogId, LogState, OptionalSend, RaftLogReader, RaftTypeConfig,
    StorageError as RaftError, Vote,
};
use tokio::sync::{oneshot, watch};

use super::data_dir::DataDir;
use super::disk::{Disk, Failure, require_snapshot};
use super::error::StorageError;
use super::log_reader::LogReader;
use super::memory::{MemoryLog, Payload};
use super::record::Record;
use super::wal::WalResult;
use super::writer::{DiskChange, Writer};
use crate::wire::codec::{self, CodecError};

/// The Raft log of one node.
///
/// Dropping it completes the queued changes and joins the writer thread, which takes as long as a
/// sync.
pub(crate) struct LogStore<C: RaftTypeConfig> {
    reader: LogReader<C>,
    medium: Medium,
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

impl<C> LogStore<C>
where
    C: RaftTypeConfig<NodeId = u64, Entry = Entry<C>>,
    C::D: Clone,
{
    /// Creates a log that is lost when the process ends, for tests and demonstrations.
    pub(crate) fn in_memory() -> Self {
        let (sender, failure) = watch::channel(None);
        Self {
            reader: LogReader::new(MemoryLog::new(None, None), None),
            medium: Medium::Memory(sender),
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
        let writer = Writer::spawn(disk, directory.path())?;
        Ok(Self {
            reader: LogReader::new(memory, writer.reader()),
            medium: Medium::Disk(writer),
            failure,
        })
    }

    /// Checks that the current snapshot covers all purged entries. `snapshot` is its last entry.
    ///
    /// # Errors
    /// Fails when an entry was purged that the snapshot does not cover.
    pub(crate) fn require_snapshot(
        &self,
        snapshot: Option<LogId<u64>>,
    ) -> Result<(), StorageError> {
        require_snapshot(self.reader.memory.lock().purged(), snapshot)
    }

    pub(crate) fn reader(&self) -> LogReader<C> {
        self.reader.clone()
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
    async fn durably(
        &self,
        change: DiskChange,
        subject: ErrorSubject<u64>,
        verb: ErrorVerb,
    ) -> Result<(), RaftError<u64>> {
        let Medium::Disk(writer) = &self.medium else {
            return Ok(());
        };
        let (sender, finished) = oneshot::channel();
        // The receiver is gone if this future was dropped. The change is completed anyway.
        let callback = Box::new(move |result: WalResult| drop(sender.send(result)));
        let failed = |error| RaftError::from_io_error(subject.clone(), verb, error);
        writer.reserve().await.map_err(io::Error::other).map_err(&failed)?.send(change, callback);
        let result =
            finished.await.unwrap_or_else(|_closed| Err(Arc::new(StorageError::WriterGone)));
        result.map_err(io::Error::other).map_err(failed)
    }
}

impl<C> RaftLogStorage<C> for LogStore<C>
where
    C: RaftTypeConfig<NodeId = u64, Entry = Entry<C>>,
    C::D: Clone,
{
    type LogReader = LogReader<C>;

    async fn get_log_state(&mut self) -> Result<LogState<C>, RaftError<u64>> {
        Ok(self.reader.memory.lock().state())
    }

    async fn get_log_reader(&mut self) -> LogReader<C> {
        self.reader.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<(), RaftError<u64>> {
        self.durably(DiskChange::SaveVote(*vote), ErrorSubject::Vote, ErrorVerb::Write).await?;
        self.reader.memory.lock().vote = Some(*vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>, RaftError<u64>> {
        Ok(self.reader.memory.lock().vote)
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<C>) -> Result<(), RaftError<u64>>
    where
        I: IntoIterator<Item = Entry<C>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let refused = |error| {
            RaftError::from_io_error(ErrorSubject::Logs, ErrorVerb::Write, io::Error::other(error))
        };
        let entries = encode_all(entries).map_err(StorageError::Encode).map_err(refused)?;
        match &self.medium {
            Medium::Memory(_) => {
                for (entry, bytes) in entries {
                    self.reader
                        .memory
                        .lock()
                        .append(entry, Payload::InMemory(bytes))
                        .map_err(refused)?;
                }
                callback.log_io_completed(Ok(()));
            }
            Medium::Disk(writer) => {
                // Reserve first: if this future is dropped while it waits, nothing has changed yet.
                let reservation = writer.reserve().await.map_err(refused)?;
                // Locked until the records are queued, so that no read gets ahead of them.
                let (mut memory, mut records) = (self.reader.memory.lock(), Vec::new());
                for (entry, payload) in entries {
                    let (index, length) = (entry.log_id.index, payload.len());
                    memory.append(entry, Payload::OnDisk { length }).map_err(refused)?;
                    records.push(Record { index, payload });
                }
                let done =
                    |result: WalResult| callback.log_io_completed(result.map_err(io::Error::other));
                reservation.send(DiskChange::Append(records), Box::new(done));
            }
        }
        Ok(())
    }

    async fn truncate(&mut self, log_id: LogId<u64>) -> Result<(), RaftError<u64>> {
        self.reader.memory.lock().truncate_from(log_id.index);
        self.durably(
            DiskChange::TruncateFrom(log_id.index),
            ErrorSubject::Log(log_id),
            ErrorVerb::Delete,
        )
        .await
    }

    async fn purge(&mut self, log_id: LogId<u64>) -> Result<(), RaftError<u64>> {
        let purged = self.reader.memory.lock().purge_to(log_id);
        tokio::task::spawn_blocking(move || drop(purged));
        self.durably(DiskChange::PurgeTo(log_id), ErrorSubject::Log(log_id), ErrorVerb::Delete)
            .await
    }
}

impl<C> RaftLogReader<C> for LogStore<C>
where
    C: RaftTypeConfig<NodeId = u64, Entry = Entry<C>>,
    C::D: Clone,
{
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry<C>>, RaftError<u64>> {
        self.reader.try_get_log_entries(range).await
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> Result<Vec<Entry<C>>, RaftError<u64>> {
        self.reader.limited_get_log_entries(start, end).await
    }
}

impl<C: RaftTypeConfig> Debug for LogStore<C> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("LogStore").field("failure", &self.failure).finish_non_exhaustive()
    }
}

/// Each entry with its encoding.
type Encoded<C> = Vec<(Entry<C>, Arc<[u8]>)>;

fn encode_all<C>(entries: impl IntoIterator<Item = Entry<C>>) -> Result<Encoded<C>, CodecError>
where
    C: RaftTypeConfig<NodeId = u64, Entry = Entry<C>>,
{
    entries
        .into_iter()
        .map(|entry| codec::encode(&entry).map(|bytes| (entry, bytes.into())))
        .collect()
}
