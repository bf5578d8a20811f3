"""Nodes that the package starts: one for all programs of a user, and one for a process."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from harness import BINARY, IS_LONG, PATIENCE, environment, free_ports, wait_until

from turnstile import Connection, InvalidInput, RateLimit, Turnstile, Unavailable

from .patience import PATIENT, without_slowness
from .test_tickets import is_granted

PROGRAM = """
import sys, time
from turnstile import Connection, RateLimit, Turnstile
with Turnstile.local() as client:
    permit = client.try_acquire(Connection("test", "shared", rate_limit=RateLimit(3, 3600)))
    print("granted" if permit else "refused", flush=True)
    sys.stdin.read()
"""


def connection(count: int, window: float) -> Connection:
    return Connection("test", "started", rate_limit=RateLimit(count, window))


def user_at(directory: Path) -> dict[str, str]:
    """The variables of a user whose directories are all this one."""
    return dict.fromkeys(("HOME", "XDG_RUNTIME_DIR", "TMPDIR"), str(directory))


def running_node(runtime: Path, *flags: str) -> dict[str, str]:
    """The shared node of the user with this runtime directory."""
    found = subprocess.run(
        [BINARY, "local", *flags],
        env=environment() | user_at(runtime),
        capture_output=True,
        text=True,
        check=True,
    )
    node: dict[str, str] = json.loads(found.stdout)
    return node


def has_ended(pid: int) -> bool:
    """A zombie keeps its files and locks until its last thread has ended."""
    try:
        status = Path(f"/proc/{pid}/status").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return True
    return "\nState:\tZ" in status and "\nThreads:\t1\n" in status


def kill(pid: int) -> None:
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: has_ended(pid), what="the node's end")


@pytest.fixture
def runtime(monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """A runtime directory for this test. Its node ends with the test."""
    # The path of a socket has at most 107 bytes, which one in `tmp_path` can exceed.
    with TemporaryDirectory() as directory:
        for name, value in user_at(Path(directory)).items():
            monkeypatch.setenv(name, value)
        monkeypatch.setenv("TURNSTILE_BIN", BINARY)
        yield Path(directory)
        kill(int(running_node(Path(directory))["pid"]))


def test_processes_that_start_at_once_share_one_node_and_one_limit(runtime: Path) -> None:
    count = 50 if IS_LONG else 10
    programs = [
        subprocess.Popen(
            [sys.executable, "-c", PATIENT + PROGRAM],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env=environment() | user_at(runtime) | {"TURNSTILE_BIN": BINARY},
        )
        for _ in range(count)
    ]
    ended = [program.communicate() for program in programs]
    assert sorted(output for output, _ in ended) == ["granted\n"] * 3 + ["refused\n"] * (count - 3)
    address = running_node(runtime)["listening"]
    told = f"limits are shared only by this user's programs on this machine ({address})\n"
    assert {without_slowness(errors) for _, errors in ended} == {told}


def test_requests_that_wait_survive_the_shared_node(runtime: Path) -> None:
    with Turnstile.local() as client:
        calls = connection(2, 1)
        for _ in range(2):
            client.throttle(calls, lambda: None)
        client.penalize(calls, 3600)
        served: list[int] = []
        waiting = [
            threading.Thread(target=client.throttle, args=(calls, lambda: served.append(1)))
            for _ in range(4)
        ]
        for thread in waiting:
            thread.start()
        wait_until(lambda: len(client._handle.sessions.first._protocol.pending_acquires) == 4)
        kill(int(running_node(runtime)["pid"]))
        # The next node has the pause of the killed one.
        resume = [BINARY, "resume", "--node=local", f"{calls.platform}/{calls.connection}"]
        running_node(runtime)
        assert served == []
        subprocess.run(resume, check=True, timeout=PATIENCE)
        for thread in waiting:
            thread.join(PATIENCE)
        assert len(served) == 4


def test_the_variable_for_nodes_can_name_the_shared_node(
    runtime: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TURNSTILE_NODES", "local")
    with Turnstile() as client:
        assert client.throttle(connection(1, 1), lambda: "called") == "called"


def test_the_shared_node_of_a_directory_keeps_a_daily_limit(runtime: Path) -> None:
    data = runtime / "my däta"
    for expected in (True, False):
        try:
            with Turnstile.local(data) as client:
                assert is_granted(client, connection(1, 86400)) == expected
        finally:
            kill(int(running_node(runtime, "--data", str(data))["pid"]))


def test_an_embedded_node_joins_its_peers_and_ends_with_its_client(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    monkeypatch.setenv("TURNSTILE_COLD_START_HOLD", "0s")
    peers = [f"127.0.0.1:{port}" for port in free_ports(2)]
    clients: list[Turnstile] = []

    def start(peer: str) -> None:
        clients.append(Turnstile.embedded(peers, peer_listen=peer, log="error"))

    threads = [threading.Thread(target=start, args=(peer,)) for peer in peers]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(PATIENCE)
    one, other = clients
    calls = connection(1, 3600)
    assert (is_granted(one, calls), is_granted(other, calls)) == (True, False)
    node = one._handle._own_node
    assert node is not None
    pid = node.pid
    one.close()
    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)
    other.close()


def test_an_embedded_node_that_was_killed_starts_again(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    with Turnstile.embedded(memory=True, log="error") as client:
        assert client.throttle(connection(1, 0.1), lambda: 1) == 1
        node = client._handle._own_node
        assert node is not None
        address = node.address()
        os.kill(node.pid, signal.SIGKILL)
        assert client.throttle(connection(1, 0.1), lambda: 2, timeout=PATIENCE) == 2
        # Forked processes know only this address.
        assert node.address() == address


def test_an_embedded_node_gets_the_settings_and_variables_for_kubernetes(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    program = tmp_path / "turnstile"
    got = '"$KUBERNETES_SERVICE_HOST $_TURNSTILE_ARGUMENTS"'
    program.write_text(f'#!/bin/sh\necho {got} >"$0.got"\nexit 2\n')
    program.chmod(0o755)
    monkeypatch.setenv("TURNSTILE_BIN", str(program))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.9")
    with pytest.raises(Unavailable, match="exited with code 2"):
        Turnstile.embedded("kubernetes:x", checkpoint="off", name="a", kubernetes_account="token")
    host, flags = program.with_suffix(".got").read_text().split(maxsplit=1)
    assert host == "127.0.0.9"
    assert set(json.loads(flags)) >= {
        "--peers=kubernetes:x",
        "--peer-listen=0.0.0.0:7978",
        "--checkpoint=off",
        "--name=a",
        "--kubernetes-account=token",
    }


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
def test_an_embedded_node_serves_its_program_after_a_change_of_user_but_no_stranger() -> None:
    program = """
