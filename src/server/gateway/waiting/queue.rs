//! Waits for the turn of a request.
//!
//! Promises: a client that leaves, or has waited for too long, keeps its place for a while. When
//! the server stops, waiting requests end at once. Every request asks the ledger, and waits by the
//! newest limits of its upstream.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::Wanted;
use super::acquirer::{Acquirer, Acquiring, End};
use super::cap::Cap;
use super::places::{Identity, IssuedTicket, Place, Places};
use super::room::Room;
use crate::client::{AcquireError, Hold, PermitRef, ReconcileError};
use crate::clock::{self, Clock};
use crate::engine::base::time::Timestamp;
use crate::engine::model::cost::Cost;
use crate::engine::model::grant::{Attempt, RequestId};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::scope::ScopeName;
use crate::engine::model::ticket::Ticket;
use crate::engine::scheduling::throttle::Patience;
use crate::events;
use crate::gateway::Upstreams;
use crate::gateway::error::GatewayError;
use crate::gateway::tokens::Prompt;
use crate::listener::wait_for_drain;
use crate::readings::Found;
use crate::serving::{HeldPermit, Slots};
use crate::spelling::printable;
use axum::http::response::Parts;

/// How long before the end of its wait a request gives up its turn. At the end its owner would
/// remove it from the queue, and its place would be lost.
const HAND_OVER: Duration = Duration::from_millis(50);

/// How long the cluster may take to commit a pause, or the return of a slot.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(5);

/// The queues of all connections, as the gateway uses them.
#[derive(Debug)]
pub(in crate::gateway) struct Queue {
    acquirer: Acquirer,
    draining: watch::Receiver<bool>,
    pub places: Arc<Places>,
    pub room: Room,
}

/// The waits of one request. It has several if its upstream refuses it.
#[derive(Debug)]
pub(in crate::gateway) struct Turns {
    place: Place,
    /// The ticket of an equal request that has left, until this one begins to wait.
    issued: Option<IssuedTicket>,
    /// `None` if the request cannot come back, because its body was not read.
    identity: Option<Identity>,
    /// Whether the request is counted as waiting already.
    is_counted: bool,
    /// The time that the request may still wait.
    pub left: Duration,
    pub waited: Duration,
    /// How often the request was sent again because the upstream had not processed it.
    pub resends: u32,
}

/// A waiting request. Dropping it keeps its place.
struct Waiter<'a> {
    queue: &'a Queue,
    wanted: &'a Wanted,
    turns: &'a Turns,
    /// `None` when the wait has ended.
    acquiring: Option<Acquiring>,
}

impl Queue {
    pub(in crate::gateway) fn new(
        slots: Slots,
        upstreams: Upstreams,
        clock: Clock,
        draining: watch::Receiver<bool>,
        places: Arc<Places>,
        room: Room,
    ) -> Self {
        let acquirer = Acquirer { slots, upstreams, clock };
        Self { acquirer, draining, places, room }
    }

    /// Returns the turns of a new request. If an equal one has left the queue, this one takes its
    /// place.
    pub(in crate::gateway) fn turns(
        &self,
        id: Option<RequestId>,
        identity: Option<Identity>,
        max_wait: Duration,
    ) -> Turns {
        let (place, issued) =
            identity.as_ref().and_then(|identity| self.places.take(identity)).unzip();
        let place = place.unwrap_or_else(|| Place::new(id.unwrap_or_else(RequestId::random)));
        Turns {
            place,
            issued,
            identity,
            is_counted: Default::default(),
            left: max_wait,
            waited: Default::default(),
            resends: Default::default(),
        }
    }

    /// Returns the turns of a request that was counted by [`Room::enter`] at `began_at`, and may
    /// still wait for `left`.
    pub(in crate::gateway) fn turns_since(&self, began_at: Timestamp, left: Duration) -> Turns {
        let mut turns = self.turns(None, None, left);
        turns.place.began_at = Some(began_at);
        turns.is_counted = true;
        turns
    }

