//! Calls platforms through the gateways of a cluster, as programs do that have only an HTTP client.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use serde::Deserialize;

use crate::platform::{CountedCall, REQUEST_ID};

/// The gateways that one worker calls. It uses one node until that fails.
#[derive(Debug)]
pub(super) struct Gateways {
    nodes: Vec<String>,
    /// How many nodes have failed. The next one is used.
    failures: AtomicUsize,
}

/// A call that a platform has answered.
#[derive(Debug)]
pub(super) struct ForwardedCall {
    pub(super) counted: CountedCall,
    /// How long the request waited for its slot.
    pub(super) waited: Duration,
}

/// Why a call has no answer.
#[derive(Debug)]
pub(super) enum NoAnswer {
    /// The node has ended. The next one is used from now on.
    NodeLost,
    /// The gateway refused the request, with this message.
    Refused(String),
}

#[derive(Deserialize)]
struct Problem {
    detail: String,
}

impl Gateways {
    /// The gateways of these nodes, beginning with the first.
    pub(super) const fn new(nodes: Vec<String>) -> Self {
        Self { nodes, failures: AtomicUsize::new(0) }
    }

    /// Makes one call. `path` begins with the name of the upstream. Dropping the future takes the
    /// request out of the queue.
    ///
    /// # Errors
    /// When the platform has not answered.
    pub(super) async fn call(
        &self,
        http: &reqwest::Client,
        path: &str,
        niceness: u32,
        request: &str,
    ) -> Result<ForwardedCall, NoAnswer> {
        let failures = self.failures.load(Ordering::Relaxed);
        let lost = |_: reqwest::Error| {
            // Other calls fail at the same moment. Together, they move on by one node.
            let next = failures + 1;
            let order = Ordering::Relaxed;
            let seen = Ordering::Relaxed;
            self.failures.compare_exchange(failures, next, order, seen).ok();
            NoAnswer::NodeLost
        };
        let node = self.nodes.get(failures % self.nodes.len().max(1)).ok_or(NoAnswer::NodeLost)?;
        let call = http.get(format!("http://{node}/proxy/{path}"));
        let call = call.header("Niceness", niceness).header(REQUEST_ID, request);
        let response = call.send().await.map_err(lost)?;
        let status = response.status();
        let headers = response.headers().clone();
        let header = |name| headers.get(name)?.to_str().ok();
        let body = response.bytes().await.map_err(lost)?;
        if let Some(reason) = header("turnstile-error") {
            let problem = serde_json::from_slice(&body).map(|Problem { detail }| detail);
            return Err(NoAnswer::Refused(problem.unwrap_or_else(|_| reason.to_owned())));
        }
        let counted = serde_json::from_slice(&body)
            .map_err(|error| NoAnswer::Refused(format!("a platform answered {status}: {error}")))?;
        let waited = header("turnstile-waited").and_then(|seconds| seconds.parse().ok());
        let waited = Duration::try_from_secs_f64(waited.unwrap_or(0.0)).unwrap_or_default();
        Ok(ForwardedCall { counted, waited })
    }
}
