//! Sends acquires to their owner: an actor on this node, or another node through a session.

use std::sync::Arc;

use futures_util::FutureExt as _;
use ractor::ActorRef;
use tokio::sync::oneshot;

use super::route_error::{RouteError, stopped_error};
use super::{AcquireRequest, Route, Router};
use crate::engine::attempts;
use crate::engine::grant::{Epoch, ShardId};
use crate::engine::session::RoutedAcquire;
use crate::engine::throttle::{Acquire, Refusal};
use crate::owner::{Admitted, GrantedSlot, Message, OwnerReply, RemoteOwner as _, ReplySender};
use crate::peers::RouterSession;

/// The owner of a connection according to the ring.
#[derive(Debug, Clone)]
pub(super) enum Owner {
    /// An actor on this node.
    Local(ShardId, ActorRef<Message>),
    /// Another node, through the session with it.
    Remote(Arc<RouterSession>),
}

/// The owner at which an acquire is queued. For another node, with the acquire's number in the
/// session.
#[derive(Debug, Clone)]
pub(super) enum OwnerRef {
    Local(ShardId, ActorRef<Message>),
    Remote(Arc<RouterSession>, u64),
}

/// Where an acquire is sent next.
pub(super) enum Target {
    /// To the owner of its connection.
    Owner(Owner),
    /// To the owner from which a slot arrived after its delivery bound. The owner takes the slot
    /// back, and the acquire gets its former position in the queue.
    Again(Box<GrantedSlot>, OwnerRef),
}

/// An acquire that was sent to its owner. Dropping it removes the waiter from the queue.
pub(super) struct PendingAcquire<'a> {
    request: &'a AcquireRequest,
    owner: OwnerRef,
    answer: oneshot::Receiver<OwnerReply>,
    /// Present until the owner has answered. Then the caller receives it. If the caller stops
    /// waiting, it is sent to the owner with the cancellation, and released when the owner has
    /// processed that.
    ticket: Option<Admitted>,
}

impl PendingAcquire<'_> {
    /// Waits for the owner's reply. `None` if the owner has ended.
    pub(super) fn reply(&mut self) -> impl Future<Output = Option<OwnerReply>> {
        (&mut self.answer).map(Result::ok)
    }

    /// Takes the ticket, once the owner has replied.
    pub(super) const fn take_ticket(&mut self) -> Option<Admitted> {
        self.ticket.take()
    }

    /// The owner that has answered.
    pub(super) fn into_owner(self) -> OwnerRef {
        self.owner.clone()
    }
}

impl Drop for PendingAcquire<'_> {
    fn drop(&mut self) {
        if let Some(ticket) = self.ticket.take() {
            // Close the channel first. It lets the owner distinguish this waiter from a retry that
            // has replaced it.
            self.answer.close();
            match &self.owner {
                // If the owner has ended, there is no queue to leave.
                OwnerRef::Local(_, shard) => drop(shard.cast(Message::Cancel(
                    self.request.key.clone(),
                    self.request.id,
                    ticket,
                ))),
                OwnerRef::Remote(session, number) => session.cancel(*number, ticket),
            }
        }
    }
}

/// Why an owner has not answered an acquire.
pub(super) enum Unanswered {
    /// The connection has moved.
    Moved,
    /// Another node owns the connection, by a ring of at least this epoch.
    NotOwner(Epoch),
    /// The owner has ended.
    Ended,
}

impl Router {
    /// Sends the acquire to its owner.
    pub(super) fn enqueue<'a>(
        &self,
        route: &Route,
        request: &'a AcquireRequest,
        target: Target,
        attempts::Message { attempt, began_at }: attempts::Message,
        ticket: Admitted,
    ) -> PendingAcquire<'a> {
        let now = self.clock.now();
        let waited = began_at.map(|at| now.saturating_since(at)).unwrap_or_default();
        let routed = || RoutedAcquire::new(request, now, route.epoch(), attempt, began_at);
        let (owner, answer) = match target {
            Target::Owner(Owner::Local(id, shard)) => {
                let (reply, answer) = ReplySender::channel();
                let acquire = Acquire::new(request, attempt, waited, reply);
                // If the owner has ended, the reply channel is dropped with the message, and the
                // answer is `None` at once.
                drop(shard.cast(Message::Acquire(request.key.clone(), acquire, now)));
                (OwnerRef::Local(id, shard), answer)
            }
            Target::Owner(Owner::Remote(session)) => {
                let (number, answer) = session.acquire(&routed());
                (OwnerRef::Remote(session, number), answer)
            }
            Target::Again(slot, OwnerRef::Local(id, shard)) => {
                let (reply, answer) = ReplySender::channel();
                let acquire = Acquire::new(request, attempt, waited, reply);
                drop(shard.cast(Message::Requeue(request.key.clone(), *slot.grant(), acquire)));
                slot.forget();
                (OwnerRef::Local(id, shard), answer)
            }
            Target::Again(slot, OwnerRef::Remote(session, number)) => {
                let answer = session.too_late(number, &routed());
                session.end_hold(&slot);
                slot.forget();
                (OwnerRef::Remote(session, number), answer)
            }
        };
        PendingAcquire { request, owner, answer, ticket: Some(ticket) }
    }
}

/// The slot that an owner has granted, or why another owner must be asked.
pub(super) fn granted_slot(
    reply: Option<OwnerReply>,
) -> Result<Result<Box<GrantedSlot>, Unanswered>, RouteError> {
    match reply {
        Some(OwnerReply::Granted(offer)) => {
            offer.take().map(Ok).ok_or_else(|| stopped_error("its slot was already taken"))
        }
        Some(OwnerReply::NotOwner(epoch)) => Ok(Err(Unanswered::NotOwner(epoch))),
        Some(OwnerReply::Adjusted(_) | OwnerReply::Explained(_)) | None => {
            Ok(Err(Unanswered::Ended))
        }
        Some(OwnerReply::Refused(refusal)) if *refusal == Refusal::Moved => {
            Ok(Err(Unanswered::Moved))
        }
        Some(OwnerReply::Refused(refusal)) => Err(RouteError::Refused(*refusal)),
        Some(OwnerReply::TooManyKeys { max_keys }) => Err(RouteError::TooManyKeys { max_keys }),
        Some(OwnerReply::TooManyInFlight { max_in_flight }) => {
            Err(RouteError::TooManyInFlight { max_in_flight })
        }
    }
}
