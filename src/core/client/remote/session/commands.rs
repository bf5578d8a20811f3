//! Handles the commands that callers send to the session.

use super::SessionClient;
use crate::client::remote::Command;
use crate::client::remote::admission::Stage;
use crate::client::remote::waiting::WaitingAcquire;
use crate::client::{AcquireError, background};
use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::wire::fields::to_call_report;
use crate::wire::v1;
use crate::wire::v1::session_request::Message;

/// The most commands that are handled before the node's responses get their turn.
const MAX_COMMANDS_AT_ONCE: usize = 256;

impl SessionClient {
    /// Handles a command and those that are queued behind it, so that they share one write.
    pub(super) fn on_commands(&mut self, first: Command) {
        self.on_command(first);
        for _ in 1..MAX_COMMANDS_AT_ONCE {
            let Ok(command) = self.commands.try_recv() else { break };
            self.on_command(command);
        }
    }

    pub(super) fn on_command(&mut self, command: Command) {
        match command {
            Command::Acquire(waiting) => self.acquire(waiting),
            Command::Cancel(number) => {
                if let Some(waiting) = self.waiting.remove_number(number) {
                    self.cancel(&waiting.request);
                }
            }
            Command::Started { session, id, report } => {
                if session == self.session && self.admission.mark_reported(id) {
                    let (age, duration) = to_call_report(Some(report));
                    let call = v1::StartedCall { request_id: id.to_text(), age, duration };
                    self.send(Some(Message::Started(v1::Started { calls: vec![call] })));
                }
            }
            // The permits of earlier sessions ended with them.
            Command::Done { session, id, report, keeps_hold } => {
                if session == self.session {
                    self.chosen_ids.held.remove(&id);
                    if self.admission.is_held(id) {
                        self.admission.remove(id);
                        self.send_done(id, report, keeps_hold);
                    }
                }
            }
            Command::GiveBack { session, id, token } => {
                if session == self.session {
                    self.chosen_ids.held.remove(&id);
                }
                if session == self.session && self.admission.is_held(id) {
                    self.admission.remove(id);
                    let request_id = id.to_text();
                    self.send_end(id, Message::GiveBack(v1::GiveBack { request_id }));
                } else {
                    let calls = self.calls.clone();
                    // If it fails, the slot stays used until it leaves the window.
                    self.run_task(async move { drop(calls.give_back(token).await) });
                }
            }
            Command::Observe(report) => self.send(Some(Message::Observe(*report))),
            Command::Run(call) => self.run_task(call),
        }
    }

    pub(super) fn run_task(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        while self.tasks.try_join_next().is_some() {}
        self.tasks.spawn(background::with_logging(task));
    }

    fn cancel(&mut self, request: &AcquireRequest) {
        let id = request.id;
        self.chosen_ids.on_unanswered(request);
        if self.admission.remove(id) != Some(Stage::Parked) {
            self.send_end(id, Message::Cancel(v1::Cancel { request_id: id.to_text() }));
        }
    }

    fn acquire(&mut self, mut waiting: Box<WaitingAcquire>) {
        let id = waiting.request.id;
        if waiting.times_sent > 0 {
            // The request returns because its own grant has expired.
            self.chosen_ids.held.remove(&id);
        } else if self.chosen_ids.held.contains(&id) {
            return waiting.fail(AcquireError::AlreadyGranted);
        }
        // A retry takes over the queue position of the earlier call.
        match self.waiting.get(id) {
            Some(earlier) if !waiting.is_retry_of(earlier) => {
                return waiting.fail(AcquireError::RequestIdReused);
            }
            Some(earlier) => {
                waiting.queued_at = earlier.queued_at;
                waiting.times_sent = earlier.times_sent;
                waiting.is_returning = earlier.times_sent > 0;
            }
            None => {}
        }
        if let Some(earlier) = self.waiting.remove(id) {
            self.cancel(&earlier.request);
            earlier.fail(AcquireError::Superseded);
        }
        if waiting.request.terms.retryable {
            self.chosen_ids.continue_attempt(&mut waiting.request);
        }
        let number = waiting.number;
        self.waiting.insert(waiting);
        self.send_or_park(number, self.clock.now(), false);
    }
}
