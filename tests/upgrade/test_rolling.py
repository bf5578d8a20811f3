"""Nodes of the former release and of today's form one cluster while they are replaced."""

from __future__ import annotations

import json
import signal
import subprocess
from concurrent import futures
from contextlib import contextmanager

import grpc
import pytest
from harness import wait_until

from nodes import TIMEOUT, field, files_in, free_addresses, run
from releases import FORMER, TODAY

DAILY = [{"requestCount": 2, "windowSeconds": 86400}]

# What operators have set, by its path.
SETTINGS = {
    "/v1/limits/jira/team%2F%2A": {"rateLimits": DAILY},
    "/v1/upstreams/notion": {"url": "http://127.0.0.1:9", "rateLimits": DAILY},
    "/v1/resources/search/index": {"rate": 100, "burst": 20, "sharing": "equal"},
}


class Fleet:
    """Nodes in numbered places, each with addresses and a data directory of its own."""

    def __init__(self, processes, home, places):
        self.processes, self.home = processes, home
        self.addresses, self.peers = free_addresses(places), free_addresses(places)
        self.nodes = {}

    def spawn(self, place, program, others=(), more=()):
        """Starts a node that knows the addresses of the running nodes, and those of `others`."""
        peers = [self.peers[known] for known in {place, *self.nodes, *others}]
        flags = ["--data", self.home / str(place), "--peer-listen", self.peers[place]]
        flags += ["--peers", ",".join(peers), "--expect", len(peers) // 2 + 1]
        flags += ["--cold-start-hold", "0s"]
        flags += ["--gateway-allow-hosts", "127.0.0.1", *more]
        return self.processes.node(program, *flags, address=self.addresses[place])

    def start(self, program, *places):
        self.nodes |= {place: self.spawn(place, program, places) for place in places}
        for place in places:
            self.nodes[place].ready()
        self.settle()

    def stop(self, place):
        self.nodes.pop(place).terminate()

    def settle(self):
        """Waits until exactly the running nodes own connections, or five of them."""
        running = {node.cluster()["node"] for node in self.nodes.values()}

        def is_settled(node):
            members = set(node.cluster()["members"])
            return members <= running and len(members) == min(len(running), 5)

        wait_until(lambda: all(map(is_settled, self.nodes.values())), TIMEOUT, "the members")

    def any_node(self):
        return next(iter(self.nodes.values()))

    def levels(self):
        return {node.cluster()["level"] for node in self.nodes.values()}

    def await_newest_level(self):
        newest = {self.any_node().cluster()["newestLevel"]}
        wait_until(lambda: self.levels() == newest, TIMEOUT, "the newest level")

    def status(self):
        addresses = ",".join(node.address for node in self.nodes.values())
        return run(TODAY, "status", "--node", addresses).stdout

    def configure(self):
        """Sets what operators set, and fills a window of a day."""
        node = self.any_node()
        for path, settings in SETTINGS.items():
            assert node.request("PUT", path, settings)[0] in {200, 201}
        assert node.request("POST", "/v1/connections/jira/paused/pause", {})[0] in {200, 204}
        assert [self._try(node) for _ in range(3)] == [200, 200, 429]
        self.configured = {path: node.request("GET", path) for path in SETTINGS}

    def verify_configured(self):
        for node in self.nodes.values():
            assert {path: node.request("GET", path) for path in SETTINGS} == self.configured
            assert node.request("GET", "/v1/connections/jira/paused")[1]["isPaused"]
            assert self._try(node) == 429

    @staticmethod
    def _try(node):
        generous = [{"requestCount": 1000, "windowSeconds": 1}]
        request = {"platform": "jira", "connection": "team/a", "rateLimits": generous}
        return node.request("POST", "/v1/try", request)[0]


class Load:
    """Callers of three priorities that keep the queues of six connections full."""

    def __init__(self, fleet, program):
        self.fleet, self.history = fleet, fleet.home / "history.jsonl"
        flags = ["--platform", "slack", "--connection", "acme", "--connections", "6"]
        flags += ["--limit", "10/1s", "--concurrency", "60", "--niceness", "0,1,2"]
        flags += ["--seconds", "10m", "--node", ",".join(fleet.addresses)]
        command = [program, "load", *flags, "--history", self.history]
        self.process = fleet.processes.start(*command, stdout=subprocess.DEVNULL)
        self.await_grants()

    def await_grants(self):
        """Waits until the running nodes have granted more than a window's worth."""
        first = self._applied()
        wait_until(lambda: self._applied() > first + 100, TIMEOUT, "more grants")

    def _applied(self):
        assert self.process.poll() is None
        return max(node.cluster()["appliedIndex"] for node in self.fleet.nodes.values())

    def judge(self):
        self.await_grants()
        self.process.send_signal(signal.SIGINT)
        self.process.wait(TIMEOUT)
        check = run(TODAY, "check", "--json", self.history)
        verdict = json.loads(check.stdout)
        print(check.stdout)
        # Waste is a matter of timing, which a busy machine leaves open. The rest must hold.
        doubts = verdict.get("inconclusiveBecause", [])
        is_only_busy = all(doubt.startswith("no waste: not judged, because") for doubt in doubts)
        expected = "inconclusive" if doubts and is_only_busy else "holds"
        assert verdict["verdict"] == expected, run(TODAY, "check", self.history).stdout
        assert verdict["granted"] > 200
        events = [json.loads(line) for line in self.history.read_text().splitlines()]
        assert [event for event in events if event["event"] == "error"] == []


def test_four_nodes_without_volumes_are_upgraded_one_by_one_under_load(processes, tmp_path):
    fleet = Fleet(processes, tmp_path, 9)
    fleet.start(FORMER.program, 0, 1, 2, 3)
    fleet.configure()
    former_level = fleet.levels()
    load = Load(fleet, FORMER.program)
    for place in range(4):
        fleet.start(TODAY, place + 4)
        load.await_grants()
        assert fleet.levels() == former_level
        assert f"requires an upgrade of {fleet.addresses[place]} (release " in fleet.status()
        fleet.stop(place)
        fleet.settle()
    fleet.await_newest_level()
    load.judge()
    fleet.verify_configured()
    assert fleet.status().count(run(TODAY, "--version").stdout.split()[1]) == 4

    assert "start a newer release" in fleet.spawn(8, FORMER.program).refused()
    fleet.settle()
    fleet.verify_configured()


def test_nodes_are_rolled_back_with_their_directories_until_the_last_is_upgraded(
    processes, tmp_path
):
    fleet = Fleet(processes, tmp_path, 3)
    fleet.start(FORMER.program, 0, 1, 2)
    load = Load(fleet, TODAY)

    def replace(place, program):
        node = fleet.nodes[place].cluster()["node"]
        fleet.stop(place)
        fleet.start(program, place)
        assert fleet.nodes[place].cluster()["node"] == node
        load.await_grants()

    replace(0, TODAY)
    replace(1, TODAY)
    fleet.configure()
    # Today's nodes save snapshots, which the former release must read.
    while not all((tmp_path / str(place) / "snapshot").exists() for place in (0, 1)):
        upstream = {"url": "http://127.0.0.1:9/" + "long" * 400, "rateLimits": DAILY}
        assert fleet.any_node().request("PUT", "/v1/upstreams/long", upstream)[0] in {200, 201}
    replace(0, FORMER.program)
    replace(1, FORMER.program)
    fleet.verify_configured()

    for place in range(3):
        replace(place, TODAY)
    fleet.await_newest_level()
    load.judge()
    fleet.verify_configured()

    directory = tmp_path / "0"
    wait_until((directory / "format").exists, what="the snapshot of the raised level")
    fleet.stop(0)
    before = files_in(directory)
    assert "start a newer release" in fleet.spawn(0, FORMER.program).refused()
    assert files_in(directory) == before


def test_routes_are_refused_while_a_former_node_would_ignore_them(processes, tmp_path):
    fleet = Fleet(processes, tmp_path, 3)
    fleet.start(FORMER.program, 0, 1)
    settings = tmp_path / "node.toml"
    settings.write_text(
        '[upstreams.a]\nurl = "http://127.0.0.1:9"\nroutes = [{ path = "/", cost = 2 }]\n'
        '[upstreams.b]\nurl = "http://127.0.0.1:9"\n'
    )
    today = fleet.nodes[2] = fleet.spawn(2, TODAY, more=["--config", settings]).ready()
    fleet.settle()

    def is_registered(name):
        return today.request("GET", f"/v1/upstreams/{name}")[0] == 200

    wait_until(lambda: is_registered("b"), TIMEOUT, "the upstream without routes")
    upstream = {"url": "http://127.0.0.1:9", "routes": [{"path": "/"}]}
    assert "UPGRADE_NEEDED" in json.dumps(today.request("PUT", "/v1/upstreams/c", upstream))
    command = ["upstreams", "set", "c", "--url", upstream["url"], "--route", "/"]
    refused = run(TODAY, *command, "--node", fleet.nodes[0].address)
    assert (refused.returncode, "upgrade all nodes" in refused.stderr) == (1, True)
    assert not is_registered("a")
    assert not is_registered("c")

    for place in (0, 1):
        fleet.stop(place)
        fleet.start(TODAY, place)
    fleet.await_newest_level()
    wait_until(lambda: is_registered("a"), TIMEOUT, "the upstream with routes")
    assert today.request("PUT", "/v1/upstreams/c", upstream)[0] == 200


def test_a_former_node_without_a_log_keeps_the_level_until_it_is_gone(processes, tmp_path):
    fleet = Fleet(processes, tmp_path, 7)
    fleet.start(FORMER.program, 0, 1, 2, 3, 4)
    former_level = fleet.levels()
    fleet.start(FORMER.program, 5)
    observer = fleet.nodes.pop(5)
    assert observer.cluster()["role"] == "observer"
    for place in range(5):
        # After a drain, the observer would become a replica.
        fleet.nodes.pop(place).kill()
        fleet.nodes[place] = fleet.spawn(place, TODAY).ready()
    fleet.nodes[6] = fleet.spawn(6, TODAY).ready()
    fleet.configure()
    assert observer.is_ready()
    assert fleet.levels() == former_level
    observer.terminate()
    fleet.await_newest_level()
    # It is bound to the cluster already, and would serve as soon as it has the ring.
    assert "start a newer release" in fleet.spawn(5, FORMER.program).refused()


def greeting(status, formats=b""):
    """The answer to a ping, of a node that belongs to a cluster."""
    # Protocol 1, the cluster, bound to it, a node id and a run.
    sender = b"\x08\x01" + field(2, b"c" * 16) + b"\x18\x01\x21" + b"n" * 8 + b"\x29" + b"r" * 8
    return field(1, sender) + field(2, status) + (formats and field(4, formats))


SERVES = b"\x18\x01"

# CI compiles none of these releases, so a peer gives their answers.
OTHER_RELEASES = {
    "ed96f4a": (
        greeting(SERVES),
        "release 0.1.0 (ed96f4a) and speaks format 3; this node runs {version}",
        "stop all nodes, upgrade them, and start them again",
    ),
    "formats 100 to 101": (
        greeting(SERVES, field(1, b"31.4.0") + b"\x10\x64\x18\x65"),
        "release 31.4.0 and speaks formats 100 to 101; this node runs {version}",
        "upgrade this node",
    ),
    "formats 8 to 101 at level 94": (
        greeting(SERVES + b"\x28\x5e", field(1, b"31.4.0") + b"\x10\x08\x18\x65"),
        "ledger is at level 94; this release knows levels up to",
        "start a newer release than {version}",
    ),
}


@contextmanager
def peer_that_answers(answer):
    """The address of a peer that answers pings like this, and knows no other call."""

    def call(_request, context):
        context.abort(grpc.StatusCode.INVALID_ARGUMENT, "kind: is not set: it is required")

    methods = {"Greet": lambda _request, _context: answer, "Call": call}
    methods = {name: grpc.unary_unary_rpc_method_handler(work) for name, work in methods.items()}
    handler = grpc.method_handlers_generic_handler("turnstile.v1.PeerService", methods)
    server = grpc.server(futures.ThreadPoolExecutor(2), [handler])
    address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
    server.start()
    try:
        yield address
    finally:
        server.stop(None).wait()


@pytest.mark.parametrize("other", OTHER_RELEASES)
def test_nodes_that_cannot_join_a_cluster_neither_serve_nor_found_another(
    other, processes, tmp_path
):
    answer, *messages = OTHER_RELEASES[other]
    version = run(TODAY, "--version").stdout.split()[1]
    fleet = Fleet(processes, tmp_path, 4)
    with peer_that_answers(answer) as fleet.peers[3]:
        for node in [fleet.spawn(place, TODAY, range(4)) for place in range(3)]:
            output = node.refused()
            assert all(text.format(version=version) in output for text in messages), output
            assert "founded" not in output
