//! Records the requests of a throttler for a test.

use std::time::Duration;

use parking_lot::Mutex;

use super::{AcquireError, AcquireErrorKind, ConnectionKey, Cost, Permit, Scope};
use crate::clock::Clock;
use crate::engine::base::time::Timestamp;
use crate::engine::model::label::Label;
use crate::engine::model::rate::Niceness;
use crate::engine::model::scope::Scoping;
use crate::engine::scheduling::acquire_request::AcquireRequest;

/// A request that the throttler of a `TestNode` has made. Its times
/// count from the start of that node, by tokio's clock.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecordedRequest {
    /// The platform and the connection.
    pub key: ConnectionKey,
    /// The scopes of the connection.
    pub scopes: Vec<Scope>,
    /// The priority.
    pub niceness: Niceness,
    /// The units and the estimated tokens.
    pub cost: Cost,
    /// The label of the connection, or an empty text.
    pub label: String,
    /// When the request was made.
    pub requested_at: Duration,
    /// When the request got its slot, or `None` if the request got no slot so far.
    pub granted_at: Option<Duration>,
    /// What has become of the request so far.
    pub outcome: Outcome,
}

/// What has become of a [`RecordedRequest`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Outcome {
    /// The request is in the queue.
    Waiting,
    /// The caller has got a permit.
    Granted,
    /// The caller has got an error. A try without a slot has [`AcquireErrorKind::NotNow`].
    Failed(AcquireErrorKind),
    /// The caller has dropped the future.
    Cancelled,
}

#[derive(Debug)]
pub struct Recorder {
    clock: Clock,
    started_at: Timestamp,
    requests: Mutex<Vec<RecordedRequest>>,
}

/// Stores the outcome of a request when its future ends or is dropped.
struct Recording<'a> {
    recorder: &'a Recorder,
    index: usize,
    outcome: Outcome,
}

impl Recorder {
    pub(super) fn new(clock: Clock) -> Self {
        Self { clock, started_at: clock.now(), requests: Mutex::default() }
    }

    pub fn requests(&self) -> Vec<RecordedRequest> {
        self.requests.lock().clone()
    }

    /// Awaits the answer to a request, and records both.
    pub(super) async fn record(
        &self,
        request: &AcquireRequest,
        answer: impl Future<Output = Result<Permit, AcquireError>>,
    ) -> Result<Permit, AcquireError> {
        let index = self.add(request);
        let mut recording = Recording { recorder: self, index, outcome: Outcome::Cancelled };
        let answer = answer.await;
        recording.outcome = match &answer {
            Ok(_) => Outcome::Granted,
            Err(error) => Outcome::Failed(error.kind()),
        };
        drop(recording);
        answer
    }

    /// Returns the index of the new record.
    fn add(&self, request: &AcquireRequest) -> usize {
        let terms = &request.terms;
        let mut requests = self.requests.lock();
        requests.push(RecordedRequest {
            key: request.key.clone(),
            scopes: Scoping::scopes_of(terms.scoping.as_ref()).to_vec(),
            niceness: terms.niceness,
            cost: terms.cost,
            label: Label::text_of(terms.label.as_ref()).to_owned(),
            requested_at: self.elapsed(),
            granted_at: None,
            outcome: Outcome::Waiting,
        });
        requests.len() - 1
    }

    fn elapsed(&self) -> Duration {
        self.clock.now().saturating_since(self.started_at)
    }
}

impl Drop for Recording<'_> {
    fn drop(&mut self) {
        if let Some(request) = self.recorder.requests.lock().get_mut(self.index) {
            request.outcome = self.outcome;
            request.granted_at =
                (self.outcome == Outcome::Granted).then(|| self.recorder.elapsed());
        }
    }
}
