//! The heartbeats of a session, by which a client behind a proxy sees that its node still runs.

use std::task::Poll;

use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt as _};
use tokio::task::coop;
use tonic::Status;

use crate::clock;
use crate::wire::throttle::HEARTBEAT_INTERVAL;
use crate::wire::v1;

pub(super) type Responses = BoxStream<'static, Result<v1::SessionResponse, Status>>;

/// Adds heartbeats to the responses of a session, until they end.
pub(super) fn with_heartbeats(
    mut responses: impl Stream<Item = Result<v1::SessionResponse, Status>> + Send + Unpin + 'static,
) -> Responses {
    // A session that reads a backlog uses up its task's budget, and a timer would yield with it.
    let timer = || coop::unconstrained(clock::sleep(HEARTBEAT_INTERVAL));
    let mut due = Box::pin(timer());
    Box::pin(stream::poll_fn(move |context| {
        let response = responses.poll_next_unpin(context);
        if response.is_pending() && due.as_mut().poll(context).is_ready() {
            due.set(timer());
            return Poll::Ready(Some(Ok(v1::SessionResponse::default())));
        }
        response
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_session_that_is_busy_with_a_backlog_sends_heartbeats() {
        let busy = stream::poll_fn(|context| {
            while let Poll::Ready(budget) = coop::poll_proceed(context) {
                budget.made_progress();
            }
            Poll::Pending
        });
        let first = clock::timeout(HEARTBEAT_INTERVAL * 60, with_heartbeats(busy).next()).await;
        assert_eq!(first.unwrap().unwrap().unwrap(), v1::SessionResponse::default());
    }
}
