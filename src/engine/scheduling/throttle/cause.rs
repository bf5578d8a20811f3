//! Why a request waits, for people.

use std::fmt;
use std::num::NonZeroU32;
use std::time::Duration;

use super::crowding::Crowding;
use super::forecast::{EstimateInput, Forecast, Stage};
use super::lanes::CONNECTION;
use super::mirror::Mirror;
use super::{Blocker, LimitOrigin};
use crate::accounting::ledger::ColdStart;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::headroom::Headroom;
use crate::model::rate::{Niceness, RateLimit};
use crate::model::scope::ScopeName;
use crate::scheduling::queue::{SlabIndex, Waiter};

/// The kinds of [`Cause`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub enum CauseKind {
    /// A limit has no capacity.
    Limit,
    /// A limit has capacity only in its reserve, and the request is not urgent.
    Reserve,
    /// A limit has capacity, but the request must keep its pace.
    Pace,
    /// The connection or a scope is paused.
    Pause,
    /// The cluster is new, and waits until the calls of a previous cluster no longer count.
    ColdStart,
    /// The connection has a new owner, which waits for the requests of the previous owner.
    Failover,
    /// The request's caller does not answer, so it is skipped.
    SilentCaller,
    /// Other requests come first, or its slot is being committed.
    Queue,
    /// The budget that the platform reports has no capacity, or a call is finding out whether it
    /// has.
    #[cfg_attr(
        feature = "serde",
        serde(serialize_with = "Since::<17>::unit", deserialize_with = "Since::<17>::deserialize")
    )]
    Budget,
}

impl CauseKind {
    /// The name of the kind in JSON and in traces.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Limit => "limit",
            Self::Reserve => "reserve",
            Self::Pace => "pace",
            Self::Pause => "pause",
            Self::ColdStart => "coldStart",
            Self::Failover => "failover",
            Self::SilentCaller => "silentCaller",
            Self::Queue => "queue",
            Self::Budget => "budget",
        }
    }
}

/// Why a request waits. It is displayed as one sentence.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Cause {
    /// The kind of the cause.
    pub kind: CauseKind,
    /// The scope that blocks the request. `None` for the connection.
    pub scope: Option<ScopeName>,
    /// The limit, for the kinds `Limit`, `Reserve`, `Pace` and `Budget`.
    pub limit: Option<RateLimit>,
    /// The time until a pause, a cold-start wait or a failover ends, if that is known.
    pub left: Option<Duration>,
    /// The count that readings have put in force for `limit`, if that is not the stated count.
    #[cfg_attr(
        feature = "serde",
        serde(
            default,
            skip_serializing_if = "crate::base::format::BetweenNodes::<18>::is_left_out",
            serialize_with = "crate::base::format::Since::<18>::serialize",
            deserialize_with = "crate::base::format::BetweenNodes::<18>::deserialize"
        )
    )]
    pub count_in_force: Option<NonZeroU32>,
    #[doc(hidden)]
    #[cfg_attr(
        feature = "serde",
        serde(
            default,
            skip_serializing_if = "crate::base::format::BetweenNodes::<19>::is_left_out",
            serialize_with = "crate::base::format::Since::<19>::serialize",
            deserialize_with = "crate::base::format::BetweenNodes::<19>::deserialize"
        )
    )]
    pub details: CauseDetails,
}

/// What distinguishes a [`Cause`] with a limit from an ordinary backlog.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct CauseDetails {
    /// Where the limit comes from. `None` if the request states it.
    pub origin: Option<LimitOrigin>,
    /// The other requests that keep this request from the limit's capacity.
    pub crowding: Option<Crowding>,
}

impl Cause {
    #[doc(hidden)]
    pub const fn of(kind: CauseKind) -> Self {
        let details = CauseDetails { origin: None, crowding: None };
        Self { kind, scope: None, limit: None, left: None, count_in_force: None, details }
    }

    /// The limit as texts name it: without its headroom, and with the count in force.
    fn plain_limit(&self) -> Option<RateLimit> {
        let plain = self.limit?.with_headroom(Headroom::NONE).ok()?;
        Some(plain.with_count_in_force(self.count_in_force))
    }

    /// What blocks a request at a connection or a scope with this mirror.
    fn at(
        mirror: &Mirror,
        now: LedgerTime,
        cold_start: Option<ColdStart>,
        niceness: Niceness,
        cost: Cost,
    ) -> Self {
        let limiter = mirror.limiter();
        let until = |kind, end: LedgerTime| Self {
            left: (end < LedgerTime::END).then(|| end.saturating_since(now)),
            ..Self::of(kind)
        };
        // At previous levels the cold-start wait is a pause, which a mirror may have copied.
        let cold_until =
            cold_start.map(|cold_start| cold_start.until(limiter)).filter(|end| *end > now);
        if let Some(end) = limiter.paused_until(now).filter(|end| Some(*end) > cold_until) {
            return until(CauseKind::Pause, end);
        }
        if let Some(end) = cold_until {
            return until(CauseKind::ColdStart, end);
        }
        let by = |kind, limit: RateLimit| Self {
            limit: Some(limit),
            count_in_force: Some(limiter.count_of(&limit))
                .filter(|count| *count != limit.request_count()),
            ..Self::of(kind)
        };
        let full = |niceness| limiter.blocking_limit_for(now, cost, niceness);
        let pacing = || mirror.pacing_limit(now, niceness).map(|limit| by(CauseKind::Pace, limit));
        let exhausted = || mirror.exhausted_limit(now, cost, niceness);
        let lost = || cold_start?.capacity_at(limiter, now, cost, niceness);
        (full(Niceness::URGENT).map(|limit| by(CauseKind::Limit, limit)))
            .or_else(|| full(niceness).map(|limit| by(CauseKind::Reserve, limit)))
            .or_else(|| exhausted().map(|limit| by(CauseKind::Budget, limit)))
            .or_else(|| lost().map(|end| until(CauseKind::ColdStart, end)))
            .or_else(pacing)
            .unwrap_or(Self::of(CauseKind::Queue))
    }
}

