//! The task behind a [`Remote`](super::Remote), which has a session with one node at a time.

mod commands;
mod sending;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tonic::{Code, Streaming};

use super::admission::{Detached, SessionAdmission, Stage};
use super::chosen_ids::ChosenIds;
use super::failure::{NodeFailure, Refusals};
use super::messages::{Answer, ReceivedGrant};
use super::node::{FailedNode, NodeAddress, NodeState, OpenSession, REPLY_TIMEOUT};
use super::refusal::{is_out_of_service, to_acquire_error};
use super::stall::StallWatch;
use super::unconfirmed::UnconfirmedEnds;
use super::waiting::{WaitingAcquire, WaitingAcquires};
use super::{Command, NodeCalls};
use crate::claims::Claims;
use crate::client::log::ClientLog;
use crate::clock::{self, Clock};
use crate::engine::base::time::Timestamp;
use crate::engine::model::grant::RequestId;
use crate::events;
use crate::wire::throttle::HEARTBEAT_INTERVAL;
use crate::wire::v1;
use crate::wire::v1::session_request::Message;

/// The pause after a node has failed. The pause grows with each further failure, up to
/// [`LONGEST_RECONNECT_PAUSE`].
const RECONNECT_PAUSE: Duration = Duration::from_millis(20);
const LONGEST_RECONNECT_PAUSE: Duration = Duration::from_millis(500);

/// The interval between timestamps to the node. Short delivery bounds shorten it.
const LONGEST_STAMP_INTERVAL: Duration = Duration::from_millis(250);
const SHORTEST_STAMP_INTERVAL: Duration = Duration::from_millis(1);

/// How many heartbeats in a row a node may miss. Counting intervals instead of time keeps a stall of
/// this process from counting against the node.
const MAX_MISSED_HEARTBEATS: u32 = 4;

/// The waiting requests, and the session with the current node.
pub(super) struct SessionClient {
    clock: Clock,
    commands: mpsc::UnboundedReceiver<Command>,
    waiting: WaitingAcquires,
    /// Empty while there is no session.
    admission: SessionAdmission,
    /// The number of the current session.
    session: u64,
    /// When the current session was opened.
    opened_at: Timestamp,
    /// The stream to the node, while there is a session. The number of callers bounds the stream,
    /// as it bounds the commands.
    outgoing: Option<mpsc::UnboundedSender<v1::SessionRequest>>,
    unconfirmed_ends: UnconfirmedEnds,
    chosen_ids: ChosenIds,
    /// Calls that continue without their callers. Each has a time limit.
    tasks: JoinSet<()>,
    calls: NodeCalls,
    state: watch::Sender<NodeState>,
    /// How many sessions in a row have failed soon, or were not opened.
    failures: u32,
    /// Whether `state` has refusals. The flag saves a lock for each response.
    has_refusals: bool,
    stall: StallWatch,
    claims: Arc<Claims>,
    log: ClientLog,
}

impl SessionClient {
    pub(super) fn new(
        clock: Clock,
        commands: mpsc::UnboundedReceiver<Command>,
        calls: NodeCalls,
        state: watch::Sender<NodeState>,
        claims: Arc<Claims>,
        log: ClientLog,
    ) -> Self {
        Self {
            clock,
            commands,
            waiting: WaitingAcquires::default(),
            admission: SessionAdmission::new(None),
            session: 0,
            opened_at: Timestamp::ZERO,
            outgoing: None,
            unconfirmed_ends: UnconfirmedEnds::default(),
            chosen_ids: ChosenIds::default(),
            tasks: JoinSet::new(),
            calls,
            state,
            failures: 0,
            has_refusals: false,
            stall: StallWatch::default(),
            claims,
            log,
        }
    }

    /// Runs until the last handle is dropped.
    pub(super) async fn run(mut self, nodes: Vec<NodeAddress>) {
        for node in nodes.iter().cycle() {
            let failure = match self.open_session(node, nodes.len() > 1).await {
                None => break,
                Some(Err(failure)) => failure,
                Some(Ok(session)) => {
                    let Err(failure) = self.run_session(node, session).await else { break };
                    if self.clock.now().saturating_since(self.opened_at) > REPLY_TIMEOUT {
                        self.failures = 0;
                        if matches!(failure, NodeFailure::Unreachable(_)) {
                            self.forget_refusals();
                        }
                    }
                    failure
                }
            };
            self.close_session(node, &failure, nodes.len());
            self.fail_refused(node, &failure, nodes.len());
            self.warn_if_all_fail(nodes.len());
            clock::sleep((RECONNECT_PAUSE * self.failures).min(LONGEST_RECONNECT_PAUSE)).await;
        }
        self.finish_tasks().await;
    }

