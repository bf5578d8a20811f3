//! Notices when the settings file of a running node has changed, and reads it again.
//!
//! The file is polled by its path. That also follows editors that replace it, and Kubernetes, which
//! swaps a symbolic link in its directory.
//!
//! Promises: a file is read only after it has stayed the same for [`SETTLE_TIME`]. A file that is
//! missing, emptied or invalid is logged once, and changes nothing.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::Value;

use crate::clock::Stopwatch;
use crate::settings::{self, Declaration, Loaded, Overrides};
use crate::spelling::safe_message;

/// The released target of this module's events.
const TARGET: &str = "turnstile::cli::node::settings_file";

/// A file that is being written may be valid without its last entries.
const SETTLE_TIME: Duration = Duration::from_millis(900);

/// The metadata that changes with the content of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Stamp {
    device: u64,
    inode: u64,
    bytes: u64,
    changed_at_seconds: i64,
    changed_at_nanos: i64,
}

impl Stamp {
    /// `None` unless the path leads to a regular file.
    fn of(path: &Path) -> Option<Self> {
        let file = fs::metadata(path).ok().filter(fs::Metadata::is_file)?;
        Some(Self {
            device: file.dev(),
            inode: file.ino(),
            bytes: file.len(),
            changed_at_seconds: file.ctime(),
            changed_at_nanos: file.ctime_nsec(),
        })
    }
}

/// A valid version of the file.
struct Reloaded {
    declaration: Declaration,
    /// The names of the other settings that have changed. They apply at the next start.
    changed_settings: Vec<&'static str>,
}

/// The settings file of this node.
#[derive(Debug, Clone)]
pub(super) struct SettingsFile {
    path: PathBuf,
    overrides: Overrides,
    /// The values of the settings with which the node runs.
    running: Vec<Option<Value>>,
    /// False for a pipe, which can be read only once.
    is_followed: bool,
    /// Whether the last valid file declared anything that an empty one would remove.
    has_entries: bool,
    seen: Option<Stamp>,
    /// Since when the file has that stamp. `None` when it was read since.
    unread_since: Option<Stopwatch>,
    /// The problems that were logged last.
    problems: Option<String>,
    /// The warnings that are logged already.
    warnings: Vec<String>,
}

impl SettingsFile {
    /// The file from which these settings were loaded, if there is one.
    pub(super) fn of(overrides: Overrides, loaded: &Loaded) -> Option<Self> {
        let path = loaded.file.clone()?;
        let seen = Stamp::of(&path);
        Some(Self {
            path,
            overrides,
            running: loaded.reported.iter().map(|setting| setting.value.clone()).collect(),
            is_followed: seen.is_some(),
            has_entries: loaded
                .settings
                .as_ref()
                .is_ok_and(|settings| !settings.declared.settings.is_empty()),
            seen,
            // It may have changed between its reading and its stamp.
            unread_since: Some(Stopwatch::start()),
            problems: None,
            warnings: loaded.warnings.clone(),
        })
    }

    /// Returns the entries of the file if it was changed, and is valid. Blocks on the disk.
    pub(super) fn poll(&mut self) -> Option<Declaration> {
        if !self.is_followed || self.has_changed() || self.unread_since?.elapsed() < SETTLE_TIME {
            return None;
        }
        let read = self.read();
        if self.has_changed() {
            return None;
        }
        self.unread_since = None;
        let path = self.path.display();
        match read {
            Ok(Reloaded { declaration, changed_settings }) => {
                if self.problems.take().is_some() {
                    tracing::info!(target: TARGET, %path, "the settings file is valid again");
                }
                if !changed_settings.is_empty() {
                    let settings = changed_settings.join(", ");
                    tracing::warn!(
                        target: TARGET, %path, settings,
                        "changed settings apply at the next start"
                    );
                }
                Some(declaration)
            }
            Err(problems) => {
                if self.problems.as_ref() != Some(&problems) {
                    tracing::error!(
                        target: TARGET,
                        %path, problems,
                        "the settings file is invalid; its former entries stay in force"
                    );
                }
                self.problems = Some(problems);
                None
            }
        }
    }

    /// Why the file is not in force, for people. `None` if it is.
    pub(super) fn problems(&self) -> Option<String> {
        self.problems.clone()
    }

    /// Whether the file has changed since the last call.
    fn has_changed(&mut self) -> bool {
        let stamp = Stamp::of(&self.path);
        let has_changed = std::mem::replace(&mut self.seen, stamp) != stamp;
        if has_changed {
            self.unread_since = Some(Stopwatch::start());
        }
        has_changed
    }

    /// Reads the file, and logs its new warnings. The error lists its problems.
    fn read(&mut self) -> Result<Reloaded, String> {
        match self.seen {
            None => return Err("it is missing, or not a regular file".to_owned()),
            Some(Stamp { bytes: 0, .. }) if self.has_entries => {
                return Err("it is empty; to remove all entries, leave a comment in it".to_owned());
            }
            Some(_) => {}
        }
        let loaded = settings::load(&self.overrides, &settings::environment());
        let settings = loaded.settings.map_err(|problems| {
            let shown = problems.iter().map(|problem| safe_message(&problem.to_string()));
            shown.collect::<Vec<_>>().join("; ")
        })?;
        for warning in loaded.warnings.iter().filter(|warning| !self.warnings.contains(warning)) {
            tracing::warn!(target: TARGET, "{warning}");
        }
        self.warnings = loaded.warnings;
        self.has_entries = !settings.declared.settings.is_empty();
        let changed =
            loaded.reported.iter().zip(&self.running).filter(|(now, was)| now.value != **was);
        let changed_settings = changed.map(|(setting, _)| setting.source.key.name).collect();
        Ok(Reloaded { declaration: settings.declared, changed_settings })
    }
}
