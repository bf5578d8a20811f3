"""Clients in the processes of gunicorn, Celery and multiprocessing, and under gevent."""

from __future__ import annotations

import json
import shutil
import socket
import subprocess
import sys
import urllib.request
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest
import redis
from celery import Celery
from harness import BINARY, NodeProcess, environment, free_ports, metric, wait_until

from turnstile._embedded_node import NO_PEERS

from .celery_support import Jobs, _process, running_redis
from .patience import without_slowness
from .test_allocation import set_rate

REQUESTS = 12


@pytest.fixture
def variables(tmp_path: Path) -> Iterator[dict[str, str]]:
    """The environment of ``forked_app.py``, with a node that divides its shares anew quickly."""
    shutil.copy(Path(__file__).with_name("forked_app.py"), tmp_path)
    with NodeProcess(["--memory", "--client-timeout=1s"]) as node:
        set_rate(node, "api", 1000)
        yield {"TURNSTILE_NODES": node.address, "CLIENT_ID": uuid.uuid4().hex}


def check_own_ids(answers: list[list[object]], parent_id: str) -> None:
    """Each process has spent a share of its own, and not a copy of its parent's."""
    pairs = {tuple(answer) for answer in answers}
    assert len(answers) == REQUESTS
    assert len(pairs) == len({pid for pid, _ in pairs}) == len({name for _, name in pairs})
    assert parent_id not in {name for _, name in pairs}


def run(program: str, folder: Path, variables: dict[str, str], *arguments: str) -> str:
    (folder / "program.py").write_text(program)
    command = [sys.executable, "-W", "ignore", "program.py", *arguments]
    done = subprocess.run(
        command,
        cwd=folder,
        env=environment() | variables,
        capture_output=True,
        text=True,
        timeout=90,
        check=False,
    )
    errors = without_slowness(done.stderr).replace(f"{NO_PEERS}\n", "")
    assert (done.returncode, errors) == (0, "")
    return done.stdout


@pytest.mark.parametrize("worker", ["sync", "gevent"])
def test_gunicorn_serves_with_clients_that_its_master_has_used(
    worker: str, variables: dict[str, str], tmp_path: Path
) -> None:
    (port,) = free_ports(1)
    command = [sys.executable, "-m", "gunicorn", "--preload", "--workers=2", "-k", worker]
    command += [f"--bind=127.0.0.1:{port}", "--timeout=90", "forked_app:web"]

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    def get(_: int) -> list[object]:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}", timeout=60) as response:
            return json.load(response)

    log = tmp_path / "log"
    with (
        _process(command, log, HOME=str(tmp_path), **variables),
        ThreadPoolExecutor(REQUESTS) as pool,
    ):
        wait_until(listens, 60, "gunicorn")
        check_own_ids(list(pool.map(get, range(REQUESTS))), variables["CLIENT_ID"])
    assert "Traceback" not in log.read_text()


def test_celery_children_get_shares_of_their_own(variables: dict[str, str], tmp_path: Path) -> None:
    command = [sys.executable, "-m", "celery", "--app=forked_app", "worker", "--concurrency=2"]
    command += ["--pool=prefork", "--without-gossip", "--without-mingle"]
    with (
        running_redis(tmp_path) as url,
        _process(command, tmp_path / "log", REDIS_URL=url, **variables),
        closing(redis.Redis.from_url(url)) as store,
        Celery(broker=url, set_as_current=False) as app,
    ):
        jobs = Jobs(app, store)
        sent = [jobs.send("work") for _ in range(REQUESTS)]
        check_own_ids([jobs.result(task) for task in sent], variables["CLIENT_ID"])


POOL = f"""
import json, multiprocessing, os, sys
import forked_app

if __name__ == "__main__":
    del os.environ["CLIENT_ID"]
    with multiprocessing.get_context(sys.argv[1]).Pool(2) as pool:
        print(json.dumps(pool.map(forked_app.work, range({REQUESTS}), 1)))
"""


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_a_pool_of_processes_gets_shares_of_its_own(
    method: str, variables: dict[str, str], tmp_path: Path
) -> None:
    check_own_ids(json.loads(run(POOL, tmp_path, variables, method)), variables["CLIENT_ID"])


PATCHED = """
import os, sys
import gevent
from gevent import monkey

def patch(moment):
    if moment == sys.argv[1]:
        monkey.patch_all()

patch("before the import")
from turnstile import AllocationClient, Connection, RateLimit, Turnstile
patch("before the clients")
client = Turnstile.embedded(memory=True, log="error") if sys.argv[2:] else Turnstile()
connection = Connection("test", "gevent", rate_limit=RateLimit(5, 0.2))
patch("before the first call")
api = AllocationClient(os.environ["CLIENT_ID"]).resource("api")
calls = [gevent.spawn(client.throttle, connection, api.acquire) for _ in range(8)]
print(len(gevent.joinall(calls, raise_error=True)))
"""


@pytest.mark.parametrize(
    "arguments",
    [
        ["before the import"],
        ["before the clients"],
        ["before the first call"],
        ["before the first call", "embedded"],
    ],
    ids=", ".join,
)
def test_greenlets_are_served_whenever_gevent_patches(
    arguments: list[str], variables: dict[str, str], tmp_path: Path
) -> None:
    assert run(PATCHED, tmp_path, variables | {"TURNSTILE_BIN": BINARY}, *arguments) == "8\n"


INHERITED = """
from gevent import monkey
monkey.patch_all()
import os, re, urllib.request
import gevent
from turnstile import AllocationClient, Connection, RateLimit, Turnstile

def waiting():
    url = f"http://{client.nodes[0]}/metrics"
    return re.search(b"(?m)^turnstile_queued_requests.* 1$", urllib.request.urlopen(url).read())

client = Turnstile()
api = AllocationClient(client.nodes[0]).resource("api")
api.acquire()
hourly = Connection("test", "hourly", rate_limit=RateLimit(1, 3600))
held = client.acquire(hourly)
waiter = gevent.spawn(client.throttle, hourly, lambda: print("call", flush=True))
while not waiting():
    gevent.sleep(0.01)
session = client._handle.sessions.first
if os.fork() == 0:
    client.acquire(Connection("test", "other", rate_limit=RateLimit(1, 3600))).done()
    while session._selector.get_map() is not None:
        gevent.sleep(0.01)
    os._exit(0 if waiting() and not waiter.dead and api.rate == 0 else 1)
assert os.wait()[1] == 0
held.give_back()
waiter.get()
"""


def test_greenlets_that_survive_a_fork_leave_the_requests_to_the_parent(
    node: NodeProcess, tmp_path: Path
) -> None:
    set_rate(node, "api", 100)
    assert run(INHERITED, tmp_path, {"TURNSTILE_NODES": node.address}) == "call\n"
    assert metric(node, "turnstile_grants_total") == 3
