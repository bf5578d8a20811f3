//! `ThrottleService`: the unary calls, and the start of sessions.
//!
//! Promises:
//! - A cancelled call leaves the queue, because the wait is part of the call's own future.
//! - Every call ends when the server stops.

use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tokio::sync::watch;
use tonic::metadata::MetadataMap;
use tonic::{Request, Response, Status, Streaming};

use super::heartbeats::{Responses, with_heartbeats};
use super::session::{Session, SessionWorker, SilentEnds};
use super::status::acquire_problem;
use super::to_grant;
use crate::admin::{Admin, NotReady};
use crate::api::access::AuthorizedCaller;
use crate::api::acquire::{AcquireMode, AcquireOutcome, run_acquire};
use crate::api::observe::observe;
use crate::api::within_quorum_timeout;
use crate::api::{ApiServices, Bounds, QUORUM_TIMEOUT, wait_for_drain};
use crate::client::{AcquireError, PermitRef, Renewal};
use crate::serving::{Problem, Slots, Throttled};
use crate::wire::blocker::to_blocker;
use crate::wire::fields::{self, BadField};
use crate::wire::throttle::ParsedAcquire;
use crate::wire::v1::throttle_service_server::ThrottleService;
use crate::wire::{throttle as wire, v1};

/// Path of the acquire in the request messages.
const ACQUIRE: &str = "acquire";

/// Implements the service for one node. Cheap to clone.
#[derive(Debug, Clone)]
pub(super) struct ThrottleApi {
    slots: Slots,
    admin: Admin,
    draining: watch::Receiver<bool>,
    bounds: Bounds,
    silent_ends: SilentEnds,
}

impl ThrottleApi {
    /// Serves until `draining` becomes true.
    pub(super) fn new(api: &ApiServices, draining: watch::Receiver<bool>, bounds: Bounds) -> Self {
        Self {
            slots: api.slots.clone(),
            admin: api.admin.clone(),
            draining,
            bounds,
            silent_ends: SilentEnds::default(),
        }
    }

    /// Completes when a session must end. A client without other nodes stays with an isolated one,
    /// so that its requests keep their positions.
    fn end_of_session(&self, can_fail_over: bool) -> BoxFuture<'static, Problem> {
        let admin = self.admin.clone();
        let mut draining = self.draining.clone();
        Box::pin(async move {
            tokio::select! {
                biased;
                () = wait_for_drain(&mut draining) => Problem::draining(),
                () = admin.isolated(), if can_fail_over => {
                    Problem::no_quorum(&NotReady::NoQuorum).with_outage(admin.outage())
                }
            }
        })
    }

    /// Runs a unary acquire.
    async fn unary(
        &self,
        caller: &AuthorizedCaller,
        parsed: ParsedAcquire,
        mode: AcquireMode,
    ) -> Result<v1::AcquireResponse, Status> {
        caller.check_platform(parsed.key.platform())?;
        let allowance = wire::start_allowance(&parsed.limits, parsed.scoping.as_ref());
        let mut draining = self.draining.clone();
        let request_id = parsed.id.clone();
        let answer = tokio::select! {
            answer = run_acquire(self.slots.clone(), parsed, mode) => answer,
            () = wait_for_drain(&mut draining) => return Err(Problem::draining().into()),
        };
        let to_problem = |error| self.slots.explain_deadline(acquire_problem(ACQUIRE, &error));
        match answer.map_err(to_problem)? {
            AcquireOutcome::Throttled(Throttled { retry_after, blocked_by, scope, ticket }) => {
                Ok(v1::AcquireResponse {
                    outcome: ticket
                        .as_ref()
                        .map_or(v1::Outcome::Throttled, |_| v1::Outcome::Deferred)
                        .into(),
                    ticket: fields::to_ticket(ticket.as_deref()),
                    grant: None,
                    retry_after: Some(fields::to_duration(retry_after)),
                    blocked_by: Some(to_blocker(&blocked_by, scope.as_ref())),
                })
            }
            AcquireOutcome::Granted(mut permit) => {
                let start_within = permit.start_within_at_most(allowance);
                let outcome = v1::Outcome::Granted.into();
                let grant = Some(to_grant(&permit, request_id.as_ref(), start_within));
                Ok(v1::AcquireResponse { outcome, grant, ..v1::AcquireResponse::default() })
            }
        }
    }
}

#[tonic::async_trait]
impl ThrottleService for ThrottleApi {
    type SessionStream = Responses;

