//! The heartbeats of a session, by which a client behind a proxy sees that its node still runs.

use std::task::Poll;

use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt as _};
use tonic::Status;

use crate::clock;
use crate::wire::throttle::HEARTBEAT_INTERVAL;
use crate::wire::v1;

pub(super) type Responses = BoxStream<'static, Result<v1::SessionResponse, Status>>;

/// Adds heartbeats to the responses of a session, until they end.
pub(super) fn with_heartbeats(
    mut responses: impl Stream<Item = Result<v1::SessionResponse, Status>> + Send + Unpin + 'static,
) -> Responses {
    let mut due = Box::pin(clock::sleep(HEARTBEAT_INTERVAL));
    Box::pin(stream::poll_fn(move |context| {
        let response = responses.poll_next_unpin(context);
        if response.is_pending() && due.as_mut().poll(context).is_ready() {
            due.set(clock::sleep(HEARTBEAT_INTERVAL));
            return Poll::Ready(Some(Ok(v1::SessionResponse::default())));
        }
        response
    }))
}
