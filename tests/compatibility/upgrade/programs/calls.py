"""Makes the basic calls of the Python client.

python calls.py HOST:PORT
"""

import asyncio
import json
import sys
import time
import urllib.error
import urllib.request
import uuid

import pytest
import turnstile
from turnstile import AlreadyGranted, Connection, NotNow, RateLimit, Turnstile, throttle

NODE = sys.argv[1]


def connection(count, window=60, dimension="units"):
    # The delivery bound is long, so that no grant expires on a busy machine.
    limit = RateLimit(count, window, dimension, delivery_bound_seconds=5)
    return Connection("upgrade", uuid.uuid4().hex, rate_limit=limit)


def the_limit_holds_although_tries_fail_open(client):
    once = connection(1)
    ran = [client.try_throttle(once, lambda: True, on_unreachable="open") for _ in range(10)]
    assert ran == [True] + [None] * 9, ran

    @throttle(uuid.uuid4().hex, rate=RateLimit(1, 60), client=client, on_unreachable="open")
    def sync():
        return True

    assert [sync() for _ in range(10)] == [True] + [None] * 9
    with pytest.raises(NotNow) as refused:
        client.acquire(once, max_wait=1)
    assert refused.value.retry_after > 1


def calls_wait_for_the_window(client):
    paced = Connection("upgrade", uuid.uuid4().hex, rate_limit=RateLimit(2, 0.3))
    began = time.monotonic()
    starts = [client.throttle(paced, time.monotonic, timeout=10) for _ in range(3)]
    assert starts[2] - began >= 0.3


def a_returned_slot_is_free_again(client):
    once = connection(1)
    client.acquire(once, timeout=10).give_back()
    client.acquire(once, timeout=10).done()
    assert client.try_acquire(once) is None


def unused_tokens_are_refunded(client):
    model = connection(100, dimension="tokens")
    with client.acquire(model, tokens=100, timeout=10) as permit:
        assert permit.reconcile(40).refunded.tokens == 60
    client.acquire(model, tokens=60, timeout=10).done()
    assert client.try_acquire(model, tokens=1) is None


def a_chosen_id_is_granted_once(client):
    roomy, chosen = connection(10), uuid.uuid4()
    with client.acquire(roomy, request_id=chosen, timeout=10) as permit:
        assert str(permit.request_id) == str(chosen)
    with pytest.raises(AlreadyGranted):
        client.acquire(roomy, request_id=chosen, timeout=10)


def position(waited_for, request_id):
    """The position that the node explains, or ``None``. The clients have no method for it."""
    query = f"platform=upgrade&connection={waited_for.connection}&requestId={request_id}"
    try:
        with urllib.request.urlopen(f"http://{NODE}/v1/explain?{query}", timeout=10) as answer:
            return json.load(answer)["position"]
    except urllib.error.HTTPError as error:
        if error.code != 404:
            raise
        return None


async def a_request_is_explained_until_it_is_cancelled(client):
    once, chosen = connection(1), uuid.uuid4()

    async def reaches(expected):
        ends_at = time.monotonic() + 10
        while await asyncio.to_thread(position, once, chosen) != expected:
            assert time.monotonic() < ends_at, f"the position is not {expected}"

    held = await client.acquire(once, timeout=10)
    waiting = asyncio.create_task(client.acquire(once, request_id=chosen))
    await reaches(1)
    waiting.cancel()
    await reaches(None)
    held.give_back()
    (await client.acquire(once, timeout=10)).done()


with Turnstile([NODE]) as client:
    # This call waits for the connection, which the tries would not do on a busy machine.
    calls_wait_for_the_window(client)
    the_limit_holds_although_tries_fail_open(client)
    a_returned_slot_is_free_again(client)
    unused_tokens_are_refunded(client)
    a_chosen_id_is_granted_once(client)
    asyncio.run(a_request_is_explained_until_it_is_cancelled(client.aio))
print(turnstile.__file__)
