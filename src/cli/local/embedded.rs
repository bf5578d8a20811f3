//! The records by which `turnstile doctor` finds the nodes that programs of this user have started.
//! Such nodes take free ports.
//!
//! Promises: a node runs without its record if that cannot be written. The record of a killed node
//! is not locked, and the next node or search removes it.

use std::fs;
use std::path::{Path, PathBuf};

use turnstile_embedded::assembly::directories::Directories;

use super::record::{HeldRecord, read_if_held};
use crate::node::Ready;

const PREFIX: &str = "embedded-";

/// The record of the local node without a data directory.
const OF_LOCAL_NODE: &str = "node.json";

/// The record of the node in this process, which is removed when this value is dropped.
#[derive(Debug)]
pub(crate) struct EmbeddedRecord {
    path: PathBuf,
    _held: HeldRecord,
}

impl EmbeddedRecord {
    pub(crate) fn create(ready: &Ready) -> Option<Self> {
        let Directories { home, runtime } = Directories::open().ok()?;
        let directory = home.or(runtime)?;
        // Removes the records of killed nodes, so that they do not pile up.
        running_in(&directory);
        let path = directory.join(format!("{PREFIX}{}.json", ready.node));
        let held = HeldRecord::create(&path, &serde_json::to_string(ready).ok()?).ok()?;
        Some(Self { path, _held: held })
    }
}

impl Drop for EmbeddedRecord {
    fn drop(&mut self) {
        drop(fs::remove_file(&self.path));
    }
}

/// The embedded nodes of this user on this machine, the newest first, and then the local node.
pub(crate) fn running_nodes() -> Vec<Ready> {
    let Ok(Directories { home, runtime }) = Directories::open() else {
        return Vec::new();
    };
    let local = home.as_ref().and_then(|home| read_if_held(&home.join(OF_LOCAL_NODE)).ok()?);
    let local = local.and_then(|line| serde_json::from_str(&line).ok());
    let directories = [home, runtime].into_iter().flatten();
    directories.flat_map(|directory| running_in(&directory)).chain(local).collect()
}

fn running_in(directory: &Path) -> Vec<Ready> {
    let mut running = Vec::new();
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if !name.starts_with(PREFIX) || !name.ends_with(".json") {
            continue;
        }
        match read_if_held(&entry.path()) {
            Ok(Some(line)) => {
                let written_at = entry.metadata().and_then(|metadata| metadata.modified()).ok();
                running.extend(serde_json::from_str(&line).map(|ready| (written_at, ready)));
            }
            Ok(None) => drop(fs::remove_file(entry.path())),
            Err(_) => {}
        }
    }
    running.sort_by_key(|(written_at, _)| std::cmp::Reverse(*written_at));
    running.into_iter().map(|(_, ready)| ready).collect()
}
