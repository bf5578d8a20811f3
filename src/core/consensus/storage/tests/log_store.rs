//! Tests of the log store through openraft's traits, in memory, on disk and after restarts.

use std::os::unix::fs::FileExt as _;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use openraft::storage::{RaftLogStorage, RaftLogStorageExt};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::vote::RaftLeaderId as _;
use openraft::{EntryPayload, RaftLogReader, StorageError as RaftError};
use tempfile::TempDir;

use super::raft::{Bytes, TestConfig, TestMachine};
use crate::consensus::storage::{DataDir, LogStore, SnapshotStore, StorageError};
use crate::consensus::types::{LeaderId, LogId, Membership, Vote};

type Store = LogStore<TestConfig>;
type Entry = openraft::Entry<LeaderId, EntryPayload<Bytes, Membership>>;

/// One type for both, so that the suite is compiled once.
enum Medium {
    Memory,
    Disk,
}

impl StoreBuilder<TestConfig, Store, TestMachine, TempDir> for Medium {
    async fn build(&self) -> Result<(TempDir, Store, TestMachine), RaftError<TestConfig>> {
        let home = tempfile::tempdir().expect("a temporary directory");
        if matches!(self, Self::Memory) {
            return Ok((home, Store::in_memory(), TestMachine::new(SnapshotStore::in_memory())));
        }
        let (directory, store) = open(&home);
        Ok((home, store, TestMachine::new(SnapshotStore::on_disk(directory))))
    }
}

pub(super) fn id(term: u64, index: u64) -> LogId {
    LogId::new(LeaderId::new(term, 1), index)
}

pub(super) fn entry(index: u64, command: Vec<u8>) -> Entry {
    Entry { log_id: id(1, index), payload: EntryPayload::Normal(Bytes(command)) }
}

fn membership(index: u64) -> Entry {
    let membership = Membership::from(std::collections::BTreeSet::from([1, 2]));
    Entry { log_id: id(1, index), payload: EntryPayload::Membership(membership) }
}

fn open(home: &TempDir) -> (Arc<DataDir>, Store) {
    let directory = Arc::new(DataDir::open(home.path(), None).expect("the directory is free"));
    let store = Store::open(&directory).expect("the log is whole");
    (directory, store)
}

#[tokio::test]
async fn openraft_test_suite_passes_in_memory() {
    Suite::test_all(Medium::Memory).await.expect("the suite passes");
}

#[tokio::test]
async fn openraft_test_suite_passes_on_disk() {
    Suite::test_all(Medium::Disk).await.expect("the suite passes");
}

#[tokio::test]
async fn a_restarted_store_holds_all_acknowledged_changes() {
    let home = tempfile::tempdir().expect("a temporary directory");
    let vote = Vote::new_committed(3, 7);
    let expected = {
        let (_directory, mut store) = open(&home);
        store.blocking_append([membership(0)]).await.expect("appended");
        store
            .blocking_append((1..=20).map(|index| entry(index, vec![7; 100])))
            .await
            .expect("appended");
        store.save_vote(&vote).await.expect("saved");
        store.purge(id(1, 4)).await.expect("purged");
        store.truncate_after(Some(id(1, 17))).await.expect("truncated");
        store.blocking_append([membership(18)]).await.expect("appended");
        (
            store.get_log_state().await.unwrap(),
            format!("{:?}", store.reader().try_get_log_entries(..).await),
            store.log_bytes(),
        )
    };
    let (_directory, mut store) = open(&home);
    assert_eq!(store.get_log_state().await.unwrap(), expected.0);
    assert_eq!(format!("{:?}", store.reader().try_get_log_entries(..).await), expected.1);
    assert_eq!(store.reader().read_vote().await.expect("read"), Some(vote));
    assert_eq!(store.log_bytes().load(Ordering::Relaxed), expected.2.load(Ordering::Relaxed));
    let entries = store.reader().try_get_log_entries(..).await.expect("read");
    assert_eq!(entries.first().map(|entry| entry.log_id), Some(id(1, 5)));
    assert_eq!(entries.last().map(|entry| entry.payload.clone()), Some(membership(18).payload));
}