    /// Waits for a slot.
    ///
    /// # Errors
    /// When too many requests wait, the request is refused or waits for too long, or the server
    /// stops.
    pub(in crate::gateway) async fn wait(
        &self,
        wanted: &Wanted,
        turns: &mut Turns,
    ) -> Result<HeldPermit, GatewayError> {
        #[cfg(feature = "opentelemetry")]
        if let Some(parent) = &wanted.trace {
            return Box::pin(self.wait_in_span(parent, wanted, turns)).await;
        }
        self.wait_for_slot(wanted, turns).await
    }

    #[cfg(feature = "opentelemetry")]
    async fn wait_in_span(
        &self,
        parent: &opentelemetry::Context,
        wanted: &Wanted,
        turns: &mut Turns,
    ) -> Result<HeldPermit, GatewayError> {
        let request = wanted.request(Patience::Endless);
        let mut span = crate::client::wait_span::WaitSpan::start(parent, &request);
        let explain = self.acquirer.slots.explain(&request.key, turns.id());
        let waited = span.during(self.wait_for_slot(wanted, turns), explain).await;
        match &waited {
            Ok(_) => span.end(None),
            Err(GatewayError::Acquire(error)) => span.end(Some(error)),
            Err(error) if error.is_not_now() => span.end_as("not_now", None),
            Err(error) => span.end_as("refused", Some(error.to_string())),
        }
        waited
    }

    async fn wait_for_slot(
        &self,
        wanted: &Wanted,
        turns: &mut Turns,
    ) -> Result<HeldPermit, GatewayError> {
        loop {
            match self.wait_with_cap(wanted, turns).await {
                Err(GatewayError::Acquire(error)) if turns.place.cap.lower(wanted, &error) => {}
                Ok(permit) if turns.place.cap.is_set() => {
                    let checking = Box::pin(self.keep_if_capped(wanted, turns, permit));
                    if let Some(permit) = checking.await {
                        return Ok(permit);
                    }
                }
                outcome => return outcome,
            }
        }
    }

    /// Returns the permit of a request whose estimate was cut, if its limits still need that.
    ///
    /// After a limit was raised, several such requests would fit into one window. So the request
    /// gives its slot back, and waits at the same position with its full estimate.
    async fn keep_if_capped(
        &self,
        wanted: &Wanted,
        turns: &mut Turns,
        permit: HeldPermit,
    ) -> Option<HeldPermit> {
        for (dimension, most) in turns.place.cap.amounts() {
            let mut larger = wanted.request(Patience::Never);
            larger.terms.cost = permit.grant().cost.with(dimension, most + 1);
            let refusal =
                self.acquirer.slots.acquire(&larger).await.map(HeldPermit::give_back).err();
            let refusal = refusal.as_ref().map(AcquireError::without_scope);
            if !matches!(refusal, Some(AcquireError::CostOverLimit { .. })) {
                turns.place.cap = Cap::default();
                turns.begin_again_at(Some(Ticket::of_grant(permit.grant())));
                permit.give_back();
                return None;
            }
        }
        Some(permit)
    }

    async fn wait_with_cap(
        &self,
        wanted: &Wanted,
        turns: &mut Turns,
    ) -> Result<HeldPermit, GatewayError> {
        let _waiting = match (!turns.is_counted).then(|| self.room.enter(wanted)).transpose() {
            Ok(waiting) => waiting,
            // It may have no need to wait. Then those of other upstreams or scopes do not stop it.
            Err(full) if !wanted.is_limited || wanted.scoping.is_some() => {
                let mut request = wanted.request(Patience::Never);
                request.terms.cost = turns.place.cap.apply(request.terms.cost);
                return match Box::pin(self.acquirer.slots.acquire(&request)).await {
                    Err(error) if matches!(error.without_scope(), AcquireError::NotNow { .. }) => {
                        Err(full)
                    }
                    acquired => Ok(acquired?),
                };
            }
            Err(full) => return Err(full),
        };
        // Whether the request waits even if its wait is expected to be too long.
        let mut is_patient = turns.issued.is_some();
        if let Some(issued) = turns.issued.take() {
            // Until then the owner has the former request, and would defer this one in its stead.
            turns.place.redeem(issued.await.ok());
        }
        loop {
            let granted = match &wanted.prompt {
                Some(prompt) => {
                    Box::pin(self.wait_with_quote(wanted, prompt, turns, is_patient)).await
                }
                None => self.wait_until(wanted, turns, turns.end(is_patient), pending()).await,
            };
            if let Err(GatewayError::Acquire(error)) = &granted
                && let AcquireError::NotNow { blocked_by, .. } = error.without_scope()
                && !is_patient
                && wanted.open.as_ref().is_some_and(|open| open.may_wait_despite(blocked_by))
            {
                is_patient = true;
            } else if let Some(permit) = granted? {
                return Ok(permit);
            }
        }
    }

