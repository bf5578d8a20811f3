"""Runs each job as an activity, with Temporal's default of unlimited attempts."""

import asyncio
from datetime import timedelta
from typing import Any

from temporalio import workflow


@workflow.defn(name="runJobs")
class RunJobs:
    @workflow.run
    async def run(self, jobs: list[dict[str, Any]]) -> None:
        activities = [
            workflow.execute_activity(
                "job",
                job,
                activity_id=str(job["id"]),
                task_queue=job["queue"],
                start_to_close_timeout=timedelta(seconds=job["timeoutSeconds"]),
                # It is so long that plain `throttle` needs no timer.
                heartbeat_timeout=timedelta(seconds=job["timeoutSeconds"]),
            )
            for job in jobs
        ]
        await asyncio.gather(*activities, return_exceptions=True)
