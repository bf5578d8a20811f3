//! The acquires by which a request enters the queue of its connection, and leaves it with a ticket.

use std::future::pending;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;

use super::Wanted;
use super::places::Place;
use crate::client::AcquireError;
use crate::clock::Clock;
use crate::engine::model::grant::RequestId;
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::ticket::Ticket;
use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::engine::scheduling::throttle::Patience;
use crate::gateway::Upstreams;
use crate::serving::{HeldPermit, Slots};

pub(super) type Acquiring = Pin<Box<dyn Future<Output = Result<HeldPermit, AcquireError>> + Send>>;

/// How a wait ends without a slot.
#[derive(Debug, Clone, Copy)]
pub(super) enum End {
    /// The request is refused, at once if its wait is known to be longer.
    Refuse(Duration),
    /// The request leaves by itself when its time is over.
    Leave,
    /// The request gets a ticket at once.
    Defer,
}

/// Sends acquires to the owners of connections. They outlive the request that has begun them.
#[derive(Debug, Clone)]
pub(super) struct Acquirer {
    pub slots: Slots,
    pub upstreams: Upstreams,
    pub clock: Clock,
}

impl Acquirer {
    /// Waits for a slot at `place`, by the newest limits of the upstream.
    pub(super) fn acquire(
        &self,
        wanted: &Wanted,
        place: Place,
        end: End,
    ) -> impl Future<Output = Result<HeldPermit, AcquireError>> + Send + 'static {
        let Self { slots, upstreams, clock } = self.clone();
        let upstream = Arc::clone(&wanted.upstream);
        let queue = wanted.queue.clone();
        let mut request = AcquireRequest {
            id: place.id,
            attempt: place.attempt,
            ticket: place.ticket,
            ..wanted.request(Patience::Endless)
        };
        request.terms.retryable = true;
        request.terms.cost = place.cap.apply(request.terms.cost);
        let called_at = clock.now();
        let mut waited = place.began_at.map(|at| called_at.saturating_since(at));
        async move {
            loop {
                let now = clock.now();
                let passed = now.saturating_since(called_at);
                request.waited = waited.map_or(Duration::ZERO, |waited| waited + passed);
                request.patience = match end {
                    End::Refuse(max_wait) if max_wait <= passed => Patience::Never,
                    End::Refuse(max_wait) => Patience::MaxWait(called_at + max_wait),
                    End::Leave => Patience::Endless,
                    // A time long ago, because the owner defers a request only after a grace.
                    End::Defer => Patience::Defer(now.saturating_sub(Duration::from_secs(1))),
                };
                let queue = queue.as_deref();
                // Cancel-safe: a request that is dropped leaves the queue, and returns with its age.
                (request.terms.limits, request.terms.scoping) = tokio::select! {
                    biased;
                    limits = upstreams.other_limits(&upstream, queue, &request) => limits,
                    acquired = slots.acquire(&request) => match acquired {
                        // The request has waited for hours, and was sent to another owner.
                        Err(AcquireError::Invalid(InvalidInput::OverdueTicket)) => {
                            request.ticket = None;
                            continue;
                        }
                        acquired => return acquired,
                    },
                };
                waited.get_or_insert_default();
            }
        }
    }

    /// Takes a request out of the queue, and returns the ticket for its place. `acquiring` is the
    /// acquire that has the place now.
    pub(super) fn leave(
        &self,
        wanted: &Wanted,
        place: Place,
        acquiring: Acquiring,
    ) -> impl Future<Output = Option<Box<Ticket>>> + Send + 'static {
        let cap = place.cap.clone();
        let deferring = self.acquire(wanted, place, End::Defer);
        let acquirer = self.clone();
        let wanted = wanted.clone();
        async move {
            // The first acquire ends as superseded, unless it was granted before.
            let superseded = give_back(acquiring).then(|_| pending());
            // Cancel-safe: an acquire that is dropped returns its slot.
            let refusal = tokio::select! {
                biased;
                never = superseded => never,
                refusal = give_back(deferring) => refusal,
            };
            let refusal = refusal?;
            let AcquireError::Deferred { ticket, .. } = refusal.without_scope() else {
                return None;
            };
            // The owner keeps room for the holder of a ticket until it has come back once, but most
            // clients never do. The ticket stays valid.
            let place =
                Place { ticket: Some(ticket.clone()), cap, ..Place::new(RequestId::random()) };
            give_back(acquirer.acquire(&wanted, place, End::Refuse(Duration::ZERO))).await;
            Some(ticket.clone())
        }
    }
}

/// Returns the slot of an acquire to the next request, or the error if it has none.
async fn give_back(
    acquire: impl Future<Output = Result<HeldPermit, AcquireError>>,
) -> Option<AcquireError> {
    acquire.await.map(HeldPermit::give_back).err()
}
