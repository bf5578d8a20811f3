//! Formats the outcome of a request for a slot.

use super::request::SlotOutcome;
use crate::admin::{self, CommandError, seconds};
use crate::serving::{Throttled, not_now_json};
use crate::wire::json::JsonGrant;
use turnstile_core::client::describe_blocker;

/// The outcome as one line of JSON: what `POST /v1/acquire` responds.
///
/// # Errors
/// See [`admin::json_line`].
pub(super) fn json_line(outcome: &SlotOutcome) -> Result<String, CommandError> {
    match outcome {
        SlotOutcome::Granted(grant) => admin::json_line(&JsonGrant::from(&**grant)),
        SlotOutcome::NotNow(throttled) => Ok(not_now_json(throttled.clone()) + "\n"),
    }
}

/// The outcome as text.
pub(super) fn page(outcome: &SlotOutcome) -> String {
    match outcome {
        SlotOutcome::Granted(grant) => {
            let grant = JsonGrant::from(&**grant);
            let start = grant
                .start_within_seconds
                .map_or_else(|| "at any time".to_owned(), |within| format!("within {within:.3} s"));
            let JsonGrant { waited_seconds, request_id, permit, lease_seconds, .. } = grant;
            let lease = lease_seconds.map(|lease| {
                format!("lease   {lease} s: keep it with `turnstile renew`, end it with `turnstile done`\n")
            });
            let lease = lease.unwrap_or_default();
            format!(
                "granted after {waited_seconds:.3} s: start {start}\n\
                 request {request_id}\npermit  {permit}\n{lease}"
            )
        }
        SlotOutcome::NotNow(throttled) => not_now(throttled) + "\n",
    }
}

pub(super) fn not_now(Throttled { retry_after, blocked_by, scope, ticket }: &Throttled) -> String {
    let wait = seconds(*retry_after);
    let blocked_by = describe_blocker(blocked_by, scope.as_ref());
    match ticket {
        Some(ticket) => format!("deferred: {blocked_by}; come back in {wait}\nticket  {ticket}"),
        None => format!("no slot now: {blocked_by}; try again in {wait}"),
    }
}
