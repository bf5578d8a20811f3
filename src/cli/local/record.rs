//! The record of a shared node: a file with the node's ready line, which its process keeps locked.
//!
//! It is a file and not a socket, because it is in the home directory, whose path may be too long
//! for a socket.
//!
//! | lock | content | meaning |
//! |---|---|---|
//! | held | ready line | the node serves, or has been told to end |
//! | held | empty | the node is ending, because it was not used |
//! | free | ready line | the node has ended while it was used |
//! | free | empty, or no file | there is no node, and no charge counts |

use std::fs::{self, File, TryLockError};
use std::io::{self, Read as _, Write as _};
use std::mem::ManuallyDrop;
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::time::Duration;

use super::{ANSWER_TIMEOUT, LocalError};
use crate::clock::{self, Clock};
use crate::node::Ready;

/// How long a node may take to end. Its open calls have 5 s.
pub(super) const END_TIMEOUT: Duration = Duration::from_secs(15);

/// The pause between two checks whether a node has ended.
pub(super) const END_PAUSE: Duration = Duration::from_millis(10);

/// The field that a record has beside those of the ready line.
const HAS_DIRECTORY: &str = "has_directory";

/// The field in its place in the records of 0.4.0 and 0.5.0.
const SAVES_CHECKPOINTS: &str = "saves_checkpoints";

type Fields = serde_json::Map<String, serde_json::Value>;

/// The record of the node in this process.
#[derive(Debug)]
pub(crate) struct HeldRecord {
    /// Never closed. The lock lasts until the process ends, so that the next node finds the data
    /// directory unlocked.
    file: ManuallyDrop<File>,
}

impl HeldRecord {
    /// Replaces the record at `path`. No reader sees it incomplete or unlocked.
    ///
    /// # Errors
    /// If the file cannot be written or locked.
    pub(crate) fn create(path: &Path, ready_line: &str) -> io::Result<Self> {
        let mut fields: Fields = serde_json::from_str(ready_line)?;
        fields.insert(HAS_DIRECTORY.to_owned(), true.into());
        let temporary = path.with_extension("tmp");
        let mut file = File::create(&temporary)?;
        file.lock()?;
        writeln!(file, "{}", serde_json::Value::Object(fields))?;
        fs::rename(&temporary, path)?;
        Ok(Self { file: ManuallyDrop::new(file) })
    }

    /// Records that the node ends without leaving a charge behind.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub(crate) fn clear(&self) -> io::Result<()> {
        self.file.set_len(0)
    }
}

/// Returns the node of the record at `path`, or `None` if there is none. Waits for the end of a
/// node that no longer serves.
///
/// # Errors
/// [`LocalError::Silent`] if the node neither answers nor ends.
pub(super) fn find(path: &Path) -> Result<Option<Ready>, LocalError> {
    let clock = Clock::start();
    let gives_up_at = clock.now() + END_TIMEOUT;
    loop {
        let held = read_if_held(path);
        let held = held.map_err(|source| LocalError::File { path: path.to_owned(), source })?;
        let Some(line) = held else { return Ok(None) };
        let ready = serde_json::from_str::<Ready>(&line).map_err(io::Error::other);
        let source = match ready.and_then(|ready| ping(ready.listening).map(|()| ready)) {
            Ok(ready) => return Ok(Some(ready)),
            Err(error) => error,
        };
        let is_stuck = matches!(source.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut);
        if is_stuck || clock.now() >= gives_up_at {
            return Err(LocalError::Silent { socket: path.to_owned(), source });
        }
        clock::block(END_PAUSE);
    }
}

/// Where the last node of a record has left its charges.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Predecessor {
    /// There was no node, or no charge counted at its end.
    None,
    WithDirectory,
    WithCheckpoint,
    /// Its charges are lost.
    InMemory,
}

/// Only valid if no node runs.
pub(super) fn predecessor(record: &Path) -> Predecessor {
    let bytes = fs::read(record).unwrap_or_default();
    let fields: Fields = serde_json::from_slice(&bytes).unwrap_or_default();
    if bytes.is_empty() {
        Predecessor::None
    } else if fields.contains_key(HAS_DIRECTORY) {
        Predecessor::WithDirectory
    } else if fields.contains_key(SAVES_CHECKPOINTS) {
        Predecessor::WithCheckpoint
    } else {
        Predecessor::InMemory
    }
}

pub(super) fn read_if_held(path: &Path) -> io::Result<Option<String>> {
    let file = match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    match file.try_lock_shared() {
        Ok(()) => Ok(None),
        Err(TryLockError::WouldBlock) => io::read_to_string(file).map(Some),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// Checks that the node answers. The connection also restarts its idle timeout, so the node is
/// still there when the program connects.
fn ping(address: SocketAddr) -> io::Result<()> {
    let mut stream = TcpStream::connect_timeout(&address, ANSWER_TIMEOUT)?;
    stream.set_read_timeout(Some(ANSWER_TIMEOUT))?;
    stream.write_all(b"GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")?;
    stream.read_exact(&mut [0])
}
