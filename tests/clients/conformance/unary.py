"""A node's side of the unary calls, which are all about permits."""

from __future__ import annotations

import asyncio
import time

from google.protobuf.message import Message
from turnstile.v1 import throttle_pb2 as v1

from checks import TOLERANCE_SECONDS
from hold import Hold
from journal import CaseFailed, require
from session import Records, Renew, Request, reconciled
from transport import Stream, frame

MAX_RENEW_BYTES = 64 * 1024
UNAVAILABLE = 14


def on_call(records: Records, node_id: int, stream: Stream, encoded: bytes) -> None:
    """Raises `CaseFailed` if the call does not fit its permit."""
    if stream.method == "Renew":
        _on_renew(records, node_id, stream, encoded)
        return
    if stream.method == "Explain":
        # A client asks for the cause of a long wait, and must cope with an answer that has none.
        _finish(stream, v1.ExplainResponse())
        return
    if stream.method == "Observe":
        records.add_report(v1.ObserveRequest.FromString(encoded))
        _finish(stream, v1.ObserveResponse())
        return
    if stream.method == "GiveBack":
        kind, message = "give_back", v1.GiveBackRequest.FromString(encoded)
        request, answer = _request_of(records, stream, message.permit), v1.GiveBackResponse()
    elif stream.method == "EndHold":
        kind, message = "end_hold", v1.EndHoldRequest.FromString(encoded)
        request, answer = _request_of(records, stream, message.permit), v1.EndHoldResponse()
        _hold_of(request, stream)
    else:
        require(stream.method == "Reconcile", f"a client must not call {stream.method}")
        kind, message = "reconcile", v1.ReconcileRequest.FromString(encoded)
        request = _request_of(records, stream, message.permit)
        answer = reconciled(request, message.usage)
    request.unary_call = stream
    records.add(kind, request, message)
    if records.is_confirming:
        _finish(stream, answer)


def _on_renew(records: Records, node_id: int, stream: Stream, encoded: bytes) -> None:
    require(len(encoded) <= MAX_RENEW_BYTES, f"a Renew has {len(encoded)} bytes: at most 64 KiB")
    permits = v1.RenewRequest.FromString(encoded).permits
    requests = [_request_of(records, stream, permit) for permit in permits]
    require(0 < len(requests) == len(set(requests)), "a Renew needs permits, and each only once")
    holds = [_hold_of(request, stream) for request in requests]
    for hold in holds:
        is_due = time.monotonic() + TOLERANCE_SECONDS >= hold.renewable_at
        require(is_due, "a hold is renewed before a sixth of its lease has passed")
    records.renews.append(Renew(requests, node_id))
    records.journal.note(f"client: renew {[it.message.key.connection for it in requests]}")
    if not records.is_confirming:
        return
    if any(hold.outcome == "error" for hold in holds):
        stream.finish(UNAVAILABLE, "the node cannot serve")
        return
    answer = v1.RenewResponse(renewals=[it.renew() for it in holds if it.outcome != "missing"])
    delay = max(hold.answer.get("delay", 0) for hold in holds)
    asyncio.get_running_loop().call_later(delay, _finish, stream, answer)


def _request_of(records: Records, stream: Stream, permit: bytes) -> Request:
    request = records.requests.get(permit.rstrip(b"\0"))
    if request is None or permit != request.padded_permit:
        raise CaseFailed(f"{stream.method} is not a call about a granted permit")
    return request


def _hold_of(request: Request, stream: Stream) -> Hold:
    if request.hold is None:
        raise CaseFailed(f"{stream.method} is about a grant without a lease")
    return request.hold


def _finish(stream: Stream, answer: Message) -> None:
    stream.write(frame(answer.SerializeToString()))
    stream.finish()
