"""The labels of requests, as operators see them."""

from __future__ import annotations

import asyncio
import pickle
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest
from harness import PATIENCE, labels, wait_until

from turnstile import Connection, InvalidInput, RateLimit, Superseded, WrongType
from turnstile._jobs.job import Job, to_label
from turnstile.testing import FakeTurnstile

from .http_platform import LIBRARIES

LIMIT = RateLimit(1, 3600)


def test_a_waiter_has_the_label_of_its_call_its_connection_or_its_job(client, shared_node, name):
    plain = Connection("test", name, rate_limit=LIMIT)
    labelled = Connection("test", name, rate_limit=LIMIT, label="connection")
    job, longest = Job(), "ü" * 128
    job.label = "job"
    expected = ["", longest, "connection", "call", "job", "connection", "call", ""]

    async def main():
        acquire = client.aio.acquire
        calls = [acquire(plain), acquire(plain, label=longest), acquire(labelled)]
        calls.append(client.aio.throttle(labelled, list, label="call"))
        with job.running():
            calls += [acquire(plain), acquire(labelled)]
            calls += [acquire(labelled, label="call"), acquire(plain, label="")]
        tasks = [asyncio.create_task(call) for call in calls]
        seen = partial(labels, shared_node.address, f"test/{name}")
        await asyncio.to_thread(wait_until, lambda: len(seen()) == len(tasks))
        assert seen() == expected

    client.acquire(plain).done()
    asyncio.run(main())


def test_a_retry_may_have_another_label(client, shared_node, name):
    connection = Connection("test", name, rate_limit=LIMIT)
    blocker = client.acquire(connection)
    with ThreadPoolExecutor() as pool:
        call = partial(
            pool.submit, client.throttle, connection, list, request_id=name, timeout=PATIENCE
        )
        first = call(label="first")
        wait_until(lambda: labels(shared_node.address, f"test/{name}") == ["first"])
        second = call(label="second")
        assert isinstance(first.exception(), Superseded)
        blocker.give_back()
        assert second.result() == []


def test_an_adaptor_sends_the_label_of_its_connection(client, shared_node, platform, name):
    connection = Connection("test", name, rate_limit=LIMIT, label="crawler")
    blocker = client.acquire(connection)
    with ThreadPoolExecutor() as pool:
        call = pool.submit(
            LIBRARIES["requests"].call, client, connection, platform.url, timeout=PATIENCE
        )
        wait_until(lambda: labels(shared_node.address, f"test/{name}") == ["crawler"])
        blocker.give_back()
        assert call.result().status_code == 200


def test_a_label_is_checked_also_by_the_fake():
    fake, connection = FakeTurnstile(), Connection("test", "fake", rate_limit=LIMIT, label="a")
    assert fake.throttle(connection, lambda: 7, label="b") == 7
    with pytest.raises(InvalidInput, match=r"^label: is 'xxx.* with 257 bytes of UTF-8: .* 256"):
        fake.try_acquire(connection, label="x" * 257)
    with pytest.raises(WrongType, match="label: is 7: must be a str"):
        Connection("test", "fake", rate_limit=LIMIT, label=7)


def test_a_label_is_a_part_of_a_mapping_and_of_a_pickle():
    mapping = {"platform": "a", "connection": "b", "rateLimit": LIMIT, "label": "c"}
    assert pickle.loads(pickle.dumps(Connection.of(mapping))).label == "c"
    former = object.__new__(Connection)
    former.__setstate__(["a", "b", 0, (LIMIT,)])
    assert former.label is None


def test_the_label_of_a_job_is_cut_between_characters():
    assert to_label("ü" * 128) == "ü" * 128
    assert to_label("ü" * 129) == "ü" * 126 + "…"
    assert to_label("a\ud800") == "a?"
