//! Directories for the data of nodes.

use std::process::Command;
use std::sync::LazyLock;

use tempfile::TempDir;

const MEMORY: &str = "/dev/shm";
/// Containers often have only 64 MiB there, which other tests may need.
const ENOUGH_KIB: u64 = 512 << 10;

static HAS_ROOM: LazyLock<bool> =
    LazyLock::new(|| free_kib(MEMORY).is_some_and(|free| free >= ENOUGH_KIB));

/// Creates a directory that is removed when it is dropped. It is in memory if possible, because a
/// sync to a disk takes seconds while a compiler writes there, and stalls the node for that long.
pub(crate) fn temporary_directory() -> TempDir {
    let in_memory = HAS_ROOM.then(|| tempfile::tempdir_in(MEMORY).ok()).flatten();
    in_memory.unwrap_or_else(|| tempfile::tempdir().unwrap())
}

fn free_kib(directory: &str) -> Option<u64> {
    let table = Command::new("df").args(["-Pk", directory]).output().ok()?.stdout;
    String::from_utf8(table).ok()?.lines().nth(1)?.split_whitespace().nth(3)?.parse().ok()
}
