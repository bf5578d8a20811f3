//! One call for a batch of requests: merged, sent, and its answer split.
//!
//! A request without a certain answer goes back to its position, in a smaller group. So it is alone
//! at the latest after as many calls as the batch had requests.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use tokio::sync::oneshot;

use super::batcher::{BadBody, Batcher, CallFailure};
use super::exchange::{Reply, exchange};
use super::object::Digest;
use super::parts::{FinishedParts, Parts, Pieces, Request};
use super::queue::{Group, Position};
use super::{Answer, Member, MergedRequest, Part, QueueKey};
use crate::clock;
use crate::gateway::call::Slot;
use crate::gateway::client::PooledConnection;
use crate::gateway::request::body::{RequestBody, Reservation};
use crate::gateway::request::headers::clean_response;
use crate::gateway::{Gateway, Upstream};

/// The longest bodies that are merged or split on a thread that serves, in bytes together.
const MAX_AT_ONCE: usize = 64 * 1024;

const JSON: HeaderValue = HeaderValue::from_static("application/json");

/// Requests that were taken from the queue for one call.
pub(super) struct Batch {
    pub group: Group,
    pub members: Vec<(Position, Member)>,
}

/// What follows from a call.
enum Outcome {
    /// Callers get their parts, with this head. Those without one are sent again.
    Split(StatusCode, HeaderMap, Vec<Option<Pieces>>, Arc<Reservation>),
    /// One of the requests may be at fault, and the others must not suffer.
    Halve(Option<CallFailure>),
    Failed(CallFailure),
    /// The upstream has refused the call because of its rate.
    Again,
}

pub(super) fn batcher(upstream: &Upstream) -> Result<&dyn Batcher, BadBody> {
    let batcher = upstream.batching.as_ref().and_then(|batching| batching.format.batcher());
    batcher.ok_or_else(|| BadBody("cannot be merged".to_owned()))
}

/// Runs `work` here if its input is short, and otherwise on a thread that may block.
pub(super) async fn compute<T: Send + 'static>(
    input_bytes: usize,
    work: impl FnOnce() -> Result<T, BadBody> + Send + 'static,
) -> Result<T, BadBody> {
    if input_bytes <= MAX_AT_ONCE {
        return work();
    }
    let computed = tokio::task::spawn_blocking(work).await;
    computed.unwrap_or_else(|error| Err(BadBody(format!("could not be processed: {error}"))))
}

/// Sends a batch and answers its callers. Ends when all of them have left.
pub(super) async fn run(
    gateway: Arc<Gateway>,
    key: QueueKey,
    batch: Batch,
    connection: PooledConnection,
    slot: Slot,
) {
    let Batch { group, members } = batch;
    let began_at = gateway.clock.now();
    let mut positions = Vec::new();
    let mut requests = Vec::new();
    let mut callers = Vec::new();
    for (position, Member { request, caller }) in members {
        positions.push(position);
        requests.push(request);
        callers.push(caller);
    }
    let outcome = tokio::select! {
        biased;
        outcome = Box::pin(call(&gateway, &key, &mut requests, connection, slot)) => outcome,
        () = all_have_left(&mut callers) => return,
    };
    let waited = |request: &MergedRequest| began_at.saturating_since(request.arrived_at);
    let members = requests.into_iter().zip(callers);
    let members = members.map(|(request, caller)| Member { request, caller });
    let mut members: Vec<_> = positions.into_iter().zip(members).collect();
    let count = members.len();
    match outcome {
        Outcome::Split(status, headers, parts, memory) => {
            let all = std::mem::take(&mut members);
            for ((position, member), body) in all.into_iter().zip(parts) {
                let Some(body) = body else {
                    members.push((position, member));
                    continue;
                };
                let headers = headers.clone();
                let memory = Some(Arc::clone(&memory));
                let part = Part { status, headers, body, memory, waited: waited(&member.request) };
                drop(member.caller.send(Ok(part)));
            }
        }
        Outcome::Halve(cause) => {
            for (_, Member { request, .. }) in &members {
                let failure = cause.as_ref().map(|cause| failed(request, cause, waited(request)));
                *request.last_failure.lock() = failure;
            }
        }
        Outcome::Failed(cause) => {
            for (_, Member { request, caller }) in members {
                drop(caller.send(failed(&request, &cause, waited(&request))));
            }
            return;
        }
        Outcome::Again => return put_back(&gateway, &key, members, |_, _| group),
    }
    // Without progress, by halves. The groups are new ones, which no later request joins.
    let first_half = if members.len() < count { count } else { count / 2 };
    let numbers = members.iter().map(|(position, _)| position.number.to_le_bytes());
    let firsts: Vec<[u8; 8]> = numbers.step_by(first_half.max(1)).take(2).collect();
    put_back(&gateway, &key, members, |index, request| {
        let is_apart = gateway.batches.habits.get(&request.groups).apart_because.is_some();
        let first = firsts.get(usize::from(index >= first_half)).filter(|_| !is_apart);
        first.map_or(request.groups.equal, |first| Digest::of([group.as_bytes(), &first[..]]))
    });
}

