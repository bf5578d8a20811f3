"""Carries the tenant and the scopes in a workflow's memo to its activities and child workflows.

The memo and the header are the same as in the TypeScript client.

Must not: add a command to a workflow. Histories without this interceptor must still replay.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from temporalio import activity, worker, workflow
from temporalio.api.common.v1 import Payload
from temporalio.exceptions import ApplicationError

from .._jobs.scoping import JobScoping
from ._niceness import with_header

_MEMO = "turnstileScoping"
HEADER = "turnstile-scoping"

WORKFLOW_HEADER = "turnstile-workflow-id"
"""Marks an activity whose header must still be encoded, and has the context for the codec. It does
not leave the worker.
"""

ERROR_TYPE = "TurnstileBadScoping"


def scoping_of(headers: Mapping[str, Payload], *, hides_names: bool) -> JobScoping | None:
    """The tenant and the scopes of an activity.

    Raises an ``ApplicationError`` that is not retried if those of its workflow are not valid.
    """
    if HEADER not in headers:
        return None
    try:
        return JobScoping.of(json.loads(headers[HEADER].data), f"memo.{_MEMO}")
    except ValueError as error:
        message = str(error)
        if hides_names:
            # A codec does not apply to the message of a failure.
            activity.logger.warning(message)
            message = f"memo.{_MEMO}: is not valid; the worker has logged the reason"
        raise ApplicationError(message, type=ERROR_TYPE, non_retryable=True) from None


class WorkflowScoping(worker.WorkflowOutboundInterceptor):
    """Passes the tenant and the scopes of a workflow on to its activities and child workflows."""

    def __init__(self, outbound: worker.WorkflowOutboundInterceptor, *, encodes: bool) -> None:
        super().__init__(outbound)
        self._encodes = encodes

    def start_activity(self, input: worker.StartActivityInput) -> workflow.ActivityHandle[Any]:
        scoping = workflow.memo_value(_MEMO, None)
        input.headers = with_header(input.headers, HEADER, scoping)
        if self._encodes and scoping is not None:
            workflow_id = Payload(data=workflow.info().workflow_id.encode())
            input.headers = {**input.headers, WORKFLOW_HEADER: workflow_id}
        return super().start_activity(input)

    def start_local_activity(
        self, input: worker.StartLocalActivityInput
    ) -> workflow.ActivityHandle[Any]:
        input.headers = with_header(input.headers, HEADER, workflow.memo_value(_MEMO, None))
        return super().start_local_activity(input)

    async def start_child_workflow(
        self, input: worker.StartChildWorkflowInput
    ) -> workflow.ChildWorkflowHandle[Any, Any]:
        scoping = workflow.memo_value(_MEMO, None)
        if scoping is not None:
            input.memo = {_MEMO: scoping, **(input.memo or {})}
        return await super().start_child_workflow(input)
