//! A minimal Raft configuration, with a state machine that stores only what openraft's suite
//! checks.

#![expect(clippy::result_large_err, reason = "the error is openraft's")]

use std::io::{Cursor, Error};
use std::sync::Arc;

use openraft::storage::{RaftStateMachine, Snapshot};
use openraft::{
    BasicNode, Entry, EntryPayload, ErrorSubject, ErrorVerb, LogId, OptionalSend,
    RaftSnapshotBuilder, SnapshotMeta, StorageError as RaftError, StoredMembership,
};
use parking_lot::Mutex;

use crate::consensus::storage::{SnapshotStore, StorageError};

openraft::declare_raft_types!(
    /// Commands are bytes, and responses are empty.
    pub(super) TestConfig:
        D = Vec<u8>,
        R = (),
        NodeId = u64,
        Node = BasicNode,
        Entry = Entry<TestConfig>,
        SnapshotData = Cursor<Vec<u8>>,
);

type Meta = SnapshotMeta<u64, BasicNode>;

type Saved = Option<(Meta, Vec<u8>)>;

pub(super) type Applied = (Option<LogId<u64>>, StoredMembership<u64, BasicNode>);

#[derive(Debug, Clone)]
pub(super) struct TestMachine {
    applied: Applied,
    snapshots: Arc<SnapshotStore>,
    /// The snapshot of a machine without a data directory.
    in_memory: Arc<Mutex<Saved>>,
}

impl TestMachine {
    pub(super) fn new(snapshots: SnapshotStore) -> Self {
        Self {
            applied: Applied::default(),
            snapshots: Arc::new(snapshots),
            in_memory: Arc::default(),
        }
    }

    fn save(&self, meta: &Meta, data: Vec<u8>) -> Result<(), RaftError<u64>> {
        self.snapshots.save(meta, std::iter::once(Ok(data.clone()))).map_err(raft_error)?;
        *self.in_memory.lock() = Some((meta.clone(), data));
        Ok(())
    }
}

pub(super) fn raft_error(error: StorageError) -> RaftError<u64> {
    RaftError::from_io_error(ErrorSubject::Store, ErrorVerb::Read, Error::other(error))
}

impl RaftStateMachine<TestConfig> for TestMachine {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<Applied, RaftError<u64>> {
        Ok(self.applied.clone())
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<()>, RaftError<u64>>
    where
        I: IntoIterator<Item = Entry<TestConfig>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let applied = entries.into_iter().map(|entry| {
            self.applied.0 = Some(entry.log_id);
            if let EntryPayload::Membership(membership) = entry.payload {
                self.applied.1 = StoredMembership::new(Some(entry.log_id), membership);
            }
        });
        Ok(applied.collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>, RaftError<u64>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, BasicNode>,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> Result<(), RaftError<u64>> {
        self.applied = (meta.last_log_id, meta.last_membership.clone());
        self.save(meta, snapshot.into_inner())
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> Result<Option<Snapshot<TestConfig>>, RaftError<u64>> {
        let on_disk = self.snapshots.load().map_err(raft_error)?;
        let saved = match on_disk {
            Some((meta, chunks)) => {
                Some((meta, chunks.collect::<Result<Vec<_>, _>>().map_err(raft_error)?.concat()))
            }
            None => self.in_memory.lock().clone(),
        };
        Ok(saved.map(|(meta, data)| Snapshot { meta, snapshot: Box::new(Cursor::new(data)) }))
    }
}

impl RaftSnapshotBuilder<TestConfig> for TestMachine {
    async fn build_snapshot(&mut self) -> Result<Snapshot<TestConfig>, RaftError<u64>> {
        let (last_log_id, last_membership) = self.applied.clone();
        let meta =
            SnapshotMeta { last_log_id, last_membership, snapshot_id: format!("{last_log_id:?}") };
        let snapshot = b"state".to_vec();
        self.save(&meta, snapshot.clone())?;
        Ok(Snapshot { meta, snapshot: Box::new(Cursor::new(snapshot)) })
    }
}
