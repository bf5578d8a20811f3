"""The program of a release on Linux, in a root folder that has only the files that a test adds.

Each test has a network of its own with only a loopback interface, so its ports are always free.
"""

import json
import shutil
import subprocess
import sys
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest
from harness import ROOT, NodeProcess, wait_until

from projects import PROGRAMS, run

pytestmark = pytest.mark.long
HOSTS = ["127.0.0.2", "127.0.0.3"]
SUPPORT = ROOT / "tests/support/python"


class Root:
    def __init__(self, folder: Path, namespace: int) -> None:
        self.folder = folder
        self.prefix = ["nsenter", f"--target={namespace}", "--user", "--net"]
        self.prefix += ["--preserve-credentials", "env", "-i", shutil.which("unshare")]
        self.prefix += [f"--root={folder}"]

    def write(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).write_text(text)

    def node(self, *flags: str, host: str = HOSTS[0]) -> NodeProcess:
        # The harness starts nodes as embedded ones, which need /proc to keep other users out.
        return NodeProcess([*flags, "--insecure"], f"{host}:7878", "/turnstile", self.prefix)

    def run(self, *arguments: str, host: str = HOSTS[0]) -> subprocess.CompletedProcess[str]:
        command = [*self.prefix, "/turnstile", *arguments, "--node", f"{host}:7878"]
        return subprocess.run(command, capture_output=True, text=True)

    def tries(self, host: str = HOSTS[0], limit: str = "1/1h") -> list[int]:
        """The exit codes of two tries."""
        done = [self.run("try", "a/b", "--limit", limit, host=host) for _ in range(2)]
        print(*done, sep="\n")
        return [one.returncode for one in done]


@pytest.fixture
def root(release_program, tmp_path):
    shutil.copy(release_program, tmp_path / "turnstile")
    command = ["unshare", "--map-root-user", "--net", "env", f"PYTHONPATH={SUPPORT}"]
    command += [sys.executable, PROGRAMS / "name_server.py"]
    with subprocess.Popen([*command, *HOSTS], stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout.readline() == "ready\n"
            yield Root(tmp_path, server.pid)
        finally:
            server.kill()


def test_a_node_keeps_its_limits_over_a_restart(root):
    with root.node("--data", "/data") as node:
        assert root.tries() == [0, 1]
        assert node.terminate() == 0
    with root.node("--data", "/data"):
        assert root.tries() == [1, 1]


@pytest.mark.parametrize(
    ("file", "text"),
    [("etc/hosts", f"{HOSTS[0]} node.test\n"), ("etc/resolv.conf", "nameserver 127.0.0.53\n")],
    ids=["hosts", "dns"],
)
def test_a_command_finds_a_node_by_its_name(file, text, root):
    with root.node("--memory"):
        assert root.run("status", host="node.test").returncode != 0
        root.write(file, text)
        assert root.tries("node.test") == [0, 1]


def test_nodes_find_each_other_by_dns(root):
    root.write("etc/resolv.conf", "nameserver 127.0.0.53\n")
    flags = ["--memory", "--peers=dns:peers.test:7978", "--expect=2", "--cold-start-hold=0s"]
    nodes = [root.node(*flags, f"--peer-listen={host}:7978", host=host) for host in HOSTS]
    try:
        for node in nodes:
            node.spawn()
        for node in nodes:
            node.wait_until_serving()
        wait_until(lambda: root.run("acquire", "a/b", "--limit", "1/1h").returncode == 0)
        assert root.tries(HOSTS[1]) == [1, 1]
    finally:
        for node in nodes:
            node.end()


def test_the_program_loads_no_module_of_the_machines_c_library(root):
    root.write("etc/nsswitch.conf", "hosts: crash files\npasswd: crash files\n")
    root.write("etc/hosts", f"{HOSTS[0]} node.test\n")
    root.write("lib/crash.c", "__attribute__((constructor)) void f(void) { __builtin_trap(); }")
    run(["cc", "-shared", "-nostdlib", "-o", "libnss_crash.so.2", "crash.c"], root.folder / "lib")
    # Without HOME, `~` is looked up among the users.
    root.write("etc/passwd", "root:x:0:0::/root:\n")
    with root.node("--data", "~/data"):
        assert root.tries("node.test") == [0, 1]


def test_a_quota_ends_with_the_month_of_its_time_zone(root):
    with root.node("--memory"):
        assert root.tries(limit="1/calendar-month:zone=Asia/Kathmandu") == [0, 1]
        refusal = json.loads(
            root.run("try", "a/b", "--limit=1/calendar-month:zone=Asia/Kathmandu", "--json").stdout
        )
    there = datetime.now(timezone(timedelta(hours=5, minutes=45)))
    first = (there.replace(day=28) + timedelta(days=4)).replace(day=1, hour=0, minute=0, second=0)
    assert refusal["retryAfterSeconds"] == pytest.approx((first - there).total_seconds(), abs=300)
