"""Propagates the niceness and the scoping of a Celery message to the tasks that follow.

Celery gives the headers of a canvas only to the first tasks. Each task therefore adds one header to
every resulting message: the rest of the chain, links, a replacement and subtasks. The header is
separate, so that a task can distinguish inherited values from explicit values.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from .. import _check
from .._jobs.scoping import JobScoping
from ..errors import InvalidInput

NICENESS_HEADER = "turnstile_niceness"
SCOPING_HEADER = "turnstile_scoping"
INHERITED_HEADER = "turnstile_inherited"
"""An object with ``niceness`` and ``scoping``, and with ``overrides`` if the niceness replaces the
option of the task.
"""


def headers_of(request: Any) -> dict[str, Any]:
    """A copy of the headers of a request.

    Tracers such as Sentry add a header with the name ``headers``. Celery then shows only its
    content in ``request.headers``, and all other headers as attributes of the request.
    """
    own = {name: it for name, it in vars(request).items() if name.startswith("turnstile_")}
    return {**own, **(request.headers or {})}


def inheritance(request: Any, *, is_subtask: bool, is_replacement: bool) -> dict[str, Any]:
    """The value of :data:`INHERITED_HEADER` for a message that the task of ``request`` causes.

    A subtask is sent by the task's code. It keeps its own option, because an urgent task may start
    a backlog.
    """
    headers = headers_of(request)
    passed = dict(_inherited(headers))
    # The last member to finish sends a chord's body, which must not depend on the finishing order.
    ends_member = request.chord and not (request.chain or is_subtask or is_replacement)
    if NICENESS_HEADER in headers and not ends_member:
        niceness = headers[NICENESS_HEADER]
        passed.update(niceness=niceness, overrides=niceness is not None)
    if SCOPING_HEADER in headers and not ends_member:
        passed.update(scoping=headers[SCOPING_HEADER])
    if is_subtask or not passed.get("overrides"):
        passed.pop("overrides", None)
    return {name: value for name, value in passed.items() if value is not None}


def niceness_of(headers: Mapping[str, Any], option: int | None, *, inherits: bool) -> int | None:
    """The niceness of a run, from the headers of its message and the option of its task."""
    if NICENESS_HEADER in headers:
        stated = _check.optional_integer(NICENESS_HEADER, headers[NICENESS_HEADER], 0)
        return option if stated is None else stated
    inherited = _inherited(headers)
    if inherits and (option is None or inherited.get("overrides")):
        # An invalid value has already failed the parent task, whose error callbacks must still run.
        with suppress(InvalidInput):
            return _check.integer(INHERITED_HEADER, inherited.get("niceness"), 0)
    return option


def inherited_scoping(headers: Mapping[str, Any]) -> JobScoping | None:
    """The scoping of a run whose task has none of its own."""
    if SCOPING_HEADER not in headers:
        with suppress(InvalidInput):
            return JobScoping.of(_inherited(headers).get("scoping"), INHERITED_HEADER)
    return None


def _inherited(headers: Mapping[str, Any]) -> Mapping[str, Any]:
    value = headers.get(INHERITED_HEADER)
    return value if isinstance(value, Mapping) else {}
