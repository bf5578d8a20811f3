//! Sends one merged request, and reads its whole answer.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::http::{HeaderMap, StatusCode, header};

use super::QueueKey;
use super::batcher::{BadBody, CallFailure};
use crate::gateway::call::{Call, Sent, Slot};
use crate::gateway::client::PooledConnection;
use crate::gateway::request::body::Reservation;
use crate::gateway::response::answer::ReadError;
use crate::gateway::{Gateway, GatewayError};
use crate::refusal::Callers;
use crate::spelling::without_mark;

/// The longest answer of an upstream, in bytes.
const MAX_ANSWER_BYTES: u64 = 256 << 20;

/// The longest pause after refusals that name no time, unless the limit has a longer window.
const MAX_PAUSE: Duration = Duration::from_secs(60);

/// What an upstream has replied.
pub(super) enum Reply {
    /// The body counts as the gateway's memory for as long as a piece of it exists.
    Answer(StatusCode, HeaderMap, Bytes),
    /// The answer does not fit into the gateway's memory. A part of it may.
    TooLarge(CallFailure),
    /// The requests have to be sent again.
    Again,
}

/// Sends the call and reads the whole answer.
///
/// # Errors
/// If there is no answer that can be read.
pub(super) async fn exchange(
    gateway: &Arc<Gateway>,
    key: &QueueKey,
    call: &mut Call,
    connection: PooledConnection,
    slot: Slot,
) -> Result<Reply, CallFailure> {
    let sent = Box::pin(call.send(connection, slot)).await;
    let Some(Sent { mut answer, began_after, .. }) = sent.map_err(|error| to_failure(&error))?
    else {
        return Ok(Reply::Again);
    };
    gateway.metrics.response_began(began_after);
    let status = answer.head.status;
    if let Some(consequence) = call.consequence(&mut answer, 0).await {
        let mut pause = consequence.pause;
        if !consequence.is_announced {
            pause = pause.max(next_pause(gateway, key, call));
        }
        // The next merged call would have the same requests, so it waits in any case.
        let callers = consequence.callers.max(Callers::Connection);
        call.pause(callers, pause).await;
        if consequence.is_repeated {
            return Ok(Reply::Again);
        }
    } else {
        gateway.batches.with(key, |queue| queue.refusals = 0);
    }
    let headers = std::mem::take(&mut answer.head.headers);
    if let Some(coding) =
        headers.get(header::CONTENT_ENCODING).filter(|coding| *coding != "identity")
    {
        let rule = format!("is compressed by {coding:?}, although the request has excluded that");
        return Err(CallFailure::BadAnswer(BadBody(rule)));
    }
    let bad = |error: &ReadError| CallFailure::BadAnswer(BadBody(error.to_string()));
    match answer.read(MAX_ANSWER_BYTES, Reservation::new(&gateway.buffers)).await {
        Ok(body) => Ok(Reply::Answer(status, headers, body.slice_ref(without_mark(&body)))),
        Err(error @ ReadError::TooLarge(_)) => Ok(Reply::TooLarge(bad(&error))),
        Err(error @ ReadError::BrokenOff(_)) => Err(bad(&error)),
    }
}

/// How long the connection pauses after a refusal that names no time: one interval of its limit,
/// then twice as long each time.
fn next_pause(gateway: &Gateway, key: &QueueKey, call: &Call) -> Duration {
    let refusals = gateway.batches.with(key, |queue| {
        queue.refusals = queue.refusals.saturating_add(1);
        queue.refusals
    });
    let interval = call.upstream.rate_limits.iter().find(|limit| limit.is_window());
    let interval = interval.map_or(Duration::ZERO, |limit| limit.window());
    let interval = interval.max(Duration::from_secs(1));
    let doubled = interval.saturating_mul(1 << refusals.unwrap_or(1).saturating_sub(1).min(16));
    doubled.min(MAX_PAUSE.max(interval))
}

fn to_failure(error: &GatewayError) -> CallFailure {
    if let GatewayError::FirstByteTimeout { within } = error {
        return CallFailure::TimedOut { within: *within };
    }
    CallFailure::Unreachable { reason: error.to_string() }
}
