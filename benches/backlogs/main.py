"""Works off a backlog with each job system and mode, and prints a table: see README.md."""

from __future__ import annotations

import argparse
import json
import signal
import sys
from collections.abc import Callable, Collection, Iterator
from dataclasses import asdict
from pathlib import Path

import pytest
from harness import ROOT
from result import Result, markdown
from scenario import FULL_JOBS, SETUP, SETUPS
from systems import MODES, SYSTEMS, Options

from run import run


def main() -> int:
    arguments = _arguments()
    # The blocks that end the servers and workers must run.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    output = arguments.output.resolve() / SETUP
    folder = output / str(arguments.jobs)
    results, misses = [], []
    for system in arguments.only:
        for mode in arguments.modes:
            name = f"{system}-{mode}"
            print(f"{name}: logs in {folder / name}", file=sys.stderr)
            options = Options(
                system,
                mode,
                arguments.jobs,
                folder / name,
                slots=arguments.slots,
                pool=arguments.pool,
                return_queue=arguments.return_queue,
                typescript=arguments.typescript.resolve(),
            )
            results.append(result := run(options))
            if result.moments["stopped_worker"] is None:
                print(f"{name}: the run has ended before the deploy", file=sys.stderr)
            if result.recovered:
                print(f"{name}: {result.recovered} tasks were lost and retried", file=sys.stderr)
            if mode == "integration":
                smaller = output / str(arguments.jobs // 10) / name / "result.json"
                found = [*_misses(result), *_misses_of_growth(result, smaller)]
                misses += [f"{system}: {miss}" for miss in found]
    misses += _misses_beside_plain(results)
    table = markdown([_row(result) for result in results])
    (folder / "results.md").write_text(table)
    (folder / "results.json").write_text(json.dumps(list(map(asdict, results)), indent=1) + "\n")
    print(table, end="", flush=True)
    for miss in misses:
        print(f"missed by {miss}", file=sys.stderr)
    return 1 if misses else 0


def _misses(result: Result) -> Iterator[str]:
    # A workflow task that is lost on its way to the stopping worker delays its activity.
    idle_bound = 5 if result.system.startswith("temporal") else 2
    bounds = [
        ("jobs lost", result.lost, 0),
        ("jobs unfinished at the cut-off", result.unfinished, 0),
        ("calls refused", result.refused, 0),
        ("per cent of calls repeated", 100 * result.repeated_share, 5),
    ]
    # With few slots, the workers bound these figures, and not the limits.
    bounds += (
        []
        if SETUP == "few-slots"
        else [
            ("time over the ideal", result.over_ideal, 1.25),
            (
                "seconds of urgent jobs beyond their window",
                result.urgent_beyond_window_p99_seconds,
                2,
            ),
            ("seconds of jobs of idle connections", result.idle_p99_seconds, idle_bound),
            ("seconds of those outside the deploy", result.idle_outside_deploy_p99_seconds, 2),
        ]
    )
    return (f"{what}: {round(it, 3)}, above {bound}" for what, it, bound in bounds if it > bound)


def _misses_beside_plain(results: list[Result]) -> Iterator[str]:
    plain = {it.system: it.seconds for it in results if it.mode == "plain"}
    for it in results:
        if (
            it.mode == "integration"
            and (ratio := it.seconds / plain.get(it.system, it.seconds)) > 1.1
        ):
            yield f"{it.system}: time over that of plain `throttle`: {ratio:.2f}, above 1.1"


def _misses_of_growth(result: Result, smaller: Path) -> Iterator[str]:
    """Compares a run with the last one of a tenth of its jobs, unless that is hardly a backlog."""
    if (jobs := result.jobs // 10) < FULL_JOBS / 4:
        return
    if not smaller.exists():
        print(f"the growth is not checked without a run of JOBS={jobs}", file=sys.stderr)
        return
    before = json.loads(smaller.read_text())
    for figure in "runs_per_job", "worker_megabytes":
        if (now := getattr(result, figure)) > 2 * before[figure]:
            yield f"{figure}: {now:.1f}, above twice the {before[figure]:.1f} of {jobs} jobs"


def _row(result: Result) -> dict[str, object]:
    time = f"{result.over_ideal:.2f} ({result.seconds:.0f} s)"
    if result.unfinished:
        time = f"cut off at {result.seconds:.0f} s, {result.unfinished:,} jobs unfinished"
    seconds = result.processor_seconds
    return {
        "job system": result.system,
        "mode": result.mode,
        "jobs lost": f"{result.lost:,}",
        "calls refused": f"{result.refused:,}",
        "calls repeated": f"{100 * result.repeated_share:.1f} %",
        "time over the ideal": time,
        "urgent p99": f"{result.urgent_p99_seconds:.2f} s",
        "beyond its window": f"{result.urgent_beyond_window_p99_seconds:.2f} s",
        "idle p99": f"{result.idle_p99_seconds:.2f} s",
        "runs per job": f"{result.runs_per_job:.2f}",
        "deliveries per job": f"{result.deliveries_per_job:.2f}",
        "memory of a worker": f"{result.worker_megabytes:.0f} MB",
        "processor, workers": f"{seconds['workers']:.0f} s",
        "processor, all": f"{sum(seconds.values()):.0f} s",
    }


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", type=_some_of(SYSTEMS), default=list(SYSTEMS))
    parser.add_argument("--modes", type=_some_of(MODES), default=MODES)
    parser.add_argument("--jobs", type=_positive, default=SETUPS[SETUP][0])
    parser.add_argument("--slots", type=_positive, default=SETUPS[SETUP][1])
    parser.add_argument("--pool", choices=["threads", "prefork"], default=Options.pool)
    parser.add_argument("--return-queue", help="Celery's queue for deferred tasks")
    parser.add_argument("--typescript", type=Path, default=Options.typescript, help="built client")
    parser.add_argument("--output", type=Path, default=ROOT / "target/backlogs")
    return parser.parse_args()


def _some_of(names: Collection[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        for name in text.split(","):
            if name not in names:
                raise argparse.ArgumentTypeError(f"{name!r} is none of {', '.join(names)}")
        return text.split(",")

    return parse


def _positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive whole number")
    return int(text)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except pytest.skip.Exception as missing:
        # The launchers are those of the tests, which skip if a server is not installed.
        sys.exit(f"backlogs: {missing}")
