//! Requests a slot through the library's client, and converts its answers to those of a command.
//!
//! Must not: print.

use std::time::Duration;

use tonic::{Code, Status};

use crate::admin::{self, CommandError, Nodes, printable};
use crate::api::acquire_problem;
use crate::engine::model::grant::CallReport;
use crate::engine::scheduling::acquire_request::{AcquireRequest, WaitBounds};
use crate::operate::outages;
use crate::serving::Throttled;
use crate::wire::fields::{BadField, to_duration};
use crate::wire::throttle::start_allowance;
use crate::wire::v1;
use turnstile_core::client::{AcquireError, OneShot, OneShotError, Permit};

/// A request for a slot.
#[derive(Debug)]
pub(super) struct SlotRequest {
    /// The nodes, in the order in which they are tried.
    pub(super) nodes: Nodes,
    pub(super) request: AcquireRequest,
    /// The id as the user has written it.
    pub(super) given_id: Option<String>,
    pub(super) bounds: WaitBounds,
}

#[derive(Debug)]
pub(super) enum SlotOutcome {
    Granted(Box<v1::Grant>),
    /// There is no slot now, or not within `max_wait`.
    NotNow(Throttled),
}

impl SlotRequest {
    /// Starts to connect. Close the session before the process ends, so that the node learns when
    /// the call starts.
    ///
    /// # Errors
    /// [`CommandError`] if the credentials cannot be used.
    pub(super) fn connect(&self) -> Result<OneShot, CommandError> {
        let addresses = self.nodes.addresses();
        OneShot::start(addresses, self.nodes.credentials(), self.bounds).map_err(|error| {
            all_failed(addresses.iter().map(|address| (address.clone(), error.to_string())))
        })
    }

    /// Waits for the slot of a call whose end this process does not see. Ends the permit, but not
    /// its hold.
    ///
    /// # Errors
    /// [`CommandError`] if the request fails.
    pub(super) async fn wait(&self, session: &OneShot) -> Result<SlotOutcome, CommandError> {
        Ok(match self.wait_for_permit(session).await? {
            Ok(mut permit) => {
                let grant = self.to_grant(&permit);
                permit.report(CallReport::started_at(self.latest_start(&permit)));
                SlotOutcome::Granted(Box::new(grant))
            }
            Err(throttled) => SlotOutcome::NotNow(throttled),
        })
    }

    /// Waits for a slot. Dropping the future leaves the queue.
    ///
    /// # Errors
    /// [`CommandError`] if the request fails.
    pub(super) async fn wait_for_permit(
        &self,
        session: &OneShot,
    ) -> Result<Result<Permit, Throttled>, CommandError> {
        let (address, error) = match session.acquire(self.request.clone()).await {
            Ok(permit) => return Ok(Ok(permit)),
            Err(OneShotError::Answered { address, error }) => (address, error),
            Err(OneShotError::AllFailed(failures)) => return Err(all_failed(failures)),
            Err(OneShotError::Late { address }) => {
                let message = "the timeout passed before a node could serve the request; give a \
                               longer --timeout";
                return Err(admin::refusal(&address, &Status::deadline_exceeded(message)));
            }
        };
        if matches!(error, AcquireError::DeadlineExceeded { .. })
            && let Some(outage) = outages(&self.nodes.at(vec![address.clone()])).await.pop_first()
        {
            let message = format!("deadline passed while the cluster is down: {outage}");
            return Err(admin::refusal(&address, &Status::deadline_exceeded(message)));
        }
        let throttled = Throttled::of(&error).ok_or_else(|| to_command_error(address, &error));
        throttled.map(Err)
    }

    /// How soon the call must start. Another process makes the call and cannot report its start, so
    /// it gets the same time as over HTTP.
    fn start_within(&self, permit: &Permit) -> Option<Duration> {
        let allowance =
            start_allowance(&self.request.terms.limits, self.request.terms.scoping.as_ref());
        permit.start_within().map(|within| within.min(allowance))
    }

    /// The age of the grant at the latest start of a call that gets the grant now.
    pub(super) fn latest_start(&self, permit: &Permit) -> Duration {
        let start_within = self.start_within(permit);
        permit.age() + start_within.unwrap_or_default()
    }

    pub(super) fn to_grant(&self, permit: &Permit) -> v1::Grant {
        v1::Grant {
            request_id: self.given_id.clone().unwrap_or_else(|| permit.request_id().to_string()),
            arrival: permit.arrival().get(),
            grant_number: permit.grant_number().get(),
            owner_generation: permit.owner_generation().get(),
            waited: Some(to_duration(permit.waited())),
            start_within: self.start_within(permit).map(to_duration),
            permit: OneShot::token_of(permit),
            lease: permit.lease().map(to_duration),
            wants_readings: permit.wants_readings(),
            ..v1::Grant::default()
        }
    }
}

fn all_failed(failures: impl IntoIterator<Item = (String, String)>) -> CommandError {
    let each = failures.into_iter().map(|(address, why)| format!("{address}: {}", printable(&why)));
    CommandError::AllNodesFailed { reasons: each.collect::<Vec<_>>().join("; ") }
}

/// The error with the message and the code that the node has for it, which decide the exit code.
fn to_command_error(address: String, error: &AcquireError) -> CommandError {
    let status = if let AcquireError::Refused { reason, message } = error {
        let code = match reason.as_str() {
            "INVALID_ANSWER" => return BadField::new("response", printable(message)).into(),
            "BAD_INPUT" => Code::InvalidArgument,
            "BOUND_REACHED" => Code::ResourceExhausted,
            _ => Code::Unknown,
        };
        Status::new(code, message)
    } else {
        acquire_problem("acquire", error).into()
    };
    if admin::can_try_next_node(&status) {
        all_failed([(address, status.message().to_owned())])
    } else {
        admin::refusal(&address, &status)
    }
}
