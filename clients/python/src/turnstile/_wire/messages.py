"""Conversions to and from messages of ``turnstile.v1``."""

from __future__ import annotations

from dataclasses import dataclass
from functools import lru_cache

from google.protobuf.duration_pb2 import Duration
from google.protobuf.message import DecodeError
from google.rpc import error_details_pb2, status_pb2

from .. import errors
from .._base import time
from .._check import MAX_U32, NANOS, to_nanos
from .._token_limit import TokenLimit
from ..connection import MAX_REMEMBERED_LIMITS, Connection, RateLimit, all_limits
from ..v1 import throttle_pb2 as v1
from .grpc import UNAVAILABLE, UNKNOWN, ClusterDown, Ended, NodeFailed, NodeFault

LOST_AFTER = 0.9
"""The part of a lease after which a hold without a renewal is lost. The rest is for stopping."""

NOT_FOUND = 5
ALREADY_EXISTS = 6
ABORTED = 10

_LOST_CODES = (1, 4, UNAVAILABLE)
"""CANCELLED, DEADLINE_EXCEEDED and UNAVAILABLE: a session was cut off, or its node can't serve."""

_UNCERTAIN_CODES = (0, UNKNOWN, 13)
"""OK, UNKNOWN and INTERNAL, with which some proxies also end the session of a lost node."""


