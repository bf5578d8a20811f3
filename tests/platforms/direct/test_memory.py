"""A node refuses load before it exceeds its memory, and admits load again when memory is free.

The short tests give small nodes the setting ``memory_limit``. The long ones put three nodes into
cgroups of the sizes of pods, with their logs in memory as in Kubernetes. They need an optimised
binary, and the right to create cgroups below their own.
"""

from __future__ import annotations

import gzip
import json
import os
import re
import shutil
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import pytest
from harness import MEASUREMENTS, Cluster, NodeProcess, free_addresses, metric, wait_until

from memory_loads import (
    DAILY,
    add_keys,
    add_waiters,
    names_memory,
    queued,
    register_upstream,
    run,
    send_to_gateway,
    tracked,
)

MIB = 1 << 20
SMALL = 24 * MIB
GATEWAY = ["--gateway-allow-hosts", "127.0.0.1"]

pytestmark = pytest.mark.skipif(not Path("/proc/self/status").exists(), reason="needs Linux")


def resident(node: NodeProcess) -> int:
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.findall(r"RssAnon:\s+(\d+)", status)[0]) * 1024


def limited(limit: int, *flags: str) -> NodeProcess:
    variables = {"TURNSTILE_MEMORY_LIMIT": str(limit)}
    return NodeProcess(["--memory", *GATEWAY, *flags], variables=variables)


def test_all_owners_refuse_new_connections_when_the_smallest_replica_is_full(
    tmp_path: Path,
) -> None:
    with Cluster.start(tmp_path) as cluster:
        small, large, _ = cluster.nodes
        small.kill()
        small.variables = {"TURNSTILE_MEMORY_LIMIT": str(SMALL)}
        cluster.restart(small)
        assert run(large, "try", "crm/known", "--limit", DAILY).returncode == 0
        while not metric(small, "turnstile_ledger_is_full"):
            add_keys(large, 1)
            assert resident(small) < SMALL

        def is_stable() -> bool:
            before = tracked(large)
            return add_keys(large, 1) > 0 and tracked(large) == before == tracked(small)

        wait_until(is_stable, what="the refusal of all new connections")
        assert resident(small) < SMALL
        refused = run(large, "try", "crm/new", "--limit", DAILY)
        assert re.search(r"max_keys is reached: \d+; .* more memory", refused.stderr)
        assert run(large, "acquire", "crm/known", "--limit", DAILY).returncode == 0


def test_a_node_without_free_memory_serves_a_small_load_and_keeps_stated_bounds() -> None:
    with ExitStack() as stack:
        derived = stack.enter_context(limited(4 * MIB))
        assert run(derived, "acquire", "crm/a", "--limit", DAILY).returncode == 0
        assert not add_waiters(stack, derived, [derived])
        stated = stack.enter_context(limited(4 * MIB, "--max-in-flight", "250000"))
        assert add_waiters(stack, stated, [stated])


