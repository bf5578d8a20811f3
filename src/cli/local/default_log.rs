//! The log of a shared node for which the user has named no directory.
//!
//! The log is in the home directory, or else in the runtime directory. The previous node may have
//! kept its charges elsewhere: in the other place, or in memory if it was of an earlier release.
//!
//! Promises: a node that may lack charges of its predecessor holds each connection back for one
//! whole window.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::{fs, io};

use turnstile_embedded::assembly::directories::create_data_directory;

use super::LocalError;
use super::record::{self, Predecessor};
use super::sockets::Sockets;

/// Covers every window. It applies only if the log is new, and follows no final checkpoint.
const WHOLE_WAIT: &str = "--cold-start-hold=8d";

/// Prepares the directory for the next node, and returns the node's flags. Only valid if none runs.
///
/// # Errors
/// If the directory cannot be created, or an outdated file cannot be removed.
pub(super) fn prepare(
    record: Option<&Path>,
    sockets: &Sockets,
    starts_empty: bool,
) -> Result<Vec<OsString>, LocalError> {
    let predecessor = record.map_or(Predecessor::None, record::predecessor);
    let was_used = predecessor != Predecessor::None || sockets.abandoned().next().is_some();
    let mut is_outdated = starts_empty;
    let mut flags = Vec::new();
    if let Some(record) = record {
        is_outdated |= sockets.abandoned().any(|socket| directory_of(&socket).exists());
        let checkpoint = record.with_extension("checkpoint");
        let has_charges = predecessor == Predecessor::WithCheckpoint && !is_outdated;
        // The value of a setting must be UTF-8.
        if has_charges && checkpoint.to_str().is_some() {
            flags.extend(["--checkpoint".into(), checkpoint.into()]);
        } else {
            remove(&checkpoint, |path| fs::remove_file(path))?;
        }
        is_outdated |= matches!(predecessor, Predecessor::WithCheckpoint | Predecessor::InMemory);
    }
    let directory = directory_of(record.or(sockets.in_runtime()).unwrap_or(Path::new("")));
    if is_outdated {
        remove(&directory, |path| fs::remove_dir_all(path))?;
    }
    // A later node without a home directory must not take its old log for the newest one.
    for other in sockets.all().map(|socket| directory_of(&socket)).filter(|it| *it != directory) {
        remove(&other, |path| fs::remove_dir_all(path))?;
    }
    flags.extend(["--data".into(), create_data_directory(&directory)?.into()]);
    flags.extend((was_used && !starts_empty).then(|| WHOLE_WAIT.into()));
    Ok(flags)
}

/// The log is beside the node's record, or beside the socket of a node without a record.
fn directory_of(file: &Path) -> PathBuf {
    file.with_extension("data")
}

fn remove(path: &Path, how: impl FnOnce(&Path) -> io::Result<()>) -> Result<(), LocalError> {
    match how(path) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(LocalError::File { path: path.to_owned(), source })
        }
        _ => Ok(()),
    }
}
