"""The OpenTelemetry span of a wait.

Promises: no error of a tracer reaches the caller. Must not: import OpenTelemetry. A program that
has a provider has already imported it, and other programs start faster without it.
"""

from __future__ import annotations

import logging
import re
import sys
from typing import TYPE_CHECKING, Any

from .. import errors
from .._wire.messages import Grant
from .._wire.pending import PendingAcquire
from ..v1 import throttle_pb2 as v1

if TYPE_CHECKING:
    from opentelemetry.trace import Span, Tracer

_NORMAL_OUTCOMES = ("granted", "not_now", "deferred", "cancelled")

_CAUSES = {
    v1.CAUSE_KIND_LIMIT: "limit",
    v1.CAUSE_KIND_RESERVE: "reserve",
    v1.CAUSE_KIND_PACE: "pace",
    v1.CAUSE_KIND_PAUSE: "pause",
    v1.CAUSE_KIND_COLD_START: "coldStart",
    v1.CAUSE_KIND_FAILOVER: "failover",
    v1.CAUSE_KIND_SILENT_CALLER: "silentCaller",
    v1.CAUSE_KIND_QUEUE: "queue",
    v1.CAUSE_KIND_BUDGET: "budget",
}

_log = logging.getLogger("turnstile")

_known: tuple[object, Tracer | None] = (None, None)
"""The last global provider, and its tracer. A placeholder of the API has none."""


class WaitSpan:
    """A recording span. Only the caller's thread uses the tracer."""

    __slots__ = ("_api", "_span", "cause", "is_over", "pending")

    def __init__(self, api: Any, span: Span, pending: PendingAcquire) -> None:
        self._api = api
        self._span = span
        self.pending = pending
        self.cause: v1.Cause | None = None
        """Set by the session's thread."""
        self.is_over = False

    def end(self, error: BaseException | None = None) -> None:
        """Ends the span with a grant or an error. Does nothing if it has ended."""
        if self.is_over:
            return
        self.is_over = True
        outcome, cause = _outcome(error), self.cause or v1.Cause()
        attributes = {
            "turnstile.outcome": outcome,
            "turnstile.cause": _CAUSES.get(cause.kind, ""),
            "turnstile.cause.text": cause.text,
            "turnstile.cause.scope": cause.scope,
        }
        try:
            self._span.set_attributes({name: text for name, text in attributes.items() if text})
            if outcome not in _NORMAL_OUTCOMES:
                self._span.set_status(self._api.Status(self._api.StatusCode.ERROR, str(error)))
            self._span.end()
        except Exception:
            _log.debug("cannot end the span of a wait", exc_info=True)


def begin_wait(pending: PendingAcquire) -> WaitSpan | None:
    """Starts a child of the current span. Returns ``None`` if nothing is recorded."""
    api = sys.modules.get("opentelemetry.trace")
    if api is None:
        return None
    try:
        tracer = _tracer(api)
        if tracer is None:
            return None
        span = tracer.start_span("turnstile.wait", attributes=_attributes(pending.message))
    except Exception:
        _log.debug("cannot start the span of a wait", exc_info=True)
        return None
    return WaitSpan(api, span, pending) if span.is_recording() else None


def ends_wait(grant: Grant, span: WaitSpan | None) -> bool:
    """Whether a call may start with this grant. If so, the span has ended."""
    if span is not None and not grant.is_stale:
        # A processor may export the span in this thread, so the age is checked again after it.
        span.end()
    return not grant.is_stale


def _tracer(api: Any) -> Tracer | None:
    global _known
    provider = api.get_tracer_provider()
    if provider is not _known[0]:
        is_placeholder = isinstance(provider, (api.ProxyTracerProvider, api.NoOpTracerProvider))
        _known = provider, None if is_placeholder else provider.get_tracer("turnstile")
    return _known[1]


def _attributes(request: v1.Acquire) -> dict[str, str | int]:
    attributes: dict[str, str | int] = {
        "turnstile.platform": request.key.platform,
        "turnstile.connection": request.key.connection,
        "turnstile.niceness": request.niceness,
        "turnstile.cost": request.cost,
    }
    if request.label:
        attributes["turnstile.label"] = request.label
    if request.fairness_key:
        attributes["turnstile.tenant"] = request.fairness_key
    return attributes


def _outcome(error: BaseException | None) -> str:
    """The reason of an error in lower case, as the other clients name it."""
    if error is None:
        return "granted"
    if not isinstance(error, errors.TurnstileError):
        return "cancelled"
    if isinstance(error, errors.Refused):
        return error.reason.lower()
    if type(error) is errors.InvalidInput:
        return "bad_input"
    return re.sub(r"\B(?=[A-Z])", "_", type(error).__name__).lower()
