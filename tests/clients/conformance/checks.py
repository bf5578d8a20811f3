"""Compares what a client has sent or returned with what a step expects.

A client reads its clock after the runner has caused a message, and before the message arrives. So
the runner's own clock gives two bounds for each time that the client reports, and a slow machine
only widens them. Only `loss` depends on speed, because the end of a lease is a real deadline.
"""

from __future__ import annotations

import base64
import math
from collections.abc import Iterable
from typing import Any

from turnstile.v1 import throttle_pb2 as v1

from hold import LOST_AT
from journal import require
from messages import Options, seconds_of
from program import Call
from readings import set_fields
from session import Request, Sent

TOLERANCE_SECONDS = 0.02
"""For clocks that count in milliseconds, or at a slightly different rate."""

UNFINISHED_SECONDS = 60

ASK_SECONDS = 0.5

LIMIT_DEFAULTS = {"dimension": "units", "lease": 30, "time_zone": "UTC"}


def within(name: str, value: float, least: float, most: float) -> None:
    is_within = least - TOLERANCE_SECONDS <= value <= most + TOLERANCE_SECONDS
    require(is_within, f"{name} is {value:.3f} s: must be {least:.3f} to {most:.3f} s")


class ClientClock:
    """The offset between the client's timestamps and the runner's clock, which must not change."""

    def __init__(self) -> None:
        self._least, self._most = -math.inf, math.inf

    def check(self, call: Call, request: Request) -> None:
        stamp = request.stamp / 1e9
        self._least = max(self._least, stamp - request.arrived_at)
        self._most = min(self._most, stamp - call.began_at)
        require(
            self._least <= self._most + TOLERANCE_SECONDS,
            f"the timestamp of {call.name} is not the time of sending in nanoseconds",
        )


def arguments(call: Call, request: Request) -> None:
    """An acquire has the arguments of its call, whenever it is sent."""
    message, given = request.message, call.arguments
    sent = {
        "platform": message.key.platform,
        "niceness": message.niceness,
        "cost": message.cost if message.HasField("cost") else 1,
        "ticket": message.ticket or None,
        "tokens": message.tokens if "tokens" in given else None,
        "fairness_key": message.fairness_key or None,
    }
    for name, value in sent.items():
        require(value == given.get(name), f"{name} is {value}: must be {given.get(name)}")
    _same_limits(message.limits, given["limits"])
    _same_scoping(message, given)


def _same_scoping(message: v1.Acquire, given: Options) -> None:
    has_weight = message.HasField("fairness_weight")
    require(message.fairness_key or not has_weight, "a weight needs a fairness key")
    weight, expected = message.fairness_weight if has_weight else 1, given.get("fairness_weight", 1)
    require(weight == expected, f"fairness_weight is {weight}: must be {expected}")
    scopes = given.get("scopes", [])
    sent = [(it.name, it.cost if it.HasField("cost") else given["cost"]) for it in message.scopes]
    wanted = [(it["name"], it.get("cost", given["cost"])) for it in scopes]
    require(sent == wanted, f"the scopes and their costs are {sent}: must be {wanted}")
    for scope, stated in zip(message.scopes, scopes, strict=True):
        _same_limits(scope.limits, stated["limits"])


def _same_limits(sent: Iterable[v1.RateLimit], given: list[dict[str, Any]]) -> None:
    limits, stated = [_limit(it) for it in sent], [_without_defaults(it) for it in given]
    is_same = len(limits) == len(stated) and all(it in limits for it in stated)
    require(is_same, f"the limits are {limits}: must be {stated}")


def _limit(limit: v1.RateLimit) -> dict[str, Any]:
    """Has the fields of all kinds, so that a mix of them differs from the stated limit."""
    dimension = v1.Dimension.Name(limit.dimension or v1.DIMENSION_UNITS)
    fields = {
        "count": limit.request_count or None,
        "window": seconds_of(limit.window) if limit.HasField("window") else None,
        "dimension": dimension.removeprefix("DIMENSION_").lower(),
        "max_concurrent": limit.max_concurrent if limit.HasField("max_concurrent") else None,
        "lease": seconds_of(limit.lease) if limit.HasField("lease") else None,
        "per": v1.Period.Name(limit.per).removeprefix("PERIOD_").lower() if limit.per else None,
        "time_zone": limit.time_zone or None,
        "follow": set_fields(limit.follow) if limit.HasField("follow") else None,
    }
    has_algorithm = limit.algorithm not in (v1.ALGORITHM_UNSPECIFIED, v1.ALGORITHM_SLIDING_WINDOW)
    require(limit.HasField("window") or not has_algorithm, "an algorithm needs a window")
    require(fields["max_concurrent"] or not fields["lease"], "a lease needs max_concurrent")
    require(limit.per or not limit.time_zone, "a time zone needs a period")
    return _without_defaults(fields)


def _without_defaults(limit: dict[str, Any]) -> dict[str, Any]:
    return {key: it for key, it in limit.items() if it not in (None, LIMIT_DEFAULTS.get(key))}