def to_duration(nanos: int) -> Duration:
    """Converts nanoseconds."""
    return Duration(seconds=nanos // NANOS, nanos=nanos % NANOS)


def set_duration(field: Duration, nanos: int) -> None:
    """Sets a field of a message. It is faster than a copy of :func:`to_duration`."""
    field.seconds, field.nanos = divmod(nanos, NANOS)


def to_seconds(duration: Duration) -> float:
    """Converts a duration to seconds."""
    return duration.seconds + duration.nanos / NANOS


def _duration_nanos(duration: Duration) -> int:
    seconds, nanos = duration.seconds, duration.nanos
    if seconds < 0 or not 0 <= nanos < NANOS:
        raise NodeFault(f"the node sent an invalid duration: {seconds} s and {nanos} ns")
    return seconds * NANOS + nanos


def to_limit(limit: RateLimit) -> v1.RateLimit:
    """Converts a limit. Fields that are ``None`` stay unset, and get the defaults of the nodes."""
    if limit.max_concurrent is not None:
        message = v1.RateLimit(max_concurrent=limit.max_concurrent)
        if limit.lease_seconds is not None:
            message.lease.CopyFrom(to_duration(to_nanos(limit.lease_seconds)))
    elif limit.per is not None:
        message = v1.RateLimit(
            request_count=limit.request_count,
            per=f"PERIOD_{limit.per.upper()}",
            time_zone=limit.time_zone,
            dimension=f"DIMENSION_{limit.dimension.upper()}",
        )
    else:
        message = v1.RateLimit(
            request_count=limit.request_count,
            window=to_duration(to_nanos(limit.window_seconds)),
            dimension=f"DIMENSION_{limit.dimension.upper()}",
            algorithm=f"ALGORITHM_{limit.algorithm.upper()}",
        )
    if limit.delivery_bound_seconds is not None:
        message.delivery_bound.CopyFrom(to_duration(to_nanos(limit.delivery_bound_seconds)))
    if limit.guard_seconds is not None:
        message.guard.CopyFrom(to_duration(to_nanos(limit.guard_seconds)))
    if limit.headroom is not None:
        message.headroom.reserve = limit.headroom.reserve
        message.headroom.up_to_niceness = limit.headroom.up_to_niceness
        message.headroom.pace = limit.headroom.pace
    if (follow := limit.follow) is not None:
        message.follow.CopyFrom(
            v1.Follow(leave_percent=follow.leave_percent, up_to=follow.up_to, source=follow.source)
        )
    return message


@lru_cache(MAX_REMEMBERED_LIMITS)
def _with_limits(limits: tuple[RateLimit, ...]) -> v1.Acquire:
    """An acquire that has only these limits. It is shared, and must not be changed."""
    return v1.Acquire(limits=[to_limit(limit) for limit in limits])


@lru_cache(MAX_REMEMBERED_LIMITS)
def _tightest_delivery_nanos(limits: tuple[RateLimit, ...]) -> int:
    """The tightest delivery bound of the limits; 0 if none has a bound."""
    return min(filter(None, (to_nanos(limit.delivery_bound) for limit in limits)), default=0)


def to_acquire(connection: Connection) -> tuple[v1.Acquire, int]:
    """Creates an acquire of one unit. Also returns the tightest delivery bound of its limits."""
    encoded: tuple[bytes, int] | None = getattr(connection, "_encoded", None)
    if encoded is not None:
        return v1.Acquire.FromString(encoded[0]), encoded[1]
    message, delivery = _new_acquire(connection), _tightest_delivery_nanos(all_limits(connection))
    object.__setattr__(connection, "_encoded", (message.SerializeToString(), delivery))
    return message, delivery


def _new_acquire(connection: Connection) -> v1.Acquire:
    message = v1.Acquire(cost=1)
    message.MergeFrom(_with_limits(connection.rate_limits))
    key = message.key
    key.platform, key.connection = connection.platform, connection.connection
    if connection.niceness:
        message.niceness = connection.niceness
    if connection.label is not None:
        message.label = connection.label
    for scope in connection.scopes:
        limits = _with_limits(scope.rate_limits).limits
        message.scopes.add(name=scope.name, limits=limits, cost=scope.cost)
    if connection.fairness_key is not None:
        message.fairness_key = connection.fairness_key
        message.fairness_weight = connection.fairness_weight or 1
    return message


# Not frozen, because that would double the time to create one.
@dataclass(slots=True)
class Grant:
    """A slot that a node has granted."""

    owner_generation: int
    arrival: int
    grant_number: int
    permit: bytes
    delivery_nanos: int
    """The delivery bound: the maximum age of the grant when its call starts; 0 means no bound."""
    granted_at: int
    """The earliest possible time of the grant, in nanoseconds of the monotonic clock."""
    report_start: bool = False
    """Whether other requests wait, so that the start of the call must be reported at once."""
    owner_node: int = 0
    """The id of the node that owns the connection; 0 if it is the node of the session."""
    report_within_nanos: int = 0
    """How long the report of the start may wait for the call to return; 0 if it must not wait."""
    lease_nanos: int = 0
    """The lease of its hold, which begins at ``granted_at``; 0 if it has no hold."""
    wants_readings: bool = False
    """Whether a limit follows its platform, so that the response must be reported."""

    @classmethod
    def of(cls, message: v1.Granted) -> Grant:
        """Converts a message.

        Raises :class:`NodeFault` if a required field is missing.
        """
        grant = message.grant
        margin = grant.margin
        if (
            not message.HasField("stamp_nanos")
            or not message.HasField("age")
            or not margin.HasField("delivery")
        ):
            raise NodeFault("the node sent a grant without stamp_nanos, age or margin")
        return cls(
            owner_generation=grant.owner_generation,
            arrival=grant.arrival,
            grant_number=grant.grant_number,
            permit=grant.permit,
            delivery_nanos=_duration_nanos(margin.delivery),
            granted_at=message.stamp_nanos - _duration_nanos(message.age),
            report_start=message.report_start,
            owner_node=message.owner_node,
            report_within_nanos=(
                _duration_nanos(message.report_within) if message.HasField("report_within") else 0
            ),
            lease_nanos=_duration_nanos(grant.lease) if grant.HasField("lease") else 0,
            wants_readings=grant.wants_readings,
        )

    def age_nanos(self) -> int:
        """An upper bound of the grant's age."""
        return time.monotonic_ns() - self.granted_at

    def remaining_nanos(self) -> int | None:
        """The time left to start the call: negative if it is too late, ``None`` if there is no
        bound.
        """
        if self.delivery_nanos == 0:
            return None
        return self.delivery_nanos - self.age_nanos()

    @property
    def is_stale(self) -> bool:
        """Whether the grant may be older than its delivery bound, or its hold is already lost. Its
        call must not start then.
        """
        age = self.age_nanos()
        return 0 < self.delivery_nanos < age or 0 < self.lease_nanos * LOST_AFTER <= age


_COUNTED = {
    v1.DIMENSION_TOKENS: " tokens",
    v1.DIMENSION_INPUT_TOKENS: " input tokens",
    v1.DIMENSION_OUTPUT_TOKENS: " output tokens",
}

_PERIODS = {v1.PERIOD_HOUR: "hour", v1.PERIOD_DAY: "day", v1.PERIOD_MONTH: "month"}

_ORIGINS = {
    v1.LIMIT_ORIGIN_OTHER_CALLER: ", which an earlier run or another caller declared,",
    v1.LIMIT_ORIGIN_OPERATOR: ", which an operator set,",
}


def describe_blocker(blocked_by: v1.Blocker) -> str:
    """Describes what blocks a request."""
    scope = f"the scope {blocked_by.scope!r}" if blocked_by.scope else ""
    if blocked_by.is_paused:
        return f"{scope or 'the connection'} is paused"
    if blocked_by.is_cold_start:
        return "the cluster is new, and a former one may have used the limit"
    where = f" in {scope}" if scope else ""
    if not blocked_by.HasField("limit"):
        return f"other requests are served first{where}"
    limit, in_force = blocked_by.limit, blocked_by.count_in_force
    size = describe_limit(limit, in_force) + _describe_follow(limit)
    if in_force:
        size += f" (stated as {limit.request_count})"
    return f"the limit of {size}{_ORIGINS.get(blocked_by.origin, '')} has no room{where}"


def describe_limit(limit: v1.RateLimit, count_in_force: int = 0) -> str:
    """Describes the size of a limit."""
    # The kind comes first, because nodes fill in a count and a window for every kind.
    if limit.HasField("max_concurrent"):
        return f"{limit.max_concurrent} concurrent call{'' if limit.max_concurrent == 1 else 's'}"
    count = f"{count_in_force or limit.request_count}{_COUNTED.get(limit.dimension, '')}"
    if limit.per in _PERIODS:
        return f"{count} per calendar {_PERIODS[limit.per]} in {limit.time_zone or 'UTC'}"
    return f"{count} per {to_seconds(limit.window):.12g} s"


def _describe_follow(limit: v1.RateLimit) -> str:
    if not limit.HasField("follow"):
        return ""
    follow = limit.follow
    up_to = f" up to {follow.up_to}" if follow.HasField("up_to") else ""
    leave = f" and leaving {follow.leave_percent} %" if follow.HasField("leave_percent") else ""
    return f" following {follow.source or 'the platform'}{up_to}{leave}"


def to_not_now(throttled: v1.Throttled) -> errors.NotNow:
    """Converts the answer to a request that got no slot."""
    if not throttled.HasField("retry_after"):
        raise NodeFault("the node sent a refusal without retry_after")
    retry_after = _duration_nanos(throttled.retry_after) / NANOS
    if throttled.ticket:
        blocked_by = describe_blocker(throttled.blocked_by)
        scope = throttled.blocked_by.scope or None
        deferred = errors.Deferred(retry_after, blocked_by, throttled.ticket, scope)
        if throttled.HasField("look_after"):
            deferred.look_after = _duration_nanos(throttled.look_after) / NANOS
        return deferred
    return blocked(retry_after, throttled.blocked_by)


def blocked(retry_after: float, blocker: v1.Blocker) -> errors.NotNow:
    """The error of a request that does not wait for what blocks it."""
    error = errors.NotNow(retry_after, describe_blocker(blocker), blocker.scope or None)
    if blocker.is_paused or blocker.is_cold_start:
        return error
    if not blocker.HasField("limit"):
        error._is_behind_others = True
    elif not (blocker.scope or blocker.limit.HasField("max_concurrent")):
        error._full_window = to_seconds(blocker.limit.window)
    return error


def is_out_of_service(code: int, status_details: bytes) -> bool:
    """Whether a node can't serve any request now. If only the owner of one connection does not
    answer, the node still serves others.
    """
    return code == UNAVAILABLE and _reason_of(status_details) != "OWNER_UNAVAILABLE"


def to_session_failure(ended: Ended) -> NodeFailed:
    """Converts the end of a session that the client has not closed."""
    message = f"the node has ended the session: {ended.message}"
    if ended.code in _LOST_CODES:
        kind = ClusterDown if _reason_of(ended.details) == "NO_QUORUM" else NodeFailed
        return kind(f"{message} (gRPC code {ended.code})")
    reason = _reason_of(ended.details) or f"gRPC code {ended.code}"
    return NodeFault(message, reason, is_certain=ended.code not in _UNCERTAIN_CODES)


def _reason_of(status_details: bytes) -> str:
    info = error_details_pb2.ErrorInfo()
    try:
        for detail in status_pb2.Status.FromString(status_details).details:
            if detail.Is(info.DESCRIPTOR):
                detail.Unpack(info)
    except DecodeError:
        pass
    return str(info.reason)


def is_not_found(error: errors.TurnstileError) -> bool:
    """Whether :func:`to_error` has made this error of the code NOT_FOUND."""
    if isinstance(error, errors.Refused):
        return error.reason == f"gRPC code {NOT_FOUND}"
    return isinstance(error, (errors.HoldLost, errors.NotOpen))


def to_error(code: int, message: str, status_details: bytes) -> errors.TurnstileError:
    """Converts the error of a node."""
    info = error_details_pb2.ErrorInfo()
    bad = error_details_pb2.BadRequest()
    retry = error_details_pb2.RetryInfo()
    limit = v1.RateLimit()
    try:
        for detail in status_pb2.Status.FromString(status_details).details:
            for known in (info, bad, retry, limit):
                if detail.Is(known.DESCRIPTOR):
                    detail.Unpack(known)
    except DecodeError:
        # The code and the message are sufficient without the details.
        pass
    retry_after = to_seconds(retry.retry_delay)
    violation = bad.field_violations[0] if bad.field_violations else None
    field, rule = (violation.field, violation.description) if violation else ("acquire", message)
    # The name of the caller's argument.
    field = field.removeprefix("acquire.").removeprefix("try_acquire.")
    match info.reason:
        case "BAD_INPUT":
            return _with_limit(errors.InvalidInput(field, rule), limit)
        case "COST_OVER_LIMIT":
            return _with_limit(errors.CostOverLimit(field, rule), limit)
        case "NOT_NOW":
            return errors.NotNow(retry_after, message)
        case "DEADLINE_EXCEEDED":
            return errors.DeadlineExceeded(message)
        case "BOUND_REACHED":
            return errors.BoundReached(message, info.metadata.get("bound", ""), retry_after)
        case "LIMITS_DIFFER":
            return errors.LimitsDiffer(message)
        case "REQUEST_ID_REUSED":
            return errors.RequestIdReused(message)
        case "ALREADY_GRANTED" | "REQUEST_ID_IN_USE":
            return errors.AlreadyGranted(message)
        case "SUPERSEDED":
            return errors.Superseded(message)
        case "NOT_OPEN" | "UNKNOWN_REQUEST":
            return errors.NotOpen(message)
        case "NOT_HELD":
            return errors.HoldLost(message)
        case reason if code == UNAVAILABLE:
            return errors.Unavailable(f"{message} ({reason})", retry_after or 1.0)
        case reason:
            return errors.Refused(message, reason or f"gRPC code {code}")


def _with_limit(error: errors.InvalidInput, limit: v1.RateLimit) -> errors.InvalidInput:
    if limit.dimension in _COUNTED:
        highest = (
            (limit.follow.up_to or MAX_U32) if limit.HasField("follow") else limit.request_count
        )
        dimension = v1.Dimension.Name(limit.dimension).removeprefix("DIMENSION_").lower()
        reserve = limit.headroom.reserve
        error._token_limit = TokenLimit(dimension, limit.request_count - reserve, highest - reserve)
    return error
