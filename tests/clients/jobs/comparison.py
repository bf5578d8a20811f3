"""Works off the same jobs with plain ``throttle`` and with the integration, at the same time."""

import statistics
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from harness import IS_LONG

from service import TEMPORAL, Options

MAX_RATIO = 1.15


class Outcome(NamedTuple):
    failed: set[int]
    repeats: int
    reruns: int
    seconds: float


def compare(start, jobs, *, deploys=False, **options):
    """Only the long form compares the times.

    Chance decides the order of concurrent jobs, which can cost either worker several windows. So
    after a slow run, the median of three runs counts.
    """
    ratios = [_ratio_of_one_run(start, jobs, deploys, options)]
    if IS_LONG and ratios[0] > MAX_RATIO:
        ratios += [_ratio_of_one_run(start, jobs, deploys, options) for _ in range(2)]
        assert statistics.median(ratios) <= MAX_RATIO, ratios


def _ratio_of_one_run(start, jobs, deploys, options):
    kills = options.get("kills", False)

    def work_off(service):
        began = service.add(*jobs)
        if kills or deploys:
            service.await_jobs("done", len(jobs) // 3)
            (service.replace_worker if kills else service.deploy)()
        failed = service.finish()
        assert service.jobs("done") | failed == set(range(len(jobs)))
        if options.get("attempts") == 1:
            # Temporal's dev server can lose a task on its way to the worker.
            failed &= service.jobs("run")
        seconds = service.events("done")[-1].at - began
        return Outcome(failed, service.repeats(), service.reruns(), seconds)

    services = [start(is_plain=is_plain, **options) for is_plain in (True, False)]
    for service in services:
        service.await_worker()
    with ThreadPoolExecutor() as threads:
        plain, own = threads.map(work_off, services)
    print(f"{own.seconds / plain.seconds:.2f} times {plain.seconds:.1f} s, {own.repeats} repeats")
    slots = options.get("slots", Options.slots)
    assert services[1].most_at_work() <= slots
    # A kill interrupts the jobs in the slots, with plain `throttle` too.
    assert own.reruns <= plain.reruns + slots * kills, (plain, own)
    assert kills or own.repeats == 0, own
    assert not IS_LONG or kills or services[1].passing_share() < 0.01
    if kills and options.get("attempts") == 1 and services[1].system in TEMPORAL:
        # The activities in the slots fail, and chance decides which ones are there at that moment.
        assert len(own.failed) <= slots, own
        return 1
    assert (plain.failed, own.failed) == (set(), set()), (plain, own)
    if deploys and services[1].system in TEMPORAL:
        # Temporal can lose a task on its way to a stopping worker, and retries it after a timeout.
        return 1
    return own.seconds / plain.seconds
