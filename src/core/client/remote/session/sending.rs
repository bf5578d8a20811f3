//! Sends waiting requests to the node, as far as the bound of the session allows.

use super::SessionClient;
use crate::client::remote::admission::{Stage, Step};
use crate::client::remote::messages::to_acquire;
use crate::engine::grant::{CallReport, RequestId};
use crate::engine::time::Timestamp;
use crate::wire::fields::to_call_report;
use crate::wire::v1;
use crate::wire::v1::session_request::Message;

impl SessionClient {
    /// Sends a waiting request or parks it, if there is a session. A resend passes parked calls.
    pub(super) fn send_or_park(&mut self, number: u64, now: Timestamp, is_resend: bool) {
        if self.outgoing.is_none() {
            return;
        }
        let Some(waiting) = self.waiting.get_mut(number) else { return };
        let id = waiting.request.id;
        let has_late_grant = is_resend && self.admission.is_held(id);
        if self.admission.admit(waiting, is_resend) {
            let has_waited_for_node = self.session > 1 && waiting.queued_at < self.opened_at;
            return self.send_acquire(number, now, has_waited_for_node);
        }
        waiting.mark_parked();
        if has_late_grant {
            self.send_end(id, Message::GiveBack(v1::GiveBack { request_id: id.to_text() }));
        }
    }

    /// Sends the parked calls that fit by now.
    pub(super) fn send_parked(&mut self) {
        while let Some(step) = self.admission.next_step() {
            match step {
                // The node dates earlier calls by their arrival there. With its age, a parked call
                // would overtake the calls that were still on their way when it was made.
                Step::Send(number) => self.send_acquire(number, self.clock.now(), false),
                Step::Detach(held) => {
                    for id in held {
                        if let Some(Stage::Held(report)) = self.admission.remove(id) {
                            self.send_done(id, report, true);
                        }
                    }
                }
            }
        }
    }

    fn send_acquire(&mut self, number: u64, now: Timestamp, has_waited_for_node: bool) {
        let Some(waiting) = self.waiting.get_mut(number) else { return };
        // A request that has waited at a node, or for a lost one, keeps its position by its age.
        // Others go to the end of the queue.
        let has_waited =
            waiting.times_sent > 0 || !waiting.request.waited.is_zero() || has_waited_for_node;
        waiting.mark_sent(now);
        let message = to_acquire(waiting, has_waited, now);
        self.send(Some(Message::Acquire(message)));
    }

    pub(super) fn send_done(&self, id: RequestId, report: Option<CallReport>, keeps_hold: bool) {
        let (request_id, (started_age, duration)) = (id.to_text(), to_call_report(report));
        self.send(Some(Message::Done(v1::Done { request_id, started_age, duration, keeps_hold })));
    }
}
