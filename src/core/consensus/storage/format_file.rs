//! The file `format`: the newest format in a data directory, and the release that it needs.
//!
//! ```text
//!   format 9
//!   release 0.2.0
//! ```
//!
//! It is text, because every release must be able to read it, also one that knows none of the other
//! files. A directory without it has format 8 or an older one.

use std::fs::{self, OpenOptions};
use std::io::{ErrorKind, Write as _};
use std::path::Path;

use super::error::StorageError;
use super::files;
use super::small_file::sync_directory;
use crate::engine::base::format::{Format, RELEASE};

pub(super) const NAME: &str = "format";

/// Returns the format that a directory needs.
///
/// # Errors
/// When this release does not know the format, or the file is damaged or cannot be read.
pub(super) fn check(directory: &Path) -> Result<Format, StorageError> {
    let path = directory.join(NAME);
    let bytes = match fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Format::OLDEST_READ),
        Err(error) => return Err(StorageError::io("read", &path)(error)),
    };
    let text = String::from_utf8_lossy(&bytes);
    let value = |key| text.lines().find_map(|line| line.strip_prefix(key)).map(str::trim);
    let format = value("format ").and_then(|number| number.parse().ok()).map(Format::new);
    match format.zip(value("release ")) {
        Some((format, _)) if format <= Format::NEWEST => Ok(format),
        Some((format, release)) => Err(StorageError::NewerRelease {
            path: directory.to_owned(),
            format: format.get(),
            release: release.to_owned(),
        }),
        None => Err(StorageError::CorruptFile {
            path,
            rule: "it must have the lines `format NUMBER` and `release VERSION`; restore it, or \
                   delete it and start the release that used the directory last",
        }),
    }
}

/// Records that a directory needs `format`, durably and atomically.
///
/// # Errors
/// When the file cannot be written. The former content then remains.
pub(super) fn write(directory: &Path, format: Format) -> Result<(), StorageError> {
    let temporary = directory.join(format!("{NAME}.tmp"));
    let text = format!("format {format}\nrelease {}\n", format.first_release().unwrap_or(RELEASE));
    files::open(&temporary, OpenOptions::new().write(true).create(true).truncate(true))
        .and_then(|mut file| file.write_all(text.as_bytes()).and_then(|()| file.sync_all()))
        .and_then(|()| fs::rename(&temporary, directory.join(NAME)))
        .map_err(StorageError::io("write", &temporary))?;
    sync_directory(directory)
}
