"""Runs nodes of any release as processes, and calls their HTTP API."""

from __future__ import annotations

import http.client
import json
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

from harness import environment, free_ports, wait_until

TIMEOUT = 60


def free_addresses(count):
    return [f"127.0.0.1:{port}" for port in free_ports(count)]


def field(number, content):
    """A short protobuf field that holds text, bytes or a message."""
    assert len(content) < 128
    return bytes([number << 3 | 2, len(content)]) + content


def run(program, *arguments):
    """Runs a command of a release to its end."""
    command = [program, *map(str, arguments)]
    return subprocess.run(
        command, check=False, capture_output=True, text=True, env=environment(), timeout=TIMEOUT
    )


def files_in(directory):
    """The content of each file below a directory, and `None` for each folder."""
    paths = Path(directory).rglob("*")
    return {path: path.read_bytes() if path.is_file() else None for path in paths}


class Processes(ExitStack):
    """Starts processes, and kills those that still run when its `with` block ends."""

    def start(self, *command, **options):
        process = subprocess.Popen(list(map(str, command)), env=environment(), **options)
        self.enter_context(process)
        self.callback(process.kill)
        return process

    def node(self, program, *flags, address=None, prefix=()):
        """Starts a node without waiting for it. `prefix` is a command that runs it."""
        address = address or free_addresses(1)[0]
        output = self.enter_context(tempfile.NamedTemporaryFile())  # noqa: SIM115
        command = [*prefix, program, "node", "--listen", address, "--until-input-ends", *flags]
        process = self.start(*command, stdin=subprocess.PIPE, stdout=output, stderr=output)
        return Node(process, address, Path(output.name))


class Node:
    def __init__(self, process, address, output):
        self.process = process
        self.address = address
        self._output = output

    @property
    def output(self):
        """All that the process has printed so far."""
        return self._output.read_text()

    def request(self, method, path, send=None, headers=None):
        """The status and the JSON body of an answer."""
        connection = http.client.HTTPConnection(self.address, timeout=TIMEOUT)
        try:
            body = None if send is None else json.dumps(send)
            content = {} if send is None else {"Content-Type": "application/json"}
            connection.request(method, path, body, {**content, **(headers or {})})
            response = connection.getresponse()
            text = response.read()
        finally:
            connection.close()
        return response.status, json.loads(text) if text.startswith(b"{") else None

    def cluster(self):
        return self.request("GET", "/v1/cluster")[1]

    def is_ready(self):
        try:
            return self.request("GET", "/readyz")[0] == 200
        except OSError:
            return False

    def ready_or_ended(self):
        """Waits for either, and returns whether the node is ready."""
        wait_until(lambda: self.process.poll() is not None or self.is_ready(), TIMEOUT, "the start")
        return self.process.poll() is None

    def ready(self):
        assert self.ready_or_ended(), self.output
        return self

    def refused(self):
        """Waits until the node ends without having served, and returns what it has printed."""
        assert self.process.wait(TIMEOUT) == 1, self.output
        assert "serving" not in self.output
        return self.output

    def terminate(self):
        self.process.terminate()
        assert self.process.wait(TIMEOUT) == 0, self.output

    def kill(self):
        self.process.kill()
        self.process.wait()
