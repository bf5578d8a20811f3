//! A node's data directory, locked by one process at a time.
//!
//! ```text
//!   lock                      held while a `DataDir` exists
//!   identity, founding, vote, purged, snapshot, probe      small files, replaced atomically
//!   format                    the release that the directory needs
//!   log-<first index>.wal     segments of the log
//!   retired/                  the files of the former node, if its cluster was replaced
//! ```
//!
//! Promises: a directory that holds foreign files, or that needs another release, is never written
//! to. A node never returns with its id but without its log.

use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io::ErrorKind;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::error::StorageError;
use super::small_file::{self, SmallFile};
use super::{files, format_file, migration, retirement};
use crate::clock::Clock;
use crate::engine::base::format::Format;
use crate::engine::model::grant::ClusterId;
use crate::events;
use crate::wire::codec;

const LOCK: &str = "lock";

/// Created by the file system at the root of a volume.
const LOST_AND_FOUND: &str = "lost+found";

/// How many writes [`DataDir::measure_write_latency`] measures.
const PROBES: usize = 3;

/// The node and cluster that a data directory belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    /// 64 random bits, drawn when the directory was first used.
    pub node: u64,
    /// The cluster that the node belongs to, or would found. Drawn together with `node`.
    pub cluster: ClusterId,
    /// Whether the node belongs to `cluster` permanently.
    pub is_bound: bool,
}

/// A data directory, locked by this process until the value is dropped.
#[derive(Debug)]
pub(crate) struct DataDir {
    path: PathBuf,
    identity: Identity,
    /// The format that the file `format` names.
    format: Mutex<Format>,
    /// The kernel releases the lock when the process dies.
    lock: File,
    /// Closes after the lock is released, because fields are dropped after `drop` has run.
    in_use: watch::Sender<()>,
}

impl Drop for DataDir {
    fn drop(&mut self) {
        // Unlock explicitly: a child process that is just being started may briefly share the
        // handle.
        if let Err(error) = self.lock.unlock() {
            events::warn!(%error, path = %self.path.display(), "cannot unlock the data directory");
        }
    }
}

impl DataDir {
    /// Whether `path` is a node's data directory, usable or not.
    pub(crate) fn has_identity(path: &Path) -> bool {
        path.join(SmallFile::Identity.name()).exists()
    }

