"""The names and forms of former releases."""

from __future__ import annotations

import asyncio
import dataclasses
import json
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
    NotNow,
    RateLimit,
    Reconciled,
    RequestIdReused,
    TokenCount,
    Turnstile,
    WrongType,
    throttle,
)
from turnstile.testing import FakeTurnstile


@pytest.fixture
def model(name: str) -> Connection:
    return Connection("test", name, rate_limit=RateLimit(1000, 3600, "tokens"))


def test_permits_have_their_former_attributes(
    either: BlockingThrottling, model: Connection
) -> None:
    for permit in (either.acquire(model), asyncio.run(either.aio.acquire(model))):
        with pytest.warns(DeprecationWarning, match="release is deprecated: use grant_number"):
            assert permit.release == permit.grant_number
        with pytest.warns(DeprecationWarning, match="use owner_generation") as caught:
            assert permit.tenure == permit.owner_generation
        assert caught[0].filename == __file__


def test_release_on_error_gives_the_slot_back() -> None:
    with pytest.warns(DeprecationWarning, match="use give_back_on_error") as caught:
        limit = throttle(rate=RateLimit(1, 60), client=FakeTurnstile(), release_on_error=True)
    assert caught[0].filename == __file__

    @limit
    def divide(by: int) -> float:
        return 1 / by

    with pytest.raises(ZeroDivisionError):
        divide(0)
    assert [divide(1), divide(1)] == [1, None]


def test_the_result_of_a_reconcile_has_its_former_name(
    either: BlockingThrottling, model: Connection
) -> None:
    reconciled = either.acquire(model, tokens=10).reconcile(15)
    with pytest.warns(DeprecationWarning, match="use overage"):
        assert reconciled.owed.tokens == 5
    with pytest.warns(DeprecationWarning, match="use overage"):
        assert Reconciled(refunded=TokenCount(), owed=reconciled.overage) == reconciled
    assert dataclasses.replace(reconciled, overage=TokenCount(1)).overage == TokenCount(1)
    assert list(dataclasses.asdict(reconciled)) == ["refunded", "overage"]
    assert pickle.loads(pickle.dumps(reconciled)) == reconciled
    with pytest.raises(TypeError, match="overage"):
        Reconciled(TokenCount())


def test_not_now_needs_only_the_time() -> None:
    assert str(NotNow(1.5)) == "no slot now; retry after 1.500 s"


def test_a_request_id_is_a_text_that_also_works_as_a_uuid(
    either: BlockingThrottling, model: Connection
) -> None:
    chosen = uuid.uuid4()
    request_id: Any = either.acquire(model, request_id=chosen).request_id
    assert issubclass(type(request_id), str)
    assert {str(chosen): 1}[request_id] == 1
    assert json.dumps(request_id) == f'"{chosen}"'
    assert type(pickle.loads(pickle.dumps(request_id))) is str
    assert not hasattr(request_id, "no_such_attribute")
    with pytest.warns(DeprecationWarning, match="with a UUID"):
        compared = [request_id == chosen, chosen == request_id, request_id != chosen]
    assert compared == [True, True, False]
    with pytest.warns(DeprecationWarning, match="with a UUID"):
        assert request_id != uuid.uuid4()
    with pytest.warns(DeprecationWarning, match=r"use uuid\.UUID"):
        assert (request_id.hex, request_id.bytes) == (chosen.hex, chosen.bytes)
    # Some serializers refuse subclasses, so all other ids are plain.
    for other in ("order-1", str(uuid.uuid4()), None):
        assert type(either.acquire(model, request_id=other).request_id) is str


def test_16_bytes_are_the_same_request_id_as_their_uuid(
    client: Turnstile, model: Connection
) -> None:
    chosen = uuid.uuid4()
    with pytest.warns(DeprecationWarning, match="16 bytes") as caught:
        assert client.throttle(model, lambda: 1, request_id=chosen.bytes) == 1
    assert caught[0].filename == __file__
    with pytest.raises(AlreadyGranted):
        client.acquire(model, request_id=chosen)


@pytest.mark.parametrize("is_async", [False, True])
def test_without_supersede_the_first_call_keeps_its_request_id(
    client: Turnstile, name: str, is_async: bool
) -> None:
    one, nodes = Connection("test", name, rate_limit=RateLimit(1, 3600)), client.nodes
    kind = AsyncTurnstile if is_async else Turnstile
    former = pickle.loads(pickle.dumps(kind(nodes, supersede=False)))

    def acquire(request_id: str) -> Any:
        acquired = former.acquire(one, request_id=request_id, timeout=60)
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
    former._handle.close()


@pytest.mark.parametrize("kind", ["node", "embedded", "fake"])
def test_with_uuid_ids_a_request_id_is_a_uuid(
    client: Turnstile, model: Connection, kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    create: Any = {
        "node": partial(Turnstile, client.nodes),
        "embedded": partial(Turnstile.embedded, log="error"),
        "fake": lambda **options: nullcontext(FakeTurnstile(**options)),
    }[kind]
    chosen = uuid.uuid4()
    with create(uuid_ids=True) as former:
        assert type(former.acquire(model).request_id) is uuid.UUID
        assert asyncio.run(former.aio.acquire(model, request_id=chosen)).request_id in {chosen}
        for text in ("order-1", uuid.uuid4().hex):
            assert former.acquire(model, request_id=text).request_id == text


@pytest.mark.parametrize("option", ["supersede", "uuid_ids"])
@pytest.mark.parametrize("create", [Turnstile, AsyncTurnstile, Turnstile.local, Turnstile.embedded])
def test_a_wrong_option_for_request_ids_is_named(create: Any, option: str) -> None:
    with pytest.raises(WrongType, match=f"^{option}: is 'no'"):
        create(**{option: "no"})
