"""A late worker costs only its own slots, with default settings and in every language.

Each situation has a connection of its own. In the long test, all situations share one cluster. The
short test has a cluster for each kind, one after the other: debug builds of the nodes would
otherwise saturate two cores, and slow nodes widen the delivery bound of every worker.
"""

import time
from dataclasses import dataclass
from functools import cache

import pytest
from harness import IS_LONG, MEASUREMENTS, Cluster

from late_workers.arrivals import longest_urgent_wait, passed_by, percent_used, refused
from late_workers.fleet import PROGRAMS, Fleet, Plan

pytestmark = pytest.mark.timed

RUNS = range(5 if IS_LONG else 1)
SETTLING_SECONDS = 10 if IS_LONG else 5
SECONDS = 60 if IS_LONG else 20
# A worker may stall just as it is granted a whole window. Those slots then count for the delivery
# bound, the window and the longest guard, which are 1.6 s. That is rare, but must not fail CI.
LONGEST_URGENT_WAIT = 1.3 if IS_LONG else 1.7
HEALTHY = ["typescript", "python", "rust"]


@dataclass(frozen=True)
class Late:
    blocked: float
    free: float
    # A worker that stalls with a whole window of grants costs 0.6 s. The short form has only seven
    # stalls, and if each of them costs that much, 78 % of the limit is used.
    least_used: int = 85 if IS_LONG else 75


# A node ends a session that is silent for 4 s.
LATE = {"2-of-3": Late(2, 1), "5-of-10": Late(5, 5)}
if IS_LONG:
    LATE |= {"slices-of-2": Late(2, 0, least_used=70), "dies": Late(0, 0)}

SLICES = "slices"
"""The kind in which all workers compute in slices of 150 ms."""


@dataclass
class Run:
    fleet: Fleet
    settled_at: float

    def settled(self, connection):
        return [it for it in self.fleet.arrivals(connection) if it.at > self.settled_at]


@pytest.fixture(scope="module", params=RUNS)
def run_with(tmp_path_factory):
    """Returns the run that has the situations of a kind."""
    measure_once = cache(lambda kinds: measure(kinds, tmp_path_factory.mktemp("nodes")))
    return lambda kind: measure_once((*LATE, SLICES) if IS_LONG else (kind,))


def measure(kinds, directory):
    late = {
        f"{language}-{kind}": (language, LATE[kind])
        for language in PROGRAMS
        for kind in kinds
        if kind in LATE
    }
    with Cluster.start(directory) as nodes, Fleet(nodes.addresses) as fleet:
        for language in HEALTHY if late else []:
            fleet.start(language, Plan(language, list(late), urgent=True))
        for language in PROGRAMS if SLICES in kinds else []:
            for number in range(4):
                name = f"{language}-{SLICES}"
                fleet.start(language, Plan(f"{name}-{number}", [name], urgent=True, blocked=0.15))
        regular = list(fleet.workers)
        for name, (language, kind) in late.items():
            fleet.start(language, Plan(name, [name], blocked=kind.blocked, free=kind.free))
        fleet.wait_until_calling(regular)
        settled_at = time.time() + SETTLING_SECONDS
        fleet.wait_until_time(settled_at + SECONDS / 2)
        assert not fleet.ended()
        for name in late:
            if name.endswith("dies"):
                fleet.workers[name].kill()
        fleet.wait_until_time(settled_at + SECONDS)
    return Run(fleet, settled_at)


@pytest.mark.parametrize("kind", LATE)
@pytest.mark.parametrize("language", PROGRAMS)
def test_a_late_worker_is_served_and_costs_only_its_own_slots(run_with, language, kind):
    run = run_with(kind)
    name = f"{language}-{kind}"
    calls, refusals = run.settled(name), refused(run.fleet.arrivals(name))
    used, wait = percent_used(calls), longest_urgent_wait(calls)
    own = sum(call.worker == name for call in calls)
    MEASUREMENTS.append(
        f"{name}: {refusals} refused, {used:.0f} % used, urgent calls waited up to {wait:.2f} s, "
        f"the late worker made {own} of {len(calls)} calls"
    )
    assert refusals == 0
    assert used >= LATE[kind].least_used
    assert wait <= LONGEST_URGENT_WAIT
    assert own >= SECONDS / 6


@pytest.mark.parametrize("language", PROGRAMS)
def test_workers_that_all_compute_in_slices_keep_priority_and_order(run_with, language):
    run = run_with(SLICES)
    name = f"{language}-{SLICES}"
    calls, refusals = run.settled(name), refused(run.fleet.arrivals(name))
    used, passed = percent_used(calls), passed_by(calls)
    MEASUREMENTS.append(f"{name}: {refusals} refused, {used:.0f} % used, passed by {passed:.2f} s")
    assert refusals == 0
    assert passed <= 1
    assert used >= 55


@pytest.mark.long
@pytest.mark.parametrize("_run", RUNS)
def test_delayed_calls_are_covered_when_nodes_die_and_restart(tmp_path, _run):
    names = [f"delayed-{number}" for number in range(12)]
    with Cluster.start(tmp_path) as cluster, Fleet(cluster.addresses) as fleet:
        for language in HEALTHY:
            fleet.start(language, Plan(language, names, delay=0.3))
        fleet.wait_until_calling(HEALTHY)
        # Until one call was not delayed, a delay looks like a slow answer.
        settled_at = time.time() + 4
        for node in cluster.nodes:
            fleet.wait_until_time(time.time() + 5)
            node.kill()
            cluster.restart(node)
        fleet.wait_until_time(time.time() + 5)
        assert not fleet.ended()
    calls = [Run(fleet, settled_at).settled(name) for name in names]
    refusals = sum(map(refused, calls))
    MEASUREMENTS.append(f"three kills: {refusals} of {sum(map(len, calls))} calls refused")
    assert refusals == 0
