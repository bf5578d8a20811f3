//! Adjusts a connection's limiter independently of grants: pauses and reconciled costs.

use std::sync::Arc;

use parking_lot::Mutex;
use ractor::ActorRef;
use tokio::sync::oneshot;

use super::admission::Admitted;
use super::message::Message;
use crate::clock::Clock;
use crate::consensus::proposer::{Inbox, Proposer};
use crate::engine::grant::Epoch;
use crate::engine::key::ConnectionKey;
use crate::engine::ledger::{Action, Adjustment, AdjustmentOutcome, Proposal, Verdict};

/// Commits an adjustment of a connection that this node owns, and passes the result to its owner.
///
/// Returns the epoch of the new ring if the connection has moved, and `None` if consensus has
/// ended. The adjustment is committed even if the future is dropped. Its ticket is held until the
/// ledger has answered.
pub(crate) async fn adjust(
    proposer: &Proposer,
    clock: Clock,
    epoch: Epoch,
    key: &ConnectionKey,
    adjustment: Adjustment,
    shard: &ActorRef<Message>,
    ticket: Arc<Admitted>,
) -> Option<Result<AdjustmentOutcome, Epoch>> {
    let proposal = Proposal { epoch, key: key.clone(), action: Action::Adjust(adjustment) };
    let (sender, receiver) = oneshot::channel();
    let sender = Mutex::new(Some(sender));
    let (shard, adjusted_key) = (shard.clone(), key.clone());
    let inbox: Inbox = Arc::new(move |results| {
        let _in_flight = &ticket;
        if let Some(result) = results.into_iter().next() {
            if let Verdict::Adjusted { stamp, adjusted } = result.verdict {
                // If the shard has crashed, its successor reads the change from the ledger.
                drop(shard.cast(Message::Adjusted(adjusted_key.clone(), stamp, adjusted)));
            }
            // The receiver is gone if the future was dropped. The adjustment is committed anyway.
            drop(sender.lock().take().map(|sender| sender.send(result.verdict)));
        }
    });
    proposer.propose(proposal, clock.now(), &inbox);
    drop(inbox);
    match receiver.await.ok()? {
        Verdict::Adjusted { adjusted, .. } => Some(Ok(adjusted)),
        Verdict::Moved { epoch } => Some(Err(epoch)),
        // The ledger never answers an adjustment with these verdicts.
        Verdict::Done { .. }
        | Verdict::Charged { .. }
        | Verdict::NotBefore { .. }
        | Verdict::Scoped(_)
        | Verdict::Leased { .. } => None,
    }
}
