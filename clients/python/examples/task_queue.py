"""Worker processes call one throttled function at random times. A report shows the time between its
starts.

    python examples/task_queue.py --seconds 60 --workers 4 --window 3

Without ``--nodes`` and ``TURNSTILE_NODES`` the program runs its own node. The exit code is 1 if two
starts were closer than the window.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from itertools import pairwise

import turnstile.dev
from turnstile import RateLimit, Turnstile, throttle

MAX_PAUSE_SECONDS = 0.05
"""The longest pause of a worker between two calls."""


@dataclass(frozen=True)
class WorkerResult:
    """The measurements of one worker."""

    throttled_seconds: list[float]
    """The duration of each call without a slot."""
    starts: list[int]
    """The starts of the function, in nanoseconds of the monotonic clock, which all processes of a
    machine share.
    """


def work(seed: int, seconds: float, rate: RateLimit, nodes: Sequence[str]) -> WorkerResult:
    """Calls the function repeatedly in one worker."""
    pauses = random.Random(seed)
    result = WorkerResult([], [])

    @throttle("examples/sync-all", rate=rate, client=Turnstile(nodes))
    def sync_all() -> bool:
        result.starts.append(time.monotonic_ns())
        print(f"worker {seed} syncs", flush=True)
        return True

    ends_at = time.monotonic() + seconds
    while time.monotonic() < ends_at:
        began = time.perf_counter()
        if sync_all() is None:
            result.throttled_seconds.append(time.perf_counter() - began)
        time.sleep(pauses.uniform(0, MAX_PAUSE_SECONDS))
    return result


def run(arguments: argparse.Namespace, nodes: Sequence[str]) -> list[WorkerResult]:
    """Runs the workers, each in its own process. If a call raises, the error ends the program."""
    margin = arguments.margin
    rate = RateLimit(1, arguments.window, delivery_bound_seconds=margin, guard_seconds=margin)
    with ProcessPoolExecutor(arguments.workers) as pool:
        # Each worker has another order of the nodes.
        orders = [
            [*nodes[first:], *nodes[:first]]
            for first in (seed % len(nodes) for seed in range(arguments.workers))
        ]
        futures = [
            pool.submit(work, seed, arguments.seconds, rate, order)
            for seed, order in enumerate(orders)
        ]
        return [future.result() for future in futures]


def create_report(results: Sequence[WorkerResult], window: float) -> dict[str, object]:
    """Combines the results of all workers."""
    starts = sorted(start for result in results for start in result.starts)
    gaps = [(later - earlier) / 1e9 for earlier, later in pairwise(starts)]
    throttled = sorted(seconds for result in results for seconds in result.throttled_seconds)

    def percentile(fraction: float) -> float:
        return (
            throttled[min(int(len(throttled) * fraction), len(throttled) - 1)] if throttled else 0.0
        )

    return {
        "started": len(starts),
        "throttled": len(throttled),
        "throttledSecondsP50": percentile(0.5),
        "throttledSecondsP99": percentile(0.99),
        "throttledSecondsLongest": percentile(1),
        "shortestGapSeconds": min(gaps, default=0.0),
        "longestGapSeconds": max(gaps, default=0.0),
        "isSpaced": all(gap >= window for gap in gaps),
    }


def main() -> int:
    """Runs the workers and prints the report."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--seconds", type=float, default=60, help="duration of the run in seconds (default: 60)"
    )
    parser.add_argument(
        "--workers", type=int, default=4, help="number of worker processes (default: 4)"
    )
    parser.add_argument(
        "--window",
        type=float,
        default=3,
        help="window in seconds, in which the function starts at most once (default: 3)",
    )
    parser.add_argument(
        "--margin",
        type=float,
        help="delivery bound and guard in seconds (default: those of the node)",
    )
    parser.add_argument(
        "--nodes",
        help="nodes as HOST:PORT, separated by commas (default: TURNSTILE_NODES, or a new node)",
    )
    parser.add_argument("--json", action="store_true", help="print the report as JSON")
    arguments = parser.parse_args()
    with ExitStack() as stack:
        addresses = arguments.nodes or os.environ.get("TURNSTILE_NODES")
        nodes = (
            addresses.split(",") if addresses else stack.enter_context(turnstile.dev.node()).nodes
        )
        report = create_report(run(arguments, nodes), arguments.window)
    if arguments.json:
        print(json.dumps(report))
    else:
        print(
            f"{report['started']} starts by {arguments.workers} workers "
            f"in {arguments.seconds:g} s; limit: 1 per {arguments.window:g} s"
        )
        print(f"  shortest gap          {report['shortestGapSeconds']:.3f} s")
        print(f"  longest gap           {report['longestGapSeconds']:.3f} s")
        print(
            f"  calls without a slot  {report['throttled']}, "
            f"each took {report['throttledSecondsP50']:.4f} s (median), ",
            end="",
        )
        print(f"{report['throttledSecondsP99']:.4f} s (p99)")
        print(
            "all starts were at least one window apart"
            if report["isSpaced"]
            else "two starts were less than one window apart"
        )
    return 0 if report["isSpaced"] else 1


if __name__ == "__main__":
    sys.exit(main())
