"""Lets the clients and the node of a release defer jobs, and stores them in the release's folder.

Run it once for a release, in the parent folder, with the Python of ``clients/python/.venv``. All
servers store the name of their host, so first give the shell a neutral one::

    unshare --map-root-user --uts
    hostname localhost
    PYTHONPATH=../../support/python TEMPORAL_CLI=PATH python -m jobs.record COMMIT [BINARY]

Without ``BINARY``, the release's program is compiled.
"""

from __future__ import annotations

import asyncio
import gzip
import json
import socket
import sqlite3
import sys
import tarfile
import tempfile
from contextlib import closing
from pathlib import Path

import celery
from harness import PATIENCE, ROOT, wait_until
from temporalio.client import Client

from jobs import CONNECTION_PATH, JOBS, NICENESS, SYSTEMS, TEMPORAL, TENANT, Services
from nodes import Processes
from releases import Release

# Ledger time stands still while no node runs, so the pause and the tickets last until any date.
PAUSE_SECONDS = 1800


class Recording:
    """Adds jobs, and finds their tickets where the job systems have stored them."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._run = services.enter_context(closing(asyncio.new_event_loop())).run_until_complete
        connecting = Client.connect(services.temporal_address)
        self._temporal = self._run(connecting)

    def add(self, name: str) -> None:
        system, scoping = name.partition("/")[0], {"fairnessKey": TENANT}
        if system == "bullmq":
            self._services.add_to_bullmq(name)
        elif system in TEMPORAL:
            memo = {"niceness": NICENESS, "turnstileScoping": scoping}
            start = self._temporal.start_workflow
            self._run(start("job", name, id=name, task_queue=system, memo=memo))
        else:
            headers = {"turnstile_niceness": NICENESS, "turnstile_scoping": scoping}
            with celery.Celery(broker=self._services.redis_url(system)) as app:
                app.send_task("job", [name], task_id=name, headers=headers)

    def is_deferred(self, name: str) -> bool:
        """Whether the job is stored with a ticket, and no worker has it."""
        system = name.partition("/")[0]
        if system in TEMPORAL:
            described = self._run(self._temporal.get_workflow_handle(name).describe())
            pending = described.raw_description.pending_activities
            stored = [it.heartbeat_details for it in pending if not it.last_started_time.seconds]
        elif system == "bullmq":
            store = self._services.redis(system)
            is_delayed = store.zscore("bull:jobs:delayed", name) is not None
            stored = [store.hget(f"bull:jobs:{name}", "data")] if is_delayed else []
        else:
            store = self._services.redis(system)
            kept = [store.hget("unacked", it) for it in store.zrange("turnstile.deferred", 0, -1)]
            messages = [*store.lrange("celery", 0, -1), *filter(None, kept)]
            stored = [message for message in messages if json.dumps(name) in message]
        return len(stored) == 1 and "ticket" in str(stored[0]).lower()


def record(release: Release, program: Path, folder: Path) -> None:
    with Processes() as processes, Services(folder, release) as services:
        node = processes.node(program, "--data", folder / "node").ready()
        assert (
            node.request("POST", f"{CONNECTION_PATH}/pause", {"seconds": PAUSE_SECONDS})[0] == 204
        )
        services.start_redis()
        temporal = services.start_temporal()
        workers = {system: services.start_worker(system, node.address, 0) for system in SYSTEMS}
        recording = Recording(services)
        for name in JOBS:
            recording.add(name)
            wait_until(lambda name=name: recording.is_deferred(name), what=f"a ticket for {name}")

        workers["celery-killed"].kill()
        for worker in workers.values():
            worker.terminate()
        for worker in workers.values():
            worker.wait(PATIENCE)
        running = [name for name in JOBS if not recording.is_deferred(name)]
        assert not running, f"{running} polled while their workers ended: record again"
        assert not services.calls()
        services.redis("bullmq").save()
        temporal.terminate()
        temporal.wait(PATIENCE)
        node.stop()


def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    return member.replace(uid=0, gid=0, uname="", gname="", deep=False)


def store(folder: Path, target: Path) -> None:
    # This drops the pages of deleted rows, and the write-ahead log.
    with closing(sqlite3.connect(folder / "temporal.sqlite")) as database:
        database.execute("VACUUM")
    files = [folder / "redis.rdb", folder / "temporal.sqlite"]
    for file in [*files, *filter(Path.is_file, (folder / "node").rglob("*"))]:
        for path in (folder, ROOT, Path.home()):
            assert f"{path}/".encode() not in file.read_bytes(), f"{file.name} contains {path}"
    target.mkdir()
    for file in files:
        (target / f"{file.name}.gz").write_bytes(gzip.compress(file.read_bytes(), mtime=0))
    with tarfile.open(target / "node.tar.gz", "w:gz") as archive:
        archive.add(folder / "node", "node", filter=without_owner)


def main(commit: str, binary: str | None = None) -> None:
    assert socket.gethostname() == "localhost", "change the host's name: see the top of this file"
    release = Release(commit)
    with tempfile.TemporaryDirectory() as folder:
        record(release, Path(binary or release.program), Path(folder))
        store(Path(folder), release.stored / "jobs")


if __name__ == "__main__":
    main(*sys.argv[1:])