    async fn acquire(
        &self,
        request: Request<v1::AcquireRequest>,
    ) -> Result<Response<v1::AcquireResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let deadline = call_deadline(request.metadata()).map_err(Problem::from)?;
        let parsed = wire::parse_acquire(ACQUIRE, request.into_inner().acquire);
        let mut parsed = parsed.map_err(Problem::from)?;
        parsed.wait_bounds.timeout =
            [deadline, parsed.wait_bounds.timeout].into_iter().flatten().min();
        if parsed.wait_bounds.timeout.is_some_and(|timeout| timeout.is_zero()) {
            return Err(acquire_problem(
                ACQUIRE,
                &AcquireError::DeadlineExceeded { waited: Duration::ZERO },
            )
            .into());
        }
        self.unary(&caller, parsed, AcquireMode::Wait).await.map(Response::new)
    }

    async fn try_acquire(
        &self,
        request: Request<v1::TryAcquireRequest>,
    ) -> Result<Response<v1::TryAcquireResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let parsed = wire::parse_try_acquire(ACQUIRE, request.into_inner().acquire);
        let parsed = parsed.map_err(Problem::from)?;
        let answer = self.unary(&caller, parsed, AcquireMode::Try).await?;
        let v1::AcquireResponse { outcome, grant, retry_after, blocked_by, ticket: _ } = answer;
        Ok(Response::new(v1::TryAcquireResponse { outcome, grant, retry_after, blocked_by }))
    }

    async fn give_back(
        &self,
        request: Request<v1::GiveBackRequest>,
    ) -> Result<Response<v1::GiveBackResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let claim = permit_of(&caller, "permit", &request.into_inner().permit)?;
        match within_quorum_timeout(self.slots.give_back(&claim)).await? {
            Ok(true) => {}
            Ok(false) => return Err(Problem::not_open().into()),
            Err(error) => return Err(acquire_problem("permit", &error).into()),
        }
        Ok(Response::new(v1::GiveBackResponse {}))
    }

    async fn observe(
        &self,
        request: Request<v1::ObserveRequest>,
    ) -> Result<Response<v1::ObserveResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let report = request.into_inner();
        observe(&self.slots, &caller, PermitRef::parse("permit", &report.permit), &report)?;
        Ok(Response::new(v1::ObserveResponse {}))
    }

    async fn end_hold(
        &self,
        request: Request<v1::EndHoldRequest>,
    ) -> Result<Response<v1::EndHoldResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let claim = permit_of(&caller, "permit", &request.into_inner().permit)?;
        match within_quorum_timeout(self.slots.end_hold(&claim)).await? {
            Ok(true) => Ok(Response::new(v1::EndHoldResponse {})),
            Ok(false) => Err(Problem::not_held().into()),
            Err(error) => Err(acquire_problem("permit", &error).into()),
        }
    }

    async fn renew(
        &self,
        request: Request<v1::RenewRequest>,
    ) -> Result<Response<v1::RenewResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let permits = request.into_inner().permits;
        if permits.is_empty() {
            return Err(Problem::from(BadField::missing("permits")).into());
        }
        let parse = |(index, token): (usize, &Vec<u8>)| {
            permit_of(&caller, &format!("permits[{index}]"), token)
        };
        let claims: Vec<_> = permits.iter().enumerate().map(parse).collect::<Result<_, _>>()?;
        let renewals = self.slots.renew(&claims, QUORUM_TIMEOUT).await;
        Ok(Response::new(v1::RenewResponse {
            renewals: renewals.into_iter().map(to_renewal).collect(),
        }))
    }

    async fn release(
        &self,
        request: Request<v1::ReleaseRequest>,
    ) -> Result<Response<v1::ReleaseResponse>, Status> {
        let request = request.map(|v1::ReleaseRequest { permit }| v1::GiveBackRequest { permit });
        Ok(self.give_back(request).await?.map(|_| v1::ReleaseResponse {}))
    }

    async fn reconcile(
        &self,
        request: Request<v1::ReconcileRequest>,
    ) -> Result<Response<v1::ReconcileResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let v1::ReconcileRequest { permit, usage } = request.into_inner();
        let claim = permit_of(&caller, "permit", &permit)?;
        let actual = wire::parse_usage("usage", usage, claim.slot.cost).map_err(Problem::from)?;
        let reconciled =
            within_quorum_timeout(self.slots.reconcile_and_end(&claim, actual)).await?;
        Ok(Response::new(super::to_reconcile_response(
            &reconciled.map_err(|error| Problem::from_reconcile_error(&error))?,
        )))
    }

    async fn explain(
        &self,
        request: Request<v1::ExplainRequest>,
    ) -> Result<Response<v1::ExplainResponse>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let v1::ExplainRequest { key, request_id, node } = request.into_inner();
        let key = fields::parse_key("key", key).map_err(Problem::from)?;
        caller.check_platform(key.platform())?;
        let id = wire::parse_request_id("request_id", &request_id).map_err(Problem::from)?;
        let explained =
            self.slots.explain(&key, id).await.map_err(|error| acquire_problem("key", &error))?;
        let explained = explained.ok_or_else(Problem::not_waiting)?;
        let node = Some(node.as_str()).filter(|node| !node.is_empty());
        Ok(Response::new(wire::to_explain_response(&explained, &key, node)))
    }

    async fn session(
        &self,
        request: Request<Streaming<v1::SessionRequest>>,
    ) -> Result<Response<Self::SessionStream>, Status> {
        let caller = AuthorizedCaller::of(request.extensions())?;
        let failover = request.metadata().get(wire::FAILOVER_HEADER);
        let can_fail_over = failover.is_some_and(|value| value == "true");
        if can_fail_over && self.admin.isolated().now_or_never().is_some() {
            let problem = Problem::no_quorum(&NotReady::NoQuorum);
            return Err(problem.with_outage(self.admin.outage()).into());
        }
        let heartbeats = request
            .metadata()
            .get(wire::HEARTBEATS_HEADER)
            .filter(|value| *value == "true")
            .cloned();
        let name = request.metadata().get(wire::WORKER_HEADER).and_then(|name| name.to_str().ok());
        let worker =
            SessionWorker::new(&self.slots, name, self.silent_ends.clone(), heartbeats.is_some());
        let session = Session::new(
            caller,
            worker,
            request.into_inner(),
            self.end_of_session(can_fail_over),
            self.bounds.max_session_requests,
        );
        let mut response = Response::new(if heartbeats.is_some() {
            with_heartbeats(session)
        } else {
            Box::pin(session)
        });
        if let Some(promise) = heartbeats {
            response.metadata_mut().insert(wire::HEARTBEATS_HEADER, promise);
        }
        let max_requests = self.bounds.max_session_requests.min(wire::MAX_SESSION_REQUESTS);
        response.metadata_mut().insert(wire::MAX_REQUESTS_HEADER, max_requests.into());
        if let Ok(node) = self.slots.node().to_string().parse() {
            response.metadata_mut().insert(wire::NODE_HEADER, node);
        }
        Ok(response)
    }
}