    /// Waits for the calls that continue without their callers. Cancel-safe.
    async fn finish_tasks(&mut self) {
        while self.tasks.join_next().await.is_some() {}
    }

    /// Opens a session with a node. Returns `None` if the last handle was dropped, and no call
    /// needs a node.
    async fn open_session(
        &mut self,
        node: &NodeAddress,
        can_fail_over: bool,
    ) -> Option<Result<OpenSession, NodeFailure>> {
        let (outgoing, requests) = mpsc::unbounded_channel();
        let mut opened = pin!(node.open_session(requests, can_fail_over));
        let opened = loop {
            tokio::select! {
                opened = &mut opened => break opened,
                // Cancel-safe: a command is received or stays in the channel.
                command = self.commands.recv() => match command {
                    Some(command) => self.on_command(command),
                    // The last handle may have been a permit that returns its slot.
                    None => tokio::select! {
                        opened = &mut opened => break opened,
                        () = self.finish_tasks() => return None,
                    },
                },
            }
        };
        if opened.is_ok() {
            self.outgoing = Some(outgoing);
        }
        Some(opened)
    }

    /// Exchanges messages until the last handle is dropped.
    ///
    /// # Errors
    /// The reason why the node cannot be used any longer.
    async fn run_session(
        &mut self,
        node: &NodeAddress,
        session: OpenSession,
    ) -> Result<(), NodeFailure> {
        let OpenSession { channel, node: id, sends_heartbeats, max_requests, mut responses } =
            session;
        self.admission = SessionAdmission::new(max_requests);
        let now = self.clock.now();
        self.session += 1;
        self.opened_at = now;
        events::debug!(node = node.text(), waiting = self.waiting.len(), "session opened");
        self.log.on_served(now, node.text());
        // All ages refer to the same time, so the requests keep their order.
        for number in self.waiting.numbers_by_rank() {
            self.send_or_park(number, now, self.session > 1);
        }
        self.state.send_modify(|state| {
            state.channel = Some(channel.clone());
            state.node = id;
            node.text().clone_into(&mut state.address);
            state.failures.clear();
            state.is_refused_by_all = false;
        });
        let clock = self.clock;
        // One timer serves many messages. Setting a timer may cost a system call.
        let mut stamp_due = pin!(clock.sleep_until(now));
        let mut heartbeat_due = pin!(clock::sleep(HEARTBEAT_INTERVAL));
        let mut missed = 0;
        loop {
            self.send_parked();
            let ask_at = self.admission.next_ask_at();
            tokio::select! {
                // Cancel-safe: a command is received or stays in the channel.
                command = self.commands.recv() => match command {
                    Some(first) => self.on_commands(first),
                    None => {
                        self.finish(responses).await;
                        return Ok(());
                    }
                },
                // Cancel-safe: a response is received or stays in the stream.
                response = responses.message() => match response {
                    Ok(Some(response)) => {
                        missed = 0;
                        if response != v1::SessionResponse::default() {
                            self.on_response(response)?;
                        }
                    }
                    Ok(None) => return Err(NodeFailure::invalid("it has ended the session")),
                    Err(status) => return Err(NodeFailure::of(&status)),
                },
                () = clock.sleep_until(ask_at.unwrap_or(now)), if ask_at.is_some() => {}
                () = &mut heartbeat_due, if sends_heartbeats => {
                    missed += 1;
                    if missed > MAX_MISSED_HEARTBEATS {
                        return Err(NodeFailure::Unreachable("its heartbeats have ended".into()));
                    }
                    heartbeat_due.set(clock::sleep(HEARTBEAT_INTERVAL));
                }
                () = &mut stamp_due, if !self.waiting.is_empty() => {
                    self.send(None);
                    let now = clock.now();
                    self.log.check_wait(now, self.waiting.len(), || self.waiting.longest(now));
                    if let Some(warning) = self.stall.poll(clock.now()) {
                        let address = node.text().to_owned();
                        self.run_task(warning.log_if_isolated(address, channel.clone()));
                    }
                    let interval = self.waiting.tightest_bound().map(|bound| bound / 4);
                    let interval = interval
                        .unwrap_or(LONGEST_STAMP_INTERVAL)
                        .clamp(SHORTEST_STAMP_INTERVAL, LONGEST_STAMP_INTERVAL);
                    stamp_due.set(clock.sleep_until(clock.now() + interval));
                }
            }
        }
    }

