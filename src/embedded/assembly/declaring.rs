//! Keeps the cluster informed of the entries of this node's settings file.
//!
//! The ledger decides what applies: see `src/engine/accounting/ledger/files.rs`. A node reports its file when
//! it starts, when the file has changed, when the ledger does not have it, and regularly while
//! nodes have different files. Otherwise it writes nothing to the log.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use super::settings_file::SettingsFile;
use crate::admin::{Admin, AdminError, NodeId};
use crate::clock;
use crate::clock::Stopwatch;
use crate::engine::accounting::ledger::{FileReport, Fingerprint, MAX_FILES, REPORT_INTERVAL};
use crate::node::Node;
use crate::settings::Declaration;
use crate::settings::wall_clock;

/// The released target of this module's events.
const TARGET: &str = "turnstile::cli::node::declaring";

/// How often the file and the id of the cluster are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// One version of the file's entries in one cluster.
#[derive(Debug, PartialEq, Eq)]
struct EntriesInCluster {
    cluster: String,
    fingerprint: Fingerprint,
}

/// A successful check of the entries.
#[derive(Debug)]
struct Check {
    entries: EntriesInCluster,
    since: Stopwatch,
}

/// Declares the entries of a settings file.
#[derive(Debug)]
pub(super) struct Declarer {
    admin: Admin,
    node: NodeId,
    file: SettingsFile,
    declaration: Declaration,
    /// The last successful check.
    checked: Option<Check>,
    /// The cluster and the entries of the last report.
    reported: Option<EntriesInCluster>,
    has_failed: bool,
}

impl Declarer {
    pub(super) fn new(node: &Node, file: SettingsFile, declaration: Declaration) -> Self {
        Self {
            admin: node.admin(),
            node: node.id(),
            file,
            declaration,
            checked: None,
            reported: None,
            has_failed: false,
        }
    }

    /// Returns when the cluster has the entries of the file, or the node has stopped. Cancel-safe.
    pub(super) async fn declare_first(&mut self) {
        while !self.declaration.settings.is_empty()
            && let Err(AdminError::NoQuorum { .. }) = self.check().await
        {
            clock::sleep(POLL_INTERVAL).await;
        }
    }

    /// Follows the file and the cluster until it is dropped.
    pub(super) async fn follow(mut self) -> Infallible {
        loop {
            let current = self.current();
            let is_checked = self.checked.as_ref().is_some_and(|check| {
                check.entries == current && check.since.elapsed() < REPORT_INTERVAL
            });
            if !is_checked {
                // A failure was logged, and the next round tries again.
                drop(self.check().await);
            }
            clock::sleep(clock::until_tick(POLL_INTERVAL)).await;
            let mut file = self.file.clone();
            if let Ok((changed, file)) = tokio::task::spawn_blocking(|| (file.poll(), file)).await {
                self.admin.report_settings_problems(file.problems());
                self.file = file;
                self.declaration = changed.unwrap_or(self.declaration);
            }
        }
    }

    fn current(&self) -> EntriesInCluster {
        EntriesInCluster {
            cluster: self.admin.cluster_id(),
            fingerprint: self.declaration.fingerprint,
        }
    }

    /// Reports the file if that is needed. Logs the first of a series of failures.
    async fn check(&mut self) -> Result<(), AdminError> {
        let entries = self.current();
        let result = self.report().await;
        match &result {
            Err(error) if !self.has_failed && !self.declaration.settings.is_empty() => {
                tracing::warn!(
                    target: TARGET, %error,
                    "cannot declare the settings file yet; trying again"
                );
            }
            Ok(()) | Err(_) => {}
        }
        self.has_failed = result.is_err();
        if !matches!(result, Err(AdminError::NoQuorum { .. })) {
            self.checked = Some(Check { entries, since: Stopwatch::start() });
        }
        result
    }

    async fn report(&mut self) -> Result<(), AdminError> {
        let current = self.current();
        let Declaration { fingerprint, settings } = &self.declaration;
        let status = self.admin.files_status(*fingerprint).await?;
        let is_new = self.reported.as_ref() != Some(&current);
        let is_settled = !is_new && status.is_known && status.versions == 1;
        // A file without entries matters only as the successor of one that has some.
        let is_irrelevant = settings.is_empty() && status.versions == 0 && self.reported.is_none();
        if is_settled || is_irrelevant {
            return Ok(());
        }
        let report = FileReport {
            node: self.node,
            fingerprint: *fingerprint,
            // This node's copy of the ledger may be behind, so a first report always has them.
            settings: (is_new || !status.is_known).then(|| Arc::clone(settings)),
            wall_clock: wall_clock::now(),
            follows_commands: false,
        };
        let refused = self.admin.report_file(report).await?.refused;
        if refused > 0 {
            tracing::error!(
                target: TARGET,
                refused,
                "the cluster has no room for some entries of the settings file; delete others, and \
                 change the file again"
            );
        }
        if is_new && !status.is_known && status.versions >= MAX_FILES {
            tracing::error!(
                target: TARGET,
                "the nodes have {MAX_FILES} different settings files, the maximum; the entries of \
                 this one wait until there are fewer"
            );
        } else if is_new {
            tracing::info!(
                target: TARGET, entries = settings.len(),
                "declared the entries of the settings file"
            );
        }
        self.reported = Some(current);
        Ok(())
    }
}
