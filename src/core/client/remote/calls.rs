//! Unary calls to the node of a session. If that node cannot serve a call, the next node gets the
//! call.

use std::time::Duration;

use futures_util::future::try_join_all;
use tokio::sync::watch;
use tonic::{Code, Response, Status};

use super::TRY_TIMEOUT;
use super::failure::is_unreachable;
use super::node::{NodeAddress, NodeState};
use super::refusal::{invalid_answer, to_call_error};
use crate::client::backend::PauseChange;
use crate::client::hold::Renewal;
use crate::client::target::NodeChannel;
use crate::client::{AcquireError, ConnectError, ReconcileError, Reconciled, background};
use crate::clock::{self, TimedOut};
use crate::engine::model::cost::Cost;
use crate::engine::model::grant::{NodeId, RequestId};
use crate::engine::model::key::ConnectionKey;
use crate::engine::scheduling::throttle::Explained;
use crate::wire::fields::{parse_required_duration, to_duration, to_key};
use crate::wire::throttle::{parse_explain_response, parse_token_count, to_usage};
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;
use crate::wire::v1::throttle_service_client::ThrottleServiceClient;

/// How long a change that the cluster must commit is repeated. A node tries it for 5 s.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

/// The delay before a failed call is repeated.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// The most bytes of permits in one renewal. A node takes messages of 64 KiB.
const MAX_RENEWAL_BYTES: usize = 60_000;

/// Makes calls to the node of the session.
#[derive(Debug, Clone)]
pub(in crate::client) struct NodeCalls {
    state: watch::Receiver<NodeState>,
}

impl NodeCalls {
    pub(super) const fn new(state: watch::Receiver<NodeState>) -> Self {
        Self { state }
    }

    #[cfg(feature = "cli")]
    pub(super) fn state(&self) -> watch::Receiver<NodeState> {
        self.state.clone()
    }

    pub(super) fn is_connected(&self) -> bool {
        self.state.borrow().channel.is_some()
    }

    /// The node of the session, if there is a session and the node has stated its id.
    pub(super) fn node(&self) -> Option<NodeId> {
        self.state.borrow().node
    }

    /// Whether the session is with the node at this address.
    pub(super) fn is_at(&self, node: &NodeAddress) -> bool {
        self.state.borrow().address == node.text()
    }

    /// Waits until a node has accepted the session.
    ///
    /// # Errors
    /// [`ConnectError::Refused`] if all nodes refuse the session, or if one node refuses and no
    /// node accepts within this time. [`ConnectError::Unreachable`] if no node answers.
    pub(in crate::client) async fn connected(&self, within: Duration) -> Result<(), ConnectError> {
        let mut state = self.state.clone();
        let settled = state.wait_for(|state| state.channel.is_some() || state.is_refused_by_all);
        let settled = within_real_time(within, settled).await;
        if settled.is_ok_and(|state| state.is_ok_and(|state| state.channel.is_some())) {
            return Ok(());
        }
        let state = self.state.borrow();
        let nodes = state.describe_failures();
        Err(if state.refusals.is_empty() {
            ConnectError::Unreachable { waited: within, nodes }
        } else {
            ConnectError::Refused { nodes }
        })
    }

    /// The error for a request that no node has served in time.
    pub(super) fn no_answer(&self, waited: Duration) -> AcquireError {
        let state = self.state.borrow();
        if let Some(refusal) =
            state.refusals.iter().find_map(|(node, failure)| failure.answer(node))
        {
            return refusal;
        }
        if state.channel.is_some() {
            return AcquireError::Unavailable { waited };
        }
        AcquireError::Unreachable { waited, nodes: state.describe_failures() }
    }

    /// Returns the position and the estimated wait of a waiting request.
    pub(in crate::client) async fn explain(
        &self,
        key: &ConnectionKey,
        request: RequestId,
    ) -> Result<Option<Explained>, AcquireError> {
        let message = v1::ExplainRequest {
            key: Some(to_key(key)),
            request_id: request.to_string(),
            node: String::new(),
        };
        let explained = self.call(TRY_TIMEOUT, message, |channel, message| async move {
            ThrottleServiceClient::new(channel).explain(message).await
        });
        match explained.await? {
            Ok(explained) => match parse_explain_response(explained) {
                Ok(explained) => Ok(Some(explained)),
                Err(bad) => Err(invalid_answer(bad)),
            },
            Err(status) if status.code() == Code::NotFound => Ok(None),
            Err(status) => Err(to_call_error(&status)),
        }
    }

    pub(in crate::client) async fn change_pause(
        &self,
        key: &ConnectionKey,
        change: PauseChange,
    ) -> Result<(), AcquireError> {
        let changed = self.call(COMMIT_TIMEOUT, to_key(key), |channel, key| async move {
            let mut client = AdminServiceClient::new(channel);
            let key = Some(key);
            match change {
                PauseChange::Penalize(pause) => {
                    let pause = Some(to_duration(pause));
                    let request = v1::PenalizeConnectionRequest { key, pause };
                    client.penalize_connection(request).await.map(|_| Response::new(()))
                }
                PauseChange::Pause => {
                    let request = v1::PauseConnectionRequest { key };
                    client.pause_connection(request).await.map(|_| Response::new(()))
                }
                PauseChange::Resume => {
                    let request = v1::ResumeConnectionRequest { key };
                    client.resume_connection(request).await.map(|_| Response::new(()))
                }
            }
        });
        changed.await?.map_err(|status| to_call_error(&status))
    }

