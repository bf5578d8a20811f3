//! Divides the limits of this node's connections among clients that send one heartbeat per interval
//! instead of one request per call.
//!
//! [`crate::engine::accounting::allocation`] computes the shares in *rounds*. This file passes the
//! heartbeats to that allocator, and proposes each round to the ledger.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, oneshot, watch};

use super::scan::REPLY_TIMEOUT;
use super::{Message, OwnersHandle};
use crate::clock::{self, Clock};
use crate::consensus::proposer::{Inbox, Proposer};
use crate::consensus::state_machine::LedgerReader;
use crate::engine::accounting::allocation::{
    Allocation, Allocator, ClientId, HeartbeatError, Interest, LeaseRound, NamedClient, NoShare,
    RegisterError, ResourceSettings, RoundNumber, Superseded, Token, View,
};
use crate::engine::accounting::ledger::{Action, Policies, Proposal, Verdict};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::rate::RateLimit;
use crate::engine::scheduling::shard::ClientShares;

/// How long a heartbeat waits for the first lease of a resource.
const JOIN_TIMEOUT: Duration = Duration::from_millis(500);

/// How many shares of a connection are shown.
const SHOWN_SHARES: usize = 100;

/// A query about the clients that share this node's connections.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AllocationQuery {
    /// Registers a run of a client.
    Register(NamedClient, Token),
    /// A run of a client has ended.
    Unregister(ClientId, Token),
    /// The client shares exactly these of the node's connections.
    Heartbeat(ClientId, Token, Vec<Interest>),
    /// Returns the client's share of a connection.
    Get(ClientId, ConnectionKey),
    /// Returns the number of clients that share a connection.
    Count(ConnectionKey),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AllocationReply {
    Done,
    /// The client is not registered here.
    Unknown,
    /// A later run of the client has registered.
    Superseded(Token),
    /// The maximum number of clients is already registered.
    TooManyClients,
    /// The client's leases are not known yet. The client must keep its current shares.
    NotReady,
    /// The shares, in the order of the query.
    Allocations(Vec<Allocation>),
    Count(usize),
}

impl From<Superseded> for AllocationReply {
    fn from(Superseded { by }: Superseded) -> Self {
        Self::Superseded(by)
    }
}

/// The clients that share this node's connections.
#[derive(Debug, Clone)]
pub(crate) struct Allocations {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    allocator: Mutex<Allocator>,
    /// Wakes the task that begins rounds.
    changed: Notify,
    /// Notified when a round has ended.
    round_ended: watch::Sender<()>,
    clock: Clock,
}

impl Allocations {
    pub(super) fn new(timeout: Duration, clock: Clock) -> Self {
        let allocator = Mutex::new(Allocator::new(timeout));
        let changed = Notify::new();
        let round_ended = watch::Sender::new(());
        Self { shared: Arc::new(Shared { allocator, changed, round_ended, clock }) }
    }

    /// Runs `action` on the allocator, and wakes the task that begins rounds.
    fn with<R>(&self, action: impl FnOnce(&mut Allocator) -> R) -> R {
        let result = action(&mut self.shared.allocator.lock());
        self.shared.changed.notify_one();
        result
    }

    /// Returns a token for a client that registers now. Tokens follow ledger time, so that the
    /// later of two runs has the larger token, whichever nodes the runs use.
    #[cfg(feature = "server")]
    pub(crate) fn next_token(&self, ledger: &LedgerReader) -> Token {
        let (stamp, applied_at) = ledger.newest_stamp();
        let now = stamp + self.shared.clock.now().saturating_since(applied_at);
        Token(now.as_nanos().max(1))
    }

    /// How many clients are registered, and how many connections they share.
    pub(crate) fn sizes(&self) -> (usize, usize) {
        self.shared.allocator.lock().sizes()
    }

    /// The clients that share a connection.
    pub(super) fn shares(&self, key: &ConnectionKey) -> ClientShares {
        self.shared.allocator.lock().shares(self.shared.clock.now(), key, SHOWN_SHARES).into()
    }

