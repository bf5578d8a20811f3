//! Where a checkpoint is kept, and what a node needs to know of its content.
//!
//! A checkpoint is an export that outlives all nodes. The crate above knows that format, and gives
//! a node a [`CheckpointFormat`]. `node::continuity` decides when to read and write.
//!
//! Promises: a checkpoint is replaced whole or not at all, and only if it is the one that was read.

use std::fmt;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use crate::consensus::snapshot_codec;
use crate::engine::accounting::ledger::{FileReport, Import, Lead, LedgerSnapshot};
use crate::engine::accounting::limiter::Losses;
use crate::engine::model::grant::{ClusterId, NodeId};
use crate::kubernetes::{Kubernetes, MAX_SECRET_BYTES};
use crate::spelling::FileBound;

/// It has room for a million connections with few charges each.
const FILE_BOUND: FileBound = FileBound { kind: "a checkpoint", mebibytes: 16 };

/// The key of the checkpoint in its Secret.
const SECRET_KEY: &str = "checkpoint.jsonl.gz";

/// Ends a cycle of symbolic links. Reading then fails with the system's error.
const MAX_LINKS: usize = 40;

/// The setting `checkpoint`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CheckpointPlace {
    /// A file that all nodes share.
    File(PathBuf),
    /// The name of a Secret in the pod's namespace.
    Secret(String),
}

impl fmt::Display for CheckpointPlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) => path.display().fmt(f),
            Self::Secret(name) => write!(f, "secret:{name}"),
        }
    }
}

/// What a checkpoint says about itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Label {
    pub cluster: ClusterId,
    /// The time since 1970 from which its remaining times count.
    pub saved_at: Duration,
    /// Whether the cluster has granted nothing since.
    pub is_final: bool,
    /// For how long charges may count that it lacks: those that had no room, and those of a former
    /// cluster for which this one was still waiting.
    pub left_out_for: Duration,
    /// What former clusters have lost. The ages count at `saved_at`.
    pub losses: Losses,
    /// `None` if nothing bounds what the cluster has granted since.
    pub lead: Option<Lead>,
}

/// The bytes of a checkpoint.
#[derive(Debug)]
pub struct Encoded {
    pub bytes: Vec<u8>,
    /// How many entries had no room.
    pub left_out: usize,
    /// For how long these count.
    pub left_out_for: Duration,
}

/// The content of a checkpoint.
pub struct Decoded {
    pub label: Label,
    /// The export, which every release can import. Each part is decoded when it is taken, because
    /// all of them together are as large as the ledger.
    pub parts: Box<dyn Iterator<Item = Import> + Send>,
    /// The same state as a data directory has it, or a part of it. `None` if another release or an
    /// editor has written the checkpoint.
    pub snapshot: Option<Box<LedgerSnapshot>>,
}

/// Encodes a snapshot as chunks, each with its length before it.
pub fn encode_snapshot(snapshot: LedgerSnapshot) -> impl Iterator<Item = io::Result<Vec<u8>>> {
    snapshot_codec::encode(snapshot).map(|chunk| {
        let chunk = chunk.map_err(io::Error::other)?;
        let length = u32::try_from(chunk.len()).map_err(io::Error::other)?;
        Ok([length.to_le_bytes().as_slice(), &chunk].concat())
    })
}

/// Reverses [`encode_snapshot`].
///
/// # Errors
/// If the bytes are damaged, or of a newer release.
pub fn decode_snapshot(mut bytes: &[u8]) -> io::Result<LedgerSnapshot> {
    let mut snapshot = LedgerSnapshot::default();
    loop {
        let (length, rest) = bytes.split_first_chunk().ok_or(io::ErrorKind::UnexpectedEof)?;
        let length = usize::try_from(u32::from_le_bytes(*length)).map_err(io::Error::other)?;
        let (chunk, rest) = rest.split_at_checked(length).ok_or(io::ErrorKind::UnexpectedEof)?;
        snapshot_codec::add(&mut snapshot, chunk).map_err(io::Error::other)?;
        if rest.is_empty() {
            return Ok(snapshot);
        }
        bytes = rest;
    }
}

/// Converts between a ledger and the bytes of a checkpoint. Its methods may compute for seconds.
pub trait CheckpointFormat: fmt::Debug + Send + Sync {
    /// Encodes what fits into `max_bytes`, without the charges of windows below `min_window`.
    ///
    /// # Errors
    /// With the reason, for people.
    fn encode(
        &self,
        ledger: &LedgerSnapshot,
        label: Label,
        min_window: Duration,
        max_bytes: usize,
    ) -> Result<Encoded, String>;

