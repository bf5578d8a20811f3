"""Finds workflows that have ended while their backlog waits in the worker.

Temporal drops the queued activities of such a workflow immediately, but a started activity learns
of the end only from a later heartbeat. Promises: at most one request a second finds nothing.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from datetime import timedelta
from typing import NamedTuple

from temporalio import activity
from temporalio.api.common.v1 import WorkflowExecution
from temporalio.api.enums.v1 import HistoryEventFilterType
from temporalio.api.workflowservice.v1 import GetWorkflowExecutionHistoryRequest
from temporalio.client import Client
from temporalio.exceptions import ApplicationError, ApplicationErrorCategory
from temporalio.service import RPCError

from .._jobs.job import Job

_INTERVAL_SECONDS = 1.0
_TIMEOUT = timedelta(seconds=10)


class _WorkflowRun(NamedTuple):
    workflow_id: str
    run_id: str


class ClosedWorkflows:
    """The attempts of one worker, by workflow. Use only in the worker's event loop."""

    def __init__(self, client: Client, slots: int) -> None:
        """As many activities as the worker has ``slots`` would also start without lending."""
        self._client, self._slots = client, slots
        self._runs: dict[_WorkflowRun, set[Job]] = {}
        """The run to check next comes first."""
        self._task: asyncio.Task[None] | None = None

    def add(self, info: activity.Info, attempt: Job) -> None:
        """Ends the wait for the first call of an attempt if its workflow ends."""
        if info.workflow_id and info.workflow_run_id:
            run = _WorkflowRun(info.workflow_id, info.workflow_run_id)
            self._runs.setdefault(run, set()).add(attempt)
            self._task = self._task or asyncio.create_task(self._watch())

    def remove(self, info: activity.Info, attempt: Job) -> None:
        """Reverses :meth:`add`."""
        run = _WorkflowRun(info.workflow_id or "", info.workflow_run_id or "")
        if (attempts := self._runs.get(run)) is not None:
            attempts.discard(attempt)
            if not attempts:
                del self._runs[run]
        if not self._runs and self._task is not None:
            self._task.cancel()
            self._task = None

    async def _watch(self) -> None:
        while True:
            await asyncio.sleep(_INTERVAL_SECONDS)
            if sum(not it.calls for each in self._runs.values() for it in each) > self._slots:
                # If the server refuses a request, heartbeats still report the end.
                with suppress(RPCError):
                    await self._check()

    async def _check(self) -> None:
        """Workflows are often terminated together, so the search continues after each closed
        workflow.
        """
        for run, attempts in list(self._runs.items()):
            if any(not attempt.calls for attempt in attempts):
                self._runs[run] = self._runs.pop(run)
                if not await self._is_closed(run):
                    return
                _end_waits([attempt for attempt in attempts if not attempt.calls])

    async def _is_closed(self, run: _WorkflowRun) -> bool:
        request = GetWorkflowExecutionHistoryRequest(
            namespace=self._client.namespace,
            execution=WorkflowExecution(workflow_id=run.workflow_id, run_id=run.run_id),
            history_event_filter_type=HistoryEventFilterType.HISTORY_EVENT_FILTER_TYPE_CLOSE_EVENT,
        )
        service = self._client.workflow_service
        answer = await service.get_workflow_execution_history(request, timeout=_TIMEOUT)
        return bool(answer.history.events)


def _end_waits(attempts: list[Job]) -> None:
    for attempt in attempts:
        benign = ApplicationErrorCategory.BENIGN
        attempt.interrupt(ApplicationError("the workflow has ended", category=benign))