    /// How often a client should send a heartbeat.
    #[cfg(feature = "server")]
    pub(crate) fn heartbeat_interval(&self) -> Duration {
        self.shared.allocator.lock().timeout() / 3
    }

    pub(super) async fn answer(&self, query: AllocationQuery) -> AllocationReply {
        let now = self.shared.clock.now();
        match query {
            AllocationQuery::Register(client, token) => {
                match self.with(|allocator| allocator.register(now, client, token)) {
                    Ok(()) => AllocationReply::Done,
                    Err(RegisterError::Superseded(superseded)) => superseded.into(),
                    Err(RegisterError::TooManyClients) => AllocationReply::TooManyClients,
                }
            }
            AllocationQuery::Unregister(client, token) => {
                self.with(|allocator| allocator.unregister(now, client, token));
                AllocationReply::Done
            }
            AllocationQuery::Heartbeat(client, token, interests) => {
                match self.heartbeat(client, token, &interests).await {
                    Ok(Some(allocations)) => AllocationReply::Allocations(allocations),
                    Ok(None) => AllocationReply::NotReady,
                    Err(HeartbeatError::Unknown) => AllocationReply::Unknown,
                    Err(HeartbeatError::Superseded(superseded)) => superseded.into(),
                }
            }
            AllocationQuery::Get(client, key) => {
                let allocation = self.shared.allocator.lock().allocation(now, client, &key);
                AllocationReply::Allocations(vec![allocation])
            }
            AllocationQuery::Count(key) => {
                AllocationReply::Count(self.shared.allocator.lock().clients(now, &key))
            }
        }
    }

    /// Records a heartbeat, and returns the client's shares. A client that is new to a resource
    /// waits for its first lease. Returns `None` if the ledger does not answer in time.
    async fn heartbeat(
        &self,
        client: ClientId,
        token: Token,
        interests: &[Interest],
    ) -> Result<Option<Vec<Allocation>>, HeartbeatError> {
        let mut rounds = self.shared.round_ended.subscribe();
        let ends_at = self.shared.clock.now() + JOIN_TIMEOUT;
        loop {
            let now = self.shared.clock.now();
            let (allocations, is_joining) = self.with(|allocator| {
                let allocations = allocator.heartbeat(now, client, token, interests);
                let is_joining = |interest: &Interest| allocator.is_joining(client, &interest.key);
                (allocations, interests.iter().any(is_joining))
            });
            if !is_joining || now >= ends_at {
                return allocations.map(|allocations| (!is_joining).then_some(allocations));
            }
            self.shared.clock.timeout_at(ends_at, rounds.changed()).await;
        }
    }
}

/// What the allocator reads from its node.
struct NodeView<'a> {
    ledger: &'a LedgerReader,
    policies: Arc<Policies>,
    waiting: BTreeSet<ConnectionKey>,
}

impl View for NodeView<'_> {
    fn limits(&self, key: &ConnectionKey) -> Result<Vec<RateLimit>, NoShare> {
        if self.settings(key).rate == Some(0) {
            return Err(NoShare::Closed);
        }
        let (_, limits) = self.policies.effective_limits(key).ok_or(NoShare::Unconfigured)?;
        let (limiter, now) = self.ledger.limiter(key);
        let is_paused = limiter.is_ok_and(|limiter| limiter.paused_until(now).is_some());
        if is_paused { Err(NoShare::Closed) } else { Ok(limits.iter().copied().collect()) }
    }

    fn settings(&self, key: &ConnectionKey) -> ResourceSettings {
        self.policies.resource(key).unwrap_or_default()
    }

    fn has_waiters(&self, key: &ConnectionKey) -> bool {
        self.waiting.contains(key)
    }

    fn lease_holder(&self, key: &ConnectionKey, lease: ClientId) -> Option<Token> {
        self.ledger.lease_holder(key, lease)
    }
}

