"""During an upgrade, the clients and the commands of either release work with the other's nodes."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

import nodes
from client_packages import (
    PROGRAMS,
    python_package,
    run,
    run_python,
    running_node,
    typescript_package,
    typescript_project,
)
from releases import PREVIOUS, TODAY, Release

pytestmark = [
    pytest.mark.released_binary,
    # A client gives a try up after one second.
    pytest.mark.fixed_deadlines,
    pytest.mark.parametrize("client", [PREVIOUS, None], ids=["released client", "released node"]),
]

COMMANDS = (
    "status",
    "doctor",
    "top --once",
    "acquire p/c --limit 9/1h",
    "try p/c --limit 9/1h --scope part=5/1h",
    "exec p/c --limit 9/1h --limit 1:concurrent -- true",
    "connections",
    "connections show p/c",
    "waiters p/c",
    "owner p/c",
    "limits set p/c --limit 5/1h:follow",
    "limits get p/c",
    "limits list",
    "pause p/c --scope part --for 1h",
    "resume p/c --scope part",
    "reset p/c",
    "allocations set api --rate 100",
    "allocations list",
    "upstreams set crm --url https://crm.example.com --limit 3/1s",
    "upstreams get crm",
    "upstreams list",
    "export",
    "upstreams delete crm",
    "allocations delete api",
    "limits delete p/c",
)


def node_for(client: Release | None) -> Path:
    """The program of the release that the client is not from. `None` stands for today's."""
    return TODAY if client else PREVIOUS.program


def test_the_python_client_works(client: Release | None, tmp_path: Path) -> None:
    package = python_package(client)
    with running_node(node_for(client)) as node:
        imported = run_python(package, PROGRAMS / "calls.py", node, cwd=tmp_path)
    assert imported.startswith(str(package))


def test_the_typescript_client_works(client: Release | None, tmp_path: Path) -> None:
    project = typescript_project(typescript_package(client), tmp_path)
    shutil.copy(PROGRAMS / "calls.mts", project)
    with running_node(node_for(client)) as node:
        run("node", "calls.mts", node, cwd=project)


def test_the_commands_work(client: Release | None) -> None:
    program = client.program if client else TODAY
    with running_node(node_for(client)) as node:
        for command in COMMANDS:
            ran = nodes.run(program, *command.split(), env={"TURNSTILE_NODES": node})
            assert ran.returncode == 0, (command, ran.stdout, ran.stderr)