    /// Opens a data directory. A missing one is created with mode 0700, and one of a former format
    /// is migrated.
    ///
    /// With `expected_node`, the directory must already belong to that node. A new or empty
    /// directory is refused, because it means that the node's log is lost.
    ///
    /// # Errors
    /// Fails when the directory is in use, damaged, not writable, needs another release, or belongs
    /// to another node or program.
    pub(crate) fn open(
        path: impl Into<PathBuf>,
        expected_node: Option<u64>,
    ) -> Result<Self, StorageError> {
        let path = path.into();
        if let Some(expected) = expected_node
            && !path.exists()
        {
            return Err(StorageError::NoIdentity { path, expected });
        }
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&path)
            .map_err(StorageError::io("create", &path))?;
        // Check before creating the lock file, so that a foreign directory stays untouched.
        refuse_foreign(&path)?;
        refuse_unknown_format(&path)?;
        let lock = lock(&path)?;
        // Some file systems have no modes, and the log is more important than they are.
        if let Err(error) = files::make_private(&path) {
            events::warn!(%error, path = %path.display(), "other users may be able to read the log");
        }
        retirement::complete(&path)?;
        migration::migrate(&path, expected_node)?;
        let format = Mutex::new(format_file::check(&path)?);
        for file in SmallFile::ALL {
            remove_if_present(&path.join(file.temporary_name()))?;
        }
        let identity = match (read_identity(&path)?, expected_node) {
            (Some(found), Some(expected)) if found.node != expected => {
                return Err(StorageError::OtherNode { path, expected, found: found.node });
            }
            (Some(found), _) => found,
            (None, Some(expected)) => return Err(StorageError::NoIdentity { path, expected }),
            (None, None) => {
                refuse_foreign(&path)?;
                let identity = Identity {
                    node: rand::random(),
                    cluster: ClusterId(rand::random()),
                    is_bound: false,
                };
                write_identity(&path, identity)?;
                if let Some(parent) = path.canonicalize().ok().as_deref().and_then(Path::parent) {
                    small_file::sync_directory(parent)?;
                }
                identity
            }
        };
        Ok(Self { path, identity, format, lock, in_use: watch::Sender::new(()) })
    }

    /// Moves the files of the node in `path` aside, so that the next open creates a new node.
    ///
    /// # Errors
    /// Fails when the directory is in use or not writable.
    pub(crate) fn retire(path: &Path) -> Result<(), StorageError> {
        let lock = lock(path)?;
        let retired = retirement::retire(path);
        // As in `drop`.
        retired.and(lock.unlock().map_err(StorageError::io("unlock", path)))
    }

    /// If opening `path` would migrate it, writes the migrated files into the empty directory `copy`
    /// instead. Returns whether it has.
    ///
    /// # Errors
    /// Fails like [`Self::open`].
    #[cfg(feature = "cli")]
    pub(crate) fn migrate_copy(
        path: &Path,
        copy: &Path,
        expected_node: Option<u64>,
    ) -> Result<bool, StorageError> {
        if !Self::has_identity(path) || !migration::is_needed(path)? {
            return Ok(false);
        }
        let _lock = lock(path)?;
        migration::convert(path, copy, expected_node).map(|()| true)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The identity that was read when the directory was opened.
    pub(crate) const fn identity(&self) -> Identity {
        self.identity
    }

    /// Replaces the stored identity, durably. [`Self::identity`] keeps its old value.
    pub(crate) fn write_identity(&self, identity: Identity) -> Result<(), StorageError> {
        write_identity(&self.path, identity)
    }

    /// Reads the state of this node's Paxos acceptor from the founding of the cluster.
    pub(crate) fn read_founding(&self) -> Result<Option<Vec<u8>>, StorageError> {
        self.read(SmallFile::Founding)
    }

    /// Replaces the acceptor state, durably.
    pub(crate) fn write_founding(&self, body: &[u8]) -> Result<(), StorageError> {
        self.write(SmallFile::Founding, body)
    }

    /// Whether the stored lapse is one of `cluster`. A successor keeps the directory, and must not
    /// take over the lapse of its predecessor.
    pub(crate) fn has_lapsed(&self, cluster: ClusterId) -> Result<bool, StorageError> {
        Ok(self.read(SmallFile::Lapse)?.is_some_and(|body| body == cluster.0.to_be_bytes()))
    }

    /// Stores the cluster whose mandate has lapsed, or that there is none, durably.
    pub(crate) fn write_lapse(&self, cluster: Option<ClusterId>) -> Result<(), StorageError> {
        let body = cluster.map(|cluster| Ok(cluster.0.to_be_bytes()));
        small_file::write(&self.path, SmallFile::Lapse, body)
    }

    /// Measures how long the disk takes to replace a small file.
    ///
    /// Returns the shortest of [`PROBES`] measurements, to leave out delays caused by other load.
    ///
    /// # Errors
    /// Fails when the file cannot be written.
    pub(crate) fn measure_write_latency(&self, clock: Clock) -> Result<Duration, StorageError> {
        let mut shortest = Duration::MAX;
        for _ in 0..PROBES {
            let began = clock.now();
            self.write(SmallFile::Probe, &[])?;
            shortest = shortest.min(clock.now().saturating_since(began));
        }
        Ok(shortest)
    }

    /// A channel that closes when the directory is unlocked.
    pub(crate) fn in_use(&self) -> watch::Receiver<()> {
        self.in_use.subscribe()
    }

    /// Records that the directory needs at least `format`, durably. It is called before anything
    /// in that format is stored.
    pub(super) fn require_format(&self, format: Format) -> Result<(), StorageError> {
        let mut recorded = self.format.lock();
        if format > *recorded {
            format_file::write(&self.path, format)?;
            *recorded = format;
        }
        Ok(())
    }

    /// Replaces the content of a small file, durably.
    pub(super) fn write(&self, file: SmallFile, body: &[u8]) -> Result<(), StorageError> {
        codec::format_of(body).map_or(Ok(()), |format| self.require_format(format))?;
        small_file::write(&self.path, file, [Ok(body)])
    }

    /// Reads a small file. Returns `None` if it was never written.
    pub(super) fn read(&self, file: SmallFile) -> Result<Option<Vec<u8>>, StorageError> {
        small_file::read(&self.path, file)
    }
}

fn read_identity(directory: &Path) -> Result<Option<Identity>, StorageError> {
    let path = directory.join(SmallFile::Identity.name());
    let body = small_file::read(directory, SmallFile::Identity)?;
    body.map(|body| codec::decode(&body).map_err(StorageError::codec(&path))).transpose()
}

fn write_identity(directory: &Path, identity: Identity) -> Result<(), StorageError> {
    let path = directory.join(SmallFile::Identity.name());
    let body = codec::encode(&identity).map_err(StorageError::codec(&path))?;
    small_file::write(directory, SmallFile::Identity, [Ok(body)])
}

/// Refuses a directory that has no identity but holds files that no interrupted first start leaves.
fn refuse_foreign(directory: &Path) -> Result<(), StorageError> {
    if DataDir::has_identity(directory) || retirement::has_used(directory) {
        return Ok(());
    }
    let half_made = SmallFile::Identity.temporary_name();
    for entry in fs::read_dir(directory).map_err(StorageError::io("list", directory))? {
        let name = entry.map_err(StorageError::io("list", directory))?.file_name();
        if name != LOCK && name != LOST_AND_FOUND && name != half_made.as_str() {
            let found = name.to_string_lossy().into_owned();
            return Err(StorageError::Foreign { path: directory.to_owned(), found });
        }
    }
    Ok(())
}

/// Refuses a directory that this release can neither read nor migrate.
fn refuse_unknown_format(directory: &Path) -> Result<(), StorageError> {
    format_file::check(directory)?;
    match migration::identity_format(directory)? {
        Some(format) if !migration::can_open(format) => {
            Err(StorageError::UnknownFormat { path: directory.to_owned(), found: format.get() })
        }
        Some(_) | None => Ok(()),
    }
}

fn lock(directory: &Path) -> Result<File, StorageError> {
    let path = directory.join(LOCK);
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(false);
    let file = files::open(&path, &options).map_err(StorageError::io("create", &path))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(StorageError::Locked { path: directory.to_owned() }),
        Err(TryLockError::Error(error)) => Err(StorageError::io("lock", &path)(error)),
    }
}

fn remove_if_present(path: &Path) -> Result<(), StorageError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(StorageError::io("remove", path)(error))
        }
        Ok(()) | Err(_) => Ok(()),
    }
}