    /// Closes this side of the stream, and waits until the node has read all messages.
    async fn finish(&mut self, mut responses: Streaming<v1::SessionResponse>) {
        self.outgoing = None;
        let ended = async { while let Ok(Some(_)) = responses.message().await {} };
        if clock::timeout(REPLY_TIMEOUT, ended).await.is_err() {
            events::debug!("the node did not confirm the end of the session in time");
        }
    }

    fn close_session(&mut self, node: &NodeAddress, failure: &NodeFailure, nodes: usize) {
        self.outgoing = None;
        self.unconfirmed_ends = UnconfirmedEnds::default();
        self.admission = SessionAdmission::new(None);
        self.chosen_ids.held.clear();
        self.failures = self.failures.saturating_add(1);
        events::debug!(node = node.text(), %failure, "the node cannot be used");
        self.log.on_failure(self.clock.now(), node.text(), &failure.to_string(), nodes);
        self.state.send_modify(|state| {
            state.channel = None;
            state.node = None;
            state.address.clear();
            let address = node.text().to_owned();
            if matches!(failure, NodeFailure::Unreachable(_)) {
                state.refusals.remove(&address);
            } else {
                state.refusals.insert(address.clone(), failure.clone());
            }
            self.has_refusals = !state.refusals.is_empty();
            if self.failures == 1 {
                state.in_a_row.clear();
            }
            if state.in_a_row.len() < nodes {
                state
                    .in_a_row
                    .push(FailedNode { address: address.clone(), failure: failure.clone() });
            }
            state.failures.insert(address, failure.to_string());
            let have_all_failed = state.failures.len() == nodes;
            state.is_refused_by_all = have_all_failed
                && state.refusals.len() == nodes
                && state.refusals.values().all(|each| matches!(each, NodeFailure::Refused(_)));
        });
    }

    /// Warns with the nodes' own messages if requests wait while no node accepts a session.
    fn warn_if_all_fail(&mut self, nodes: usize) {
        let state = self.state.borrow();
        if !self.waiting.is_empty()
            && state.failures.len() == nodes
            && let Some(warning) = self.stall.poll(self.clock.now())
        {
            warning.log(&state.describe_failures());
        }
    }

    /// Counts a failure for each waiting request, and ends the requests that no node will serve.
    fn fail_refused(&mut self, node: &NodeAddress, failure: &NodeFailure, nodes: usize) {
        let now = self.clock.now();
        let refusal = failure.answer(node.text());
        let refusal = refusal.filter(|_| matches!(failure, NodeFailure::Refused(_)));
        for number in self.waiting.numbers_by_age() {
            let Some(waiting) = self.waiting.get_mut(number) else { continue };
            let Some(error) = &refusal else {
                waiting.refusals.count_other(nodes);
                continue;
            };
            if waiting.refusals.count_refusal(nodes, now)
                && let Some(waiting) = self.waiting.remove_number(number)
            {
                self.chosen_ids.on_unanswered(&waiting.request);
                waiting.fail(error.clone());
            }
        }
    }

    /// Forgets that nodes have refused the waiting requests, because another node has queued them.
    fn forget_refusals(&mut self) {
        for number in self.waiting.numbers_by_age() {
            if let Some(waiting) = self.waiting.get_mut(number) {
                waiting.refusals = Refusals::default();
            }
        }
    }

    /// Sends a message with a timestamp. The timestamp is left out while no caller is responsive,
    /// so that the node notices the silence.
    fn send(&self, message: Option<Message>) {
        // The node can state the age of a grant only if it has had a timestamp.
        let is_stamped = !self.claims.is_silent() || matches!(message, Some(Message::Acquire(_)));
        if let Some(outgoing) = self.outgoing.as_ref().filter(|_| is_stamped || message.is_some()) {
            let stamp_nanos = is_stamped.then(|| self.clock.now().as_nanos());
            // If the node is lost, its response stream ends too.
            drop(outgoing.send(v1::SessionRequest { stamp_nanos, message }));
        }
    }

    /// Sends a message that ends a request, and that the node confirms.
    fn send_end(&mut self, id: RequestId, message: Message) {
        if self.outgoing.is_some() {
            self.unconfirmed_ends.insert(id);
            self.send(Some(message));
        }
    }

