//! Sends adjustments (pauses, costs, holds) to the connection's owner. An adjustment is
//! repeated until the ledger has answered, and it is applied only once.

use std::sync::Arc;

use super::pending_acquire::Owner;
use super::{RouteError, Router};
use crate::engine::key::ConnectionKey;
use crate::engine::ledger::{Adjustment, AdjustmentOutcome, Level};
use crate::owner::{self, Admitted, OwnerReply};
use crate::stop_reason::StopReason;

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
        let ticket = self.admission.admit_adjustment(&adjustment);
        let ticket = Arc::new(
            ticket.map_err(|max_in_flight| RouteError::TooManyInFlight { max_in_flight })?,
        );
        let mut stopped = self.stopped.clone();
        let adjusted = tokio::select! {
            answer = self.attempt_adjust(key, adjustment, &ticket) => answer,
            _ = stopped.wait_for(Option::is_some) => {
                Err(RouteError::Stopped { reason: StopReason::ShutDown })
            }
        };
        match adjusted {
            Ok(adjusted) => Ok(adjusted),
            Err(error) => Err(self.with_stop_reason(error).await),
        }
    }

    async fn attempt_adjust(
        &self,
        key: &ConnectionKey,
        adjustment: Adjustment,
        ticket: &Arc<Admitted>,
    ) -> Result<AdjustmentOutcome, RouteError> {
        let of_scope = key.scope().map(|_| Level::of_scopes());
        let needed = adjustment.is_of_hold().then(Level::of_limit_kinds).or(of_scope);
        if let Some(needed) = needed.filter(|needed| !self.has_level(*needed)) {
            Box::pin(self.require_level(key, needed)).await?;
        }
        let mut route = self.route();
        loop {
            let owner = self.await_owner(&mut route, key).await;
            let epoch = route.epoch();
            match owner {
                Owner::Local(_, shard) => {
                    let ticket = Arc::clone(ticket);
                    let admitted = route.owners.admit_pause(key, &adjustment);
                    admitted.map_err(|max_keys| RouteError::TooManyKeys { max_keys })?;
                    let answer = owner::adjust(
                        &route.proposer,
                        self.clock,
                        epoch,
                        key,
                        adjustment,
                        &shard,
                        ticket,
                    );
                    let answer = tokio::select! {
                        answer = answer => answer,
                        // A proposal of a run that has ended stays in its queue.
                        () = route.owners.clone().ended() => None,
                    };
                    match answer {
                        Some(Ok(adjusted)) => return Ok(adjusted),
                        Some(Err(epoch)) => route.await_ring(epoch).await,
                        None => self.replace_ended(&mut route).await,
                    }
                }
                Owner::Remote(session) => {
                    match session.adjust(key, epoch, adjustment, Arc::clone(ticket)).await {
                        Ok(OwnerReply::Adjusted(adjusted)) => return Ok(*adjusted),
                        Ok(OwnerReply::Refused(refusal)) => {
                            return Err(RouteError::Refused(*refusal));
                        }
                        Ok(OwnerReply::TooManyKeys { max_keys }) => {
                            return Err(RouteError::TooManyKeys { max_keys });
                        }
                        Ok(OwnerReply::TooManyInFlight { max_in_flight }) => {
                            return Err(RouteError::TooManyInFlight { max_in_flight });
                        }
                        Ok(OwnerReply::NotOwner(epoch)) => route.await_ring(epoch).await,
                        Ok(_) | Err(_) => {}
                    }
                }
            }
        }
    }
}
