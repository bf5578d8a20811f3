"""The statements of docs/platforms.md against emulators of 16 platforms, while nodes are killed.

Two workers share each backlog. Each backlog has an account of its own, which applies all rules of
its platform. Its control has another account, and states twice the limit that binds.

Periods end at different moments in UTC and in Pacific time, so there are two clusters of three
nodes. The clocks of each, and of its platforms, begin shortly before the end of its period.

The short form kills the leaders once, and waits until each budget is spent again. With
``TURNSTILE_TEST_LONG=1`` every node is killed once, and 90 % of each budget must be used.
"""

from __future__ import annotations

import math
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress
from dataclasses import asdict, dataclass
from datetime import datetime
from pathlib import Path

import pytest
from harness import BINARY, IS_LONG, MEASUREMENTS, PATIENCE, ROOT, Cluster, NodeProcess, wait_until
from vendors.limits import LIMITS, PACIFIC
from vendors.meters import Meter, Quota

import backlog_worker
from backlog_worker import Assignment
from backlogs import BACKLOGS, Backlog
from emulator import Account, Emulator, Refusal
from scale import WINDOW
from workers import Worker

BOUNDARIES = {
    # The end of a leap day, and thus of an hour and a month.
    "UTC": "2028-03-01T00:00:00+00:00",
    # The end of a day of 25 hours.
    PACIFIC: "2027-11-08T00:00:00-08:00",
}
SECONDS_BEFORE, SECONDS_AFTER = (30, 120) if IS_LONG else (25, 0)
"""How long the nodes run before and after their boundary."""
LEAST_USED = 0.9
OVERLAP_SECONDS = 11
"""A call may count in both periods if it comes so shortly before the boundary."""
LIBFAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"), None)

pytestmark = pytest.mark.skipif(not LIBFAKETIME, reason="libfaketime is not installed")


@dataclass(frozen=True)
class Outcome:
    accepted: int
    refusals: list[Refusal]
    used: float
    """The share of the least used budget of the binding rule."""
    is_spent_again: bool
    control_refusals: list[Refusal]


def zone_of(backlog: Backlog) -> str:
    return PACIFIC if any(rule.zone == PACIFIC for rule in LIMITS[backlog.platform]) else "UTC"


def start_cluster(directory: Path, offset: int) -> Cluster:
    """Starts nodes whose wall clocks are ahead of the machine's by ``offset`` seconds."""
    variables = {
        "LD_PRELOAD": str(LIBFAKETIME),
        "FAKETIME": f"{offset:+d}",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
    }
    # The static binary of a release would ignore the library.
    is_dynamic = (
        b"libc.so" in subprocess.run(["ldd", BINARY], capture_output=True, check=False).stdout
    )
    # The load of the long form is too much for six unoptimised nodes.
    other = ROOT / ("target/release/turnstile-dynamic" if IS_LONG else "target/debug/turnstile")
    program = BINARY if is_dynamic else other
    return Cluster.start(directory, variables=variables, program=program)


