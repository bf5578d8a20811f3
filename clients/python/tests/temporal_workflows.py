"""The workflows of the tests with Temporal. They may run in its sandbox."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field
from datetime import timedelta

from temporalio import workflow
from temporalio.common import Priority, RetryPolicy

from turnstile import Connection, RateLimit

REPEAT_AFTER = 30
"""A heartbeat timeout after which the server repeats a task that it gave to a stopping worker."""


@dataclass
class Work:
    """One activity: its calls, and its options. Times are in seconds."""

    name: str
    connections: list[str] = field(default_factory=lambda: ["busy"])
    """The activity makes one call on each."""
    details: list[str] = field(default_factory=list)
    """The first attempt sends them in a heartbeat."""
    timeout: float = 86_400
    total_timeout: float | None = None
    heartbeat_timeout: float | None = 86_400
    attempts: int = 0
    priority_key: int | None = None
    is_local: bool = False
    named: Connection | None = None
    """Lets the activity make way."""


@workflow.defn
class RunAll:
    """Runs activities concurrently."""

    @workflow.run
    async def run(self, works: list[Work]) -> None:
        await asyncio.gather(*map(_start, works))


@workflow.defn
class RunInChild:
    """Continues as new, and then runs activities in a child workflow."""

    @workflow.run
    async def run(self, works: list[Work]) -> None:
        if workflow.info().continued_run_id is None:
            workflow.continue_as_new(works)
        await workflow.execute_child_workflow(RunAll.run, works)


@workflow.defn
class SyncAccounts:
    """Creates connections, and passes each to an activity."""

    @workflow.run
    async def run(self) -> None:
        limit = RateLimit(10, 1)
        for connection in (
            Connection("crm", "urgent", niceness=0, rate_limit=limit),
            Connection("crm", "garbage", niceness=10, rate_limit=limit),
            Connection("crm", "unset", rate_limit=limit),
        ):
            timeout = timedelta(minutes=1)
            await workflow.execute_activity("sync", connection, start_to_close_timeout=timeout)


def _start(work: Work) -> workflow.ActivityHandle[None]:
    timeout = timedelta(seconds=work.timeout)
    policy = RetryPolicy(timedelta(milliseconds=10), maximum_attempts=work.attempts)
    if work.is_local:
        return workflow.start_local_activity(
            "work", work, start_to_close_timeout=timeout, retry_policy=policy
        )
    return workflow.start_activity(
        "work",
        work,
        start_to_close_timeout=timeout,
        schedule_to_close_timeout=_optional(work.total_timeout),
        heartbeat_timeout=_optional(work.heartbeat_timeout),
        retry_policy=policy,
        priority=Priority(priority_key=work.priority_key),
        cancellation_type=workflow.ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    )


def _optional(seconds: float | None) -> timedelta | None:
    return None if seconds is None else timedelta(seconds=seconds)
