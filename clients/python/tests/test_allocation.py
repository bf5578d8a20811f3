"""Clients that share a limit, and spend their part themselves."""

from __future__ import annotations

import json
import time
import urllib.request
from collections import deque
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import PATIENCE, NodeProcess, wait_until

from turnstile import AllocationClient, Closed, CostOverLimit, InvalidInput


def set_rate(node: NodeProcess, name: str, rate: float) -> None:
    request = urllib.request.Request(
        f"http://{node.address}/v1/resources/resource/{name}",
        json.dumps({"rate": rate}).encode(),
        {"Content-Type": "application/json"},
        method="PUT",
    )
    urllib.request.urlopen(request, timeout=PATIENCE).close()


def test_a_client_spends_its_share_in_order(shared_node: NodeProcess, name: str) -> None:
    set_rate(shared_node, name, 100)
    arrived: list[object] = []
    served: list[object] = []

    class RecordedQueue(deque[object]):
        def append(self, turn: object) -> None:
            arrived.append(turn)
            super().append(turn)

        def remove(self, turn: object) -> None:
            served.append(turn)
            super().remove(turn)

    began = time.monotonic()
    with AllocationClient(name, [shared_node.address]) as client:
        resource = client.resource(name)
        with resource._share()._changed():
            resource._share()._waiting = RecordedQueue()
        with ThreadPoolExecutor(5) as pool:
            list(pool.map(resource.acquire, [30, 1, 10, 1, 8]))
        assert time.monotonic() - began >= 0.5, "50 calls at 100 per second"
        assert (served, len(served)) == (arrived, 5)
        assert resource.rate == 100
        with pytest.raises(CostOverLimit, match="can save up 100"):
            resource.acquire(101)
    with pytest.raises(Closed):
        resource.acquire()
    assert not resource.try_acquire()


def test_a_client_survives_a_lost_node(node: NodeProcess, shared_node: NodeProcess) -> None:
    set_rate(shared_node, "survivor", 50)
    set_rate(node, "survivor", 50)
    with AllocationClient("survivor", [node.address, shared_node.address]) as client:
        client.resource("survivor").acquire()
        node.end()
        client._run._wake.set()
        wait_until(lambda: client.resource("survivor").try_acquire())


def test_an_id_that_is_too_long_is_refused() -> None:
    with pytest.raises(InvalidInput, match="client_id"):
        AllocationClient("x" * 257)