def test_the_gateway_refuses_what_does_not_fit_and_serves_on() -> None:
    limit = 64 * MIB
    # A stated buffer may be larger than the memory that is free.
    with limited(limit, "--gateway-buffer-bytes", str(limit // 2)) as node:
        register_upstream(node)
        with ExitStack() as stack:
            assert names_memory(send_to_gateway(stack, node, 1500, 10))
            assert metric(node, "turnstile_gateway_waiting") > 400
            assert names_memory(send_to_gateway(stack, node, 40, MIB))
            assert resident(node) < limit
            assert run(node, "acquire", "crm/a", "--limit", DAILY).returncode == 0
        wait_until(lambda: not metric(node, "turnstile_gateway_waiting"))
        with ExitStack() as stack:
            # The system's allocator may keep all that was freed, so only a small load is certain.
            assert not send_to_gateway(stack, node, 20, 10)


@contextmanager
def cgroup(name: str, limit: int) -> Iterator[list[str]]:
    """Creates a cgroup, and yields the command that runs a program in it."""
    lines = [line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines()]
    paths = {controllers: path for _, controllers, path in lines}
    is_v1 = "memory" in paths
    own = f"/sys/fs/cgroup/memory{paths['memory']}" if is_v1 else f"/sys/fs/cgroup{paths['']}"
    folder = Path(own) / f"turnstile-{os.getpid()}-{name}"
    with ExitStack() as stack:
        try:
            folder.mkdir()
            stack.callback(folder.rmdir)
            (folder / ("memory.limit_in_bytes" if is_v1 else "memory.max")).write_text(str(limit))
        except OSError as error:
            pytest.skip(f"cannot create a memory cgroup: {error}")
        yield ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', str(folder)]


@pytest.fixture(params=[128, 512, 2048])
def mebibytes(request: pytest.FixtureRequest) -> int:
    return int(request.param)


@pytest.fixture
def pods(mebibytes: int, tmp_path: Path) -> Iterator[Cluster]:
    """Three nodes, each in a cgroup of its own. None may be killed."""
    with ExitStack() as stack:
        volumes = stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))
        peers = free_addresses(3)
        shared = ["--peers", ",".join(peers), "--expect", "3", "--cold-start-hold", "0s", *GATEWAY]
        shared += ["--checkpoint", str(tmp_path / "checkpoint")]
        shared += ["--gateway-buffer-bytes", str(mebibytes * MIB // 2)]
        nodes = [
            NodeProcess(
                ["--data", f"{volumes}/{number}", "--peer-listen", peer, *shared],
                prefix=stack.enter_context(cgroup(str(number), mebibytes * MIB)),
            )
            for number, peer in enumerate(peers)
        ]
        cluster = stack.enter_context(Cluster(nodes))
        for node in nodes:
            node.spawn()
        wait_until(cluster.is_complete, what="three owners")
        register_upstream(nodes[0])
        yield cluster
        assert [node.process.poll() for node in nodes] == [None] * 3


def fill_ledger(node: NodeProcess, *, as_scopes: bool = False) -> None:
    """Adds keys until the cluster admits almost none for longer than owners keep idle ones."""
    add_keys(node, 4, as_scopes=as_scopes, name="first")
    before = 0
    while tracked(node) > before * 1.02:
        before = tracked(node)
        for _ in range(5):
            add_keys(node, 4, as_scopes=as_scopes)


def fill_queues(stack: ExitStack, node: NodeProcess, nodes: list[NodeProcess]) -> None:
    while add_waiters(stack, node, nodes):
        pass


def fill_gateway(stack: ExitStack, node: NodeProcess) -> None:
    send_to_gateway(stack, node, 6000, 40_000)
    while not send_to_gateway(stack, node, 20, 4 * MIB):
        pass


def wait_for_checkpoint(file: Path) -> None:
    """Waits until a checkpoint has the present ledger."""
    now_millis = time.time() * 1000

    def is_newer() -> bool:
        with suppress(FileNotFoundError), gzip.open(file) as lines:
            header = json.loads(next(lines))["turnstileExport"]
            return bool(header["checkpoint"]["savedAtMillis"] > now_millis)
        return False

    wait_until(is_newer, within=600, what="a checkpoint")


@pytest.mark.long
@pytest.mark.parametrize("kind", ["connections", "scopes"])
def test_a_full_ledger_is_saved_sent_and_restored(
    pods: Cluster, mebibytes: int, kind: str, tmp_path: Path
) -> None:
    as_scopes = kind == "scopes"
    leader = pods.leader()
    fill_ledger(leader, as_scopes=as_scopes)
    admitted = tracked(leader)
    MEASUREMENTS.append(f"{mebibytes} MiB: {admitted} {kind}")
    assert admitted > mebibytes * 400
    wait_for_checkpoint(tmp_path / "checkpoint")

    # The follower misses so much of the log that it gets a snapshot beside its own ledger.
    leader = pods.leader()
    follower = next(node for node in pods.nodes if node is not leader)
    follower.kill()
    add_keys(leader, 10 + mebibytes // 20, as_scopes=as_scopes, name="first")
    pods.restart(follower)

    for node in pods.nodes:
        assert node.is_running
        node.kill()
        shutil.rmtree(node.flags[1])
    for node in pods.nodes:
        node.spawn()

    def is_restored() -> bool:
        assert all(node.is_running for node in pods.nodes)
        return pods.is_complete()

    wait_until(is_restored, within=300)
    assert tracked(pods.leader()) > admitted * 0.9


@pytest.mark.long
@pytest.mark.parametrize("order", ["queues, gateway, ledger", "gateway, ledger, queues"])
def test_all_loads_fit_together(pods: Cluster, mebibytes: int, order: str, tmp_path: Path) -> None:
    leader = pods.leader()
    # Only the leader has the waiters and bodies, and another node admits the connections.
    other = next(node for node in pods.nodes if node is not leader)
    with ExitStack() as stack:
        fills = {
            "queues": lambda: fill_queues(stack, leader, pods.nodes),
            "gateway": lambda: fill_gateway(stack, leader),
            "ledger": lambda: fill_ledger(other),
        }
        for load in order.split(", "):
            fills[load]()
        wait_for_checkpoint(tmp_path / "checkpoint")
        MEASUREMENTS.append(
            f"{mebibytes} MiB, {order}: {tracked(other)} connections, "
            f"{queued(pods.nodes):.0f} waiters, "
            f"{metric(leader, 'turnstile_gateway_buffered_bytes') / MIB:.0f} MiB of bodies"
        )
    wait_until(lambda: run(leader, "acquire", "crm/first-1", "--limit", DAILY).returncode == 0)


@pytest.mark.long
@pytest.mark.parametrize("mebibytes", [128])
def test_a_load_is_admitted_again_when_its_memory_is_free(pods: Cluster) -> None:
    node = pods.nodes[0]
    admitted = []
    for _ in range(3):
        free = metric(node, "turnstile_memory_free_bytes")
        with ExitStack() as stack:
            fill_gateway(stack, node)
            admitted.append(metric(node, "turnstile_gateway_waiting"))
        wait_until(lambda free=free: metric(node, "turnstile_memory_free_bytes") > 0.8 * free)
    assert min(admitted) > 0.7 * max(admitted)
