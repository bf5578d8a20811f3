//! Shortens the cold-start wait of a new cluster by the checkpoint of its predecessor.
//!
//! Only the last checkpoint bounds what is missing. So this step runs when the predecessor has
//! provably stopped, just before the new cluster replaces that checkpoint.

use std::time::Duration;

use super::saver::compute;
use crate::checkpoint::{Decoded, Label};
use crate::clock;
use crate::consensus::Consensus;
use crate::consensus::submitter::Submitter;
use crate::engine::accounting::ledger::{ColdStart, Command, Import, Lead, SaveId, SaveStep};
use crate::events;

/// The margins of the time since a checkpoint: 2 s for the offset between two machines' clocks, and
/// 1/1000 for the difference in their rates.
const CLOCK_MARGIN: Duration = Duration::from_secs(2);
const RATE_MARGIN: u32 = 1000;

/// The bounds of the time that has passed since a checkpoint was saved.
#[derive(Debug, Clone, Copy)]
pub(super) struct Downtime {
    pub at_least: Duration,
    pub at_most: Duration,
}

impl Downtime {
    pub(super) fn since(label: &Label) -> Self {
        let down = clock::wall_now().saturating_sub(label.saved_at);
        let margin = CLOCK_MARGIN + down / RATE_MARGIN;
        Self { at_least: down.saturating_sub(margin), at_most: down + margin }
    }
}

/// Identifies a checkpoint that states a lead.
pub(super) fn id_of(label: &Label) -> Option<SaveId> {
    label.lead.map(|lead| SaveId { cluster: label.cluster, stamp: lead.stamp })
}

/// The step that leaves only the wait for what this checkpoint lacks. `lead` is `None` if its
/// cluster has granted nothing since.
pub(super) fn shortened_wait(label: &Label, lead: Option<Lead>) -> SaveStep {
    let downtime = Downtime::since(label);
    let earlier = label.losses.after(downtime.at_least);
    SaveStep::ShortenWait {
        at_most: label.left_out_for.saturating_sub(downtime.at_least),
        losses: lead.map_or(earlier, |lead| earlier.and(lead.lost_after(downtime.at_most))),
    }
}

/// Merges a checkpoint that is newer than the survivors' log. The charges that both have then count
/// twice, because an export does not tell them apart.
pub(super) async fn merge(
    submitter: &Submitter,
    Decoded { label, mut parts, .. }: Decoded,
) -> Result<(), String> {
    events::info!("the checkpoint is newer than the cluster's log, so the charges of both count");
    let downtime = Downtime::since(&label).at_least;
    loop {
        let next;
        (next, parts) = compute(move || (parts.next(), parts)).await?;
        let Some(Import { fingerprint, entries }) = next else { return Ok(()) };
        let entries = entries.into_iter().filter_map(|entry| entry.after(downtime)).collect();
        let import = Command::Import(Import { fingerprint, entries });
        submitter.submit_as_leader(import).await.map_err(|error| error.to_string())?;
    }
}

/// Whether this is the checkpoint of a predecessor for which the cluster still waits.
pub(super) fn shortens_wait(label: &Label, consensus: &Consensus) -> bool {
    label.cluster != consensus.identity().cluster() && has_whole_wait(consensus)
}

/// Whether the cluster holds every connection back for its longest window.
pub(super) fn has_whole_wait(consensus: &Consensus) -> bool {
    consensus.ledger().cold_start().is_some_and(ColdStart::is_whole)
}