/// Begins rounds when they are due, until the future is dropped.
pub(super) async fn run_allocations(owners: OwnersHandle, proposer: Proposer, clock: Clock) {
    let shared = Arc::clone(&owners.allocations.shared);
    let mut rings = owners.ledger.ring();
    let mut policies = owners.ledger.policies();
    let mut known = Arc::clone(&policies.borrow());
    let mut follow_policies = || {
        let newest = Arc::clone(&owners.ledger.policies().borrow());
        if newest.changed_at() != known.changed_at() {
            for pattern in newest.sharing_changed_since(&known) {
                shared.allocator.lock().policy_changed(clock.now(), &pattern);
            }
            known = Arc::clone(&newest);
        }
        newest
    };
    loop {
        let due = shared.allocator.lock().next_due();
        let wait = async {
            match due {
                Some(at) => clock.sleep_until(at).await,
                None => std::future::pending().await,
            }
        };
        // All arms are cancel-safe.
        tokio::select! {
            () = wait => {}
            () = shared.changed.notified() => {}
            changed = rings.changed() => match changed {
                Ok(()) => shared.allocator.lock().ring_changed(),
                Err(_) => return,
            },
            changed = policies.changed() => match changed {
                Ok(()) => drop(follow_policies()),
                Err(_) => return,
            },
        }
        let due = shared.allocator.lock().due(clock.now());
        if due.is_empty() {
            continue;
        }
        let waiting = owners.with_waiters(due.clone()).await;
        let view = NodeView { ledger: &owners.ledger, policies: follow_policies(), waiting };
        let rounds = shared.allocator.lock().begin_rounds(clock.now(), due, &view);
        for (key, number, round) in rounds {
            owners.propose_round(&proposer, clock, key, number, round);
        }
    }
}

impl OwnersHandle {
    /// Returns the connections among `keys` that have waiting requests.
    async fn with_waiters(&self, keys: Vec<ConnectionKey>) -> BTreeSet<ConnectionKey> {
        let ring = Arc::clone(&self.ledger.ring().borrow());
        let has_waiters = async |key: ConnectionKey| {
            let (reply, answer) = oneshot::channel();
            let shard = self.shard(ring.owner(&key)?)?;
            drop(shard.cast(Message::Inspect(key.clone(), reply)));
            let report = clock::timeout(REPLY_TIMEOUT, answer).await.ok()?.ok()??;
            (!report.waiting.is_empty()).then_some(key)
        };
        join_all(keys.into_iter().map(has_waiters)).await.into_iter().flatten().collect()
    }

    fn propose_round(
        &self,
        proposer: &Proposer,
        clock: Clock,
        key: ConnectionKey,
        number: RoundNumber,
        round: LeaseRound,
    ) {
        let epoch = self.ledger.ring().borrow().epoch();
        let proposal = Proposal { epoch, key: key.clone(), action: Action::Lease(round) };
        let owners = self.clone();
        let inbox: Inbox = Arc::new(move |results| {
            let shares = results.into_iter().next().and_then(|result| match result.verdict {
                Verdict::Leased { stamp, shares, reservation } => {
                    let owner = owners.ledger.ring().borrow().owner(&key);
                    if let Some(shard) = owner.and_then(|owner| owners.shard(owner)) {
                        // A shard that has crashed reads the reservation from the ledger.
                        drop(shard.cast(Message::Reserved(key.clone(), stamp, reservation)));
                    }
                    Some(shares)
                }
                // The ring has changed. The ledger never answers a round with the other verdicts.
                Verdict::Moved { .. }
                | Verdict::Done { .. }
                | Verdict::Charged { .. }
                | Verdict::NotBefore { .. }
                | Verdict::AwaitsSave(_)
                | Verdict::Scoped(_)
                | Verdict::Adjusted { .. } => None,
            });
            let now = clock.now();
            owners.allocations.with(|allocator| {
                allocator.end_round(now, &key, number, shares.as_deref());
            });
            owners.allocations.shared.round_ended.send_replace(());
        });
        proposer.propose(proposal, clock.now(), &inbox);
    }
}
