//! Sends a request when its turn has come, and again if the upstream refuses it because of its
//! rate.

use std::error::Error;
use std::iter::successors;
use std::time::Duration;

use axum::extract::Request;
use axum::response::Response;

use super::Call;
use crate::client::{AcquireError, PermitRef};
use crate::clock;
use crate::gateway::client::{Origin, PooledConnection, SendError};
use crate::gateway::record::{Outcome, Record};
use crate::gateway::request::body::BodyError;
use crate::gateway::response::answer::Answer;
use crate::gateway::response::retry::{self, RefusedCall};
use crate::gateway::tokens::settlement::Settlement;
use crate::gateway::waiting::queue::{Turns, Wanted};
use crate::gateway::{Gateway, GatewayError};
use crate::serving::HeldPermit;

impl Call {
    /// Returns the upstream's answer, which is streamed.
    ///
    /// # Errors
    /// When there is no answer of the upstream.
    pub(in crate::gateway) async fn run(
        mut self: Box<Self>,
        mut record: Box<Record>,
    ) -> Result<Response, GatewayError> {
        match self.answer(&mut record).await {
            Ok(answer) => Ok(self.respond(answer, record)),
            Err(error) => {
                let is_failure = matches!(
                    error,
                    GatewayError::NoResponse { .. }
                        | GatewayError::FirstByteTimeout { .. }
                        | GatewayError::Connect(_)
                );
                record.outcome = if is_failure { Outcome::Failed } else { Outcome::Refused };
                Err(error)
            }
        }
    }

    async fn answer(&mut self, record: &mut Record) -> Result<Answer, GatewayError> {
        let (mut refusal, mut unannounced) = (None, 0);
        loop {
            let reserving = reserve(&self.gateway, &self.origin, &self.wanted, &mut self.turns);
            let (connection, slot) = match reserving.await {
                Ok(reserved) => reserved,
                // The next slot is too far away. The upstream's own refusal says more than ours.
                Err(GatewayError::Acquire(AcquireError::NotNow { .. })) if refusal.is_some() => {
                    return refusal.ok_or(GatewayError::Stopping);
                }
                Err(error) => return Err(error),
            };
            record.waited = self.turns.waited;
            let sent = self.send(connection, slot).await;
            if !matches!(sent, Ok(None)) {
                record.count_attempt();
            }
            let Some(Sent { mut answer, began_after, used }) = sent? else { continue };
            record.response_began(began_after);
            record.settlement = self.upstream.tokens.zip(used).map(|(accounting, permit)| {
                Settlement::new(&self.gateway, permit, accounting, &answer.head.headers)
            });
            if !retry::is_refusal(answer.head.status, &answer.head.headers) {
                return Ok(answer);
            }
            answer.peek().await;
            let call = RefusedCall { method: &self.method, headers: &self.headers, unannounced };
            let (status, headers) = (answer.head.status, &answer.head.headers);
            let consequence = retry::consequence(status, headers, &answer.start, call);
            let Some(pause) = consequence.pause else { return Ok(answer) };
            self.gateway.queue.pause(&self.wanted, pause).await;
            if !consequence.is_repeated || pause > self.turns.left || self.body.whole().is_none() {
                return Ok(answer);
            }
            unannounced += usize::from(!consequence.is_announced);
            self.turns.begin_again();
            refusal = Some(answer);
        }
    }

    /// Sends the request once. Returns `None` if the upstream had just closed the connection: then
    /// it was not sent, and needs another slot.
    pub(in crate::gateway) async fn send(
        &mut self,
        mut connection: PooledConnection,
        slot: Slot,
    ) -> Result<Option<Sent>, GatewayError> {
        let mut request = Request::new(self.body.take());
        *request.method_mut() = self.method.clone();
        *request.uri_mut() = self.uri.clone();
        *request.headers_mut() = self.headers.clone();
        let permit = slot.used();
        let used = permit.as_ref().map(HeldPermit::permit_ref);
        let began_at = self.gateway.clock.now();
        let within = self.upstream.first_byte_timeout;
        let sending = Box::pin(clock::timeout(within, connection.send(request)));
        let sent = match permit {
            Some(permit) => permit.run(sending).await,
            None => sending.await,
        };
        let sent = sent.map_err(|_| GatewayError::FirstByteTimeout { within });
        if let Ok(Err(SendError::NotSent(unsent))) = sent {
            if let Some(used) = used {
                self.gateway.queue.give_back(&used).await;
            }
            if !connection.is_reused() {
                let reason = "it closes new connections at once".to_owned();
                return Err(GatewayError::NoResponse { reason });
            }
            self.body.take_back(unsent);
            self.turns.begin_again();
            return Ok(None);
        }
        match sent? {
            Ok(response) => {
                let began_after = self.gateway.clock.now().saturating_since(began_at);
                let (head, body) = response.into_parts();
                self.gateway.metrics.count_response(head.status);
                Ok(Some(Sent { answer: Answer::new(head, body, connection), began_after, used }))
            }
            Err(SendError::NotSent(_)) => Ok(None),
            Err(SendError::Failed(error)) => Err(send_error(&error)),
        }
    }
}

/// A request that was answered.
pub(in crate::gateway) struct Sent {
    pub answer: Answer,
    /// The time until the answer began.
    pub began_after: Duration,
    /// The slot that the request has used.
    used: Option<PermitRef>,
}

/// Waits for a slot and a connection that can take a request in time.
///
/// # Errors
/// Those of the queue, or when the upstream cannot be reached.
pub(in crate::gateway) async fn reserve(
    gateway: &Gateway,
    origin: &Origin,
    wanted: &Wanted,
    turns: &mut Turns,
) -> Result<(PooledConnection, Slot), GatewayError> {
    let mut opened = None;
    loop {
        let slot = Slot(Some(gateway.queue.wait(wanted, turns).await?));
        let mut connecting = Box::pin(async {
            match opened.take() {
                Some(connection) => Ok(connection),
                None => gateway.pool.connection(origin).await,
            }
        });
        let Some(within) = slot.0.as_ref().and_then(HeldPermit::start_within) else {
            return Ok((connecting.await?, slot));
        };
        if let Ok(connection) = clock::timeout(within, connecting.as_mut()).await {
            return Ok((connection?, slot));
        }
        // The slot goes to another request, and this one comes back when it can start.
        drop(slot);
        let connection = connecting.await?;
        opened = Some(connection);
    }
}

/// A granted slot that no request has used yet. Dropping it returns the slot.
pub(in crate::gateway) struct Slot(Option<HeldPermit>);

impl Slot {
    /// The permit of a request that is about to be sent.
    fn used(mut self) -> Option<HeldPermit> {
        self.0.take()
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        if let Some(permit) = self.0.take() {
            permit.give_back();
        }
    }
}

/// Describes why a request has no response. The cause may be its own body.
fn send_error(error: &hyper::Error) -> GatewayError {
    let causes = successors(error.source(), |&cause| cause.source());
    let body_error = causes.filter_map(|cause| cause.downcast_ref::<BodyError>()).next();
    body_error
        .cloned()
        .map_or_else(|| GatewayError::NoResponse { reason: error.to_string() }, GatewayError::Body)
}