/// Returns requests to their positions, each in the group that `group_of` returns for its index.
fn put_back(
    gateway: &Gateway,
    key: &QueueKey,
    members: Vec<(Position, Member)>,
    group_of: impl Fn(usize, &MergedRequest) -> Group,
) {
    gateway.batches.with(key, |queue| {
        for (index, (position, member)) in members.into_iter().enumerate() {
            if !member.caller.is_closed() {
                queue.requests.insert(position, group_of(index, &member.request), member);
            }
        }
    });
}

/// Answers a batch that cannot be sent.
pub(super) fn answer_all(gateway: &Gateway, batch: Batch, cause: &CallFailure) {
    let now = gateway.clock.now();
    for (_, Member { request, caller }) in batch.members {
        let waited = now.saturating_since(request.arrived_at);
        drop(caller.send(failed(&request, cause, waited)));
    }
}

fn failed(request: &MergedRequest, cause: &CallFailure, waited: Duration) -> Answer {
    let call = &request.call;
    let batcher = batcher(&call.upstream).ok();
    let body = batcher.and_then(|batcher| batcher.failure(&call.json(), cause));
    let body = [body.ok_or_else(|| cause.clone())?.into()].into();
    let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, JSON)]);
    Ok(Part { status: StatusCode::OK, headers, body, memory: None, waited })
}

async fn all_have_left(callers: &mut [oneshot::Sender<Answer>]) {
    for caller in callers {
        caller.closed().await;
    }
}

async fn call(
    gateway: &Arc<Gateway>,
    key: &QueueKey,
    requests: &mut [MergedRequest],
    connection: PooledConnection,
    slot: Slot,
) -> Outcome {
    let are_equal = are_equal(requests);
    let distinct = requests.iter().take(if are_equal { 1 } else { usize::MAX });
    let bodies: Vec<Bytes> = distinct.map(|request| request.call.json()).collect();
    gateway.metrics.batch_size.record(to_f64(requests.len()));
    let Some(MergedRequest { call, .. }) = requests.first_mut() else { return Outcome::Again };
    let upstream = Arc::clone(&call.upstream);
    let length = bodies.iter().map(Bytes::len).sum();
    let within = upstream.first_byte_timeout;
    let own_body = match compute(length, move || batcher(&upstream)?.merge(&bodies)).await {
        Ok(merged) => std::mem::replace(&mut call.body, RequestBody::own(merged, &gateway.buffers)),
        Err(bad) => return Outcome::Failed(CallFailure::BadAnswer(bad)),
    };
    let sent = clock::timeout(within, exchange(gateway, key, call, connection, slot)).await;
    call.body = own_body;
    match sent {
        Ok(Ok(Reply::Answer(status, headers, body))) => {
            divide(gateway, key, requests, status, headers, body).await
        }
        Ok(Ok(Reply::TooLarge(cause))) if !are_equal => Outcome::Halve(Some(cause)),
        Ok(Ok(Reply::Again)) => Outcome::Again,
        Ok(Ok(Reply::TooLarge(cause)) | Err(cause)) => Outcome::Failed(cause),
        Err(_) => Outcome::Failed(CallFailure::TimedOut { within }),
    }
}

