//! One attempt of a request: it gets a slot and a connection, and is sent.

use std::time::Duration;

use axum::extract::Request;
use futures_util::future::OptionFuture;

use super::Call;
use crate::causes::causes;
use crate::client::{AcquireError, PermitRef};
use crate::clock;
use crate::engine::model::ticket::Ticket;
use crate::gateway::client::{Origin, PROXY_CREDENTIALS, PooledConnection, SendError, Unprocessed};
use crate::gateway::request::body::BodyError;
use crate::gateway::request::headers::has_unknown_coding;
use crate::gateway::response::answer::Answer;
use crate::gateway::waiting::Wanted;
use crate::gateway::waiting::queue::Turns;
use crate::gateway::{Gateway, GatewayError};
use crate::serving::HeldPermit;

/// How often a request is sent again that the upstream has not processed.
const MAX_RESENDS: u32 = 8;

/// The delay before the second of these attempts. It doubles with each further one.
const RESEND_DELAY: Duration = Duration::from_millis(10);

impl Call {
    /// Sends the request once. Returns `None` if the upstream has certainly not processed it, as
    /// when it had just closed the connection. Then the request needs another slot.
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
        let place = permit.as_ref().map(|permit| Ticket::of_grant(permit.grant()));
        let wants_readings = permit.as_ref().is_some_and(|permit| permit.grant().wants_readings);
        let began_at = self.gateway.clock.now();
        let within = self.upstream.first_byte_timeout;
        let hold =
            permit.as_ref().and_then(|permit| self.gateway.queue.keep_hold(permit)).map(Box::new);
        let lost = OptionFuture::from(hold.as_ref().map(|hold| Box::pin(hold.lost())));
        let sending = clock::timeout(within, connection.send(request));
        let sending = Box::pin(async {
            // The request is dropped with its connection, so it ends at the upstream, too.
            tokio::select! {
                biased;
                sent = sending => sent.map_err(|_| GatewayError::FirstByteTimeout { within }),
                Some(()) = lost => {
                    Err(GatewayError::NoResponse { reason: AcquireError::HoldLost.to_string() })
                }
            }
        });
        let sent = match permit {
            Some(permit) => permit.run_timed(sending, |sent| matches!(sent, Ok(Ok(_)))).await,
            None => sending.await,
        };
        let response = match sent? {
            Ok(response) => response,
            Err(SendError::Failed(error)) => return Err(send_error(&error)),
            Err(SendError::Unprocessed(cause)) => {
                drop((connection, hold));
                Box::pin(self.prepare_resend(cause, used, place)).await?;
                return Ok(None);
            }
        };
        let began_after = self.gateway.clock.now().saturating_since(began_at);
        let (head, body) = response.into_parts();
        self.gateway.metrics.count_response(head.status);
        if let Some(used) = used.as_ref().filter(|_| wants_readings) {
            self.gateway.queue.observe(used, &head, self.upstream.max_pause);
        }
        if head.status.is_informational() || has_unknown_coding(&head.headers) {
            let reason = "has a protocol or a transfer coding that the request has not offered";
            return Err(GatewayError::BadResponse { reason });
        }
        let mut answer = Answer::new(&self.method, head, body, connection);
        answer.hold = hold;
        Ok(Some(Sent { answer, began_after }))
    }

    /// Returns the slot of a request that was not processed, and gives it its former place.
    ///
    /// # Errors
    /// If the request cannot be sent again, or that would not help.
    async fn prepare_resend(
        &mut self,
        cause: Unprocessed,
        used: Option<PermitRef>,
        place: Option<Ticket>,
    ) -> Result<(), GatewayError> {
        if let Some(used) = used {
            self.gateway.queue.give_back(&used).await;
        }
        let give_up = |reason| Err(GatewayError::Unprocessed { reason });
        match cause {
            Unprocessed::NotSent(body) => self.body.take_back(body),
            Unprocessed::Refused if self.body.whole().is_some() => {}
            Unprocessed::Refused => {
                return give_up("it has refused the stream of a large body: send it again");
            }
            Unprocessed::ProxyCredentials => return give_up(PROXY_CREDENTIALS),
        }
        self.turns.resends += 1;
        if self.turns.resends > MAX_RESENDS {
            return give_up("it refuses every stream, or closes every connection at once");
        }
        if let Some(doublings) = self.turns.resends.checked_sub(2) {
            clock::sleep(RESEND_DELAY * (1 << doublings)).await;
        }
        self.turns.begin_again_at(place);
        Ok(())
    }
}

/// A request that was answered.
pub(in crate::gateway) struct Sent {
    pub answer: Answer,
    /// The time until the answer began.
    pub began_after: Duration,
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
        if let Some(connection) = opened.take().or_else(|| gateway.pool.ready(origin)) {
            return Ok((connection, slot));
        }
        let mut connecting = Box::pin(gateway.pool.connection(origin));
        let Some(within) = slot.0.as_ref().and_then(HeldPermit::start_within) else {
            return Ok((connecting.await?, slot));
        };
        if let Ok(connection) = clock::timeout(within, connecting.as_mut()).await {
            // A process that was stalled finds the connection open before it sees the timeout.
            if slot.0.as_ref().and_then(HeldPermit::start_within) != Some(Duration::ZERO) {
                return Ok((connection?, slot));
            }
            opened = Some(connection?);
            continue;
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
    pub(in crate::gateway) fn permit_ref(&self) -> Option<PermitRef> {
        self.0.as_ref().map(HeldPermit::permit_ref)
    }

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
    causes(error)
        .find_map(|cause| cause.downcast_ref::<BodyError>())
        .cloned()
        .map_or_else(|| GatewayError::NoResponse { reason: error.to_string() }, GatewayError::Body)
}
