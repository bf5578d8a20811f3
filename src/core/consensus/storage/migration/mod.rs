//! Migrates a data directory whose format today's types cannot read. Each such format has a folder
//! here, with its frozen types and their conversion.
//!
//! ```text
//!   1. write all converted files into the folder `migration`, and sync them
//!   2. move the identity into place              the directory is migrated from here on
//!   3. delete the former log, then move the file `format`
//!   4. move the other files, and remove the folder
//! ```
//!
//! Promises: a crash at any point loses nothing. Before step 2 the former files are unchanged, so
//! the former release can still use them, and the next start begins again. After step 2 the former
//! release refuses the identity, and the next start continues.

mod format_3;

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use super::error::StorageError;
use super::small_file::{self, SmallFile, sync_directory};
use super::wal::Wal;
use super::{format_file, segment};
use crate::engine::base::format::Format;
use crate::events;
use crate::wire::codec;

/// The folder in the data directory that holds the converted files.
const STAGED: &str = "migration";

/// Whether a directory with an identity in this format can be opened.
pub(super) fn can_open(format: Format) -> bool {
    format.is_supported() || format == format_3::FORMAT
}

/// The format of a directory's identity. `None` if it has none.
pub(super) fn identity_format(directory: &Path) -> Result<Option<Format>, StorageError> {
    let body = small_file::read(directory, SmallFile::Identity)?;
    Ok(body.as_deref().and_then(codec::format_of))
}

/// Whether a directory must be migrated before it is used.
pub(super) fn is_needed(directory: &Path) -> Result<bool, StorageError> {
    Ok(identity_format(directory)? == Some(format_3::FORMAT))
}

/// Writes the converted files of a locked directory into the empty directory `to`.
///
/// # Errors
/// The same as [`migrate`].
pub(super) fn convert(from: &Path, to: &Path, expected: Option<u64>) -> Result<(), StorageError> {
    let ids = expected.zip(format_3::node(from)?);
    if let Some((expected, found)) = ids.filter(|(expected, found)| expected != found) {
        return Err(StorageError::OtherNode { path: from.to_owned(), expected, found });
    }
    format_3::convert(from, to)?;
    format_file::write(to, Format::OLDEST_WRITTEN)
}

/// Migrates a locked directory, or completes its migration. Does nothing if it needs neither.
///
/// # Errors
/// When the directory belongs to another node than the expected one, or a file is damaged or cannot
/// be read or written. The next call tries again.
pub(super) fn migrate(directory: &Path, expected_node: Option<u64>) -> Result<(), StorageError> {
    let staged = directory.join(STAGED);
    if is_needed(directory)? {
        // Without the incomplete files, a refused directory is as it was.
        stage(directory, &staged, expected_node)
            .inspect_err(|_| drop(fs::remove_dir_all(&staged)))?;
        move_into_place(directory, SmallFile::Identity.name())?;
    } else if !staged.is_dir() {
        return Ok(());
    }
    let names = files_left(&staged)?;
    if names.iter().any(|name| name == format_file::NAME) {
        // The former and the converted segments may have the same names. None of the converted
        // ones is moved before the file `format`.
        Wal::delete_all(directory)?;
        move_into_place(directory, format_file::NAME)?;
    }
    for name in names.iter().filter(|name| *name != format_file::NAME) {
        move_into_place(directory, name)?;
    }
    fs::remove_dir(&staged).map_err(StorageError::io("remove", &staged))?;
    sync_directory(directory)?;
    let from = format_3::FORMAT.get();
    let to = Format::OLDEST_WRITTEN.get();
    events::info!(path = %directory.display(), from, to, "migrated the data directory's format");
    Ok(())
}

/// Writes the converted files, durably. Those of an interrupted attempt may be outdated, because
/// the former release may have run since.
fn stage(directory: &Path, staged: &Path, expected_node: Option<u64>) -> Result<(), StorageError> {
    match fs::remove_dir_all(staged) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return Err(StorageError::io("remove", staged)(error));
        }
        Ok(()) | Err(_) => {}
    }
    fs::create_dir(staged).map_err(StorageError::io("create", staged))?;
    convert(directory, staged, expected_node)?;
    sync_directory(directory)
}

/// The converted files that are not in place yet, after the identity is.
///
/// # Errors
/// When the folder has another file, so that no migration has left it like this.
fn files_left(staged: &Path) -> Result<Vec<String>, StorageError> {
    let small = [SmallFile::Vote, SmallFile::Purged, SmallFile::Snapshot, SmallFile::Founding];
    let is_converted = |name: &str| {
        name == format_file::NAME
            || small.iter().any(|file| file.name() == name)
            || segment::first_index_of(name).is_some()
    };
    let name = |file: std::io::Result<fs::DirEntry>| {
        let file = file.map_err(StorageError::io("list", staged))?;
        let name = file.file_name().into_string().ok().filter(|name| is_converted(name));
        name.ok_or_else(|| StorageError::MixedFormats { path: file.path() })
    };
    fs::read_dir(staged).map_err(StorageError::io("list", staged))?.map(name).collect()
}

/// Moves a converted file into the directory, durably.
fn move_into_place(directory: &Path, name: &str) -> Result<(), StorageError> {
    let staged = directory.join(STAGED);
    let file = staged.join(name);
    fs::rename(&file, directory.join(name))
        .map_err(StorageError::io("rename into place", &file))?;
    sync_directory(directory)?;
    sync_directory(&staged)
}