    /// Checks a whole checkpoint, without building its entries or its snapshot.
    ///
    /// # Errors
    /// As [`Self::decode`].
    fn label(&self, bytes: &[u8]) -> Result<Label, String>;

    /// Checks a whole checkpoint, and returns its parts.
    ///
    /// # Errors
    /// If it is damaged or of a newer release, with the reason for people.
    fn decode(&self, bytes: &[u8]) -> Result<Decoded, String>;

    /// The entries of the node's settings file.
    fn declaration(&self, node: NodeId) -> FileReport;
}

/// How a node keeps checkpoints.
#[derive(Debug, Clone)]
pub struct Checkpoints {
    pub place: CheckpointPlace,
    pub format: Arc<dyn CheckpointFormat>,
}

/// Reads and replaces the checkpoint.
#[derive(Debug)]
pub(crate) enum Store {
    File(PathBuf),
    Secret(String, Kubernetes),
}

impl Store {
    pub(crate) fn max_bytes(&self) -> usize {
        match self {
            Self::File(_) => usize::try_from(FILE_BOUND.mebibytes << 20).unwrap_or(usize::MAX),
            Self::Secret(..) => MAX_SECRET_BYTES,
        }
    }

    /// The checkpoint, if there is one.
    pub(crate) async fn read(&self) -> Result<Option<Vec<u8>>, String> {
        let bytes = match self {
            Self::File(path) => on_disk(path, read_file).await?,
            Self::Secret(name, kubernetes) => {
                Box::pin(kubernetes.read_secret(name, SECRET_KEY)).await?
            }
        };
        Ok(bytes)
    }

    /// Writes a checkpoint in place of `former`.
    pub(crate) async fn swap(&self, former: Option<Vec<u8>>, bytes: Vec<u8>) -> Result<(), String> {
        match self {
            Self::File(path) => on_disk(path, move |path| swap_file(path, former, &bytes)).await,
            Self::Secret(name, kubernetes) => {
                Box::pin(kubernetes.swap_secret(name, SECRET_KEY, former.as_deref(), bytes)).await
            }
        }
    }
}

async fn on_disk<T: Send + 'static>(
    path: &Path,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> Result<T, String> {
    let path = path.to_owned();
    let done = tokio::task::spawn_blocking(move || work(&target_of(&path))).await;
    done.map_err(io::Error::other).flatten().map_err(|error| error.to_string())
}

/// The file to which a symbolic link leads, even if that does not exist yet. Replacing the link
/// itself would leave the other nodes with the former file.
fn target_of(path: &Path) -> PathBuf {
    let next = |link: &PathBuf| Some(link.parent()?.join(fs::read_link(link).ok()?));
    let chain = std::iter::successors(Some(path.to_owned()), next).take(MAX_LINKS);
    chain.last().unwrap_or_default()
}

fn read_file(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match FILE_BOUND.read_bytes(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some),
    }
}

/// Writes a new file beside `path`, which only its owner can read: it has the keys of upstreams.
fn write_beside(path: &Path, bytes: &[u8]) -> io::Result<PathBuf> {
    let beside = path.with_added_extension(format!("{:08x}.tmp", rand::random::<u32>()));
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&beside)?;
    let written = file.write_all(bytes).and_then(|()| file.sync_all());
    written.inspect_err(|_| drop(fs::remove_file(&beside))).map(|()| beside)
}

fn swap_file(path: &Path, former: Option<Vec<u8>>, bytes: &[u8]) -> io::Result<()> {
    if read_file(path)? != former {
        return Err(io::Error::other("it has changed meanwhile"));
    }
    replace_file(path, bytes)
}

/// Replaces a file in one step, by one that only its owner can read. Blocks on the disk.
pub(crate) fn replace_file(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let beside = write_beside(path, bytes)?;
    fs::rename(&beside, path).inspect_err(|_| drop(fs::remove_file(&beside)))?;
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    File::open(directory.unwrap_or(Path::new(".")))?.sync_all()
}

/// Checks that a node can read and replace this file. Blocks on the disk.
///
/// # Errors
/// With the reason of the system.
pub fn check_file(path: &Path) -> io::Result<()> {
    let path = &target_of(path);
    if path.as_os_str().as_encoded_bytes().ends_with(b"/") {
        return Err(io::ErrorKind::IsADirectory.into());
    }
    read_file(path)?;
    fs::remove_file(write_beside(path, &[])?)
}
