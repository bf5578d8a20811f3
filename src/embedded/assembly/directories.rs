//! The directories in which the programs of a user find their node, and keep its log.
//!
//! Only the home directory is the same however the user logged in: a cron job has no
//! `XDG_RUNTIME_DIR`, `/run/user` is removed at logout, and `TMPDIR` differs. The runtime
//! directory serves the programs that have no home directory.
//!
//! Promises: no directory is returned in which another user could replace a file.

use std::fs::{self, DirBuilder, File, Metadata, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use rustix::process::geteuid;

/// Not `.local/state/turnstile`, which the help suggests as a data directory.
const BELOW_HOME: [&str; 3] = [".local", "state", "turnstile-local"];

const LOCK: &str = "lock";

/// Permission bits.
const GROUP_WRITES: u32 = 0o020;
const OTHERS_WRITE: u32 = 0o002;

/// The reason why a directory of this user cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DirectoryError {
    #[error("cannot use {}", path.display())]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error(
        "{} belongs to another user, or others can change it; remove it, or set HOME and \
         XDG_RUNTIME_DIR to directories of your own", path.display()
    )]
    NotPrivate { path: PathBuf },
}

/// The directories of this user. At least one of `home` and `runtime` is set.
#[derive(Debug)]
pub struct Directories {
    /// Has the records and the data of the nodes. `None` without a home directory that the user can
    /// write to.
    pub home: Option<PathBuf>,
    /// Has the sockets and logs of the nodes.
    pub runtime: Option<PathBuf>,
}

impl Directories {
    /// Finds the directories, and creates those that are missing.
    ///
    /// # Errors
    /// If none can be used, or others can change one that is in the user's own directories.
    pub fn open() -> Result<Self, DirectoryError> {
        let user = geteuid().as_raw();
        let home = below_home()?;
        let stated = std::env::var_os("XDG_RUNTIME_DIR").map(PathBuf::from);
        let usual = PathBuf::from(format!("/run/user/{user}"));
        let of_session = stated.into_iter().chain([usual]).find(|path| path.is_dir());
        let temporary = || private(&std::env::temp_dir().join(format!("turnstile-{user}")));
        let runtime = match of_session {
            Some(path) => Some(private(&path.join("turnstile"))?),
            // Any user can create this one first. That must not keep this user from having a node.
            None if home.is_some() => temporary().ok(),
            None => Some(temporary()?),
        };
        Ok(Self { home, runtime })
    }
}

/// Returns the directory of a node that has no peers and no setting for its log. All programs of
/// the user have the same one, so that no two of them grant the same slots.
///
/// # Errors
/// If it cannot be created.
pub(super) fn default_data(name: &str) -> Result<PathBuf, DirectoryError> {
    let Directories { home, runtime } = Directories::open()?;
    create_data_directory(&home.or(runtime).unwrap_or_default().join(name))
}

/// Creates a private directory for a log if it is missing, and returns its canonical path.
///
/// # Errors
/// If it cannot be created.
pub fn create_data_directory(path: &Path) -> Result<PathBuf, DirectoryError> {
    let created = DirBuilder::new().recursive(true).mode(0o700).create(path);
    let canonical = created.and_then(|()| path.canonicalize());
    canonical.map_err(|source| DirectoryError::File { path: path.to_owned(), source })
}

/// Whether `path` is a directory that only this user can change.
pub fn is_private(path: &Path) -> bool {
    // Not following links: another user may have placed one there.
    fs::symlink_metadata(path).is_ok_and(|found| is_own(&found, GROUP_WRITES | OTHERS_WRITE))
}

fn is_own(found: &Metadata, forbidden_bits: u32) -> bool {
    found.is_dir() && found.uid() == geteuid().as_raw() && found.mode() & forbidden_bits == 0
}

/// Creates a private directory if it is missing, and returns its absolute path.
fn private(path: &Path) -> Result<PathBuf, DirectoryError> {
    let created = DirBuilder::new().recursive(true).mode(0o700).create(path);
    let absolute = created.and_then(|()| std::path::absolute(path));
    let path = absolute.map_err(|source| DirectoryError::File { path: path.to_owned(), source })?;
    if is_private(&path) { Ok(path) } else { Err(DirectoryError::NotPrivate { path }) }
}

/// The directory for this machine in the home directory. Machines that share a home directory do
/// not share their loopback addresses.
fn below_home() -> Result<Option<PathBuf>, DirectoryError> {
    // Many systems give each user a group, and let it write.
    let is_usable =
        |path: &Path| fs::metadata(path).is_ok_and(|metadata| is_own(&metadata, OTHERS_WRITE));
    let Some(mut path) = std::env::home_dir().filter(|home| is_usable(home)) else {
        return Ok(None);
    };
    for name in BELOW_HOME {
        path.push(name);
        // It usually exists. The check below covers all other failures.
        drop(DirBuilder::new().mode(0o700).create(&path));
        if !is_usable(&path) {
            return Ok(None);
        }
    }
    let host = host_name();
    let is_plain = |letter: &char| letter.is_ascii_alphanumeric() || "-_.".contains(*letter);
    path.push(format!("host-{}", host.chars().filter(is_plain).collect::<String>()));
    match private(&path) {
        Ok(path) => Ok(can_lock(&path).then_some(path)),
        Err(DirectoryError::File { .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Empty on macOS, whose host name changes with the network: programs would lose their node.
fn host_name() -> String {
    if cfg!(target_os = "macos") {
        return String::new();
    }
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// A file system may be read-only, or have no locks.
fn can_lock(directory: &Path) -> bool {
    let file = File::create(directory.join(LOCK));
    file.is_ok_and(|file| !matches!(file.try_lock(), Err(TryLockError::Error(_))))
}

/// Keeps other programs from starting a node until the returned file is closed.
///
/// # Errors
/// If the lock file cannot be created or locked.
pub fn lock(directory: &Path) -> Result<File, DirectoryError> {
    let path = directory.join(LOCK);
    let locked = File::create(&path).and_then(|file| file.lock().map(|()| file));
    locked.map_err(|source| DirectoryError::File { path, source })
}