/// Parses a permit of a platform that the caller may use.
fn permit_of(caller: &AuthorizedCaller, field: &str, bytes: &[u8]) -> Result<PermitRef, Problem> {
    let permit = PermitRef::parse(field, bytes)?;
    caller.check_platform(permit.key.platform())?;
    Ok(permit)
}

fn to_renewal(renewal: Renewal) -> v1::Renewal {
    let (outcome, lease) = match renewal {
        Renewal::Renewed(lease) => (v1::RenewalOutcome::Renewed, Some(fields::to_duration(lease))),
        Renewal::NotHeld => (v1::RenewalOutcome::NotHeld, None),
        Renewal::Unanswered => (v1::RenewalOutcome::Unanswered, None),
    };
    v1::Renewal { outcome: outcome.into(), lease }
}

/// Parses the deadline of the call from the `grpc-timeout` header: 1 to 8 digits and a unit.
fn call_deadline(metadata: &MetadataMap) -> Result<Option<Duration>, BadField> {
    const HEADER: &str = "grpc-timeout";
    let Some(value) = metadata.get(HEADER) else { return Ok(None) };
    let bad = || {
        BadField::new(
            HEADER,
            format!("is {value:?}: must be 1 to 8 digits and one of H, M, S, m, u, n"),
        )
    };
    let text = value.to_str().map_err(|_| bad())?;
    let (digits, unit) = text.split_at_checked(text.len().saturating_sub(1)).ok_or_else(bad)?;
    let is_number =
        (1..=8).contains(&digits.len()) && digits.bytes().all(|digit| digit.is_ascii_digit());
    let number: u64 = digits.parse().ok().filter(|_| is_number).ok_or_else(bad)?;
    let timeout = match unit {
        "H" => Duration::from_secs(number * 3600),
        "M" => Duration::from_secs(number * 60),
        "S" => Duration::from_secs(number),
        "m" => Duration::from_millis(number),
        "u" => Duration::from_micros(number),
        "n" => Duration::from_nanos(number),
        _ => return Err(bad()),
    };
    Ok(Some(timeout))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn deadline(value: &'static str) -> Result<Option<Duration>, BadField> {
        let mut metadata = MetadataMap::new();
        metadata.insert("grpc-timeout", value.as_bytes().try_into().unwrap());
        call_deadline(&metadata)
    }

    #[test]
    fn a_grpc_timeout_is_parsed() {
        for (value, millis) in [
            ("2H", 7_200_000),
            ("3M", 180_000),
            ("4S", 4_000),
            ("500m", 500),
            ("6000u", 6),
            ("99999999n", 99),
        ] {
            let read = deadline(value).unwrap().unwrap();
            assert_eq!(read.as_millis(), millis, "{value}");
        }
        assert_eq!(call_deadline(&MetadataMap::new()), Ok(None));
    }

    #[test]
    fn an_invalid_grpc_timeout_is_rejected() {
        for value in ["", "S", "1", "1s", "-1S", "+1S", "123456789S", "1.5S", "é"] {
            let refused = deadline(value).map_err(|bad| bad.field);
            assert_eq!(refused, Err("grpc-timeout".to_owned()), "{value:?}");
        }
    }
}
