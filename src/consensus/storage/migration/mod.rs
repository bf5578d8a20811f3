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
use super::format_file;
use super::small_file::{self, SmallFile, sync_directory};
use super::wal::Wal;
use crate::engine::format::Format;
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

/// Migrates a locked directory, or completes its migration. Does nothing if it needs neither.
///
/// # Errors
/// When the directory belongs to another node than the expected one, or a file is damaged or cannot
/// be read or written. The next call tries again.
pub(super) fn migrate(directory: &Path, expected_node: Option<u64>) -> Result<(), StorageError> {
    let staged = directory.join(STAGED);
    if identity_format(directory)? == Some(format_3::FORMAT) {
        let found = format_3::node(directory)?;
        if let Some((expected, found)) =
            expected_node.zip(found).filter(|(one, other)| one != other)
        {
            return Err(StorageError::OtherNode { path: directory.to_owned(), expected, found });
        }
        // Without the incomplete files, a refused directory is as it was.
        stage(directory, &staged).inspect_err(|_| drop(fs::remove_dir_all(&staged)))?;
        move_into_place(directory, SmallFile::Identity.name())?;
    } else if !staged.is_dir() {
        return Ok(());
    } else if staged.join(SmallFile::Identity.name()).exists() {
        // These files were never moved into place, so the identity is not theirs.
        return Err(StorageError::MixedFormats { path: staged });
    }
    if staged.join(format_file::NAME).exists() {
        // The former and the converted segments may have the same names. None of the converted
        // ones is moved before the file `format`.
        Wal::delete_all(directory)?;
        move_into_place(directory, format_file::NAME)?;
    }
    for file in fs::read_dir(&staged).map_err(StorageError::io("list", &staged))? {
        let name = file.map_err(StorageError::io("list", &staged))?.file_name();
        move_into_place(directory, &name.to_string_lossy())?;
    }
    fs::remove_dir(&staged).map_err(StorageError::io("remove", &staged))?;
    sync_directory(directory)?;
    let (from, to) = (format_3::FORMAT.get(), format_3::CONVERTED.get());
    tracing::info!(path = %directory.display(), from, to, "migrated the data directory's format");
    Ok(())
}

/// Writes the converted files, durably. Those of an interrupted attempt may be outdated, because
/// the former release may have run since.
fn stage(directory: &Path, staged: &Path) -> Result<(), StorageError> {
    match fs::remove_dir_all(staged) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return Err(StorageError::io("remove", staged)(error));
        }
        Ok(()) | Err(_) => {}
    }
    fs::create_dir(staged).map_err(StorageError::io("create", staged))?;
    format_3::convert(directory, staged)?;
    format_file::write(staged, format_3::CONVERTED)?;
    sync_directory(directory)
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
