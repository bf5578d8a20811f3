//! Sends adjustments to the connection's owner. An adjustment changes a connection apart from a
//! grant: it sets a pause, corrects a cost, or renews or ends a hold.
//!
//! Promises: the router repeats an adjustment until the ledger has answered, and the ledger applies
//! the adjustment only once.

use std::sync::Arc;

use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;

use super::pending_acquire::Owner;
use super::{Route, RouteError, Router};
use crate::clock::Clock;
use crate::engine::accounting::ledger::{Adjustment, AdjustmentOutcome};
use crate::engine::model::key::ConnectionKey;
use crate::owner::{self, Admission, AdmissionGuard, OwnerReply};
use crate::stop_reason::StopReason;
use crate::wire::adjustment::MAX_TOGETHER;

impl Router {
    /// Commits an adjustment and returns its outcome.
    ///
    /// # Errors
    /// When a bound is reached, the owner refuses, or the node has stopped.
    pub async fn adjust(
        &self,
        key: &ConnectionKey,
        adjustment: Adjustment,
    ) -> Result<AdjustmentOutcome, RouteError> {
        let mut outcomes = self.adjust_together(&[(key.clone(), adjustment)]).await?;
        Ok(outcomes.pop().unwrap_or(AdjustmentOutcome::Unknown))
    }

    /// Commits adjustments of one connection and its scopes in one log entry, and returns an
    /// outcome for each adjustment. The caller may pass at most [`MAX_TOGETHER`] adjustments.
    pub(crate) async fn adjust_together(
        &self,
        adjustments: &[(ConnectionKey, Adjustment)],
    ) -> Result<Vec<AdjustmentOutcome>, RouteError> {
        let mut stopped = self.stopped.clone();
        tokio::select! {
            answer = self.attempt_adjust(adjustments) => return answer,
            _ = stopped.wait_for(Option::is_some) => {}
        }
        // A node that shuts down accepts no more requests, but still frees concurrency slots.
        let ends = adjustments.iter().filter_map(|(key, adjustment)| {
            if let Adjustment::EndHold(id) = adjustment { Some((key.clone(), *id)) } else { None }
        });
        self.owners().pending_adjustments().end_holds(ends);
        Err(self.with_stop_reason(RouteError::Stopped { reason: StopReason::ShutDown }).await)
    }

    async fn attempt_adjust(
        &self,
        adjustments: &[(ConnectionKey, Adjustment)],
    ) -> Result<Vec<AdjustmentOutcome>, RouteError> {
        let admission_guard = admit(&self.admission, adjustments)?;
        let mut route = self.route();
        loop {
            match route.adjust(self.clock, adjustments, &admission_guard).await {
                Ok(outcomes) => return Ok(outcomes),
                Err(Some(error)) => return Err(error),
                Err(None) => self.replace_ended(&mut route).await,
            }
        }
    }
}

fn admit(
    admission: &Admission,
    adjustments: &[(ConnectionKey, Adjustment)],
) -> Result<Arc<AdmissionGuard>, RouteError> {
    let admission_guard = admission.admit_adjustments(adjustments).map(Arc::new);
    admission_guard.map_err(|max_in_flight| RouteError::TooManyInFlight { max_in_flight })
}

impl Route {
    /// Sends the node's pending adjustments to the current owners, until the future is dropped.
    pub(crate) fn send_pending_adjustments(self, clock: Clock) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let pending = self.owners.pending_adjustments();
            let admission = Admission::new(0);
            let send = async |adjustments: Vec<_>| {
                if let Ok(admission_guard) = admit(&admission, &adjustments) {
                    // If this fails, the cluster is gone.
                    drop(self.adjust(clock, &adjustments, &admission_guard).await);
                }
                pending.finish(adjustments.len());
            };
            let mut sending = FuturesUnordered::new();
            loop {
                let adjustments = tokio::select! {
                    adjustments = pending.take() => adjustments,
                    Some(()) = sending.next() => continue,
                };
                let connections = adjustments
                    .chunk_by(|(key, _), (next, _)| key.without_scope() == next.without_scope());
                for message in
                    connections.flat_map(|of_connection| of_connection.chunks(MAX_TOGETHER))
                {
                    sending.push(send(message.to_vec()));
                }
            }
        })
    }

    /// Sends one message with the adjustments, and repeats the message until an owner answers.
    /// Fails with `None` if the route has ended.
    async fn adjust(
        &self,
        clock: Clock,
        adjustments: &[(ConnectionKey, Adjustment)],
        admission_guard: &Arc<AdmissionGuard>,
    ) -> Result<Vec<AdjustmentOutcome>, Option<RouteError>> {
        let Some((key, _)) = adjustments.first() else { return Ok(Vec::new()) };
        loop {
            let owner = self.await_owner(key).await.ok_or(None)?;
            let epoch = self.epoch();
            let admission_guard = Arc::clone(admission_guard);
            let error = match owner {
                Owner::Local(_, shard) => {
                    let admitted = self.owners.admit_pauses(adjustments);
                    admitted.map_err(|max_keys| RouteError::TooManyKeys { max_keys })?;
                    let answer = owner::adjust(
                        &self.proposer,
                        clock,
                        epoch,
                        adjustments,
                        &shard,
                        admission_guard,
                    );
                    let answer = tokio::select! {
                        answer = answer => answer,
                        // When the node's run ends, its proposer leaves the proposal unanswered.
                        () = self.owners.clone().ended() => None,
                    };
                    match answer.ok_or(None)? {
                        Ok(outcomes) => return Ok(outcomes),
                        Err(epoch) => self.await_ring(epoch).await,
                    }
                    continue;
                }
                Owner::Remote(session) => {
                    match session.adjust(key, epoch, adjustments, admission_guard).await {
                        Ok(OwnerReply::Adjusted(outcomes)) => return Ok(*outcomes),
                        Ok(OwnerReply::Refused(refusal)) => RouteError::Refused(*refusal),
                        Ok(OwnerReply::TooManyKeys { max_keys }) => {
                            RouteError::TooManyKeys { max_keys }
                        }
                        Ok(OwnerReply::TooManyInFlight { max_in_flight }) => {
                            RouteError::TooManyInFlight { max_in_flight }
                        }
                        Ok(OwnerReply::NotOwner(epoch)) => {
                            self.await_ring(epoch).await;
                            continue;
                        }
                        Ok(_) | Err(_) => continue,
                    }
                }
            };
            return Err(Some(error));
        }
    }
}
