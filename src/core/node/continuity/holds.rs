//! Warns of the calls that the cold-start wait holds back.

use std::time::Duration;

use crate::clock;
use crate::consensus::Consensus;
use crate::engine::accounting::ledger::ColdStart;
use crate::events;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Warns of the first call that is held back, and of each one that waits longer than all before it.
/// Runs until it is dropped.
pub(super) async fn warn_of_holds(consensus: &Consensus) {
    let mut seen = None;
    let mut warned_until = None;
    loop {
        clock::sleep(clock::until_tick(POLL_INTERVAL)).await;
        let held_until = consensus.ledger().cold_start().and_then(ColdStart::held_until);
        // A checkpoint may be about to shorten the wait, and a probation still moves its end.
        let is_settled = std::mem::replace(&mut seen, held_until) == held_until;
        let (now, _) = consensus.ledger().newest_stamp();
        let left = held_until.unwrap_or_default().saturating_since(now);
        if is_settled && held_until > warned_until && !left.is_zero() {
            events::warn!(
                "the cluster is new, and holds calls back for {} s more, because a former one may \
                 have used their limit; if none came before, `turnstile end-wait` ends the wait",
                left.as_secs() + 1,
            );
            warned_until = held_until;
        }
    }
}