fn are_equal(requests: &[MergedRequest]) -> bool {
    let mut groups = requests.iter().map(|request| request.groups.equal);
    groups.next().is_none_or(|first| groups.all(|other| other == first))
}

/// Decides what each request gets of an answer.
fn divide(
    gateway: &Arc<Gateway>,
    key: &QueueKey,
    requests: &[MergedRequest],
    status: StatusCode,
    mut headers: HeaderMap,
    body: Bytes,
) -> impl Future<Output = Outcome> + Send + use<> {
    let gateway = Arc::clone(gateway);
    let name = key.upstream.clone();
    let are_equal = are_equal(requests);
    let first = requests.first().map(|first| (Arc::clone(&first.call.upstream), first.groups));
    let request = |MergedRequest { call, .. }: &MergedRequest| Request {
        body: call.json(),
        is_relayed: call.is_relayed,
    };
    let requests: Vec<Request> = requests.iter().map(request).collect();
    async move {
        let Some((upstream, groups)) = first else { return Outcome::Again };
        let failure = CallFailure::Status { status: status.as_u16() };
        if !are_equal && may_be_about_content(status) {
            return Outcome::Halve(Some(failure));
        }
        if !are_equal && status.is_success() && is_partial(status, &headers) {
            return Outcome::Halve(None);
        }
        if !status.is_success() && !batcher(&upstream).is_ok_and(Batcher::passes_errors_on) {
            return Outcome::Failed(failure);
        }
        let is_whole = are_equal || !status.is_success();
        let length = body.len() + requests.iter().map(|request| request.body.len()).sum::<usize>();
        let mut parts = Parts::new(body, requests, gateway.buffers.room());
        let mut habits = gateway.batches.habits.get(&groups);
        let split = compute(length, move || {
            let batcher = batcher(&upstream)?;
            let split = if is_whole { Batcher::share } else { Batcher::split };
            split(batcher, &mut parts, &mut habits).map(|()| (parts.finish(), habits))
        });
        let (FinishedParts { parts, bytes }, habits) = match split.await {
            Ok(split) => split,
            Err(bad) if are_equal => return Outcome::Failed(CallFailure::BadAnswer(bad)),
            // The reason may quote the answer, and so the ids of other callers.
            Err(_) => {
                let bad = BadBody("is not valid JSON of this format".to_owned());
                return Outcome::Failed(CallFailure::BadAnswer(bad));
            }
        };
        if status.is_success() {
            gateway.batches.habits.learn(&name, &groups, habits);
        }
        if is_whole {
            clean_response(&mut headers);
            // Callers would share one session.
            if parts.len() > 1 {
                headers.remove(header::SET_COOKIE);
            }
        } else {
            // The others describe the whole answer.
            headers.clear();
        }
        if status.is_success() {
            headers.entry(header::CONTENT_TYPE).or_insert(JSON);
        }
        Outcome::Split(status, headers, parts, Arc::new(Reservation::own(bytes, &gateway.buffers)))
    }
}

/// Whether one id, or the number of ids, may have caused an error.
fn may_be_about_content(status: StatusCode) -> bool {
    matches!(status.as_u16(), 400 | 403 | 404 | 409 | 410 | 413 | 414 | 422 | 500)
}

/// Whether the head of a successful answer says that it has further pages, or that some ids failed.
fn is_partial(status: StatusCode, headers: &HeaderMap) -> bool {
    let mut links = headers.get_all(header::LINK).iter().filter_map(|value| value.to_str().ok());
    matches!(status, StatusCode::PARTIAL_CONTENT | StatusCode::MULTI_STATUS)
        || links.any(|links| links.contains("next"))
}

#[expect(clippy::cast_precision_loss, reason = "a batch has at most 10,000 requests")]
const fn to_f64(count: usize) -> f64 {
    count as f64
}
