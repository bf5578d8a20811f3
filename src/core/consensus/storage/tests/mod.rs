//! Tests of the storage layer: its parts, openraft's test suite, and failing disks.

mod data_dir;
mod failing_disk;
mod log_store;
mod raft;
mod small_files;
mod wal;
mod wal_damage;