impl<'a, T> Forecast<'a, T> {
    /// Why the waiter at this index waits. `ahead` is the cost of the waiters before it.
    pub(super) fn cause(
        &self,
        index: SlabIndex,
        waiter: &'a Waiter<T>,
        ahead: Cost,
        cold_start: Option<ColdStart>,
    ) -> Cause {
        let now = self.now.ledger;
        let input = EstimateInput::new(&waiter.terms, waiter.position());
        let blocking =
            self.lanes.and_then(|lanes| lanes.calls().blocking_scope(input)).unwrap_or(CONNECTION);
        let causes = self.stages(input).map(|Stage { account, name, mirror, cost, .. }| {
            let cause = Cause::at(mirror, now, cold_start, input.niceness, cost);
            let scope = name.filter(|_| cause.kind != CauseKind::ColdStart).cloned();
            let is_pause = cause.kind == CauseKind::Pause;
            let is_queue = cause.kind == CauseKind::Queue;
            ((!is_pause, is_queue, account != blocking), Cause { scope, ..cause })
        });
        let cause = causes.min_by_key(|(rank, _)| *rank).map(|(_, cause)| cause);
        // The waiters ahead will take capacity first, so their cost counts too, unless scopes may
        // block them.
        let has_scopes = self.lanes.is_some_and(|lanes| lanes.scope_count() > 0);
        let cause = (cause.filter(|cause| cause.kind != CauseKind::Queue || has_scopes))
            .unwrap_or_else(|| {
                Cause::at(self.mirror, now, cold_start, input.niceness, input.cost + ahead)
            });
        let grace = self.opens_at.saturating_since(self.now.local);
        if matches!(cause.kind, CauseKind::Pause | CauseKind::ColdStart) {
            cause
        } else if !grace.is_zero() {
            Cause { left: Some(grace), ..Cause::of(CauseKind::Failover) }
        } else if self.queue.is_suspended(index) {
            Cause::of(CauseKind::SilentCaller)
        } else {
            Cause { details: self.details(input, &cause), ..cause }
        }
    }

    fn details(&self, input: EstimateInput<'a>, cause: &Cause) -> CauseDetails {
        let stage = self.stages(input).find(|stage| stage.name == cause.scope.as_ref());
        let Some((stage, limit)) = stage.zip(cause.limit) else { return CauseDetails::default() };
        let origin = Some(stage.origin_of(&limit)).filter(|origin| *origin != LimitOrigin::Request);
        let is_full = matches!(cause.kind, CauseKind::Limit | CauseKind::Reserve);
        let crowding = (is_full && cause.scope.is_none()).then(|| self.crowding(input, limit));
        CauseDetails { origin, crowding: crowding.flatten() }
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plain = self.plain_limit();
        let limit = plain.map(|limit| format!(" of {limit}")).unwrap_or_default();
        let seconds = self.left.map(|left| left.as_millis().div_ceil(1000));
        let more = seconds.map(|seconds| format!(" for {seconds} s more")).unwrap_or_default();
        if let Some(scope) = &self.scope {
            if self.kind == CauseKind::Pause {
                return write!(f, "the scope {:?} is paused{more}", scope.as_str());
            }
            write!(f, "in the scope {:?}, ", scope.as_str())?;
        }
        if let Some(Crowding::LargeRequest(large)) = &self.details.crowding {
            return write!(f, "a large request comes first: {large} of the limit{limit}");
        }
        let origin = self.details.origin.unwrap_or(LimitOrigin::Request);
        match self.kind {
            CauseKind::Limit => match plain {
                Some(limit) => Blocker::Limit { limit, origin }.fmt(f),
                None => f.write_str("the limit has no room"),
            },
            CauseKind::Reserve => {
                write!(f, "what is left of the limit{limit} is reserved for urgent requests")
            }
            CauseKind::Pace => write!(f, "it keeps to the pace of the limit{limit}"),
            CauseKind::Budget => {
                write!(f, "the platform has not reported room for the limit{limit}")
            }
            CauseKind::Pause => write!(f, "the connection is paused{more}"),
            CauseKind::ColdStart => write!(
                f,
                "the cluster is new and grants nothing{more}, because a former one may have used \
                 the limit"
            ),
            CauseKind::Failover => {
                f.write_str("the connection has a new owner, which waits for returning requests")
            }
            CauseKind::SilentCaller => f.write_str("its caller does not answer, so it is skipped"),
            CauseKind::Queue => {
                f.write_str("other requests come first, or its slot is being committed")
            }
        }
    }
}
