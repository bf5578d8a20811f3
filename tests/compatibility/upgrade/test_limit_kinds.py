"""Holds, quotas and long windows are stored in the log and in snapshots."""

from __future__ import annotations

from datetime import datetime, timezone

import pytest

from fleet import save_snapshots
from releases import TODAY

# Each allows two calls. The zone is one in which no month ends within the next hours.
ZONE = "Pacific/Honolulu" if datetime.now(timezone.utc).hour >= 12 else "Europe/Moscow"
KINDS = {
    "places": {"maxConcurrent": 2, "leaseSeconds": 3600},
    "quota": {"requestCount": 2, "per": "month", "timeZone": ZONE},
    "long": {"requestCount": 2, "windowSeconds": 30 * 86400},
}


def attempt(node, connection):
    request = {"platform": "kinds", "connection": connection}
    return node.request("POST", "/v1/try", {**request, "rateLimit": KINDS[connection]})


def grants(node, connection):
    return [attempt(node, connection)[0] for _ in range(4)].count(200)


@pytest.mark.fixed_deadlines
def test_holds_and_quotas_survive_a_restart_from_the_log_and_from_a_snapshot(processes, tmp_path):
    def start():
        flags = ["--data", tmp_path / "data", "--gateway-allow-hosts", "127.0.0.1"]
        return processes.node(TODAY, *flags).ready()

    def verify(node):
        assert [grants(node, kind) for kind in KINDS] == [0, 0, 0]
        assert node.request("POST", "/v1/renew", living)[0] == 200
        assert node.request("POST", "/v1/renew", ended)[0] == 404

    node = start()
    living, ended = ({"permit": attempt(node, "places")[1]["permit"]} for _ in range(2))
    assert node.request("POST", "/v1/done", ended)[0] == 204
    assert [grants(node, kind) for kind in KINDS] == [1, 2, 2]
    node.kill()
    node = start()
    verify(node)

    save_snapshots(node, tmp_path / "data")
    node.kill()
    node = start()
    verify(node)
    assert node.request("POST", "/v1/done", living)[0] == 204
    assert grants(node, "places") == 1
