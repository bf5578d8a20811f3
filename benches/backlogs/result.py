"""Turns what a run has recorded, and the platform's log, into figures."""

from __future__ import annotations

import json
import math
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass, field

from ideal import Events, ideal_seconds
from scenario import BUSY, Job
from systems import Options


@dataclass
class Record:
    """What the driver and the workers have seen. Times are in seconds from ``began``."""

    jobs: list[Job]
    events: Events
    began: float = 0
    seconds: float = 0
    """How long the run was watched."""
    enqueue_seconds: float | None = None
    deploy_began: float | None = None
    stopped_worker: float | None = None
    worker_exited: float | None = None
    enqueued: dict[int, float] = field(default_factory=dict)
    ended: dict[int, float] = field(default_factory=dict)
    """When each job's code first returned, or the framework gave the job up."""
    failed: set[int] = field(default_factory=set)
    runs: Counter[int] = field(default_factory=Counter)
    deliveries: Counter[int] = field(default_factory=Counter)
    recovered: int = 0
    ready: set[int] = field(default_factory=set)
    """The process ids of the workers that have started."""
    processor_seconds: dict[str, float] = field(default_factory=dict)
    worker_megabytes: float = 0

    def add(self, line: str) -> None:
        """Takes a line of ``events.log``."""
        at, kind, subject = line.split()
        if kind == "ready":
            self.ready.add(int(subject))
        elif kind == "delivered":
            self.deliveries[int(subject)] += 1
        elif kind == "run":
            self.runs[int(subject)] += 1
        else:
            self.ended.setdefault(int(subject), float(at) - self.began)
            if kind == "failed":
                self.failed.add(int(subject))

    def waited_in_deploy(self, job: Job, wait: float) -> bool:
        """Whether a wait overlaps the time from the new worker's start to the old worker's exit."""
        if self.deploy_began is None:
            return False
        enqueued = self.enqueued[job.id]
        return self.deploy_began < enqueued + wait and enqueued < (self.worker_exited or math.inf)


@dataclass(frozen=True)
class Result:
    """A row of the table. Shares and means are over all jobs, the urgent ones included."""

    system: str
    mode: str
    jobs: int
    lost: int
    """Jobs that have failed for good, or have ended without one of their calls."""
    unfinished: int
    """Jobs that had not ended at the cut-off. One that has vanished is among them."""
    recovered: int
    """Tasks that the framework has lost on their way to the stopping worker."""
    calls: int
    refused: int
    repeated_share: float
    """The accepted calls that had been accepted before, over those that had not."""
    seconds: float
    ideal_seconds: float
    urgent_p99_seconds: float
    urgent_beyond_window_p99_seconds: float
    idle_p99_seconds: float
    idle_outside_deploy_p99_seconds: float
    runs_per_job: float
    deliveries_per_job: float
    worker_megabytes: float
    """The peak of the largest worker."""
    processor_seconds: dict[str, float]
    moments: dict[str, float | None]

    @property
    def over_ideal(self) -> float:
        return self.seconds / self.ideal_seconds


class _Calls:
    """The platform's log until the end of the run."""

    def __init__(self, lines: Iterable[str], record: Record) -> None:
        self.accepted: Counter[tuple[int, int]] = Counter()
        self.refused: Counter[int] = Counter()
        self.first: dict[int, float] = {}
        for at, _, job, index, status in map(str.split, lines):
            if (seconds := float(at) - record.began) > record.seconds:
                break
            if status == "200":
                self.accepted[int(job), int(index)] += 1
                self.first.setdefault(int(job), seconds)
            else:
                self.refused[int(job)] += 1

    def counts(self, job: Job) -> list[int]:
        """How often each call of a job was accepted."""
        return [self.accepted[job.id, index] for index in range(len(job.steps))]

    def repeated_share(self, jobs: Sequence[Job]) -> float:
        made = [count for job in jobs for count in self.counts(job) if count]
        return sum(made) / len(made) - 1 if made else 0


