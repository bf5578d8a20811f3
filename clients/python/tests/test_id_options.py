"""Request ids as UUIDs, and the options `supersede` and `uuid_ids`."""

from __future__ import annotations

import asyncio
import pickle
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from functools import partial
from typing import Any

import pytest
from harness import BINARY, labels, wait_until

from turnstile import (
    AlreadyGranted,
    AsyncTurnstile,
    BlockingThrottling,
    Connection,
    RateLimit,
    RequestIdReused,
    Turnstile,
    WrongType,
)
from turnstile.testing import FakeTurnstile


@pytest.fixture
def model(name: str) -> Connection:
    return Connection("test", name, rate_limit=RateLimit(1000, 3600))


def test_a_uuid_is_the_same_request_id_as_its_text(
    either: BlockingThrottling, model: Connection
) -> None:
    chosen = uuid.uuid4()
    with either.acquire(model, request_id=chosen) as permit:
        assert type(permit.request_id) is str
        assert permit.request_id == str(chosen)
    with pytest.raises(WrongType, match=r"^request_id: is b.*must be a str"):
        either.acquire(model, request_id=chosen.bytes)


@pytest.mark.parametrize("is_async", [False, True])
def test_without_supersede_the_first_call_keeps_its_request_id(
    client: Turnstile, name: str, is_async: bool
) -> None:
    one, nodes = Connection("test", name, rate_limit=RateLimit(1, 3600)), client.nodes
    kind = AsyncTurnstile if is_async else Turnstile
    with_option = pickle.loads(pickle.dumps(kind(nodes, supersede=False)))

    def acquire(request_id: str) -> Any:
        acquired = with_option.acquire(one, request_id=request_id, timeout=60)
        return asyncio.run(acquired) if is_async else acquired

    held = acquire("held")
    with ThreadPoolExecutor() as pool:
        first = pool.submit(acquire, "waits")
        wait_until(lambda: labels(nodes[0], f"test/{name}"))
        for request_id in ("held", "waits"):
            with pytest.raises(RequestIdReused, match="another request of this process"):
                acquire(request_id)
        # The option belongs to a client, and not to the session that both share.
        with pytest.raises(AlreadyGranted):
            client.acquire(one, request_id="held")
        held.give_back()
        first.result().done()
    with pytest.raises(AlreadyGranted):
        acquire("waits")
    with_option._handle.close()


@pytest.mark.parametrize("kind", ["node", "embedded", "fake"])
def test_with_uuid_ids_a_request_id_is_a_uuid(
    client: Turnstile, model: Connection, kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    create: Any = {
        "node": partial(Turnstile, client.nodes),
        "embedded": partial(Turnstile.embedded, memory=True, log="error"),
        "fake": lambda **options: nullcontext(FakeTurnstile(**options)),
    }[kind]
    chosen = uuid.uuid4()
    with create(uuid_ids=True) as with_option:
        assert type(with_option.acquire(model).request_id) is uuid.UUID
        assert asyncio.run(with_option.aio.acquire(model, request_id=chosen)).request_id in {chosen}
        for text in ("order-1", uuid.uuid4().hex):
            assert with_option.acquire(model, request_id=text).request_id == text


@pytest.mark.parametrize("option", ["supersede", "uuid_ids"])
@pytest.mark.parametrize("create", [Turnstile, AsyncTurnstile, Turnstile.local, Turnstile.embedded])
def test_a_wrong_option_for_request_ids_is_named(create: Any, option: str) -> None:
    with pytest.raises(WrongType, match=f"^{option}: is 'no'"):
        create(**{option: "no"})
