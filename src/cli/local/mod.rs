//! `turnstile local`: finds the node that all programs of a user share, or starts it.
//!
//! ```text
//! program ──► turnstile local ─┬─► record in the home directory ───┬─► address of the node
//!                              ├─► socket in a runtime directory ──┘
//!                              └─ neither has a node: start one, which outlives this process
//! ```
//!
//! Promises: programs with the same home directory get the same node, also if they ask at the same
//! time. A node grants nothing that its predecessor may have granted.

mod default_log;
mod embedded;
mod record;
mod sockets;

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use turnstile_embedded::assembly::directories::{
    self, Directories, DirectoryError, create_data_directory,
};

pub(super) use self::embedded::{EmbeddedRecord, running_nodes};
pub(super) use self::record::HeldRecord;
use self::sockets::Sockets;
use super::node::Ready;
use crate::api::hex_digest;
use crate::clock::{self, Clock};
use crate::settings::PREFIX;
use crate::spelling::duration as span;

/// How long a node runs without being used.
const DEFAULT_IDLE_TIMEOUT: Duration = Duration::from_secs(600);

/// How long a node may take to answer. It only writes a line.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// Flags of `turnstile local`.
#[derive(Debug, Default, clap::Args)]
#[command(after_long_help = "Examples:\n  turnstile local\n  turnstile top --node local\n  \
                             turnstile local --data ~/.local/state/turnstile")]
pub(crate) struct LocalArgs {
    /// Directory of the log; each directory has its own node [default: one in
    /// ~/.local/state/turnstile-local]
    #[arg(long, value_name = "DIRECTORY", value_parser = crate::spelling::path)]
    data: Option<PathBuf>,
    /// How long a new node runs without being used; it also stays while a charge counts
    /// [default: 10m]
    #[arg(long, value_name = "SPAN", value_parser = span)]
    idle_timeout: Option<Duration>,
    /// Replace the node by an empty one, which has no charges, limits or pauses, and does not wait
    #[arg(long, conflicts_with = "data")]
    reset: bool,
}

/// The reason why there is no node for the programs of this user.
#[derive(Debug, thiserror::Error)]
pub enum LocalError {
    #[error("cannot use {}", path.display())]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error(transparent)]
    Directory(#[from] DirectoryError),
    #[error(
        "{} is too long for a socket, whose path may have about 100 bytes; set XDG_RUNTIME_DIR to \
         a shorter directory, or HOME to a directory of your own", socket.display()
    )]
    LongPath { socket: PathBuf },
    /// Another node would grant the same slots again.
    #[error("the node at {} does not answer; end it to get a new one", socket.display())]
    Silent {
        socket: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("cannot start a node")]
    Spawn {
        #[source]
        source: io::Error,
    },
    #[error("cannot stop the node; end the process {pid}, and try again")]
    Stop { pid: u32 },
    #[error("the node did not start: {reason}")]
    Ended { reason: String },
}

/// Finds the node of this user, or starts it. Blocks until it serves.
///
/// # Errors
/// See [`LocalError`].
pub(crate) fn find_or_start(args: &LocalArgs) -> Result<Ready, LocalError> {
    let data = args.data.as_deref().map(create_data_directory).transpose()?;
    let name = match &data {
        Some(path) => {
            let hash = hex_digest(path.as_os_str().as_encoded_bytes());
            format!("node-{}", hash.get(..16).unwrap_or_default())
        }
        None => "node".to_owned(),
    };
    let directories = Directories::open()?;
    let sockets = Sockets::of(&name, &directories);
    let record = directories.home.as_ref().map(|home| home.join(format!("{name}.json")));
    if let Some(ready) = find(record.as_deref(), &sockets)?.filter(|_| !args.reset) {
        return Ok(ready);
    }
    // A program without a home directory takes only the second lock.
    let locked = || directories.home.iter().chain(&directories.runtime);
    let _guards: Vec<File> =
        locked().map(|path| directories::lock(path)).collect::<Result<_, _>>()?;
    // Another program may have started it since.
    match find(record.as_deref(), &sockets)? {
        Some(ready) if args.reset => stop(&ready, record.as_deref(), &sockets)?,
        Some(ready) => return Ok(ready),
        None => {}
    }
    let idle_timeout = args.idle_timeout.unwrap_or(DEFAULT_IDLE_TIMEOUT);
    let mut flags: Vec<OsString> =
        vec![format!("--idle-timeout={}ns", idle_timeout.as_nanos()).into()];
    let socket = sockets.for_new_node()?;
    let shared = [("--shared-socket", socket), ("--shared-record", record.as_deref())];
    for (flag, path) in shared {
        flags.extend(path.into_iter().flat_map(|path| [flag.into(), path.into()]));
    }
    if let Some(path) = data {
        flags.extend(["--data".into(), path.into()]);
    } else {
        flags.extend(default_log::prepare(record.as_deref(), &sockets, args.reset)?);
    }
    // The runtime directory if there is one.
    let log = locked().next_back().map(|directory| directory.join(format!("{name}.log")));
    let ready = start(&flags, &log.unwrap_or_default())?;
    sockets.remember(socket);
    Ok(ready)
}

/// Returns the node that runs, if there is one.
fn find(record: Option<&Path>, sockets: &Sockets) -> Result<Option<Ready>, LocalError> {
    match record.map(record::find).transpose()?.flatten() {
        Some(ready) => Ok(Some(ready)),
        None => sockets.find(),
    }
}

/// Ends a node in order, and waits until another one can start.
fn stop(node: &Ready, record: Option<&Path>, sockets: &Sockets) -> Result<(), LocalError> {
    let pid = i32::try_from(node.pid).ok().and_then(Pid::from_raw);
    let is_told = pid.is_some_and(|pid| kill_process(pid, Signal::TERM).is_ok());
    let clock = Clock::start();
    let gives_up_at = clock.now() + record::END_TIMEOUT;
    while is_told && clock.now() < gives_up_at {
        if matches!(find(record, sockets), Ok(None)) {
            return Ok(());
        }
        clock::block(record::END_PAUSE);
    }
    Err(LocalError::Stop { pid: node.pid })
}

/// Starts a node that outlives this process, and waits until it serves.
fn start(flags: &[OsString], log: &Path) -> Result<Ready, LocalError> {
    let file = File::create(log).map_err(|source| LocalError::File { path: log.into(), source })?;
    let program = std::env::current_exe().map_err(|source| LocalError::Spawn { source })?;
    let mut command = Command::new(program);
    command.args(["node", "--listen=127.0.0.1:0"]).args(flags);
    // Settings of other nodes must not change this one.
    for (name, _) in std::env::vars_os() {
        if name.as_encoded_bytes().starts_with(PREFIX.as_bytes()) {
            command.env_remove(name);
        }
    }
    // Ctrl-C ends the programs of a terminal, and not this node. No directory stays in use.
    command.process_group(0).current_dir("/");
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(file);
    let mut node = command.spawn().map_err(|source| LocalError::Spawn { source })?;
    let mut line = String::new();
    if let Some(output) = node.stdout.take() {
        let read = BufReader::new(output).read_line(&mut line);
        read.map_err(|source| LocalError::Spawn { source })?;
    }
    serde_json::from_str(&line).map_err(|_| {
        let text = fs::read_to_string(log).unwrap_or_default();
        let last = text.lines().rfind(|line| !line.trim().is_empty());
        LocalError::Ended { reason: last.unwrap_or("it left no message").to_owned() }
    })
}
