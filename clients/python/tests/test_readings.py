"""Permits and adaptors report responses, and nodes follow them."""

from __future__ import annotations

import asyncio
import json

import pytest
from harness import PATIENCE, wait_until
from harness.mock_platform import Answer
from urllib3 import Retry

from turnstile import Connection, CostOverLimit, Credentials, Follow, NotNow, RateLimit, Reading
from turnstile._base.log import ClientLog
from turnstile._sessions.session import Session
from turnstile.testing import FakeTurnstile

from .http_platform import LIBRARIES

BUDGET = {"X-RateLimit-Limit": "500", "X-RateLimit-Remaining": "40", "X-RateLimit-Reset": "1800"}


def following(name, count=10, **follow):
    limit = RateLimit(count, 3600, follow=Follow(leave_percent=0, **follow))
    return Connection("test", name, rate_limit=limit)


def await_budget(node, name):
    """Waits for the first reading of a connection, and returns its limit and its remainder."""

    def budget():
        return json.loads(node.get(f"/v1/connections/test/{name}"))["limits"][0].get("budget")

    found = wait_until(budget, what="a reading")
    return found["limit"], found["remaining"]


def test_a_following_limit_refuses_only_a_cost_above_up_to(either, name):
    with pytest.raises(CostOverLimit, match="51"):
        either.acquire(following(name, up_to=50), cost=51)
    assert either.acquire(following(name, up_to=50), cost=50, timeout=PATIENCE).wants_readings


def test_a_reading_raises_the_count_and_bounds_the_room(either, name):
    connection = following(name)
    with either.acquire(connection) as permit:
        permit.observe(readings=Reading(500, 40, reset_seconds=1800))
    either.acquire(connection, cost=40, timeout=PATIENCE).done()
    with pytest.raises(NotNow, match="following the platform"):
        either.acquire(connection, max_wait=0)


def test_an_error_has_the_count_in_force(client, name):
    with client.acquire(following(name)) as permit:
        permit.observe(200, BUDGET)
    client.acquire(following(name), cost=40, timeout=PATIENCE).done()
    with pytest.raises(NotNow, match=r"limit of 500 per 3600 s .* \(stated as 10\)"):
        client.acquire(following(name), max_wait=0)


def test_a_permit_of_asyncio_reports_after_its_end(client, shared_node, name):
    async def call():
        async with client.aio.acquire(following(name)) as permit:
            pass
        permit.observe(200, BUDGET)

    asyncio.run(call())
    assert await_budget(shared_node, name) == (500, 40)


def test_a_report_of_odd_values_leaves_the_session_open(client, shared_node, name):
    with client.acquire(following(name)) as permit:
        odd = [Reading("many", None), Reading(-1, 1e300, refill_per_second=0)]
        permit.observe(2**40, {"x-ratelimit-limit": "\0", "date": "never"}, readings=odd)
        permit.observe(200, BUDGET, max_pause=604_800)
    assert await_budget(shared_node, name) == (500, 40)


def test_a_report_uses_the_first_session_if_its_own_has_disconnected(client, shared_node, name):
    permit = client.acquire(following(name))
    permit.done()
    idle = Session([shared_node.address], Credentials(), ClientLog(None), idle_seconds=0)
    idle.start()
    try:
        permit._slot._session = idle
        permit.observe(200, BUDGET)
        assert await_budget(shared_node, name) == (500, 40)
    finally:
        idle.close()
        idle.wait_closed()


@pytest.mark.parametrize("library", LIBRARIES.values(), ids=LIBRARIES)
def test_an_adaptor_lets_the_node_follow_the_platform(library, client, shared_node, platform, name):
    platform.answers.append(Answer(headers=BUDGET))
    once = following(name, count=1)
    assert library.call(client, once, platform.url).status_code == 200
    assert await_budget(shared_node, name) == (500, 40)
    assert library.call(client, once, platform.url, timeout=PATIENCE).status_code == 200


@pytest.mark.parametrize("library", LIBRARIES.values(), ids=LIBRARIES)
def test_an_adaptor_reports_the_head_before_the_body_with_its_max_pause(library, platform):
    fake = FakeTurnstile()

    def body():
        wait_until(lambda: fake.observations, what="the report")
        yield b"{}"

    platform.answers.append(Answer(headers={"RateLimit": "a", "Set-Cookie": "a=b"}, body=body()))
    # The hold keeps the permit open until the end of the body.
    limits = [*following("a").rate_limits, RateLimit(max_concurrent=1)]
    connection = Connection("test", "a", rate_limit=limits)
    assert library.call(fake, connection, platform.url, {"max_pause": 7}).json() == {}
    (seen,) = fake.observations
    assert (seen.status, seen.max_pause) == (200, 7)
    assert [name for name, _ in seen.headers] == ["date", "ratelimit"]


def test_each_attempt_of_requests_is_reported_with_its_own_permit(platform):
    fake = FakeTurnstile()
    platform.answers.append(Answer(500))
    options = {"max_retries": Retry(1, status_forcelist=[500])}
    LIBRARIES["requests"].call(fake, following("a"), platform.url, options)
    first, second = fake.observations
    assert (first.status, second.status) == (500, 200)
    assert first.request_id != second.request_id