    /// Waits with the current estimate of a prompt. Returns `None` when the estimate has changed.
    async fn wait_with_quote(
        &self,
        wanted: &Wanted,
        prompt: &Prompt,
        turns: &mut Turns,
        is_patient: bool,
    ) -> Result<Option<HeldPermit>, GatewayError> {
        let quote = prompt.quote();
        // An owner refuses an id that comes back with another cost.
        if turns.place.tokens.replace(quote.tokens).is_some_and(|former| former != quote.tokens) {
            turns.begin_again();
        }
        let end = turns.end(is_patient || quote.is_provisional);
        let wanted = Wanted { tokens: quote.tokens, ..wanted.clone() };
        self.wait_until(&wanted, turns, end, prompt.revised(quote)).await
    }

    /// Waits for a slot. Leaves the queue and returns `None` when the request is `revised`.
    async fn wait_until(
        &self,
        wanted: &Wanted,
        turns: &mut Turns,
        end: End,
        revised: impl Future<Output = ()>,
    ) -> Result<Option<HeldPermit>, GatewayError> {
        let began_at = self.acquirer.clock.now();
        let acquiring = self.acquirer.acquire(wanted, turns.place.clone(), end);
        turns.place.began_at.get_or_insert(began_at);
        let outcome = self.wait_in_queue(wanted, turns, Box::pin(acquiring), revised).await;
        let waited = self.acquirer.clock.now().saturating_since(began_at);
        turns.waited += waited;
        turns.left = turns.left.saturating_sub(waited);
        outcome
    }

    /// Pauses a connection or a scope for the whole cluster.
    pub(in crate::gateway) async fn pause(&self, key: &ConnectionKey, pause: Duration) {
        let pausing =
            Box::pin(async { self.acquirer.slots.throttler().penalize(key, pause).await });
        self.commit("pause a connection", key, pausing).await;
    }

    /// Renews the hold of a call that is about to be sent, if its permit has one.
    pub(in crate::gateway) fn keep_hold(&self, permit: &HeldPermit) -> Option<Hold> {
        self.acquirer.slots.keep_hold(permit)
    }

    /// Reports the head of a response to the limits that follow their platform.
    pub(in crate::gateway) fn observe(
        &self,
        permit: &PermitRef,
        head: &Parts,
        max_pause: Duration,
    ) {
        let headers = head.headers.iter();
        let headers =
            headers.filter_map(|(name, value)| Some((name.as_str(), value.to_str().ok()?)));
        let found = Found::in_head(head.status.as_u16().into(), headers, clock::wall_now());
        self.acquirer.slots.report(permit, found, max_pause);
    }

    /// Returns the slot of a request that was not sent.
    pub(in crate::gateway) async fn give_back(&self, permit: &PermitRef) {
        let returning = Box::pin(self.acquirer.slots.give_back(permit));
        self.commit("return a slot", &permit.key, returning).await;
    }

    /// Replaces the estimated cost of a call by its actual cost.
    pub(in crate::gateway) async fn reconcile(&self, permit: &PermitRef, actual: Cost) {
        // The window may have ended.
        let reconciling = Box::pin(async {
            match self.acquirer.slots.reconcile(permit, actual).await {
                Err(ReconcileError::LedgerUnavailable(error)) => Err(error),
                Ok(_) | Err(_) => Ok(()),
            }
        });
        self.commit("correct the tokens of a call", &permit.key, reconciling).await;
    }

