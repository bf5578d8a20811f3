//! The session of a command, which requests one slot and then ends.
//!
//! Promises: unlike a throttler, the session does not wait for nodes to return. The session gives
//! up after all nodes in a row have failed, and at the first error of protocol or input.

use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;

use super::node::FailedNode;
use super::{NodeAddress, NodeFailure, Remote};
use crate::client::backend::Backend;
use crate::client::{AcquireError, ConnectError, Credentials, Hold, Permit, Throttler};
use crate::clock;
use crate::engine::scheduling::acquire_request::{AcquireRequest, WaitBounds};
use crate::engine::scheduling::throttle::Patience;

/// How long a node may take to accept the session.
const OPEN_TIMEOUT: Duration = Duration::from_secs(2);

/// How long the node may take to confirm the end of the session.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The reason why a command has no slot.
#[derive(Debug)]
#[doc(hidden)]
pub enum OneShotError {
    /// The answer of a node.
    Answered { address: String, error: AcquireError },
    /// The address and the failure of each node, in the order of the attempts.
    AllFailed(Vec<(String, String)>),
    /// The timeout passed while no node had the request.
    Late { address: String },
}

/// A session for one request.
#[derive(Debug)]
pub struct OneShot {
    remote: Arc<Remote>,
    addresses: Vec<String>,
    bounds: WaitBounds,
}

impl OneShot {
    /// Connects to the nodes in the given order, for a request with these bounds.
    ///
    /// # Errors
    /// [`ConnectError`] if an address or the credentials are not valid.
    pub fn start(
        addresses: &[String],
        credentials: &Credentials,
        bounds: WaitBounds,
    ) -> Result<Self, ConnectError> {
        // A request that may wait stays with an isolated node. Otherwise the request would give up
        // when all nodes are isolated, although the cluster is about to return.
        let leaves_isolated = bounds.max_wait == Some(Duration::ZERO);
        let parse = |address: &String| {
            let mut node = NodeAddress::parse(address, credentials)?;
            node.open_timeout = OPEN_TIMEOUT;
            node.leaves_isolated = leaves_isolated;
            Ok(node)
        };
        let nodes = addresses.iter().map(parse).collect::<Result<_, ConnectError>>()?;
        let remote = Remote::start(nodes, Handle::current(), super::DEFAULT_MAX_WAITING);
        Ok(Self { remote, addresses: addresses.to_vec(), bounds })
    }

    /// Waits for a slot. The bounds replace the patience of the request. Dropping the future leaves
    /// the queue.
    ///
    /// # Errors
    /// See [`OneShotError`].
    pub async fn acquire(&self, request: AcquireRequest) -> Result<Permit, OneShotError> {
        tokio::select! {
            // The session may already have moved on from the node whose error ends the command.
            biased;
            error = self.failure() => Err(error),
            answer = self.answer(request) => answer,
        }
    }

    /// The bytes that identify the slot of a permit at any node.
    pub fn token_of(permit: &Permit) -> Vec<u8> {
        permit.slot().token()
    }

    /// Keeps the hold of a grant that has just arrived, so that at most half of its lease has passed.
    pub fn keep(&self, token: Vec<u8>, lease: Duration) -> Hold {
        let since = self.remote.clock.now().saturating_sub(lease / 2);
        Hold::new(&Throttler::of(Backend::Remote(Arc::clone(&self.remote))), token, lease, since)
    }

    /// Returns a slot, and waits until the ledger has it.
    ///
    /// # Errors
    /// [`AcquireError`] if no node takes it.
    pub async fn give_back(&self, token: Vec<u8>) -> Result<(), AcquireError> {
        self.remote.calls.give_back(token).await.map(drop)
    }

    /// Waits until the node has read all messages. The permit must be dropped before.
    pub async fn close(self) {
        let mut state = self.remote.calls.state();
        drop(self.remote);
        // The session's task drops the sender when it ends.
        drop(clock::timeout(CLOSE_TIMEOUT, state.wait_for(|state| state.channel.is_none())).await);
    }

    async fn answer(&self, request: AcquireRequest) -> Result<Permit, OneShotError> {
        let clock = self.remote.clock;
        let mut state = self.remote.calls.state();
        let began = clock.now();
        let connected = async { state.wait_for(|state| state.channel.is_some()).await.is_ok() };
        let within =
            self.bounds.timeout.map_or(Duration::from_hours(1), |timeout| timeout + OPEN_TIMEOUT);
        let is_connected = clock::timeout(within, connected).await.unwrap_or(false);
        // The time for the connection to the first node does not count, so that a short timeout
        // gets the answer of a node. The time at nodes that have failed counts.
        let now = clock.now();
        let since = if state.borrow().in_a_row.is_empty() { now } else { began };
        let answered = |error| OneShotError::Answered { address: self.address(), error };
        let patience = self.bounds.patience(since).map_err(|bad| answered(bad.into()))?;
        if !is_connected || matches!(patience, Patience::Deadline(at) if at < now) {
            return Err(OneShotError::Late { address: self.address() });
        }
        let ticket = request.ticket.as_ref().map(|ticket| ticket.check_for(&request.key));
        ticket.transpose().map_err(|bad| answered(bad.into()))?;
        self.remote.acquire(&AcquireRequest { patience, ..request }).await.map_err(answered)
    }

    /// Returns when it is time to give up.
    async fn failure(&self) -> OneShotError {
        let mut state = self.remote.calls.state();
        loop {
            if let Some(error) = self.error_of(&state.borrow_and_update().in_a_row) {
                return error;
            }
            if state.changed().await.is_err() {
                return std::future::pending().await;
            }
        }
    }

    fn error_of(&self, in_a_row: &[FailedNode]) -> Option<OneShotError> {
        // A server with another protocol may have the address of a node that is gone.
        let refusal = in_a_row.iter().find_map(|FailedNode { address, failure }| match failure {
            NodeFailure::Refused(AcquireError::Refused { reason, .. })
                if reason == "OTHER_PROTOCOL" =>
            {
                None
            }
            NodeFailure::Refused(error) => {
                Some(OneShotError::Answered { address: address.clone(), error: error.clone() })
            }
            NodeFailure::Unreachable(_) | NodeFailure::Full(_) => None,
        });
        let each = in_a_row
            .iter()
            .map(|FailedNode { address, failure }| (address.clone(), failure.to_string()));
        let have_all_failed = in_a_row.len() >= self.addresses.len();
        refusal.or_else(|| have_all_failed.then(|| OneShotError::AllFailed(each.collect())))
    }

    /// The node of the session, or else the last one that has failed.
    fn address(&self) -> String {
        let state = self.remote.calls.state();
        let state = state.borrow();
        let current = Some(&state.address).filter(|address| !address.is_empty());
        let failed = state.in_a_row.last().map(|failed| &failed.address);
        current.or(failed).or(self.addresses.first()).cloned().unwrap_or_default()
    }
}
