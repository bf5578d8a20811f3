"""Ordinary programs that an integration could harm."""

import urllib.request

import pytest
from harness import IS_LONG, PATIENCE, labels, wait_until

from comparison import compare
from service import QUEUES, TEMPORAL, step

HOUR = 3600
long = pytest.mark.long


def systems(*names):
    return pytest.mark.parametrize("system", names)


@pytest.fixture
def waiting(node):
    return lambda service, connection: len(labels(node, f"{service.name}/{connection}"))


@pytest.fixture
def reset(node):
    """Frees all slots of a connection, as the end of a window does."""

    def post(service, connection):
        url = f"http://{node}/v1/connections/{service.name}/{connection}/reset"
        urllib.request.urlopen(urllib.request.Request(url, method="POST"), timeout=PATIENCE).close()

    return post


@long
@systems(*TEMPORAL)
def test_three_attempts_suffice_for_a_backlog(start):
    compare(start, [[step("crm", 12, 2)] * 6] * 28, slots=2, attempts=3, timeout=6)


@long
@systems(*TEMPORAL)
def test_the_holder_of_a_lock_does_not_wait_for_the_slots_of_its_waiters(start):
    compare(start, [[step("users", 3, 1, locks=True)] * 3] * 12)


@long
@systems(*TEMPORAL)
@pytest.mark.parametrize("pool", [2, 8])
def test_activities_that_have_not_begun_do_not_keep_the_pool_from_those_that_have(start, pool):
    pooled, plain = step("crm", 16, 2, locks=True), step("crm", 16, 2)
    compare(start, [[pooled, plain, plain, pooled]] * 45, pool=pool)


@long
@systems(*TEMPORAL)
def test_an_activity_with_one_attempt_does_not_time_out_behind_a_backlog(start):
    service = start()
    service.add(*[[step("crm", 4, 1)]] * 60)
    service.await_jobs("done", 8)
    service.add(*[[step("crm", 4, 1)]] * 8, attempts=1, timeout=5)
    assert not service.finish()


@long
@systems(*TEMPORAL)
def test_the_first_activities_of_a_worker_keep_their_time_for_long_work(start):
    # The third call waits for a window and its guard, which are 3 s of the timeout.
    compare(start, [[step("crm", 2, 2, seconds=6)]] * 16, timeout=10, heartbeat_timeout=10)


@systems(*QUEUES, *(pytest.param(it, marks=long) for it in TEMPORAL))
def test_a_job_creates_one_ticket_before_it_waits_for_another_platform(start):
    jobs = [[step("tracker", 1000, 1), step("chat", 5, 3)]] * (40 if IS_LONG else 12)
    compare(start, jobs, timeout=20 if IS_LONG else 600, heartbeat_timeout=10)


@long
@systems(*TEMPORAL, *QUEUES)
def test_more_busy_customers_than_slots_repeat_no_call(start):
    compare(start, [[step(f"crm-{job % 12}", 3, 3)] * 5 for job in range(24)])


@systems(*QUEUES)
def test_a_worker_with_one_slot_keeps_the_order_of_its_jobs(start, waiting, reset):
    service = start(slots=1, timeout=1000 * HOUR)
    service.add(*[[step("crm", 3, HOUR)]] * 4)
    service.await_jobs("run", 4)
    wait_until(lambda: waiting(service, "crm") == 1)
    reset(service, "crm")
    service.add(*[[step("crm", 3, HOUR)]] * 2)
    assert not service.finish()
    assert [call.job for call in service.events("call")] == list(range(6))


@systems(*QUEUES)
def test_jobs_that_share_one_concurrency_slot_start_in_their_order(start, waiting):
    service = start()
    for job in range(4):
        service.add([step("crm", 1, seconds=0.1 if job else 1)])
        wait_until(lambda: len(service.jobs("call")) + waiting(service, "crm") == service.count)
    service.add([step("crm", 1)])
    assert not service.finish()
    assert [call.job for call in service.events("call")] == list(range(5))
    assert len(service.events("run")) == 5


@long
@systems(*TEMPORAL, *QUEUES)
def test_no_concurrency_slot_stays_idle_for_a_deferred_job(start):
    # A job system can return a job up to a second after its time.
    compare(start, [[step("crm", 2, seconds=5)]] * 10)
