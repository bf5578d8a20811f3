//! Empties a data directory for a new node, when its node's cluster was replaced.
//!
//! ```text
//!   1. create the folder `retiring`              from here on, the next start completes the rest
//!   2. move the node's files into it
//!   3. rename it to `retired`, instead of an earlier one
//! ```
//!
//! Promises: `retired` is the complete data directory of the last node that had a log. No start
//! finds the id of that node without its log.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use super::error::StorageError;
use super::small_file::{SmallFile, sync_directory};
use super::{format_file, segment};

const RETIRING: &str = "retiring";
const RETIRED: &str = "retired";

/// Whether a directory without an identity is empty because of a retirement, or about to be.
pub(super) fn has_used(directory: &Path) -> bool {
    let has_retired = directory.join(RETIRED).join(SmallFile::Identity.name()).exists();
    directory.join(RETIRING).is_dir()
        || (has_retired && node_files(directory).is_ok_and(|names| names.iter().all(is_temporary)))
}

fn is_temporary(name: &String) -> bool {
    *name == SmallFile::Identity.temporary_name()
}

/// Retires the node of a locked directory.
///
/// # Errors
/// When a file cannot be moved. [`complete`] continues.
pub(super) fn retire(directory: &Path) -> Result<(), StorageError> {
    let retiring = directory.join(RETIRING);
    fs::create_dir(&retiring).map_err(StorageError::io("create", &retiring))?;
    sync_directory(directory)?;
    complete(directory)
}

/// Completes a retirement that has begun in a locked directory, if there is one.
///
/// # Errors
/// When a file cannot be moved. The next call continues.
pub(super) fn complete(directory: &Path) -> Result<(), StorageError> {
    let retiring = directory.join(RETIRING);
    let retired = directory.join(RETIRED);
    if !retiring.is_dir() {
        return Ok(());
    }
    let mut names = node_files(directory)?;
    // The identity goes first, so that the node never returns with its id but without its log.
    names.sort_by_key(|name| name != SmallFile::Identity.name());
    for name in names {
        let file = directory.join(&name);
        fs::rename(&file, retiring.join(&name)).map_err(StorageError::io("move", &file))?;
    }
    sync_directory(&retiring)?;
    sync_directory(directory)?;
    let holds_entries = |name: &String| {
        name == SmallFile::Snapshot.name() || segment::first_index_of(name).is_some()
    };
    if node_files(&retiring)?.iter().any(holds_entries) {
        remove_folder(&retired)?;
        fs::rename(&retiring, &retired).map_err(StorageError::io("rename", &retiring))?;
    } else {
        remove_folder(&retiring)?;
    }
    sync_directory(directory)
}

/// The names of the files that a node writes. An operator may keep others beside them.
fn node_files(directory: &Path) -> Result<Vec<String>, StorageError> {
    let is_of_node = |name: &String| {
        let file = name.strip_suffix(".tmp").unwrap_or(name);
        file == format_file::NAME
            || SmallFile::ALL.iter().any(|small| small.name() == file)
            || segment::first_index_of(file).is_some()
    };
    let mut names = Vec::new();
    for entry in fs::read_dir(directory).map_err(StorageError::io("list", directory))? {
        let name = entry.map_err(StorageError::io("list", directory))?.file_name();
        names.extend(name.into_string().ok().filter(is_of_node));
    }
    Ok(names)
}

fn remove_folder(folder: &Path) -> Result<(), StorageError> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(StorageError::io("remove", folder)(error))
        }
        Ok(()) | Err(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::DataDir;
    use super::*;
    use crate::wire::codec;

    fn body() -> Vec<u8> {
        codec::encode(&7_u64).unwrap()
    }

    /// Creates a node with a snapshot in `path`, and returns its id.
    fn node_with_snapshot(path: &Path) -> u64 {
        let directory = DataDir::open(path, None).unwrap();
        directory.write(SmallFile::Snapshot, &body()).unwrap();
        directory.write(SmallFile::Vote, &body()).unwrap();
        directory.identity().node
    }

    fn assert_retired(path: &Path, node: u64) {
        let new = DataDir::open(path, None).unwrap();
        assert_ne!(new.identity().node, node);
        assert_eq!(new.read(SmallFile::Vote).unwrap(), None);
        let former = DataDir::open(path.join(RETIRED), Some(node)).unwrap();
        assert_eq!(former.read(SmallFile::Snapshot).unwrap().unwrap(), body());
    }

    #[test]
    fn the_last_node_with_a_log_stays_usable_and_other_files_stay_in_place() {
        let home = tempfile::tempdir().unwrap();
        node_with_snapshot(home.path());
        DataDir::retire(home.path()).unwrap();
        let node = node_with_snapshot(home.path());
        fs::write(home.path().join("notes.txt"), "mine").unwrap();
        DataDir::retire(home.path()).unwrap();
        assert_retired(home.path(), node);
        // This node has no log, so it does not replace the retired one.
        DataDir::retire(home.path()).unwrap();
        assert_retired(home.path(), node);
        assert!(home.path().join("notes.txt").exists());
    }

    #[test]
    fn the_next_start_completes_an_interrupted_retirement() {
        let files = ["identity", "vote", "snapshot"];
        for moved in 0..=files.len() {
            let home = tempfile::tempdir().unwrap();
            let node = node_with_snapshot(home.path());
            let retiring = home.path().join(RETIRING);
            fs::create_dir(&retiring).unwrap();
            for name in files.iter().take(moved) {
                fs::rename(home.path().join(name), retiring.join(name)).unwrap();
            }
            assert_retired(home.path(), node);
        }
    }
}
