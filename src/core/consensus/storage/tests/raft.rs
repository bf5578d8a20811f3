//! A minimal Raft configuration, with a state machine that stores only what openraft's suite
//! checks.

use std::io;
use std::sync::Arc;

use futures_util::{Stream, TryStreamExt as _};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EmptyNode, EntryPayload, RaftSnapshotBuilder};
use parking_lot::Mutex;

use crate::consensus::storage::SnapshotStore;
use crate::consensus::types::{LeaderId, LogId, LogTypes, Membership, Meta, StoredMembership};

openraft::declare_raft_types!(
    /// Commands are bytes, and responses are empty.
    pub(super) TestConfig:
        D = Bytes,
        R = (),
        Node = EmptyNode,
);

impl LogTypes for TestConfig {}

#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(super) struct Bytes(pub(super) Vec<u8>);

impl std::fmt::Display for Bytes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

type Snapshot = openraft::Snapshot<LeaderId, Membership, Vec<u8>>;

type Saved = Option<(Meta, Vec<u8>)>;

pub(super) type Applied = (Option<LogId>, StoredMembership);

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

    fn save(&self, meta: &Meta, data: Vec<u8>) -> io::Result<()> {
        self.snapshots.save(meta, std::iter::once(Ok(data.clone()))).map_err(io::Error::other)?;
        *self.in_memory.lock() = Some((meta.clone(), data));
        Ok(())
    }
}

impl RaftStateMachine<TestConfig> for TestMachine {
    type SnapshotData = Vec<u8>;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<Applied> {
        Ok(self.applied.clone())
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TestConfig>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            self.applied.0 = Some(entry.log_id);
            if let EntryPayload::Membership(membership) = entry.payload {
                self.applied.1 = StoredMembership::new(Some(entry.log_id), membership);
            }
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &Meta, snapshot: Vec<u8>) -> io::Result<()> {
        self.applied = (meta.last_log_id, meta.last_membership.clone());
        self.save(meta, snapshot)
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let on_disk = self.snapshots.load().map_err(io::Error::other)?;
        let saved = match on_disk {
            Some((meta, chunks)) => Some((
                meta,
                chunks.collect::<Result<Vec<_>, _>>().map_err(io::Error::other)?.concat(),
            )),
            None => self.in_memory.lock().clone(),
        };
        Ok(saved.map(|(meta, data)| Snapshot { meta, snapshot: data }))
    }
}

impl RaftSnapshotBuilder<TestConfig> for TestMachine {
    type SnapshotData = Vec<u8>;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let (last_log_id, last_membership) = self.applied.clone();
        let meta = Meta { last_log_id, last_membership };
        let snapshot = b"state".to_vec();
        self.save(&meta, snapshot.clone())?;
        Ok(Snapshot { meta, snapshot })
    }
}
