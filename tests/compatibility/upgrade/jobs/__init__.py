"""Runs Redis, Temporal and a worker of each job system, for ``record.py`` and the test.

Each job makes one call to the same connection, and appends its name to the file ``calls``. The
limit allows one call at a time, so that file has the exact order of the grants.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import Any

import pytest
import redis
from harness import environment, free_ports, wait_until

from client_packages import python_package, typescript_package, typescript_project
from releases import Release

PROGRAMS = Path(__file__).parent / "programs"

# A worker of Celery leaves its deferred tasks in the queue if it stops, and in a sorted set if it
# is killed. Each of these systems has its own database in Redis.
DATABASES = {"bullmq": 0, "celery-stopped": 1, "celery-killed": 2}
TEMPORAL = ("temporal-python", "temporal-typescript")
SYSTEMS = (*DATABASES, *TEMPORAL)

# The names of the jobs, in the order in which they first arrived at the node.
JOBS = [f"{system}/{number}" for number in range(3) for system in SYSTEMS]

CONNECTION = {"platform": "crm", "connection": "acme", "rateLimit": {"maxConcurrent": 1}}
CONNECTION_PATH = "/v1/connections/crm/acme"

# Each job states them in its message, its options or its workflow's memo. Neither is a default.
NICENESS = 3
TENANT = "north"


class Services(ExitStack):
    """The servers and workers, with their files in one folder. They end with the ``with`` block."""

    def __init__(self, folder: Path, release: Release | None = None) -> None:
        """The workers use the clients of ``release``, or else today's."""
        super().__init__()
        self.folder = folder
        self._python = python_package(release)
        self._project = typescript_project(typescript_package(release), folder)
        shutil.copytree(PROGRAMS, self._project, dirs_exist_ok=True)
        self._redis_port, self._temporal_port = free_ports(2)
        self.temporal_address = f"127.0.0.1:{self._temporal_port}"
        self._calls = self._project / "calls"
        self._calls.touch()

    def calls(self) -> list[str]:
        return self._calls.read_text().split()

    def redis_url(self, system: str) -> str:
        return f"redis://127.0.0.1:{self._redis_port}/{DATABASES[system]}"

    def redis(self, system: str) -> Any:
        """A client of this system's database."""
        store = redis.Redis.from_url(self.redis_url(system), decode_responses=True)
        return self.enter_context(closing(store))

    def start_redis(self) -> None:
        """Starts Redis with the file ``redis.rdb``, if the folder has it."""
        program = shutil.which("redis-server") or pytest.skip("redis-server is not installed")
        flags = ["--bind", "127.0.0.1", "--port", self._redis_port, "--save", ""]
        flags += ["--dir", self.folder, "--dbfilename", "redis.rdb", "--rdbcompression", "no"]
        self._start("redis", program, *flags)
        store = self.redis("bullmq")

        def has_loaded() -> bool:
            with suppress(redis.ConnectionError):
                return bool(store.ping())
            return False

        wait_until(has_loaded, what="Redis")

    def start_temporal(self) -> subprocess.Popen[bytes]:
        """Starts Temporal's dev server with the file ``temporal.sqlite``, which it may create."""
        program = os.environ.get("TEMPORAL_CLI", "")
        if not os.path.isfile(program):
            pytest.skip("TEMPORAL_CLI is not the path of Temporal's program; `make` installs it")
        flags = ["--headless", "--ip", "127.0.0.1", "--port", self._temporal_port]
        # The database contains its own path, so that path is relative.
        flags += ["--db-filename", "../temporal.sqlite", "--log-level", "error"]
        for kind in ("Read", "Write"):
            flags.append(f"--dynamic-config-value=matching.numTaskqueue{kind}Partitions=1")
        server = self._start("temporal", program, "server", "start-dev", *flags)
        log = self.folder / "temporal.log"
        wait_until(lambda: "Server:" in log.read_text() or server.poll(), what="Temporal")
        assert server.poll() is None, "Temporal has exited"
        return server

    def start_worker(self, system: str, node: str, defer_after: float) -> subprocess.Popen[bytes]:
        """Starts a worker whose jobs wait for at most ``defer_after`` seconds."""
        celery = [sys.executable, "-m", "celery", "--app=celery_tasks", "worker", "--pool=threads"]
        celery += ["--concurrency=16", "--without-gossip", "--without-mingle"]
        command = {
            "bullmq": ["node", "bullmq_worker.mjs"],
            "temporal-python": [sys.executable, "temporal_worker.py"],
            "temporal-typescript": ["node", "temporal_worker.mjs"],
        }.get(system, celery)
        settings = {
            "system": system,
            "server": self.temporal_address if system in TEMPORAL else self.redis_url(system),
            "connection": CONNECTION,
            "deferAfter": defer_after,
        }
        return self._start(system, *command, TURNSTILE_NODES=node, SETTINGS=json.dumps(settings))

    def add_to_bullmq(self, name: str) -> None:
        job = json.dumps({"name": name, "tenant": TENANT, "priority": NICENESS})
        adding = self._start("add", "node", "bullmq_add.mjs", self.redis_url("bullmq"), job)
        assert adding.wait() == 0

    def _start(self, name: str, *command: object, **variables: str) -> subprocess.Popen[bytes]:
        variables |= {"PYTHONPATH": str(self._python), "TEMPORAL_VERSION_CHECK_DISABLED": "1"}
        log = self.folder / f"{name}.log"
        with log.open("wb") as output:
            process = subprocess.Popen(
                list(map(str, command)),
                cwd=self._project,
                env=environment() | variables | {"PYTHONDONTWRITEBYTECODE": "1"},
                stdout=output,
                stderr=subprocess.STDOUT,
            )
        # pytest shows the output if the test fails.
        self.callback(lambda: print(f"--- {name}\n{log.read_text()}"))
        self.enter_context(process)
        self.callback(process.kill)
        return process