/// A previous release would resume the term, and write other entries with the same ids.
#[tokio::test]
async fn a_leader_restarts_with_the_vote_of_a_candidate() {
    let home = tempfile::tempdir().unwrap();
    let mut store = open(&home).1;
    store.save_vote(&Vote::new(3, 7)).await.unwrap();
    store.save_vote(&Vote::new_committed(3, 7)).await.unwrap();
    drop(store);
    assert_eq!(open(&home).1.reader().read_vote().await.unwrap(), Some(Vote::new(3, 7)));
}

#[tokio::test]
async fn a_log_continues_after_a_snapshot_has_replaced_it() {
    let home = tempfile::tempdir().expect("a temporary directory");
    {
        let (_directory, mut store) = open(&home);
        store.blocking_append((0..=5).map(|index| entry(index, vec![1]))).await.expect("appended");
        store.purge(id(2, 100)).await.expect("purged");
        store.blocking_append([entry(101, vec![2])]).await.expect("appended");
    }
    let (_directory, mut store) = open(&home);
    let state = store.get_log_state().await.expect("read");
    assert_eq!((state.last_purged_log_id, state.last_log_id), (Some(id(2, 100)), Some(id(1, 101))));
    assert_eq!(store.reader().try_get_log_entries(..).await.expect("read").len(), 1);
}

