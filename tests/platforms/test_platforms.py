"""The statements of docs/platforms.md against emulators of 16 platforms, while nodes are killed.

Two workers share each backlog. Each backlog has an account of its own, which applies all rules of
its platform. Its control has another account, and states twice the limit that binds.

Periods end at different moments in UTC and in Pacific time, so there are two clusters of three
nodes. The clocks of each, and of its platforms, begin shortly before the end of its period.

The short form kills the leaders once, and has wide margins. With ``TURNSTILE_TEST_LONG=1`` the
margins are those of the page, every node is killed once, and 90 % of each budget must be used.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import asdict, dataclass
from datetime import datetime

import pytest
from harness import IS_LONG, MEASUREMENTS, NodeProcess, wait_until

import backlog_worker
from backlog_worker import Assignment
from backlogs import BACKLOGS, Backlog
from emulator import Account, Emulator, Refusal
from meters import Quota
from nodes import LIBFAKETIME, PATIENCE, Nodes
from scale import WINDOW
from vendors import PACIFIC, VENDORS
from workers import Worker

BOUNDARIES = {
    # The end of a leap day, and thus of an hour and a month.
    "UTC": "2028-03-01T00:00:00+00:00",
    # The end of a day of 25 hours.
    PACIFIC: "2027-11-08T00:00:00-08:00",
}
SECONDS_BEFORE, SECONDS_AFTER = (30, 120) if IS_LONG else (18, 7)
"""How long the nodes run before and after their boundary."""
LEAST_USED = 0.9 if IS_LONG else 1 / 3
"""In the short form, a grant that is lost in the failover keeps its place for half of the run."""

pytestmark = pytest.mark.skipif(not LIBFAKETIME, reason="libfaketime is not installed")


@dataclass(frozen=True)
class Outcome:
    accepted: int
    refusals: list[Refusal]
    used: float
    """The share of the least used budget of the binding rule."""
    control_refusals: list[Refusal]


def zone_of(backlog: Backlog) -> str:
    return PACIFIC if any(rule.zone == PACIFIC for rule in VENDORS[backlog.platform]) else "UTC"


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


def victims(clusters: Sequence[Nodes]) -> Iterator[Sequence[NodeProcess]]:
    """The nodes of each round of kills, one for each cluster. The leaders are first."""
    orders = []
    for nodes in clusters:
        leader = nodes.leader()
        orders.append([leader, *(node for node in nodes.cluster.nodes if node is not leader)])
    return zip(*(order if IS_LONG else order[:1] for order in orders), strict=True)


def kill_nodes(clusters: Sequence[Nodes], accounts: Sequence[Account], boundary: float) -> None:
    """Kills and restarts nodes: the first before the boundary, and any others after it."""
    for number, killed in enumerate(victims(clusters)):
        if number:
            wait_for_time(boundary + (number - 1) * SECONDS_AFTER / 2 + WINDOW)
        wait_for_a_burst(accounts)
        for node in killed:
            node.kill()
        for nodes, node in zip(clusters, killed, strict=True):
            nodes.restart(node)


def wait_for_time(moment: float) -> None:
    time.sleep(max(0, moment - time.time()))


def share_used(backlog: Backlog, account: Account) -> float:
    return min(meter.share_used(account.now()) for meter in account.meters(backlog.rule_name))


def is_settled(backlog: Backlog, account: Account, control: Account) -> bool:
    """Whether the control was refused, and a quota was spent again after its boundary."""
    meters = account.meters(backlog.rule_name)
    is_spent = not isinstance(meters[0], Quota) or share_used(backlog, account) >= LEAST_USED
    return bool(account.refusals or (control.refusals and is_spent))


def outcome_of(backlog: Backlog, account: Account, control: Account) -> Outcome:
    used = share_used(backlog, account)
    return Outcome(account.accepted, [*account.refusals], used, [*control.refusals])


@pytest.fixture(scope="module")
def outcomes(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Outcome]:
    """Runs all backlogs and their controls side by side."""
    with ExitStack() as stack:
        workers = [stack.enter_context(Worker(backlog_worker)) for _ in range(2)]
        for worker in workers:
            worker.wait_until_ready()
        boundary = int(time.time()) + SECONDS_BEFORE
        clusters = {}
        for zone, moment in BOUNDARIES.items():
            offset = int(datetime.fromisoformat(moment).timestamp()) - boundary
            clusters[zone] = stack.enter_context(Nodes(tmp_path_factory.mktemp("nodes"), offset))

        assignments, accounts = [], {}
        for number, backlog in enumerate(BACKLOGS):
            nodes = clusters[zone_of(backlog)]
            rules = [backlog.scale.rule(rule) for rule in VENDORS[backlog.platform]]
            for is_control in (False, True):
                one = Assignment(number, is_control, ",".join(nodes.cluster.addresses), not IS_LONG)
                assignments.append(asdict(one))
                accounts[one.account] = Account(rules, nodes.offset)
        pairs = list(accounts.values())
        runs = list(zip(BACKLOGS, pairs[::2], pairs[1::2], strict=True))

        emulator = stack.enter_context(Emulator(accounts))
        for worker in workers:
            worker.order(port=emulator.port, assignments=assignments)
        wait_until(
            lambda: all(account.meters(backlog.rule_name) for backlog, account, _ in runs),
            PATIENCE,
            "the first calls",
        )
        kill_nodes(list(clusters.values()), pairs[::2], boundary)
        wait_for_time(boundary + SECONDS_AFTER)
        # A backlog that never settles fails its own test, with its figures.
        patience_ends = time.monotonic() + 2 * WINDOW
        wait_until(
            lambda: all(is_settled(*run) for run in runs) or time.monotonic() > patience_ends,
            PATIENCE,
        )
        # A worker that stops ends its holds, although its background jobs go on.
        outcomes = {str(run[0]): outcome_of(*run) for run in runs}
        for worker in workers:
            worker.finish()
    return outcomes


@pytest.mark.parametrize("platform", VENDORS)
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
    assert {name: one.used for name, one in own.items() if one.used < LEAST_USED} == {}


@pytest.mark.parametrize("backlog", BACKLOGS, ids=str)
def test_callers_that_state_twice_a_limit_are_refused_by_its_rule(
    outcomes: dict[str, Outcome], backlog: Backlog
) -> None:
    refusals = outcomes[str(backlog)].control_refusals
    assert {refusal.rule_name for refusal in refusals} == {backlog.rule_name}
