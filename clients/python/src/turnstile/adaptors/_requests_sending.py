"""One request of ``requests``, from its slot to its response."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any
from urllib.parse import urlsplit

from requests import PreparedRequest, Response
from urllib3 import HTTPResponse, Retry

from ._call import Call, Outgoing
from ._gate import Gate
from ._refusal import may_refuse
from ._request_copy import copy_of
from ._urllib3 import ReadAhead, WaitFailed, hold_until_end, meter_stream, retry_with_slots


def send_throttled(
    gate: Gate,
    adapter: Any,
    send: Callable[..., Response],
    request: PreparedRequest,
    args: tuple[Any, ...],
    options: dict[str, Any],
) -> Response:
    """Waits for a slot, and calls ``send`` with the adapter and the other arguments."""
    connection = gate.connection_for(request)
    if connection is None:
        return send(adapter, request, *args, **options)
    copied = copy_of(request)
    if options.get("proxies"):
        options["proxies"] = dict(options["proxies"])
    call = gate.enter(connection, outgoing(request))
    # Subclasses and mocks add to the request, so they get the program's own if it is unchanged.
    sent = request if vars(request) == vars(copied) else copied
    try:
        response = send(_with_slots(adapter, call), sent, *args, **options)
    except WaitFailed as failed:
        raise failed.error from failed.error.__cause__
    except BaseException as error:
        call.on_error(error)
        raise
    if sent is copied:
        response.request = request
    try:
        _read(response, call, sent.method)
    except BaseException:
        response.close()
        raise
    call.on_return()
    return response


def outgoing(request: PreparedRequest) -> Outgoing:
    """Describes a request."""
    body = (request.body or b"") if isinstance(request.body, (bytes, str, type(None))) else None
    path = request.path_url.partition("?")[0]
    return Outgoing(request.method or "", urlsplit(request.url or "").hostname or "", path, body)


def _with_slots(adapter: Any, call: Call) -> Any:
    """A view of an adapter, which threads share, whose retries take the slots of one call."""
    if not isinstance(retry := getattr(adapter, "max_retries", None), (Retry, int)):
        return adapter
    view: Any = object.__new__(_view_class(adapter.__class__))
    view.__dict__ = adapter.__dict__
    view.max_retries = retry_with_slots(Retry.from_int(retry, redirect=False), call)
    return view


@functools.cache
def _view_class(base: type) -> type:
    return type(base.__name__, (base,), {"__slots__": ("max_retries",)})


def _read(response: Response, call: Call, method: str | None) -> None:
    status, headers = response.status_code, response.headers
    call.on_response(status, headers)
    # Libraries that mock `HTTPAdapter.send` return responses without a stream.
    is_read = getattr(response, "_content_consumed", False)
    if is_read or not isinstance(response.raw, HTTPResponse):
        call.pause_if_refused(status, headers, response.content or b"")
        call.settle()
        return
    if call.has_hold:
        hold_until_end(response.raw, call)
    if may_refuse(status, headers):
        ahead = ReadAhead(response.raw)
        response.raw = ahead.unread_response(method)
        call.pause_if_refused(status, headers, ahead.decoded())
    # Settling would end the hold.
    if call.meter is not None and (call.meter.needs_body or call.has_hold):
        meter_stream(response.raw, call)
    elif not call.has_hold:
        call.settle()
