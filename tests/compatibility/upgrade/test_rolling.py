"""Nodes of the previous release and of today's form one cluster while they are replaced."""

from __future__ import annotations

import re
from concurrent import futures
from contextlib import contextmanager

import grpc
import pytest
from harness import IS_LONG, wait_until

from fleet import Fleet, Load, may_starve, save_snapshots
from nodes import field, files_in, version_of
from releases import PREVIOUS, TODAY
from workers import Workers

pytestmark = may_starve


@pytest.mark.released_binary
def test_four_nodes_without_volumes_are_upgraded_one_by_one_under_load(processes, tmp_path):
    fleet = Fleet(processes, tmp_path, 9)
    fleet.start(PREVIOUS.program, 0, 1, 2, 3)
    fleet.await_newest_level()
    fleet.configure()
    previous_level = fleet.levels()
    load, workers = Load(fleet, PREVIOUS.program), Workers(fleet)
    for place in range(4):
        fleet.start(TODAY, place + 4)
        load.await_grants()
        workers.await_calls()
        assert fleet.levels() == previous_level
        if fleet.newest_level() not in previous_level:
            fleet.await_status(f"requires an upgrade of {fleet.addresses[place]} (release ")
        fleet.stop(place)
        fleet.settle()
    fleet.await_newest_level()
    workers.judge()
    load.judge()
    fleet.verify_configured()
    fleet.await_status(version_of(TODAY), times=4)

    if fleet.levels() == previous_level:
        fleet.start(PREVIOUS.program, 8)
    else:
        assert "start a newer release" in fleet.spawn(8, PREVIOUS.program).refused()
        fleet.settle()
    fleet.verify_configured()


@pytest.mark.released_binary
def test_nodes_are_rolled_back_with_their_directories_until_the_level_is_raised(
    processes, tmp_path
):
    fleet = Fleet(processes, tmp_path, 3)
    fleet.start(PREVIOUS.program, 0, 1, 2)
    fleet.await_newest_level()
    previous_level = fleet.levels()
    load, workers = Load(fleet, TODAY), Workers(fleet)

    def replace(program, *places):
        for place in places:
            node = fleet.nodes[place].cluster()["node"]
            fleet.stop(place)
            fleet.start(program, place)
            assert fleet.nodes[place].cluster()["node"] == node
            load.await_grants()
            workers.await_calls()

    # Only a higher level needs a node of the release to keep the way back open.
    replace(TODAY, 0, 1)
    keeps_level = fleet.newest_level() in previous_level
    upgraded = (0, 1, 2) if keeps_level else (0, 1)
    replace(TODAY, *upgraded[2:])
    fleet.configure()
    # The release must read today's snapshots. The short form tries that with a single node.
    if IS_LONG:
        save_snapshots(fleet.any_node(), *(tmp_path / str(place) for place in upgraded))
    replace(PREVIOUS.program, *upgraded)
    fleet.verify_configured()
    if keeps_level:
        workers.judge()
        load.judge()
        return

    replace(TODAY, 0, 1, 2)
    fleet.await_newest_level()
    workers.judge()
    load.judge()
    fleet.verify_configured()

    directory = tmp_path / "0"
    wait_until((directory / "format").exists, what="the snapshot of the raised level")
    fleet.stop(0)
    before = files_in(directory)
    assert re.search("start (a newer|that) release", fleet.spawn(0, PREVIOUS.program).refused())
    assert files_in(directory) == before


def greeting(status, formats):
    """The answer to a ping, of a node that belongs to a cluster."""
    # Protocol 1, the cluster, bound to it, a node id and a run.
    sender = b"\x08\x01" + field(2, b"c" * 16) + b"\x18\x01\x21" + b"n" * 8 + b"\x29" + b"r" * 8
    return field(1, sender) + field(2, status) + field(4, formats)


SERVES = b"\x18\x01"

# No such release exists yet, so a peer gives its answers.
NEWER_RELEASES = {
    "formats 100 to 101": (
        greeting(SERVES, field(1, b"31.4.0") + b"\x10\x64\x18\x65"),
        "release 31.4.0, which forms no cluster with {version}",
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


@pytest.mark.parametrize("other", NEWER_RELEASES)
def test_nodes_that_cannot_join_a_cluster_neither_serve_nor_found_another(
    other, processes, tmp_path
):
    answer, *messages = NEWER_RELEASES[other]
    version = version_of(TODAY)
    fleet = Fleet(processes, tmp_path, 4)
    with peer_that_answers(answer) as fleet.peers[3]:
        for node in [fleet.spawn(place, TODAY, range(4)) for place in range(3)]:
            output = node.refused()
            assert all(text.format(version=version) in output for text in messages), output
            assert "founded" not in output
