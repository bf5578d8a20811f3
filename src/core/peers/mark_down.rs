//! Marks members down that no longer answer. They own nothing until they join again.

use std::time::Duration;

use super::Peers;
use crate::clock;
use crate::consensus::Consensus;
use crate::consensus::exits::{ExitCause, ExitNotice};
use crate::consensus::state_machine::LedgerReader;
use crate::consensus::submitter::Submitter;
use crate::engine::failure_detector::{FailureDetector, MAX_CHECK_INTERVAL};
use crate::engine::ledger::Command;
use crate::events;

/// How long it may take to commit a mark-down. Without a quorum it would be committed much later,
/// when it may be wrong.
const MARK_DOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// Marks silent members down while this node leads. Runs until it is dropped.
pub(crate) async fn mark_silent_members_down(
    peers: &Peers,
    consensus: &Consensus,
    submitter: &Submitter,
) {
    let (ledger, clock): (&LedgerReader, _) = (consensus.ledger(), peers.shared.clock);
    let mut detector = FailureDetector::default();
    loop {
        let due_in = detector.next_check_at().saturating_since(clock.now());
        clock::sleep(due_in.min(clock::until_tick(MAX_CHECK_INTERVAL))).await;
        let others =
            ledger.members().into_iter().filter(|member| member.node != peers.node()).collect();
        let silent = detector.check(clock.now(), others, |node| peers.silent_for(node));
        // A leader without a quorum may be cut off itself, so it marks no member down.
        let leads = consensus.leads();
        for (incarnation, silent) in silent.into_iter().filter(|_| leads) {
            let (node, name) = (incarnation.node, peers.shared.names.of(incarnation.node));
            events::warn!(%node, name, ?silent, "marking a silent member down");
            let member_at = ledger.ring().borrow().epoch();
            let mark_down = async {
                submitter.submit(&Command::MarkDown { incarnation }).await?;
                peers.exits().note([ExitNotice { node, member_at, cause: ExitCause::Died }]);
                // The next entry tells the followers at once that the mark-down is committed.
                submitter.submit(&Command::Tick).await
            };
            match clock::timeout(MARK_DOWN_TIMEOUT, mark_down).await {
                Ok(Ok(_)) => {}
                Ok(Err(error)) => {
                    events::debug!(%error, "could not mark a silent member down")
                }
                Err(error) => events::debug!(%error, "could not mark a silent member down"),
            }
        }
    }
}