import os
from pathlib import Path
from turnstile import Connection, RateLimit, Refused, Turnstile
calls = Connection("test", "mine", rate_limit=RateLimit(9, 1))
with Turnstile.embedded(memory=True, gateway_proxy="http://app:secret@127.0.0.1:1") as client:
    node = client._handle._own_node
    print("secret" in Path(f"/proc/{node.pid}/cmdline").read_text())
    # Another user may not be able to read the modules that a call imports.
    with Turnstile([node.address()]) as same_user:
        same_user.throttle(calls, int)
    os.seteuid(65534)
    print(client.throttle(calls, lambda: "granted"))
    try:
        Turnstile([node.address()]).throttle(calls, int)
    except Refused as error:
        print(error.reason)
    os.seteuid(0)
"""
    variables = environment() | {"TURNSTILE_BIN": BINARY}
    output = subprocess.check_output([sys.executable, "-c", program], env=variables, text=True)
    assert output.split() == ["False", "granted", "OTHER_USER"]


def test_wrong_settings_and_a_missing_program_are_errors_at_once(
    monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("TURNSTILE_BIN", BINARY)
    with pytest.raises(Unavailable, match="exited with code 2"):
        Turnstile.embedded(max_keys=0)
    assert "--max-keys is" in capfd.readouterr().err
    monkeypatch.setenv("TURNSTILE_BIN", "no-such-turnstile")
    with pytest.raises(FileNotFoundError, match="no-such-turnstile"):
        Turnstile.local()
    with pytest.raises(FileNotFoundError, match="no-such-turnstile"):
        Turnstile.embedded()
    with pytest.raises(InvalidInput, match="HOST:PORT"):
        Turnstile(["locally"])