def evaluate(options: Options, record: Record) -> Result:
    """Also writes ``result.json`` and ``customers.md`` to the run's folder."""
    with (options.folder / "calls.log").open() as lines:
        calls = _Calls(lines, record)
    jobs = record.jobs
    ended = [job for job in jobs if job.id in record.ended]
    # A job that never got its call has waited at least until the end.
    waits = [
        (jobs[number], calls.first.get(number, record.seconds) - at)
        for number, at in record.enqueued.items()
    ]
    urgent = [(job, wait) for job, wait in waits if job.kind == "urgent"]
    idle = [(job, wait) for job, wait in waits if job.kind == "idle"]
    moments = {
        "enqueued": record.enqueue_seconds,
        "stopped_worker": record.stopped_worker,
        "worker_exited": record.worker_exited,
    }
    result = Result(
        system=options.system,
        mode=options.mode,
        jobs=options.jobs,
        lost=sum(job.id in record.failed or not all(calls.counts(job)) for job in ended),
        unfinished=len(jobs) - len(ended),
        recovered=record.recovered,
        calls=calls.accepted.total(),
        refused=calls.refused.total(),
        repeated_share=calls.repeated_share(jobs),
        seconds=_end(jobs, record),
        ideal_seconds=max(ideal_seconds(it, jobs, record.events) for it in BUSY),
        urgent_p99_seconds=_p99(wait for _, wait in urgent),
        urgent_beyond_window_p99_seconds=_p99(
            max(0, wait - job.customer.turn_seconds) for job, wait in urgent
        ),
        idle_p99_seconds=_p99(wait for _, wait in idle),
        idle_outside_deploy_p99_seconds=_p99(
            wait for job, wait in idle if not record.waited_in_deploy(job, wait)
        ),
        runs_per_job=record.runs.total() / len(jobs),
        deliveries_per_job=record.deliveries.total() / len(jobs),
        worker_megabytes=record.worker_megabytes,
        processor_seconds=record.processor_seconds,
        moments={"began_monotonic": record.began, **moments, **asdict(record.events)},
    )
    (options.folder / "result.json").write_text(json.dumps(asdict(result), indent=1) + "\n")
    (options.folder / "customers.md").write_text(_customers(record, calls, urgent))
    return result


def markdown(rows: Sequence[dict[str, object]]) -> str:
    """A table whose headings are the keys."""
    lines = ["| " + " | ".join(map(str, cells)) + " |" for cells in map(dict.values, rows)]
    head = ["| " + " | ".join(rows[0]) + " |", "|---" * len(rows[0]) + "|"]
    return "\n".join(head + lines) + "\n"


def _customers(record: Record, calls: _Calls, urgent: Sequence[tuple[Job, float]]) -> str:
    rows: list[dict[str, object]] = []
    for customer in BUSY:
        if not (jobs := [job for job in record.jobs if job.customer == customer]):
            continue
        end, ideal = _end(jobs, record), ideal_seconds(customer, jobs, record.events)
        waits = [wait for job, wait in urgent if job.customer == customer]
        rows.append(
            {
                "customer": customer.name,
                "limit": customer,
                "jobs": len(jobs),
                "unfinished": sum(job.id not in record.ended for job in jobs),
                "never ran": sum(job.id not in record.runs for job in jobs),
                "end": f"{end:.1f} s",
                "ideal": f"{ideal:.1f} s",
                "over the ideal": f"{end / ideal:.2f}",
                "refused": sum(calls.refused[job.id] for job in jobs),
                "repeated": f"{100 * calls.repeated_share(jobs):.1f} %",
                "runs per job": f"{sum(record.runs[job.id] for job in jobs) / len(jobs):.2f}",
                "slowest urgent job": f"{max(waits):.2f} s" if waits else "",
            }
        )
    return markdown(rows)


def _end(jobs: Sequence[Job], record: Record) -> float:
    return max(record.ended.get(job.id, record.seconds) for job in jobs)


def _p99(values: Iterable[float]) -> float:
    """The 99th percentile by the nearest rank."""
    ordered = sorted(values)
    return ordered[math.ceil(0.99 * len(ordered)) - 1] if ordered else 0
