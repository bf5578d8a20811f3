"""Runs brokers and a Celery worker with the tasks of ``celery_jobs.py``, and stops them."""

from __future__ import annotations

import json
import os
import shutil
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import redis
from celery import Celery
from harness import environment, free_ports, wait_until

from .patience import PATIENT

Event = dict[str, Any]
Process = subprocess.Popen[bytes]


@dataclass
class Jobs:
    """The sender's side of a running worker."""

    app: Any
    store: Any
    """A client of Redis."""

    def send(self, task: str, *args: object, **options: object) -> str:
        """Sends a task, and returns its id."""
        return str(self.app.send_task(task, args, **options).id)

    def events(self, kind: str, task_id: str | None = None) -> list[Event]:
        """The events of this kind, oldest first."""
        events = map(json.loads, self.store.lrange("events", 0, -1))
        return [each for each in events if each["kind"] == kind and task_id in (None, each["id"])]

    def deferrals(self, task_id: str, count: int = 1) -> list[Event]:
        """Waits until a task was deferred so often, and returns these events."""
        wait_until(lambda: len(self.events("deferred", task_id)) >= count, 60, "deferrals")
        return self.events("deferred", task_id)

    def kept(self, prefix: str = "") -> list[tuple[str, Any]]:
        """The queue and the message of each task that Redis keeps, in the order of their times."""
        ids = self.store.zrange(f"{prefix}turnstile.deferred", 0, -1)
        entries = self.store.hmget(f"{prefix}unacked", ids) if ids else []
        return [(queue, message) for message, _, queue in map(json.loads, filter(None, entries))]

    def result(self, task_id: str, status: str = "SUCCESS") -> Any:
        """Waits until a task has ended with this status, and returns its result."""

        def stored() -> Any:
            return json.loads(self.store.get(f"celery-task-meta-{task_id}") or "{}")

        wait_until(lambda: stored().get("status") in ("SUCCESS", "FAILURE"), 60, "the result")
        assert stored()["status"] == status, stored()
        return stored()["result"]


@contextmanager
def _process(command: Sequence[str], log: Path, **variables: str) -> Iterator[Process]:
    with log.open("wb") as output:
        process = subprocess.Popen(
            command,
            cwd=log.parent,
            env=environment() | variables,
            stdout=output,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
    try:
        yield process
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


@contextmanager
def running_redis(folder: Path) -> Iterator[str]:
    """Runs Redis during a ``with`` block, which gets its URL."""
    program = shutil.which("redis-server") or pytest.skip("redis-server is not installed")
    (port,) = free_ports(1)
    url = f"redis://127.0.0.1:{port}"
    command = [program, "--bind", "127.0.0.1", "--port", str(port), "--save", ""]
    with _process(command, folder / "redis.log"), closing(redis.Redis.from_url(url)) as store:

        def answers() -> bool:
            with suppress(redis.ConnectionError):
                return bool(store.ping())
            return False

        wait_until(answers, what="Redis")
        yield url


@contextmanager
def running_sentinel(folder: Path, redis_url: str) -> Iterator[str]:
    """Runs a Sentinel for the master ``main`` during a ``with`` block, which gets its URL."""
    (port,) = free_ports(1)
    settings, master_port = folder / "sentinel.conf", redis_url.rpartition(":")[2]
    monitor = f"sentinel monitor main 127.0.0.1 {master_port} 1"
    settings.write_text(f"bind 127.0.0.1\nport {port}\n{monitor}\n")
    with _process(["redis-server", str(settings), "--sentinel"], folder / "sentinel.log"):
        wait_until(lambda: _listens(str(port)), what="Sentinel")
        yield f"sentinel://127.0.0.1:{port}"


@contextmanager
def running_rabbitmq(folder: Path) -> Iterator[tuple[str, Callable[..., None]]]:
    """Runs RabbitMQ during a ``with`` block, which gets its address and ``rabbitmqctl``."""
    programs = Path(os.environ.get("RABBITMQ_BIN", ""))
    if not (programs / "rabbitmq-server").is_file():
        pytest.skip("RABBITMQ_BIN is not the folder of RabbitMQ's programs; `make` installs them")
    port, erlang_port, names_port = map(str, free_ports(3))
    on_loopback = "-kernel inet_dist_use_interface {127,0,0,1}"
    variables = {
        "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}",
        "HOME": str(folder),
        "ERL_EPMD_ADDRESS": "127.0.0.1",
        "ERL_EPMD_PORT": names_port,
        "RABBITMQ_NODENAME": "tests@localhost",
        "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
        "RABBITMQ_NODE_PORT": port,
        "RABBITMQ_DIST_PORT": erlang_port,
        "RABBITMQ_MNESIA_BASE": str(folder / "data"),
        "RABBITMQ_LOG_BASE": str(folder),
        "RABBITMQ_ENABLED_PLUGINS_FILE": str(folder / "plugins"),
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": on_loopback,
        "RABBITMQ_CTL_ERL_ARGS": on_loopback,
    }

    def control(*arguments: str) -> None:
        command = [programs / "rabbitmqctl", *arguments]
        subprocess.run(command, env=environment() | variables, check=True, timeout=120)

    # Erlang would otherwise start this name server itself, as a daemon that outlives the test.
    with _process([str(programs / "epmd")], folder / "epmd.log", **variables):
        wait_until(lambda: _listens(names_port), what="epmd")
        with _process([str(programs / "rabbitmq-server")], folder / "server.log", **variables):
            wait_until(lambda: _listens(port), 180, "RabbitMQ")
            yield f"127.0.0.1:{port}", control


def _listens(port: str) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", int(port))) == 0


@contextmanager
def running_worker(
    folder: Path,
    url: str,
    nodes: Sequence[str],
    children: int,
    module: str = "celery_jobs",
    flags: Sequence[str] = (),
    **variables: str,
) -> Iterator[Process]:
    """Runs a worker of a module in ``folder`` or beside this file. Its default pool is prefork."""
    if not (folder / f"{module}.py").exists():
        shutil.copy(Path(__file__).with_name(f"{module}.py"), folder)
    flags = ["--concurrency", str(children), "--without-gossip", "--without-mingle", *flags]
    command = [sys.executable, "-m", "celery", "--app", module, "worker", *flags]
    (folder / "patient.py").write_text(PATIENT)
    command += ["--queues", "celery,returns", "--include", "patient"]
    # Without the last one, a worker that accepts pickle refuses to run as root, as in a container.
    variables |= {"REDIS_URL": url, "TURNSTILE_NODES": ",".join(nodes), "C_FORCE_ROOT": "1"}
    with _process(command, folder / "worker.log", **variables) as process:
        yield process


@contextmanager
def running_jobs(
    folder: Path,
    nodes: Sequence[str],
    children: int,
    module: str = "celery_jobs",
    flags: Sequence[str] = (),
) -> Iterator[Jobs]:
    """Runs Redis and a worker during a ``with`` block."""
    with (
        running_redis(folder) as url,
        running_worker(folder, url, nodes, children, module, flags),
        closing(redis.Redis.from_url(url)) as store,
        Celery(broker=url, set_as_current=False) as app,
    ):
        jobs = Jobs(app, store)
        assert jobs.result(jobs.send("ready")) == "ready"
        yield jobs
