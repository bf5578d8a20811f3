//! Finds out whether this node and another one have a format in common.
//!
//! Promises: a node without a common format never counts as reachable, so no Raft message, command
//! or ring is expected from it. Must not: refuse the pings of such a node, because the answer shows
//! that node that it cannot take part.

use std::fmt;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use super::Parts;
use super::link::PingResult;
use super::parts::links::Links;
use super::parts::own_node::OwnNode;
use crate::clock;
use crate::engine::accounting::ledger::UnknownLevel;
use crate::engine::base::format::{Format, RELEASE};
use crate::opaque::OpaqueArc;
use crate::stop_reason::StopReason;
use crate::wire::v1;

/// The release and the formats of a node that states none.
const UNSTATED_RELEASE: &str = "0.1.0";
const UNSTATED_FORMATS: RangeInclusive<Format> = Format::new(3)..=Format::new(8);

/// How often this node checks whether its release still knows the level of the cluster's ledger.
const LEVEL_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Another node that has no format in common with this one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Incompatible {
    release: String,
    /// Otherwise this node is too old.
    is_too_old: bool,
}

impl fmt::Display for Incompatible {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let release = &self.release;
        write!(f, "that node runs release {release}, which forms no cluster with {RELEASE}: ")?;
        if !self.is_too_old {
            return f.write_str("upgrade this node");
        }
        let oldest = Format::OLDEST_WRITTEN.first_release().unwrap_or(RELEASE);
        write!(
            f,
            "upgrade all nodes to {oldest} first, or stop all nodes and start {RELEASE} on their \
             data directories or their checkpoint"
        )
    }
}

/// Checks whether this node's release can work with the nodes that have answered.
#[derive(Debug, Clone)]
pub(super) struct Compatibility {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
}

impl Compatibility {
    pub(super) fn new(parts: &Parts) -> Self {
        Self { own: Arc::clone(&parts.own), links: parts.links.clone() }
    }

    /// The first node without a common format that has answered its last ping, if there is one.
    pub(super) fn incompatible_peer(&self) -> Option<StopReason> {
        self.links.all().iter().find_map(|link| {
            let PingResult::Incompatible(message) = link.last_ping()? else { return None };
            Some(StopReason::IncompatiblePeer { address: link.address().to_owned(), message })
        })
    }

    /// Waits until the cluster's ledger has a level that this release does not know. Cancel-safe.
    pub(super) async fn outdated(&self) -> UnknownLevel {
        loop {
            let cluster = Some(self.own.cluster());
            let mut serving =
                self.links.reachable().filter(|peer| peer.status.serves && peer.cluster == cluster);
            if let Some(unknown) = serving.find_map(|peer| peer.status.level.check().err()) {
                return unknown;
            }
            clock::sleep(clock::until_tick(LEVEL_CHECK_INTERVAL)).await;
        }
    }

    /// Whether a replica of this cluster serves, at a level that this release knows.
    pub(super) fn reaches_serving_replica(&self) -> bool {
        let cluster = Some(self.own.cluster());
        self.links.reachable().any(|peer| {
            peer.cluster == cluster && peer.status.serves && peer.status.level.check().is_ok()
        })
    }
}

/// Checks the formats in the answer to a ping, and returns the release of the node.
///
/// # Errors
/// If the node has no format in common with this one.
pub(super) fn check(stated: Option<&v1::Formats>) -> Result<&str, Incompatible> {
    let format = |number: u32| Format::new(u8::try_from(number).unwrap_or(u8::MAX));
    let (release, formats) = match stated {
        Some(stated) => (stated.release.as_str(), format(stated.oldest)..=format(stated.newest)),
        None => (UNSTATED_RELEASE, UNSTATED_FORMATS),
    };
    let is_too_old = *formats.end() < Format::OLDEST_WRITTEN;
    if is_too_old || *formats.start() > Format::NEWEST {
        // The text comes from another process and goes into the log.
        let release = release.escape_debug().take(64).collect();
        return Err(Incompatible { release, is_too_old });
    }
    Ok(release)
}

/// The release and the formats that this node reports.
pub(super) fn own_formats() -> v1::Formats {
    let oldest = Format::OLDEST_WRITTEN.get().into();
    let newest = Format::NEWEST.get().into();
    v1::Formats { release: RELEASE.to_owned(), oldest, newest }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_need_one_format_in_common() {
        let oldest = u32::from(Format::OLDEST_WRITTEN.get());
        let newest = u32::from(Format::NEWEST.get());
        let two_ways = format!(
            "upgrade all nodes to 0.5.0 first, or stop all nodes and start {RELEASE} on their data \
             directories or their checkpoint"
        );
        assert!(check(None).unwrap_err().to_string().ends_with(&two_ways));
        for (formats, remedy) in [
            ((oldest, newest), None),
            ((1, oldest), None),
            ((newest, newest + 5), None),
            ((1, oldest - 1), Some(two_ways.as_str())),
            ((newest + 1, 1000), Some("upgrade this node")),
        ] {
            let release = "7.7.7".to_owned();
            let (oldest, newest) = formats;
            let found = check(Some(&v1::Formats { release, oldest, newest })).err();
            let message = found.as_ref().map(ToString::to_string);
            assert_eq!(message.as_deref().and_then(|text| text.rsplit(": ").next()), remedy);
            assert!(message.is_none_or(|text| text.contains("7.7.7") && text.contains(RELEASE)));
        }
    }
}