#[tokio::test]
async fn log_bytes_follow_appends_truncations_and_purges() {
    let mut store = Store::in_memory();
    let bytes = store.log_bytes();
    store.blocking_append((0..10).map(|index| entry(index, vec![7; 100]))).await.expect("appended");
    let all = bytes.load(Ordering::Relaxed);
    assert!((1_000..2_000).contains(&all), "{all}");
    store.truncate_after(Some(id(1, 4))).await.expect("truncated");
    assert_eq!(bytes.load(Ordering::Relaxed), all / 2);
    store.purge(id(1, 9)).await.expect("purged");
    assert_eq!(bytes.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn replication_reads_are_limited_in_bytes_and_never_empty() {
    let mut store = Store::in_memory();
    store
        .blocking_append((0..10).map(|index| entry(index, vec![7; 600 << 10])))
        .await
        .expect("appended");
    assert_eq!(store.reader().limited_get_log_entries(3, 10).await.expect("read").len(), 2);
    assert_eq!(store.reader().limited_get_log_entries(9, 10).await.expect("read").len(), 1);
    assert_eq!(store.reader().try_get_log_entries(3..10).await.expect("read").len(), 7);
    let mut reader = store.get_log_reader().await;
    assert_eq!(reader.try_get_log_entries(2..=4).await.expect("read").len(), 3);
}

#[tokio::test]
async fn a_log_purged_past_the_snapshot_is_refused() {
    let mut store = Store::in_memory();
    store.require_snapshot(None).expect("nothing was purged");
    store.blocking_append((0..10).map(|index| entry(index, vec![7]))).await.expect("appended");
    store.purge(id(1, 4)).await.expect("purged");
    store.require_snapshot(Some(id(1, 4))).expect("it covers what was purged");
    let missing = store.require_snapshot(None).expect_err("the snapshot is gone");
    assert!(matches!(missing, StorageError::PurgedPastSnapshot { purged: 4, snapshot: None }));
    let old = store.require_snapshot(Some(id(1, 3))).expect_err("the snapshot is an old one");
    assert_eq!(
        old.to_string(),
        "the log was purged up to entry 4, but the snapshot ends at entry 3: restore one whole \
         backup into an empty directory, or start a new node on an empty one"
    );
}

#[tokio::test]
async fn the_directory_stays_locked_until_the_store_is_dropped() {
    let home = tempfile::tempdir().expect("a temporary directory");
    let (directory, store) = open(&home);
    drop(directory);
    assert!(matches!(DataDir::open(home.path(), None), Err(StorageError::Locked { .. })));
    drop(store);
    DataDir::open(home.path(), None).expect("the writer thread has released the lock");
}

#[tokio::test]
async fn a_log_that_starts_above_zero_without_a_purge_reopens() {
    let home = tempfile::tempdir().expect("a temporary directory");
    {
        let (_directory, mut store) = open(&home);
        store.blocking_append([entry(7, vec![1])]).await.expect("appended");
    }
    let (_directory, mut store) = open(&home);
    let state = store.get_log_state().await.expect("read");
    assert_eq!((state.last_purged_log_id, state.last_log_id), (None, Some(id(1, 7))));
}

#[tokio::test]
async fn an_entry_that_leaves_a_hole_is_refused() {
    let home = tempfile::tempdir().expect("a temporary directory");
    for mut store in [Store::in_memory(), open(&home).1] {
        store.blocking_append([entry(0, vec![1])]).await.expect("appended");
        store.blocking_append([entry(2, vec![1])]).await.expect_err("entry 1 is missing");
    }
}

#[tokio::test]
async fn entries_purged_before_they_arrive_leave_no_hole() {
    let home = tempfile::tempdir().expect("a temporary directory");
    {
        let (_directory, mut store) = open(&home);
        store.purge(id(1, 2)).await.expect("purged");
        let late = [entry(1, vec![1]), entry(2, vec![1]), entry(3, vec![1])];
        store.blocking_append(late).await.expect("appended");
    }
    let (_directory, store) = open(&home);
    let entries = store.reader().try_get_log_entries(..).await.expect("read");
    assert_eq!(entries.first().map(|entry| entry.log_id), Some(id(1, 3)));
}

/// Older entries are only kept encoded, or on disk.
#[tokio::test]
async fn old_and_new_entries_are_read_alike_after_truncations_and_purges() {
    let home = tempfile::tempdir().unwrap();
    read_after_truncations_and_purges(Store::in_memory()).await;
    read_after_truncations_and_purges(open(&home).1).await;
}

async fn read_after_truncations_and_purges(mut store: Store) {
    let command = |index: u64, term: u8| vec![term ^ u8::try_from(index).unwrap(); 60 << 10];
    let indices =
        |entries: &[Entry]| entries.iter().map(|entry| entry.log_id.index).collect::<Vec<_>>();
    store.blocking_append((0..30).map(|index| entry(index, command(index, 1)))).await.unwrap();
    assert_eq!(
        indices(&store.reader().try_get_log_entries(18..24).await.unwrap()),
        [18, 19, 20, 21, 22, 23]
    );
    // Into the older part, so that no decoded entry is left.
    store.truncate_after(Some(id(1, 14))).await.unwrap();
    assert_eq!(indices(&store.reader().try_get_log_entries(13..).await.unwrap()), [13, 14]);
    store.blocking_append((15..40).map(|index| entry(index, command(index, 2)))).await.unwrap();
    // Once within the older part, once into the newer.
    for purged in [12, 36] {
        store.purge(id(1, purged)).await.unwrap();
        let entries = store.reader().try_get_log_entries(..).await.unwrap();
        assert_eq!(indices(&entries), (purged + 1..40).collect::<Vec<_>>());
        for Entry { log_id, payload } in entries {
            let term = if log_id.index < 15 { 1 } else { 2 };
            assert_eq!(payload, EntryPayload::Normal(Bytes(command(log_id.index, term))));
        }
    }
    store.purge(id(1, 39)).await.unwrap();
    assert_eq!(store.log_bytes().load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn old_entries_are_read_from_their_segments_and_verified() {
    let home = tempfile::tempdir().unwrap();
    // They fill more than one segment.
    let entries: Vec<_> =
        (0..12_u8).map(|index| entry(index.into(), vec![index; 1 << 20])).collect();
    let mut store = open(&home).1;
    for entry in &entries {
        store.blocking_append([entry.clone()]).await.unwrap();
    }
    drop(store);
    let store = open(&home).1;
    assert!(store.reader().try_get_log_entries(6..).await.unwrap() == entries[6..]);

    let first = home.path().join("log-00000000000000000000.wal");
    std::fs::File::options().write(true).open(first).unwrap().write_all_at(&[9], 999).unwrap();
    store.reader().try_get_log_entries(0..1).await.expect_err("the entry is damaged");
    let failure = store.failure().borrow().clone().unwrap();
    assert!(matches!(*failure, StorageError::CorruptLog { expected_index: 0, .. }), "{failure}");
}
