"""Carries the niceness in a workflow's memo to its activities, and sets Temporal's priority.

Niceness 0 is priority key 1, and so on. Niceness 4 and above is key 5, the last one of a server
with default settings. So the exact niceness travels in a header, as in the TypeScript client.

Must not: add a command to a workflow. Histories without this interceptor must still replay.
"""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Mapping
from typing import Any

from temporalio import worker, workflow
from temporalio.api.common.v1 import Payload
from temporalio.common import Priority
from temporalio.exceptions import ApplicationError

from .. import _check
from .._jobs.naming import named_connection
from ..connection import Connection
from ..errors import InvalidInput

_MEMO = "niceness"
HEADER = "turnstile-niceness"
_LAST_PRIORITY_KEY = 5
_JSON = b"json/plain"


def niceness_of(
    headers: Mapping[str, Payload], connection: Connection | None, priority: Priority
) -> int | None:
    """The niceness of an activity: that of its workflow, its connection, or its priority key.

    Raises an ``ApplicationError`` that is not retried if the workflow's niceness is not valid.
    """
    if HEADER not in headers:
        if connection is not None and connection.has_niceness:
            return connection.niceness
        return priority.priority_key - 1 if priority.priority_key else None
    try:
        value = json.loads(headers[HEADER].data)
        return _check.integer("niceness in the workflow's memo", value, 0)
    except ValueError as error:
        raise ApplicationError(
            str(error), type="TurnstileBadNiceness", non_retryable=True
        ) from None


class WorkflowNiceness(worker.WorkflowOutboundInterceptor):
    """Passes the niceness of a workflow on to its activities and child workflows."""

    def start_activity(self, input: worker.StartActivityInput) -> workflow.ActivityHandle[Any]:
        niceness = workflow.memo_value(_MEMO, None)
        input.headers = with_header(input.headers, HEADER, niceness)
        connection = named_connection(input.args)
        if connection is not None and connection.has_niceness:
            niceness = connection.niceness
        input.priority = _with_key(input.priority, niceness)
        return super().start_activity(input)

    def start_local_activity(
        self, input: worker.StartLocalActivityInput
    ) -> workflow.ActivityHandle[Any]:
        niceness = workflow.memo_value(_MEMO, None)
        if niceness is None:
            # A local activity does not inherit the priority of its workflow.
            niceness = niceness_of({}, named_connection(input.args), workflow.info().priority)
        input.headers = with_header(input.headers, HEADER, niceness)
        return super().start_local_activity(input)

    async def start_child_workflow(
        self, input: worker.StartChildWorkflowInput
    ) -> workflow.ChildWorkflowHandle[Any, Any]:
        memo = input.memo or {}
        niceness = memo.get(_MEMO, workflow.memo_value(_MEMO, None))
        if niceness is not None:
            input.memo = {**memo, _MEMO: niceness}
            input.priority = _with_key(input.priority, niceness)
        return await super().start_child_workflow(input)


def with_header(headers: Mapping[str, Payload], name: str, value: object) -> Mapping[str, Payload]:
    """Adds a value of the memo. The activity reports a bad one, so the workflow can catch that."""
    if value is None:
        return headers
    data = json.dumps(value, default=repr).encode()
    return {**headers, name: Payload(metadata={"encoding": _JSON}, data=data)}


def is_json(payload: Payload) -> bool:
    """Whether a header is as :func:`with_header` has written it."""
    return payload.metadata.get("encoding") == _JSON


def _with_key(priority: Priority, niceness: object) -> Priority:
    """Adds the priority key of a niceness, unless the workflow has set one."""
    if niceness is None or priority.priority_key is not None:
        return priority
    try:
        key = min(_check.integer(_MEMO, niceness, 0) + 1, _LAST_PRIORITY_KEY)
    except InvalidInput:
        return priority
    return dataclasses.replace(priority, priority_key=key)
