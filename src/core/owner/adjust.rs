//! Adjusts a connection's limiters independently of grants: pauses, reconciled costs and holds.

use std::sync::Arc;

use ractor::ActorRef;
use tokio::sync::mpsc;

use super::admission::AdmissionGuard;
use super::message::Message;
use crate::clock::Clock;
use crate::consensus::proposer::{Inbox, Proposer};
use crate::engine::accounting::ledger::{Action, Adjustment, AdjustmentOutcome, Proposal, Verdict};
use crate::engine::model::grant::Epoch;
use crate::engine::model::key::ConnectionKey;

/// Commits adjustments of a connection that this node owns, and of the connection's scopes. The
/// owning shard gets the results in one message.
///
/// Returns the epoch of the new ring if the connection has moved, and `None` if consensus has
/// ended. The adjustments are committed even if the future is dropped. The admission guard is held
/// until the ledger has answered.
pub(crate) async fn adjust(
    proposer: &Proposer,
    clock: Clock,
    epoch: Epoch,
    adjustments: &[(ConnectionKey, Adjustment)],
    shard: &ActorRef<Message>,
    admission_guard: Arc<AdmissionGuard>,
) -> Option<Result<Vec<AdjustmentOutcome>, Epoch>> {
    let (sender, mut verdicts) = mpsc::unbounded_channel();
    let shard = shard.clone();
    let inbox: Inbox = Arc::new(move |results| {
        let _in_flight = &admission_guard;
        let applied = results.iter().filter_map(|result| {
            let Verdict::Adjusted { stamp, adjusted } = result.verdict else { return None };
            Some((result.key.clone(), stamp, adjusted))
        });
        // If the shard has crashed, its successor reads the changes from the ledger.
        drop(shard.cast(Message::Adjusted(applied.collect())));
        // The receiver is gone if the future was dropped.
        for result in results {
            drop(sender.send(result.verdict));
        }
    });
    let proposals = adjustments.iter().map(|(key, adjustment)| Proposal {
        epoch,
        key: key.clone(),
        action: Action::Adjust(*adjustment),
    });
    proposer.propose_together(proposals, clock.now(), &inbox);
    drop(inbox);
    let mut outcomes = Vec::with_capacity(adjustments.len());
    while outcomes.len() < adjustments.len() {
        match verdicts.recv().await? {
            Verdict::Adjusted { adjusted, .. } => outcomes.push(adjusted),
            Verdict::Moved { epoch } => return Some(Err(epoch)),
            // The ledger never answers an adjustment with these verdicts.
            Verdict::Done { .. }
            | Verdict::Charged { .. }
            | Verdict::NotBefore { .. }
            | Verdict::AwaitsSave(_)
            | Verdict::Scoped(_)
            | Verdict::Leased { .. } => return None,
        }
    }
    Some(Ok(outcomes))
}
