"""What making way gains, and that it happens only before a job's code begins."""

import time

import pytest
from harness import PATIENCE, labels, wait_until

from comparison import compare
from service import QUEUES, TEMPORAL, step

HOUR = 3600
long = pytest.mark.long
naming = pytest.mark.parametrize("is_named", [True, False], ids=["named", "unnamed"])
pytestmark = pytest.mark.parametrize("system", [*TEMPORAL, *QUEUES])


def wait_to_start(service, steps):
    """Adds a job, and returns the time until its code begins."""
    added = service.add(steps)
    wait_until(lambda: service.count - 1 in service.jobs("run"), what="the start of the job")
    return next(it.at for it in service.events("run") if it.job == service.count - 1) - added


@naming
def test_the_code_of_each_job_runs_once_and_within_the_slots(start, is_named):
    service = start(slots=2, timeout=30, heartbeat_timeout=25, is_named=is_named)
    service.add(*[[step("crm", 2, 3)]] * 8)
    assert not service.finish()
    assert len(service.events("run")) == 8
    assert service.most_at_work() <= 2


def test_other_jobs_begin_behind_a_backlog_that_waits_for_an_hour(start, node):
    service = start(slots=10, timeout=1000 * HOUR)
    service.add(*[[step("crm", 6, HOUR, niceness=5)] * 4] * 40)
    service.await_jobs("call", 2)
    service.add([step("idle", 10, 1, niceness=5)])
    wait_until(lambda: 40 in service.jobs("done"), what="the job of the idle customer")
    assert len(labels(node, f"{service.name}/crm")) < 10
    assert service.reruns() == 0


def test_jobs_that_name_nothing_fill_the_worker_with_one_warning(start, node):
    service = start(timeout=1000 * HOUR, is_named=False)
    service.add(*[[step("crm", 1, HOUR)]] * 12)
    wait_until(lambda: "o let other" in service.log.read_text(), what="the warning")
    assert len(labels(node, f"{service.name}/crm")) == 4
    assert len(service.events("run")) == 5
    assert service.log.read_text().count("o let other") == 1


@long
@naming
def test_calls_keep_their_order_with_several_backlogs(start, is_named):
    service = start(slots=10, heartbeat_timeout=10, is_named=is_named)
    service.add(*[[step(f"crm-{job % 4}", 10, 3)] * (1 + job % 5) for job in range(160)])
    assert not service.finish()
    print(f"{service.passing_share():.2%} of the calls pass an older one")
    assert service.passing_share() < 0.01
    assert service.reruns() == 0


@long
@pytest.mark.parametrize("deploys", [False, True], ids=["one_worker", "deploy"])
def test_jobs_of_one_call_use_each_window(start, deploys):
    compare(start, [[step("crm", 5, 5)]] * 40, slots=6, timeout=15, deploys=deploys)


@long
def test_a_backlog_under_an_ample_limit_has_all_slots(start):
    service = start()
    service.add(*[[step("crm", 10_000, 60, seconds=0.5)]] * 40)
    assert not service.finish()
    assert service.most_at_work() == 4


@pytest.mark.timed
@pytest.mark.parametrize("calls", [1, 4])
def test_other_work_goes_on_behind_2000_jobs(start, system, calls):
    service = start(slots=25, heartbeat_timeout=10)
    began = time.monotonic()
    for _ in range(4):
        service.add(*[[step("crm", 10, 3, niceness=5)] * calls] * 500)
    # Each job must be delivered once before the worker reaches those behind it.
    wait_until(lambda: len(service.jobs("delivered")) == 2000, 3 * PATIENCE)
    print(f"{time.monotonic() - began:.1f} s to take in the backlog")
    urgent, idle = [], []
    for number in range(8):
        urgent.append(wait_to_start(service, [step("crm", 10, 3, niceness=0)]))
        idle.append(wait_to_start(service, [step(f"idle-{number}", 10, 1, niceness=5)]))
        wait_until(lambda: service.count - 2 in service.jobs("done"))
    alone, behind = (_time_of_busy_connections(it) for it in (start(slots=25), service))
    print(f"urgent {max(urgent):.2f} s, idle {max(idle):.2f} s, {alone / behind:.0%} of the calls")
    print(f"{len(service.events('delivered')) / service.count:.1f} deliveries of each job")
    assert max(urgent + idle) < (2 if system in TEMPORAL else 5)
    assert alone / behind >= 0.9
    assert service.passing_share() < 0.01
    assert service.reruns() == 0


def _time_of_busy_connections(service):
    jobs = set(range(service.count, service.count + 200))
    began = service.add(*[[step(f"busy-{job % 2}", 10, 1, niceness=5)] * 2 for job in jobs])
    wait_until(lambda: jobs <= service.jobs("done"), what="the other connections")
    return time.monotonic() - began