def wait_for_a_burst(accounts: Sequence[Account]) -> None:
    """Waits until a window has passed, and calls of the next have begun to arrive."""
    meters = [meter for account in accounts for meter in account.meters("tier 3")]
    counts = [(len(meter.charges) - 1) // meter.rule.count + 1 for meter in meters]
    wait_until(
        lambda: any(
            len(meter.charges) > bursts * meter.rule.count
            for meter, bursts in zip(meters, counts, strict=True)
        ),
        PATIENCE,
        "the next window",
    )


def victims(clusters: Sequence[Cluster]) -> Iterator[Sequence[NodeProcess]]:
    """The nodes of each round of kills, one for each cluster. The leaders are first."""
    orders = []
    for cluster in clusters:
        leader = cluster.leader()
        orders.append([leader, *(node for node in cluster.nodes if node is not leader)])
    return zip(*(order if IS_LONG else order[:1] for order in orders), strict=True)


def kill_nodes(clusters: Sequence[Cluster], accounts: Sequence[Account], boundary: float) -> None:
    """Kills and restarts nodes: the first before the boundary, and any others after it."""
    for number, killed in enumerate(victims(clusters)):
        if number:
            wait_for_time(boundary + (number - 1) * SECONDS_AFTER / 2 + WINDOW)
        wait_for_a_burst(accounts)
        for node in killed:
            node.kill()
        for cluster, node in zip(clusters, killed, strict=True):
            cluster.restart(node)


def wait_for_time(moment: float) -> None:
    time.sleep(max(0, moment - time.time()))


@dataclass(frozen=True)
class Run:
    """A backlog and its control. Their clocks are ahead of the machine's by ``offset`` seconds."""

    backlog: Backlog
    account: Account
    control: Account
    offset: int

    @property
    def meters(self) -> list[Meter]:
        return self.account.meters(self.backlog.rule_name)

    def is_spent_again(self, killed: float, boundary: float) -> bool:
        """Whether each budget has been renewed and used, after the kills or after the boundary."""

        def is_spent(meter: Meter) -> bool:
            if not isinstance(meter, Quota):
                return meter.total > meter.rule.count and meter.times[-1] > killed + self.offset
            # Grants that are lost in a failover stay charged until the period ends.
            since = boundary + self.offset - OVERLAP_SECONDS
            return meter.spent_between(since, math.inf) >= meter.rule.count / 3

        return all(map(is_spent, self.meters))

    def is_settled(self, killed: float, boundary: float) -> bool:
        is_done = self.control.refusals and self.is_spent_again(killed, boundary)
        return bool(self.account.refusals or is_done)

    def outcome(self, killed: float, boundary: float) -> Outcome:
        return Outcome(
            self.account.accepted,
            [*self.account.refusals],
            min(meter.share_used(self.account.now()) for meter in self.meters),
            self.is_spent_again(killed, boundary),
            [*self.control.refusals],
        )


@pytest.fixture(scope="module")
def outcomes(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Outcome]:
    """Runs all backlogs and their controls side by side."""
    with ExitStack() as stack:
        workers = [stack.enter_context(Worker(backlog_worker)) for _ in range(2)]
        for worker in workers:
            worker.wait_until_ready()
        boundary = int(time.time()) + SECONDS_BEFORE
        clusters, offsets = {}, {}
        for zone, moment in BOUNDARIES.items():
            offsets[zone] = int(datetime.fromisoformat(moment).timestamp()) - boundary
            cluster = start_cluster(tmp_path_factory.mktemp("nodes"), offsets[zone])
            clusters[zone] = stack.enter_context(cluster)

        assignments, accounts, runs = [], {}, []
        for number, backlog in enumerate(BACKLOGS):
            zone = zone_of(backlog)
            pair = []
            for is_control in (False, True):
                one = Assignment(number, is_control, ",".join(clusters[zone].addresses))
                assignments.append(asdict(one))
                scale = backlog.scale(is_control=is_control)
                rules = [scale.rule(rule) for rule in LIMITS[backlog.platform]]
                accounts[one.account] = Account(rules, offsets[zone])
                pair.append(accounts[one.account])
            runs.append(Run(backlog, *pair, offsets[zone]))

        emulator = stack.enter_context(Emulator(accounts))
        for worker in workers:
            worker.order(port=emulator.port, assignments=assignments)
        wait_until(lambda: all(run.meters for run in runs), 2 * PATIENCE, "the first calls")
        kill_nodes(list(clusters.values()), [run.account for run in runs], boundary)
        killed = time.time()
        wait_for_time(boundary + SECONDS_AFTER)
        # A backlog that never settles fails its own test, with its figures.
        with suppress(AssertionError):
            wait_until(lambda: all(run.is_settled(killed, boundary) for run in runs), 2 * PATIENCE)
        # A worker that stops ends its holds, although its background jobs go on.
        outcomes = {str(run.backlog): run.outcome(killed, boundary) for run in runs}
        for worker in workers:
            worker.finish()
    return outcomes


@pytest.mark.parametrize("platform", LIMITS)
def test_a_platform_refuses_nothing_and_each_of_its_limits_is_used(
    outcomes: dict[str, Outcome], platform: str
) -> None:
    own = {one.rule_name: outcomes[str(one)] for one in BACKLOGS if one.platform == platform}
    refusals = {name: outcome.refusals for name, outcome in own.items() if outcome.refusals}
    accepted = sum(outcome.accepted for outcome in own.values())
    refused = sum(map(len, refusals.values()))
    shares = ", ".join(f"{name} {outcome.used:.1%}" for name, outcome in own.items())
    MEASUREMENTS.append(f"{platform:10} {accepted:5} accepted, {refused} refused; used: {shares}")
    assert not refusals, refusals
    assert [name for name, one in own.items() if not one.is_spent_again] == []
    if IS_LONG:
        assert {name: one.used for name, one in own.items() if one.used < LEAST_USED} == {}


@pytest.mark.parametrize("backlog", BACKLOGS, ids=str)
def test_callers_that_state_twice_a_limit_are_refused_by_its_rule(
    outcomes: dict[str, Outcome], backlog: Backlog
) -> None:
    refusals = outcomes[str(backlog)].control_refusals
    assert {refusal.rule_name for refusal in refusals} == {backlog.rule_name}
