//! The data that one node keeps on disk: its identity, vote, Raft log and current snapshot.
//!
//! ```text
//!   openraft ── LogStore ── channel ──► thread "turnstile-wal" ── Disk ── Wal ── segments
//!                  │ the newest entries, in memory                  │
//!                  └ LogReader (shared)                  DataDir ───┴── identity, vote, purged, …
//! ```
//!
//! Promises:
//! - Acknowledged data is on the disk.
//! - Corruption is reported. It is never mistaken for a torn tail, which was not acknowledged and
//!   is dropped.
//! - After the first failed write or sync, nothing more is acknowledged.
//!
//! Must not: retry a failed sync (the kernel may have discarded the pages), or repair corruption.

mod data_dir;
mod deletion;
mod disk;
mod error;
mod files;
mod format_file;
mod log_reader;
mod log_store;
mod memory;
mod migration;
mod record;
mod retirement;
mod segment;
mod small_file;
mod snapshot_store;
mod wal;
mod writer;

#[cfg(test)]
mod tests;

pub(crate) use data_dir::{DataDir, Identity};
#[cfg(test)]
pub(super) use disk::PurgePoint;
pub use error::{LogDamage, StorageError};
pub(crate) use log_reader::{ENTRIES_PER_TURN, LogReader};
pub(crate) use log_store::LogStore;
pub(crate) use snapshot_store::{EncodedMeta, SnapshotStore};

/// Converts a length in memory to a length on disk.
pub(super) fn disk_length(length: usize) -> u64 {
    u64::try_from(length).unwrap_or(u64::MAX)
}
