"""Plays the scenario once, with one job system in one mode.

The programs in ``workers`` run in the run's folder. They read ``settings.json`` there, and append
to ``events.log``. All times are those of the monotonic clock, which the processes share.
"""

from __future__ import annotations

import asyncio
import json
import math
import os
import shutil
import socket
import subprocess
import sys
import time
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection
from pathlib import Path

import scenario
from harness import PATIENCE, NodeProcess, free_ports, until, wait_until
from ideal import Events, ideal_seconds
from result import Record, Result, evaluate
from scenario import BUSY, CUSTOMERS, PAUSED, RAISED, Job
from systems import PROGRAMS, SYSTEMS, WORKERS, Options
from tests.celery_support import _process as running_process
from usage import Usage

CUT_OFF = 10 if scenario.SETUP == "few-slots" else 3
"""A run ends after this multiple of the ideal time."""

PLATFORM = "platform"


def run(options: Options) -> Result:
    shutil.rmtree(options.folder, ignore_errors=True)
    options.folder.mkdir(parents=True)
    with ExitStack() as stack:
        record = asyncio.run(_Run(options, stack).play())
    return evaluate(options, record)


class _Run:
    def __init__(self, options: Options, stack: ExitStack) -> None:
        self._options, self._stack = options, stack
        self._system = SYSTEMS[options.system](options)
        self._seconds = scenario.planned_seconds(options.jobs)
        self._record = Record(scenario.make_jobs(options.jobs), Events.planned(self._seconds))
        self._workers: list[subprocess.Popen[bytes]] = []
        self._serving: list[subprocess.Popen[bytes]] = []
        """The processes that must not exit."""
        self._address = stack.enter_context(self._system.server())
        self._node = ""
        if options.mode != "framework":
            self._node = stack.enter_context(NodeProcess(["--memory"])).address
        self._start_platform()
        (options.folder / "settings.json").write_text(json.dumps(self._settings(), indent=1))
        self._events = stack.enter_context((options.folder / "events.log").open("a+"))
        self._unread = ""

    async def play(self) -> Record:
        record = self._record
        async with self._system.connected(self._address):
            await asyncio.gather(*(self._start_worker() for _ in range(WORKERS)))
            if self._options.mode == "framework":
                for customer in BUSY:
                    await self._system.limit(customer)
            usage = Usage()
            usage.names[self._platform.pid] = "platform"
            record.began = time.monotonic()
            acts = [self._send_backlog(), self._send_urgent(), self._operate(), self._deploy()]
            tasks = [asyncio.create_task(act) for act in acts]
            try:
                await self._watch(tasks, usage)
            finally:
                for task in tasks:
                    task.cancel()
                await asyncio.wait(tasks)
        record.processor_seconds = usage.seconds()
        record.worker_megabytes = max(usage.peak_megabytes[it.pid] for it in self._workers)
        return record

    async def _watch(self, tasks: list[asyncio.Task[None]], usage: Usage) -> None:
        """Returns when all jobs have ended, or at the cut-off."""
        record = self._record
        ideal = max(ideal_seconds(it, record.jobs, record.events) for it in BUSY)
        cut_off = 2 * PATIENCE if self._options.is_patient else CUT_OFF * ideal
        while len(record.ended) < len(record.jobs) and self._now() < cut_off:
            await asyncio.sleep(min(0.5, cut_off - self._now()))
            usage.names |= {worker.pid: "workers" for worker in self._workers}
            usage.sample()
            self._read_events()
            for task in tasks:
                if task.done():
                    task.result()
        record.seconds = self._now()

    def _read_events(self) -> None:
        *lines, self._unread = (self._unread + self._events.read()).split("\n")
        for line in lines:
            self._record.add(line)
        for process in self._serving:
            if process.poll() is not None:
                raise RuntimeError(f"{process.args} has exited: see {self._options.folder}")

    async def _send_backlog(self) -> None:
        await self._system.send([job for job in self._record.jobs if job.kind == "backlog"])
        self._record.enqueue_seconds = self._now()

    async def _send_urgent(self) -> None:
        async def send(job: Job) -> None:
            await self._sleep_until(job.due)
            self._record.enqueued[job.id] = self._now()
            await self._system.send([job])

        await asyncio.gather(*(send(job) for job in self._record.jobs if job.kind != "backlog"))

    async def _operate(self) -> None:
        """Records the moments that make the ideal shortest: a change takes time to apply."""
        events, system, node = self._record.events, self._system, self._node
        paused = f"/v1/connections/{PLATFORM}/{PAUSED.name}"
        await self._sleep_until(events.paused)
        await (_ask(node, "POST", f"{paused}/pause") if node else system.pause(PAUSED))
        events.paused = self._now()
        await self._sleep_until(events.resumed)
        events.resumed = self._now()
        await (_ask(node, "POST", f"{paused}/resume") if node else system.resume(PAUSED))
        await self._sleep_until(events.raised)
        events.raised = self._now()
        await _ask(f"127.0.0.1:{self._port}", "GET", "/raise")
        limit = {"requestCount": RAISED.count, "windowSeconds": RAISED.window_seconds}
        raised, body = f"/v1/limits/{PLATFORM}/{RAISED.name}", json.dumps({"rateLimit": limit})
        await (_ask(node, "PUT", raised, body) if node else system.limit(RAISED))

    async def _deploy(self) -> None:
        await self._sleep_until(scenario.DEPLOY_AT * self._seconds)
        self._record.deploy_began = self._now()
        await self._start_worker()
        old, record = self._workers[0], self._record
        self._serving.remove(old)
        old.terminate()
        record.stopped_worker = self._now()
        # The process is not reaped, so that its last processor time can still be read.
        flags = os.WEXITED | os.WNOHANG | os.WNOWAIT
        await until(lambda: os.waitid(os.P_PID, old.pid, flags), within=math.inf)
        record.worker_exited = self._now()
        self._read_events()
        left = {it.id: record.deliveries[it.id] for it in record.jobs if it.id not in record.ended}
        record.recovered = await self._system.recover(old.pid, left)

    async def _start_worker(self) -> None:
        log = self._options.folder / f"worker-{len(self._workers)}.log"
        path = os.pathsep.join([str(PROGRAMS), *sys.path[1:]])
        variables = {"TURNSTILE_NODES": self._node, "PYTHONPATH": path, "C_FORCE_ROOT": "1"}
        worker = self._stack.enter_context(running_process(self._system.worker(), log, **variables))
        self._workers.append(worker)
        self._serving.append(worker)
        ends_at = time.monotonic() + PATIENCE
        while worker.pid not in self._record.ready:
            if time.monotonic() > ends_at:
                raise RuntimeError(f"a worker has not started in {PATIENCE} s: see {log}")
            await asyncio.sleep(0.05)
            self._read_events()

    def _start_platform(self) -> None:
        (self._port,) = free_ports(1)
        program = Path(__file__).resolve().with_name("counting_platform.py")
        command = [sys.executable, str(program), str(self._port), str(self._options.jobs)]
        log, path = self._options.folder / "calls.log", os.pathsep.join(sys.path)
        self._platform = self._stack.enter_context(running_process(command, log, PYTHONPATH=path))
        self._serving.append(self._platform)

        def listens() -> bool:
            with suppress(ConnectionError), socket.create_connection(("127.0.0.1", self._port)):
                return True
            return False

        wait_until(listens, what="the platform")

    def _settings(self) -> dict[str, object]:
        options = self._options
        customers = {
            name: {
                "kind": customer.kind,
                "count": customer.count,
                "windowSeconds": customer.window_seconds,
            }
            for name, customer in CUSTOMERS.items()
        }
        # The slots of a worker are divided among the queues, and those of places among the workers.
        share = -(-options.slots // len(BUSY))
        queues = {
            it.name: {
                "slots": it.count // WORKERS if it.kind == "places" else share,
                "jobsPerSecond": it.jobs_per_second / WORKERS,
            }
            for it in BUSY
        }
        return {
            "mode": options.mode,
            "server": self._address,
            "platform": PLATFORM,
            "platformPort": self._port,
            "typescript": str(options.typescript),
            "slots": options.slots,
            "graceSeconds": min(20, self._seconds / 2),
            "returnQueue": options.return_queue,
            "estimatedTokens": scenario.TOKENS_ESTIMATED,
            "customers": customers,
            "customerQueues": queues if options.mode == "framework" else {},
        }

    def _now(self) -> float:
        return time.monotonic() - self._record.began

    async def _sleep_until(self, seconds: float) -> None:
        await asyncio.sleep(seconds - self._now())


async def _ask(address: str, method: str, path: str, body: str | None = None) -> None:
    def ask() -> None:
        with closing(HTTPConnection(address, timeout=PATIENCE)) as server:
            server.request(method, path, body, {"Content-Type": "application/json"})
            response = server.getresponse()
            if response.status >= 300:
                raise RuntimeError(f"{method} {path}: {response.status} {response.read()!r}")

    await asyncio.to_thread(ask)