    /// Waits for a change of a connection. If it fails, the request continues without it. The
    /// changes are large futures and rare, so waiting requests have no memory for them.
    async fn commit<T>(
        &self,
        change: &str,
        key: &ConnectionKey,
        committing: impl Future<Output = Result<T, AcquireError>>,
    ) {
        let error = match clock::timeout(COMMIT_TIMEOUT, committing).await {
            Ok(Ok(_)) => return,
            Ok(Err(error)) => error.to_string(),
            Err(timed_out) => timed_out.to_string(),
        };
        events::warn!(key = %printable(&key.to_string()), error, "could not {change}");
    }

    async fn wait_in_queue(
        &self,
        wanted: &Wanted,
        turns: &Turns,
        acquiring: Acquiring,
        revised: impl Future<Output = ()>,
    ) -> Result<Option<HeldPermit>, GatewayError> {
        let mut waiter = Waiter { queue: self, wanted, turns, acquiring: Some(acquiring) };
        let patience = turns.left.saturating_sub(HAND_OVER);
        let mut draining = self.draining.clone();
        let acquired = std::future::poll_fn(|context| match &mut waiter.acquiring {
            Some(acquiring) => acquiring.as_mut().poll(context),
            None => std::task::Poll::Pending,
        });
        // Cancel-safe: if the request leaves, the waiter keeps its place.
        tokio::select! {
            biased;
            outcome = acquired => {
                waiter.acquiring = None;
                Ok(Some(outcome?))
            }
            () = revised => {
                waiter.acquiring = None;
                Ok(None)
            }
            () = wait_for_drain(&mut draining) => {
                waiter.acquiring = None;
                Err(GatewayError::Stopping)
            }
            scope = self.blocker_after(patience, wanted, turns), if turns.can_hand_over() => {
                Err(GatewayError::WaitedTooLong { waited: turns.left, scope })
            }
        }
    }

    /// Waits for `patience`. Returns the scope that blocks the request then, if its owner answers
    /// before the wait ends.
    async fn blocker_after(
        &self,
        patience: Duration,
        wanted: &Wanted,
        turns: &Turns,
    ) -> Option<ScopeName> {
        clock::sleep(patience).await;
        wanted.scoping.as_ref()?;
        let explaining = Box::pin(self.acquirer.slots.explain(wanted.connection.key(), turns.id()));
        clock::timeout(HAND_OVER / 2, explaining).await.ok()?.ok()??.scope
    }

    /// Becomes true when the server stops.
    pub(in crate::gateway) fn draining(&self) -> watch::Receiver<bool> {
        self.draining.clone()
    }
}

impl Turns {
    /// Prepares the wait for another slot, after one was used. The request keeps its age.
    pub(in crate::gateway) fn begin_again(&mut self) {
        self.place.id = RequestId::random();
        self.place.attempt = Attempt::new(rand::random());
    }

    /// The same, at the place of a ticket.
    pub(in crate::gateway) fn begin_again_at(&mut self, ticket: Option<Ticket>) {
        self.begin_again();
        self.place.redeem(ticket.map(Box::new));
    }

    /// How the next wait ends. A request that `has_hope` is not refused at once: it has a place to
    /// lose, or may become cheaper.
    fn end(&self, has_hope: bool) -> End {
        if has_hope && self.can_hand_over() { End::Leave } else { End::Refuse(self.left) }
    }

    /// Whether the request may wait long enough to leave before its owner would remove it.
    fn can_hand_over(&self) -> bool {
        self.left > 2 * HAND_OVER
    }

    /// The id with which the request waits.
    pub(in crate::gateway) const fn id(&self) -> RequestId {
        self.place.id
    }
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        let Some(acquiring) = self.acquiring.take() else { return };
        let Some(identity) = &self.turns.identity else { return };
        let place = self.turns.place.clone();
        let leaving = self.queue.acquirer.leave(self.wanted, place.clone(), acquiring);
        self.queue.places.keep(identity, place, leaving);
    }
}