    /// Handles one response.
    ///
    /// # Errors
    /// The reason why the node cannot be used any longer.
    fn on_response(&mut self, response: v1::SessionResponse) -> Result<(), NodeFailure> {
        // The message of a newer node is an unknown field here.
        let Some(message) = response.message else { return Ok(()) };
        let answer = Answer::parse(message).map_err(NodeFailure::invalid)?;
        let id = response.request_id.parse::<RequestId>().map_err(|bad| match &answer {
            Answer::Failed(status) => NodeFailure::invalid(format!("{bad}: {}", status.message())),
            Answer::Granted(_) | Answer::NotNow(_) | Answer::Ended => NodeFailure::invalid(bad),
        })?;
        if !self.unconfirmed_ends.absorb(id, &answer)? {
            self.on_answer(id, answer)?;
        }
        if std::mem::take(&mut self.has_refusals) {
            self.state.send_modify(|state| state.refusals.clear());
        }
        Ok(())
    }

    /// Passes an answer to its waiting request.
    ///
    /// # Errors
    /// The reason why the node cannot be used any longer.
    fn on_answer(&mut self, id: RequestId, answer: Answer) -> Result<(), NodeFailure> {
        if let Answer::Failed(status) = &answer
            && is_out_of_service(status)
        {
            return Err(NodeFailure::of(status));
        }
        let Some(mut waiting) = self.waiting.remove(id) else {
            // A permit was over when its last message arrived.
            let is_late = matches!(&answer, Answer::Failed(late) if late.code() == Code::NotFound);
            return if is_late { Ok(()) } else { Err(answer.unexpected(id)) };
        };
        let now = self.clock.now();
        if matches!(answer, Answer::Granted(_) | Answer::NotNow(_)) {
            self.stall.on_served();
        }
        if let Some(retry_after) = answer.retry_after()
            && self.admission.refused(id, now, retry_after)
        {
            waiting.mark_parked();
            self.waiting.insert(waiting);
            return Ok(());
        }
        if !matches!(answer, Answer::Granted(_)) {
            self.admission.remove(id);
        }
        match answer {
            Answer::Granted(granted) => {
                match ReceivedGrant::parse(*granted, &waiting, self.session, now) {
                    Ok(granted) => self.on_grant(*waiting, granted),
                    Err(bad) => {
                        self.waiting.insert(waiting);
                        return Err(NodeFailure::invalid(bad));
                    }
                }
            }
            Answer::NotNow(error) => waiting.fail(error),
            Answer::Failed(status)
                if waiting.times_sent > 1
                    && !waiting.request.terms.retryable
                    && matches!(status.code(), Code::AlreadyExists | Code::Aborted) =>
            {
                // The request was granted in a session that broke before the response arrived, or
                // was taken over there. It continues as a new request.
                waiting.request.id = RequestId::random();
                // It keeps its age, but a conflict of the new id is an error.
                waiting.is_returning = true;
                waiting.times_sent = 0;
                let number = waiting.number;
                self.waiting.insert(waiting);
                self.send_or_park(number, now, false);
            }
            Answer::Failed(status) => {
                let waited = now.saturating_since(waiting.queued_at);
                let error = to_acquire_error(&status, waited, Some(&waiting.request));
                waiting.fail(error);
            }
            Answer::Ended => {
                self.waiting.insert(waiting);
                return Err(answer.unexpected(id));
            }
        }
        Ok(())
    }

    /// Passes a grant to its caller. Gives the grant back if the caller is gone.
    fn on_grant(&mut self, waiting: WaitingAcquire, mut granted: ReceivedGrant) {
        let WaitingAcquire { request, reply, .. } = waiting;
        // Hide the owner while calls are parked, because later calls would overtake the parked
        // calls through a direct session with the owner.
        granted.owner = granted.owner.filter(|_| !self.admission.has_parked());
        let keeps_hold = granted.grant.lease.is_some();
        let detached = Detached { report: granted.latest_start(), keeps_hold };
        self.admission.set_stage(request.id, Stage::Held(detached));
        if reply.send(Ok(granted)).is_err() {
            self.admission.remove(request.id);
            let request_id = request.id.to_text();
            self.send_end(request.id, Message::GiveBack(v1::GiveBack { request_id }));
        } else if request.terms.retryable {
            self.chosen_ids.held.insert(request.id);
        }
    }
}
