//! The versions of the settings file that running nodes have.
//!
//! Nodes see a change of their file at different times, and a rollout runs old and new files side
//! by side. So the ledger keeps every version that some node has, in the order of their age. An
//! entry applies while any of these versions contains the entry, with the value of the newest such
//! version.
//!
//! Promises: a node that restarts with an older version, or sees a change late, does not bring back
//! an older value. When all nodes have the same version, exactly its entries apply.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use super::setting::{Fingerprint, Setting, Subject};
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::LedgerTime;
use crate::model::grant::NodeId;

/// The most versions at one time.
pub const MAX_FILES: usize = 16;

/// How often nodes report their version while there are several.
pub const REPORT_INTERVAL: Duration = Duration::from_secs(4);

/// A node that has not reported for this long, while there are several versions, has ended.
const SILENCE: Duration = Duration::from_secs(20);

/// If no node at all has reported for this long, the cluster was unavailable.
const OUTAGE: Duration = Duration::from_secs(10);

/// The most nodes that are remembered for a version. Any one of these nodes keeps the version
/// alive.
const MAX_NODES: usize = 256;

/// How many versions are remembered after their last node has left them.
const MAX_RETIRED: usize = 64;

/// Which settings file a node has.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct FileReport {
    /// The node.
    pub node: NodeId,
    /// Identifies the settings of the node's file.
    pub fingerprint: Fingerprint,
    /// The settings. A node leaves them out if the ledger has them.
    pub settings: Option<Arc<[Setting]>>,
    /// The node's wall clock: the time since 1970.
    pub wall_clock: Duration,
    /// Whether the node has set these settings by commands, before the level allowed a report.
    /// Only stored logs have such reports.
    #[cfg_attr(feature = "serde", serde(with = "Since::<15>"))]
    pub follows_commands: bool,
}

/// A report that changes no version. A format requires a default of each variant that it adds.
impl Default for FileReport {
    fn default() -> Self {
        Self {
            node: NodeId::new(0),
            fingerprint: Default::default(),
            settings: Default::default(),
            wall_clock: Default::default(),
            follows_commands: false,
        }
    }
}

/// What a node needs to know to decide whether it reports its file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct FilesStatus {
    /// Whether the ledger has the version in question.
    pub is_known: bool,
    /// How many versions the ledger has.
    pub versions: usize,
}

#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Version {
    fingerprint: Fingerprint,
    settings: Arc<[Setting]>,
    /// The nodes that have this version, each with the time of its last report.
    nodes: BTreeMap<NodeId, LedgerTime>,
}

/// The versions of the settings file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Files {
    /// Oldest first.
    versions: Vec<Version>,
    /// The versions that no node has any more, the latest last.
    retired: VecDeque<Fingerprint>,
    reported_at: LedgerTime,
    /// Since when nodes have been expected and able to report. A node's silence counts from then.
    listening_since: LedgerTime,
}

impl Files {
    pub(super) fn status(&self, fingerprint: Fingerprint) -> FilesStatus {
        let is_known = self.position(fingerprint).is_some();
        FilesStatus { is_known, versions: self.versions.len() }
    }

    /// Records a report. Returns whether the list of versions has changed.
    pub(super) fn record(&mut self, report: &FileReport, now: LedgerTime) -> bool {
        if self.versions.len() <= 1 || now.saturating_since(self.reported_at) > OUTAGE {
            self.listening_since = now;
        }
        self.reported_at = now;
        let is_added = self.position(report.fingerprint).is_none() && self.add(report);
        let is_known = self.position(report.fingerprint).is_some();
        let is_silent =
            |at: LedgerTime| now.saturating_since(at.max(self.listening_since)) > SILENCE;
        for version in &mut self.versions {
            if version.fingerprint == report.fingerprint {
                version.hear(report.node, now);
            } else if is_known {
                version.nodes.remove(&report.node);
            }
            version.nodes.retain(|_, at| !is_silent(*at));
        }
        self.retire_unused() || is_added
    }

    pub(super) fn forget_nodes(&mut self) {
        for version in &mut self.versions {
            version.nodes.clear();
        }
    }

    /// The settings that apply.
    pub(super) fn merged(&self) -> BTreeMap<Subject, Setting> {
        let mut merged = BTreeMap::new();
        for setting in self.versions.iter().flat_map(|version| version.settings.iter()) {
            merged.insert(setting.subject(), setting.clone());
        }
        merged
    }

    fn position(&self, fingerprint: Fingerprint) -> Option<usize> {
        self.versions.iter().position(|version| version.fingerprint == fingerprint)
    }

    /// Adds the version of a report, if the report contains the settings and there are fewer than
    /// [`MAX_FILES`] versions.
    fn add(&mut self, report: &FileReport) -> bool {
        let has_capacity = self.versions.len() < MAX_FILES;
        let Some(settings) = report.settings.clone().filter(|_| has_capacity) else { return false };
        let fingerprint = report.fingerprint;
        let nodes = BTreeMap::new();
        let left = self.versions.iter().position(|of| of.nodes.contains_key(&report.node));
        let position = if self.retired.contains(&fingerprint) {
            // Either a late node still has this version, or the operator has gone back to it. In
            // the second case, the nodes soon leave all other versions.
            self.retired.retain(|retired| *retired != fingerprint);
            0
        } else {
            // Other nodes may have skipped this version, and may already have a later version.
            left.map_or(self.versions.len(), |left| left + 1)
        };
        self.versions.insert(position, Version { fingerprint, settings, nodes });
        true
    }

    /// Removes the versions that no node has. Returns whether there were any.
    fn retire_unused(&mut self) -> bool {
        let before = self.versions.len();
        let unused = self.versions.extract_if(.., |version| version.nodes.is_empty());
        self.retired.extend(unused.map(|version| version.fingerprint));
        self.retired.drain(..self.retired.len().saturating_sub(MAX_RETIRED));
        self.versions.len() < before
    }
}

impl Version {
    fn hear(&mut self, node: NodeId, now: LedgerTime) {
        self.nodes.insert(node, now);
        if self.nodes.len() > MAX_NODES
            && let Some((&earliest, _)) = self.nodes.iter().min_by_key(|(_, at)| **at)
        {
            self.nodes.remove(&earliest);
        }
    }
}