    /// Replaces the estimated cost of a grant by its actual cost.
    pub(in crate::client) async fn reconcile(
        &self,
        permit: Vec<u8>,
        actual: Cost,
    ) -> Result<Reconciled, ReconcileError> {
        let message = v1::ReconcileRequest { permit, usage: Some(to_usage(actual)) };
        let reconciled = self.call(COMMIT_TIMEOUT, message, |channel, message| async move {
            ThrottleServiceClient::new(channel).reconcile(message).await
        });
        match reconciled.await? {
            Ok(v1::ReconcileResponse { refunded, overage }) => Ok(Reconciled {
                refunded: parse_token_count(refunded),
                overage: parse_token_count(overage),
            }),
            Err(status) if status.code() == Code::NotFound => Err(ReconcileError::NotOpen),
            Err(status) => Err(to_call_error(&status).into()),
        }
    }

    /// Returns the slot of a grant. Returns `false` if the permit is no longer open.
    pub(in crate::client) async fn give_back(&self, permit: Vec<u8>) -> Result<bool, AcquireError> {
        let message = v1::GiveBackRequest { permit };
        let returned = self.call(COMMIT_TIMEOUT, message, |channel, message| async move {
            ThrottleServiceClient::new(channel).give_back(message).await
        });
        match returned.await? {
            Ok(v1::GiveBackResponse {}) => Ok(true),
            Err(status) if status.code() == Code::NotFound => Ok(false),
            Err(status) => Err(to_call_error(&status)),
        }
    }

    /// Ends the hold of a grant. Returns `false` if the grant has no hold.
    pub(in crate::client) async fn end_hold(&self, permit: Vec<u8>) -> Result<bool, AcquireError> {
        let message = v1::EndHoldRequest { permit };
        let ended = self.call(COMMIT_TIMEOUT, message, |channel, message| async move {
            ThrottleServiceClient::new(channel).end_hold(message).await
        });
        match ended.await? {
            Ok(v1::EndHoldResponse {}) => Ok(true),
            Err(status) if status.code() == Code::NotFound => Ok(false),
            Err(status) => Err(to_call_error(&status)),
        }
    }

    /// Renews holds, in as few messages as their size allows.
    pub(in crate::client) async fn renew(
        &self,
        permits: Vec<Vec<u8>>,
        within: Duration,
    ) -> Result<Vec<Renewal>, AcquireError> {
        let mut messages = Vec::<v1::RenewRequest>::new();
        let mut bytes = 0;
        for permit in permits {
            // The tag and the length of a permit take three bytes.
            bytes += permit.len() + 3;
            match messages.last_mut().filter(|_| bytes <= MAX_RENEWAL_BYTES) {
                Some(message) => message.permits.push(permit),
                None => {
                    bytes = permit.len() + 3;
                    messages.push(v1::RenewRequest { permits: vec![permit] });
                }
            }
        }
        let mut all = Vec::new();
        for message in messages {
            all.push(self.renew_some(message, within));
        }
        Ok(try_join_all(all).await?.concat())
    }

    async fn renew_some(
        &self,
        message: v1::RenewRequest,
        within: Duration,
    ) -> Result<Vec<Renewal>, AcquireError> {
        let count = message.permits.len();
        let renewed = self.call(within, message, |channel, message| async move {
            ThrottleServiceClient::new(channel).renew(message).await
        });
        let renewals = renewed.await?.map_err(|status| to_call_error(&status))?.renewals;
        let parse = |renewal: &v1::Renewal| match renewal.outcome() {
            v1::RenewalOutcome::Renewed => parse_required_duration("lease", renewal.lease)
                .map_or(Renewal::Unanswered, Renewal::Renewed),
            v1::RenewalOutcome::NotHeld => Renewal::NotHeld,
            v1::RenewalOutcome::Unanswered | v1::RenewalOutcome::Unspecified => Renewal::Unanswered,
        };
        let mut renewals: Vec<_> = renewals.iter().map(parse).collect();
        renewals.resize(count, Renewal::Unanswered);
        Ok(renewals)
    }

    /// Makes a call until a node has answered it.
    ///
    /// # Errors
    /// [`AcquireError`] if no node answers within this time.
    async fn call<Q: Clone, T, F>(
        &self,
        within: Duration,
        message: Q,
        call: impl Fn(NodeChannel, Q) -> F,
    ) -> Result<Result<T, Status>, AcquireError>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let answer = async {
            while let Some(channel) = self.channel().await {
                match call(channel, message.clone()).await {
                    Err(status) if is_unreachable(&status) => clock::sleep(RETRY_DELAY).await,
                    answer => return Ok(answer.map(Response::into_inner)),
                }
            }
            Err(AcquireError::Disconnected)
        };
        within_real_time(within, answer).await.unwrap_or_else(|_| Err(self.no_answer(within)))
    }

    /// Waits for a connection. Returns `None` if the session has ended.
    async fn channel(&self) -> Option<NodeChannel> {
        let mut state = self.state.clone();
        // The last state stays readable after the session has ended.
        state.has_changed().ok()?;
        let state = state.wait_for(|state| state.channel.is_some()).await.ok()?;
        state.channel.clone()
    }
}

/// Runs `future` for at most `span`, whatever the clock of the caller's runtime does.
fn within_real_time<F: Future>(
    span: Duration,
    future: F,
) -> impl Future<Output = Result<F::Output, TimedOut>> {
    background::with_timers(async move { clock::timeout(span, future).await })
}
