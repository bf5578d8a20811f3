"""The clients in bundlers, development servers, and other runtimes."""

import os
import re
import signal
import sys
from contextlib import suppress
from pathlib import Path
from urllib.request import urlopen

import pytest
from harness import PATIENCE, free_ports, wait_until

from project import line_with

NEXT = "node_modules/.bin/next"
ROUTE = """
import { throttle } from "@turnstile/client";
import { startLocalNode } from "@turnstile/client/dev";

const rateLimit = { requestCount: 1000, windowSeconds: 1 };
export const dynamic = "force-dynamic";
export async function GET() {
  await (await startLocalNode()).close();
  return throttle({ platform: "crm", connection: "acme", rateLimit }, () => new Response("EDIT"));
}
"""


@pytest.mark.parametrize("client", ["stays", "closes"])
def test_exit_handlers_run_when_tsx_gets_sigterm(project, client):
    project.install()
    project.variables["TURNSTILE_MEMORY"] = "true"
    with project.start("node_modules/.bin/tsx", "embedded.mjs", client) as tsx:
        line_with(tsx, "has no peers")
        pid = int(line_with(tsx, "called by").split()[-1])
        # tsx itself would kill a worker that is too busy to confirm the signal within 30 ms.
        os.kill(pid, signal.SIGTERM)
        assert "exit handler" in tsx.communicate(timeout=PATIENCE)[0]


@pytest.mark.parametrize(
    "program",
    [
        "signal_exit.cjs signal-exit",
        "signal_exit.cjs signal-exit-3",
        "two_copies.cjs",
    ],
)
def test_a_worker_without_a_handler_of_its_own_dies_after_its_nodes(project, program):
    project.install()
    with project.start("node", *program.split()) as worker:
        line_with(worker, "started")
        children = Path(f"/proc/{worker.pid}/task/{worker.pid}/children").read_text()
        # Frozen nodes show whether the worker waits, however fast a node is.
        frozen = [int(pid) for pid in children.split()]
        assert frozen
        try:
            for node in frozen:
                os.kill(node, signal.SIGSTOP)
            wait_until(lambda: all(status_of(node, "State") == "T" for node in frozen))
            worker.terminate()
            while frozen:
                wait_until(lambda: worker.poll() is not None or any(map(has_sigterm, frozen)))
                assert worker.poll() is None, "the worker has ended before its node"
                node = next(filter(has_sigterm, frozen))
                frozen.remove(node)
                os.kill(node, signal.SIGCONT)
        finally:
            for node in frozen:
                os.kill(node, signal.SIGCONT)
        assert worker.wait(PATIENCE) == -signal.SIGTERM
        assert ("cleaned up" in worker.stdout.read()) == ("signal_exit" in program)


def status_of(pid, field):
    return Path(f"/proc/{pid}/status").read_text().split(f"{field}:")[1].split()[0]


def has_sigterm(frozen):
    return bool(int(status_of(frozen, "ShdPnd"), 16) >> (signal.SIGTERM - 1) & 1)


def test_a_worker_starts_while_the_node_of_its_previous_run_ends(project):
    project.install()
    settings = {"TURNSTILE_DATA": "data", "TURNSTILE_LOG": "turnstile::cli=debug"}
    project.variables |= settings
    with project.start("node", "embedded.mjs", "stays") as previous:
        line_with(previous, "called by")
        with project.start("node", "embedded.mjs") as worker:
            line_with(worker, "waiting for the previous node")
            previous.terminate()
            assert "called by" in worker.communicate(timeout=PATIENCE)[0]


def test_gunicorn_workers_warn_that_they_share_no_limits(project):
    app = "import turnstile\nturnstile.Turnstile.embedded(memory=True)\napplication = print\n"
    (project.folder / "site_app.py").write_text(app)
    project.variables["HOME"] = str(project.folder)
    command = [sys.executable, "-m", "gunicorn", "--workers=3", "--bind=127.0.0.1:0", "site_app"]
    with project.start("timeout", str(PATIENCE), *command) as server:
        assert all("Turnstile.local()" in line_with(server, "has no peers") for _ in range(3))
        server.terminate()
        server.communicate()


def test_reloads_leave_no_sockets(project, node):
    project.install()
    # The last client has one for its sessions, and one for its holds.
    assert int(project.run("node", "reloads.cjs")) <= 2


@pytest.mark.long
def test_bun_exits_with_an_open_embedded_node(project):
    project.install("bun@1.5")
    project.install_binary()
    project.variables["TURNSTILE_MEMORY"] = "true"
    output = project.run("node_modules/.bin/bun", "embedded.mjs")
    assert re.search("called by.*shutting down.*exit handler", output, re.S), output


@pytest.mark.long
@pytest.mark.parametrize("bundler", ["--turbopack", "--webpack"])
def test_next_builds_serves_and_reloads(project, node, bundler):
    project.install("next@16", "react@19", "react-dom@19")
    project.install_binary()
    project.variables["NEXT_TELEMETRY_DISABLED"] = "1"
    (port,) = free_ports(1)
    at = ["--hostname=127.0.0.1", f"--port={port}"]
    route = project.folder / "app/route.js"
    route.parent.mkdir()

    def answer():
        with suppress(OSError), urlopen(f"http://127.0.0.1:{port}", timeout=PATIENCE) as response:
            return response.read().decode()
        return None

    route.write_text(ROUTE)
    output = project.run(NEXT, "build", bundler, timeout=300)
    assert "warning" not in output.lower(), output
    with project.start(NEXT, "start", *at):
        wait_until(lambda: answer() == "EDIT")
    with project.start(NEXT, "dev", bundler, *at):
        for edit in "123456":
            route.write_text(ROUTE.replace("EDIT", edit))
            wait_until(lambda edit=edit: answer() == edit)
        sockets = project.run("ss", "-Htn", "state", "established", "dst", node.address)
        assert len(sockets.splitlines()) <= 2
