"""The customers, jobs and events of a backlog. Each run of one size has the same ones."""

from __future__ import annotations

import os
import random
from dataclasses import dataclass, replace
from typing import Literal

SEED = 1
SLOWER = max(1, int(os.environ.get("SLOWER") or 2))
"""Divides the rates of the busy customers, for a machine on which the processor would bind."""

SETUPS = {"mixed": (2000, 50), "few-slots": (200, 4), "one-backlog": (1000, 50)}
"""The default number of jobs, and the slots of each worker."""
SETUP = os.environ.get("SETUP") or "mixed"
if SETUP not in SETUPS:
    raise SystemExit(f"backlogs: SETUP is {SETUP!r}: must be one of {', '.join(SETUPS)}")

FULL_JOBS = 2000
FULL_SECONDS = 60 * SLOWER
"""The limits are chosen so that ``FULL_JOBS`` need about this time."""

MOST_CALLS = 20
MOST_URGENT_CALLS = 3
TOKENS_USED = (100, 500)
TOKENS_ESTIMATED = 1200

# When things happen, as shares of the planned time.
PAUSE_AT, RESUME_AT, DEPLOY_AT, RAISE_AT = 0.2, 0.35, 0.4, 0.6
URGENT_BETWEEN = (0.02, 0.9)


@dataclass(frozen=True)
class Customer:
    """A connection with one limit."""

    name: str
    kind: Literal["window", "places", "tokens"]
    count: int
    window_seconds: float = 0

    @property
    def call_seconds(self) -> float:
        """The mean time of a call. With 20 ms, a single place would serve three times the calls
        of another customer, and the time to hand it over would bind instead of the limit.
        """
        return 0.15 * SLOWER if self.kind == "places" else 0.02

    @property
    def turn_seconds(self) -> float:
        """The time in which the whole limit is used once."""
        return self.window_seconds or self.call_seconds

    @property
    def calls_per_second(self) -> float:
        cost = sum(TOKENS_USED) / 2 if self.kind == "tokens" else 1
        return self.count / cost / self.turn_seconds

    @property
    def jobs_per_second(self) -> float:
        """The limit for a framework, which counts jobs instead of calls."""
        return self.calls_per_second / ((1 + MOST_CALLS) / 2)

    def __str__(self) -> str:
        if self.kind == "places":
            return f"{self.count} places"
        unit = "tokens" if self.kind == "tokens" else "calls"
        return f"{self.count} {unit} in {self.window_seconds} s"


# Each window has room for the longest job, which could otherwise never end by retries.
_WINDOWS = [(20, 1), (20, 1), (22, 1), (28, 2), (32, 2), (32, 2), (36, 2)]
_WINDOWS += [(42, 3), (48, 3), (54, 3), (60, 4), (68, 4), (75, 5), (85, 5)]
_TOKENS = [(16_000, 3), (20_000, 4), (25_000, 5)]
BUSY = [
    *(Customer(f"window-{n}", "window", c, w * SLOWER) for n, (c, w) in enumerate(_WINDOWS)),
    *(Customer(f"places-{n}", "places", count) for n, count in enumerate([2, 2, 4])),
    *(Customer(f"tokens-{n}", "tokens", c, w * SLOWER) for n, (c, w) in enumerate(_TOKENS)),
]
LARGE = [Customer("large", "window", 1700, 5 * SLOWER)] if SETUP == "one-backlog" else []
"""The customer that has the whole backlog, if one has."""
BUSY += LARGE
IDLE = [Customer(f"idle-{n}", "window", 20, 1) for n in range(20)]
CUSTOMERS = {customer.name: customer for customer in BUSY + IDLE}

PAUSED = CUSTOMERS["window-4"]
RAISED = replace(CUSTOMERS["window-3"], count=56)
"""A customer as it is after the operator has raised its limit."""


@dataclass(frozen=True)
class Step:
    """One call of a job."""

    seconds: float
    cost: int


@dataclass(frozen=True)
class Job:
    id: int
    kind: Literal["backlog", "urgent", "idle"]
    """Both ``urgent`` and ``idle`` are urgent, on a busy and on an idle connection."""
    customer: Customer
    steps: list[Step]
    due: float = 0
    """When it is enqueued, in seconds from the start."""

    @property
    def niceness(self) -> int:
        return 10 if self.kind == "backlog" else 0

    def message(self) -> dict[str, object]:
        """What a worker gets."""
        return {
            "id": self.id,
            "customer": self.customer.name,
            "calls": len(self.steps),
            "niceness": self.niceness,
        }


def planned_seconds(backlog: int) -> float:
    return FULL_SECONDS * backlog / FULL_JOBS


def make_jobs(backlog: int) -> list[Job]:
    """The backlog, and a tenth as many urgent jobs of each kind. A job's id is its index."""
    rng = random.Random(SEED)
    seconds = planned_seconds(backlog)
    calls = dict.fromkeys(CUSTOMERS.values(), 0)
    jobs: list[Job] = []

    def add(
        kind: Literal["backlog", "urgent", "idle"], customer: Customer, most_calls: int, due: float
    ) -> None:
        steps = [_step(customer, rng) for _ in range(rng.randint(1, most_calls))]
        calls[customer] += len(steps)
        jobs.append(Job(len(jobs), kind, customer, steps, due))

    # An urgent job of the paused customer would only measure the pause.
    unpaused = [customer for customer in BUSY if customer != PAUSED]
    for number in range(max(1, backlog // 10)):
        for kind, customer in (
            ("urgent", rng.choice(LARGE or unpaused)),
            ("idle", IDLE[number % len(IDLE)]),
        ):
            add(kind, customer, MOST_URGENT_CALLS, seconds * rng.uniform(*URGENT_BETWEEN))
    room = {customer: _room(customer, seconds) for customer in BUSY}
    # Few slots reach a customer's limit only if several of its jobs follow each other.
    in_a_row = 5 if SETUP == "few-slots" else 1
    for first in range(0, backlog, in_a_row):
        customer = min(LARGE or BUSY, key=lambda it: calls[it] / room[it])
        for _ in range(min(in_a_row, backlog - first)):
            add("backlog", customer, MOST_CALLS, 0)
    return jobs


def _step(customer: Customer, rng: random.Random) -> Step:
    cost = rng.randint(*TOKENS_USED) if customer.kind == "tokens" else 1
    return Step(customer.call_seconds * rng.uniform(0.75, 1.25), cost)


def _room(customer: Customer, seconds: float) -> float:
    """About how many calls a customer can make in this time. Its first window is free."""
    if customer == PAUSED:
        seconds *= 1 - (RESUME_AT - PAUSE_AT)
    if customer.name == RAISED.name:
        seconds *= RAISE_AT + (1 - RAISE_AT) * RAISED.count / customer.count
    return customer.calls_per_second * (seconds + customer.window_seconds)
