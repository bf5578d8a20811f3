"""Scopes are stored like connections, in the log and in snapshots."""

from __future__ import annotations

import json

import pytest

from fleet import DAILY, save_snapshots
from nodes import run
from releases import TODAY

APP = "/v1/connections/jira/app"


def attempt(node, scope):
    """Tries a request in a scope with two slots a day."""
    request = {"platform": "jira", "connection": "app"}
    request["rateLimit"] = {"requestCount": 1000, "windowSeconds": 86400}
    request["scopes"] = [{"name": scope, "rateLimits": DAILY}]
    return node.request("POST", "/v1/try", request)


def grants(node, scope):
    return [attempt(node, scope)[0] for _ in range(4)].count(200)


def export_with_scope(path):
    """Writes an export whose last entry has a scope."""
    names = {"platform": "jira", "connection": "app"}
    lines = [
        {"turnstileExport": {"version": 1, "release": "0.1.0", "id": "test"}},
        {"pause": {**names, "connection": "imported"}},
        {"pause": {**names, "scope": "imported"}},
        {"end": {"entries": 2}},
    ]
    path.write_text("".join(f"{json.dumps(line)}\n" for line in lines))
    return path


@pytest.mark.fixed_deadlines
def test_scopes_survive_a_restart_from_the_log_and_from_a_snapshot(processes, tmp_path):
    def start():
        flags = ["--data", tmp_path / "data", "--gateway-allow-hosts", "127.0.0.1"]
        return processes.node(TODAY, *flags).ready()

    def verify(node, fresh):
        scopes = ("full", "paused", "imported", fresh)
        assert [grants(node, scope) for scope in scopes] == [0, 0, 0, 3]
        assert not node.request("GET", APP)[1]["isPaused"]

    node = start()
    limits = {"rateLimit": {"requestCount": 3, "windowSeconds": 86400}}
    assert node.request("PUT", "/v1/limits/jira/*?scope=big/*", limits)[0] == 200
    assert node.request("POST", f"{APP}/pause?scope=paused", {})[0] == 204
    assert grants(node, "full") == 2
    export = export_with_scope(tmp_path / "state.jsonl")
    assert run(TODAY, "import", export, "--node", node.address).returncode == 0
    node.kill()
    node = start()
    verify(node, "big/1")

    save_snapshots(node, tmp_path / "data")
    node.kill()
    verify(start(), "big/2")
