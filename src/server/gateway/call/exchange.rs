//! Sends a request when its turn has come, and again if the upstream refuses it because of its
//! rate.

use axum::response::Response;

use super::{Call, Sent, reserve};
use crate::gateway::GatewayError;
use crate::gateway::record::{Outcome, Record};
use crate::gateway::request::headers::accept_plain_answer;
use crate::gateway::response::answer::Answer;
use crate::gateway::tokens::{Addressed, Content, Operation};
use crate::refusal::Callers;

impl Call {
    /// Returns the upstream's answer, which is streamed.
    ///
    /// # Errors
    /// When there is no answer of the upstream.
    pub(in crate::gateway) async fn run(
        mut self: Box<Self>,
        mut record: Box<Record>,
    ) -> Result<Response, GatewayError> {
        let answer = self.answer(&mut record).await;
        record.refund(answer.as_ref().err()).await;
        match answer {
            Ok(answer) => Ok(self.respond(answer, record)),
            Err(error) => {
                let is_failure = matches!(
                    error,
                    GatewayError::NoResponse { .. }
                        | GatewayError::Unprocessed { .. }
                        | GatewayError::BadResponse { .. }
                        | GatewayError::FirstByteTimeout { .. }
                        | GatewayError::Connect(_)
                );
                record.blocked_by = error.scope();
                record.outcome = if is_failure { Outcome::Failed } else { Outcome::Refused };
                Err(error)
            }
        }
    }

    /// Estimates a request whose upstream counts no tokens, because an operator or another caller
    /// has put a limit on them. Only the owner knows such limits, and counting every request in
    /// advance would slow down all other upstreams.
    async fn count_tokens(&mut self, record: &mut Record) {
        let upstream = &*self.upstream;
        let operation =
            Operation::of(&self.method, &upstream.url, &record.path, self.counts_tokens);
        let content = Content::by_usage(upstream, operation);
        let reader = content.read(&self.headers, self.body.received(), self.body.unread()).await;
        let key = self.wanted.connection.key();
        let addressed = Addressed { key, path: &record.path, headers: &self.headers };
        let charge = content.charge(&self.gateway, &reader, addressed);
        self.wanted.tokens = charge.tokens;
        self.wanted.prompt = charge.prompt;
        self.wanted.open = charge.open;
        record.settlement = charge.settlement;
        if record.settlement.is_some() {
            accept_plain_answer(&mut self.headers);
        }
    }

    async fn answer(&mut self, record: &mut Record) -> Result<Answer, GatewayError> {
        let mut refusal = None;
        let mut unannounced = 0;
        loop {
            let reserving = reserve(&self.gateway, &self.origin, &self.wanted, &mut self.turns);
            let (connection, slot) = match reserving.await {
                Ok(reserved) => reserved,
                // The next slot is too far away. The upstream's own refusal says more than ours.
                Err(error) if error.is_not_now() && refusal.is_some() => {
                    return refusal.ok_or(GatewayError::Stopping);
                }
                Err(error) if error.lacks_tokens() && self.wanted.tokens.tokens.is_none() => {
                    Box::pin(self.count_tokens(record)).await;
                    continue;
                }
                Err(error) => return Err(error),
            };
            record.waited = self.turns.waited;
            record.sending(&slot);
            let sent = self.send(connection, slot).await;
            if !matches!(sent, Ok(None)) {
                record.count_attempt();
            }
            let Some(Sent { mut answer, began_after }) = sent? else { continue };
            record.response_began(&answer.head, began_after);
            let Some(consequence) = self.consequence(&mut answer, unannounced).await else {
                return Ok(answer);
            };
            let pause = self.pause(consequence.callers, consequence.pause).await;
            record.refund(None).await;
            if !consequence.is_repeated || pause > self.turns.left || self.body.whole().is_none() {
                return Ok(answer);
            }
            // The next attempt needs the place. A refusal is short, and the platform is done with it.
            answer.hold = None;
            if consequence.callers == Callers::Request && self.wait_alone(pause).await.is_err() {
                return Ok(answer);
            }
            unannounced += u32::from(!consequence.is_announced);
            self.turns.begin_again();
            refusal = Some(answer);
        }
    }
}
