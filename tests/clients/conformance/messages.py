"""Builds the messages of a node from the options of a step."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from google.protobuf import json_format, text_format
from google.protobuf.duration_pb2 import Duration
from google.protobuf.message import Message
from google.rpc import code_pb2, error_details_pb2, status_pb2
from turnstile.v1 import throttle_pb2 as v1

Options = Mapping[str, Any]

DELIVERY_SECONDS = 60
"""The longest delivery bound, so that no grant expires because the machine is slow."""

UNKNOWN_FIELD = bytes.fromhex("9a06036e6577")
"""Field 99 with the text "new"."""


def duration(seconds: float) -> Duration:
    message = Duration()
    message.FromNanoseconds(round(seconds * 1e9))
    return message


def seconds_of(message: Duration) -> float:
    return message.ToNanoseconds() / 1e9


def describe(message: Message) -> str:
    return text_format.MessageToString(message, as_one_line=True)


def granted(acquire: v1.Acquire, permit: bytes, stamp: int, options: Options) -> v1.SessionResponse:
    request_id = acquire.request_id
    margin = v1.Margin(
        delivery=duration(options.get("delivery", DELIVERY_SECONDS)), guard=duration(0.1)
    )
    grant = v1.Grant(request_id=request_id, permit=permit, margin=margin, waited=duration(0))
    grant.is_scoped = bool(acquire.scopes or acquire.fairness_key)
    grant.wants_readings = options.get("wants_readings", False)
    grant.owner_generation, grant.arrival, grant.requeued_at, grant.grant_number = 1, 1, 1, 2
    if "lease" in options:
        grant.lease.CopyFrom(duration(options["lease"]))
    message = v1.Granted(
        grant=grant,
        stamp_nanos=stamp,
        age=duration(options.get("age", 0)),
        report_start=options.get("report_start", False),
        owner_node=options.get("owner_node", 0),
    )
    if "report_within" in options:
        message.report_within.CopyFrom(duration(options["report_within"]))
    return _altered(v1.SessionResponse(request_id=request_id, granted=message), options)


def throttled(request_id: str, options: Options) -> v1.SessionResponse:
    message = v1.Throttled(
        retry_after=duration(options.get("retry_after", 1)),
        blocked_by=json_format.ParseDict(options.get("blocked_by", {}), v1.Blocker()),
        ticket=options.get("ticket", ""),
    )
    if message.ticket:
        message.look_after.CopyFrom(message.retry_after)
    return _altered(v1.SessionResponse(request_id=request_id, throttled=message), options)


def failure(options: Options, *limits: v1.RateLimit) -> v1.Failed:
    """An error with the details that a node sends."""
    code, reason = code_pb2.Code.Value(options["code"]), options.get("reason", "")
    status = status_pb2.Status(code=code, message=options.get("message", reason.lower()))
    info = error_details_pb2.ErrorInfo(
        reason=reason, domain="turnstile", metadata=options.get("metadata", {})
    )
    details: list[Message] = [info]
    if "field" in options:
        details.append(bad := error_details_pb2.BadRequest())
        bad.field_violations.add(field=options["field"], description=status.message)
    if reason in ("COST_OVER_LIMIT", "LIMITS_DIFFER"):
        details += limits
    for detail in details:
        status.details.add().Pack(detail)
    encoded = status.SerializeToString() if reason else b""
    if "details_hex" in options:
        encoded = bytes.fromhex(options["details_hex"])
    return v1.Failed(code=code, message=status.message, status_details=encoded)


def _altered(response: v1.SessionResponse, options: Options) -> v1.SessionResponse:
    if "without" in options:
        *parents, name = options["without"].split(".")
        parent = response
        for each in parents:
            parent = getattr(parent, each)
        parent.ClearField(name)
    if options.get("unknown_fields"):
        _add_unknown_field(response)
    return response


def _add_unknown_field(message: Message) -> None:
    for _, value in message.ListFields():
        if isinstance(value, Message) and not isinstance(value, Duration):
            _add_unknown_field(value)
    message.MergeFromString(UNKNOWN_FIELD)
