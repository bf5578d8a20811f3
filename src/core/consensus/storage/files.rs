//! Opens files, with retries while the system is short of resources. Only the node's user can read
//! them, whoever else may enter their directory.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::Path;
use std::time::Duration;

use rustix::io::Errno;
use rustix::process::geteuid;

use crate::clock;
use crate::events;

const RETRY_DELAY: Duration = Duration::from_millis(100);

const OF_THE_GROUP_AND_OTHERS: u32 = 0o077;

/// Opens a file. Retries without limit after transient errors, such as too many open files, because
/// nothing was written yet.
///
/// # Errors
/// Fails on any error that is not transient.
pub(super) fn open(path: &Path, options: &OpenOptions) -> io::Result<File> {
    retry_transient(path, || options.clone().mode(0o600).open(path))
}

/// Takes all rights to this user's entries of `directory` from other users. An earlier release or
/// a restored backup may have left them readable.
///
/// # Errors
/// If the directory cannot be listed, or a mode cannot be changed.
pub(super) fn make_private(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let found = entry.metadata()?;
        let is_open = found.mode() & OF_THE_GROUP_AND_OTHERS != 0;
        if is_open && found.uid() == geteuid().as_raw() && !found.is_symlink() {
            let private = Permissions::from_mode(found.mode() & !OF_THE_GROUP_AND_OTHERS);
            fs::set_permissions(entry.path(), private)?;
        }
    }
    Ok(())
}

/// Opens a file for reading.
///
/// # Errors
/// Fails like [`open`].
pub(super) fn read(path: &Path) -> io::Result<File> {
    open(path, OpenOptions::new().read(true))
}

fn retry_transient<T>(path: &Path, attempt: impl Fn() -> io::Result<T>) -> io::Result<T> {
    let mut failures = 0_u32;
    loop {
        let error = match attempt() {
            Err(error) if is_transient(&error) => error,
            result => return result,
        };
        failures = failures.saturating_add(1);
        if failures.is_power_of_two() {
            events::warn!(%error, path = %path.display(), failures, "cannot open a file; \
                                                                      retrying");
        }
        clock::block(RETRY_DELAY);
    }
}

fn is_transient(error: &io::Error) -> bool {
    matches!(
        Errno::from_io_error(error),
        Some(Errno::MFILE | Errno::NFILE | Errno::NOMEM | Errno::INTR)
    )
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn too_many_open_files_are_retried_but_a_missing_file_is_not() {
        let attempts = Cell::new(0);
        let opened = retry_transient(Path::new("file"), || {
            attempts.set(attempts.get() + 1);
            if attempts.get() < 3 { Err(io::Error::from(Errno::MFILE)) } else { Ok("open") }
        });
        assert_eq!((opened.unwrap(), attempts.get()), ("open", 3));
        assert_eq!(read(Path::new("/nowhere/file")).unwrap_err().kind(), io::ErrorKind::NotFound);
    }
}