def time_waited(call: Call, request: Request) -> tuple[float, float]:
    """The bounds of the time from the beginning of a call until this request was sent."""
    least = 0.0
    if call.requests and call.requests[-1].left_at is not None:
        least = call.requests[-1].left_at - call.requests[0].arrived_at
    return least, request.arrived_at - call.began_at


def patience(call: Call, request: Request, options: Options) -> None:
    """An acquire has what is left of its call's timeout, longest wait, or time until deferral."""
    message, (least, most) = request.message, time_waited(call, request)
    require(call.verb == "try" or not request.is_try, "a call that may wait is sent as a try")
    require(not (request.is_try and message.HasField("waited")), "a try must not have waited")
    given = dict(call.arguments)
    if call.verb == "try" and not request.is_try:
        given["max_wait"] = 0
    if options.get("asks"):
        within("max_wait", seconds_of(message.max_wait), ASK_SECONDS, ASK_SECONDS)
        return
    for name in ("timeout", "max_wait", "defer_after"):
        require(message.HasField(name) == (name in given), f"{name} must be set as in the call")
        if name in given:
            left = seconds_of(getattr(message, name))
            within(name, left, given[name] - most, max(given[name] - least, 0))


def made_at(call: Call, request: Request, older: Request | None) -> None:
    """An acquire states when its call was made, by the clock of the timestamps."""
    made = request.message.made_at_nanos
    within("the age by made_at_nanos", (request.stamp - made) / 1e9, *time_waited(call, request))
    is_kept = all(earlier.message.made_at_nanos == made for earlier in call.requests)
    require(is_kept, "made_at_nanos must be the same in each acquire of a call")
    require(not older or older.message.made_at_nanos <= made, "a younger call was sent first")


def identity(call: Call, request: Request, options: Options) -> None:
    """An acquire that is sent again has the same id and attempt."""
    message = request.message
    if "request_id" in options:
        require(message.request_id == options["request_id"], "the id is not that of the program")
    if call.requests:
        before = call.requests[-1].message
        if options.get("new_id"):
            require(message.request_id != before.request_id, "the request needs a new id")
        elif options.get("new_attempt"):
            require(message.request_id == before.request_id, "the request must keep its id")
            require(message.attempt != before.attempt, "a displaced request needs a new attempt")
        else:
            is_same = (message.request_id, message.attempt) == (before.request_id, before.attempt)
            require(is_same, "a request that is sent again must keep its id and its attempt")


def report(call: Call, sent: Sent, options: Options) -> None:
    """A report does not claim an earlier start or end than the true one."""
    request, message = sent.request, sent.message
    name = "age" if sent.kind == "started" else "started_age"
    expected = {name: name == "age" or options.get(name), "duration": options.get("duration")}
    if "keeps_hold" in options:
        require(message.keeps_hold == options["keeps_hold"], f"keeps_hold is {message.keeps_hold}")
    for each, value in expected.items():
        if value is not None:
            rule = f"{each} must {'' if value else 'not '}be set"
            require(message.HasField(each) == bool(value), rule)
    if not message.HasField(name):
        return
    if options.get("may_start_later"):
        within(name, seconds_of(getattr(message, name)), options["may_start_later"], math.inf)
        return
    # The grant had the timestamp of its acquire, so its age counts from there.
    age, base = seconds_of(getattr(message, name)), request.granted_age or 0
    most = base + sent.at - call.began_at
    started_at = call.commanded_at.get("start", request.left_at or request.arrived_at)
    within(name, age, base + started_at - request.arrived_at, most - options.get("ran_for", 0))
    duration = seconds_of(message.duration)
    if options.get("duration") == "unfinished":
        within("duration", duration, UNFINISHED_SECONDS, UNFINISHED_SECONDS)
    elif options.get("duration") == "measured":
        ended = base + call.commanded_at["done"] - request.arrived_at
        within("duration", duration, ended - age, sent.at - call.began_at)
    elif options.get("duration") == "since_grant":
        held = call.commanded_at["done"] - call.reported_at
        within("duration", duration, held, sent.at - call.began_at)


def permit_text(call: Call) -> None:
    """A permit that is handed on is in URL-safe base64 without padding."""
    text = base64.urlsafe_b64encode(call.requests[-1].padded_permit).decode().rstrip("=")
    require(call.permit == text, f"the permit of {call.name} is {call.permit!r}: must be {text!r}")


def loss(call: Call, options: Options) -> None:
    """A holder learns of a loss before its lease ends, and does not give up early."""
    hold = call.hold
    earliest = hold.earliest + hold.lease * LOST_AT if options.get("by_clock") else call.began_at
    bounds = (earliest - call.began_at, hold.latest + hold.lease - call.began_at)
    within(f"the time until {call.name} was lost", (call.lost_at or 0) - call.began_at, *bounds)


def result(name: str, found: dict[str, Any], verb: str, options: Options) -> None:
    require(found["result"] == verb, f"the result of {name} is {found}: must be {verb}")
    for key, expected in options.items():
        value = found.get(key)
        if key == "message":
            is_right = expected in str(value)
        elif isinstance(expected, list):
            is_right = value is not None and expected[0] <= value <= expected[1]
        else:
            is_right = bool(value) if expected is True else value == expected
        require(is_right, f"the {key} of {name} is {value!r}: must be {expected!r}")
