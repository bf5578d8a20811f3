"""An integration is never worse than plain ``throttle``, for each pair of values of settings."""

import random
from itertools import combinations, product

import pytest
from harness import IS_LONG, SEED

from comparison import compare
from service import QUEUES, TEMPORAL, step

VALUES = {
    "slots": (1, 4, 100),
    "customers": (1, 4, 30),
    "platforms": (1, 2, 3),
    "attempts": (1, 3, 0),
    "timeout": ("long", "short"),
    "heartbeats": (False, True),
    "locks": (False, True),
    "is_named": (False, True),
    "stop": ("none", "deploy", "kill"),
}
# Few of those settings let a job make way, so these get their own pairs.
MAKING_WAY = VALUES | {"slots": (4, 100), "attempts": (0,), "is_named": (True,)}

WINDOW = 2


def cover(values):
    """Chooses settings greedily until each pair of values is in one of them."""
    candidates = list(product(*([(name, it) for it in each] for name, each in values.items())))
    random.Random(SEED).shuffle(candidates)
    pairs = {candidate: set(combinations(candidate, 2)) for candidate in candidates}
    missing = set().union(*pairs.values())
    while missing:
        best = max(candidates, key=lambda candidate: len(pairs[candidate] & missing))
        missing -= pairs[best]
        yield dict(best)


def cases():
    settings = [*cover(MAKING_WAY), *cover(VALUES)]
    short = next(it for it in settings if it["slots"] == 4 and it["stop"] == "deploy")
    for system in (*TEMPORAL, *QUEUES):
        for setting in settings:
            name = "-".join([system, *(f"{name}_{value}" for name, value in setting.items())])
            yield pytest.param(
                system, setting, id=name, marks=() if setting is short else pytest.mark.long
            )


def jobs_of(setting):
    """Jobs of 1 to 3 calls for their customers, which take about half a minute in the long form.

    A second platform has ample capacity, and comes first. A third one is scarce, and comes last.
    """
    rng, customers, locks = random.Random(SEED), setting["customers"], setting["locks"]
    limit = max(16 // customers, 2)
    is_serial = customers > 1 and (locks or setting["slots"] == 1)
    jobs = []
    for _ in range(12 if not IS_LONG else 50 if is_serial else 120):
        own = step(f"customer-{rng.randrange(customers)}", limit, WINDOW, locks=locks)
        before = [step("tracker", 1000, 1)] * (setting["platforms"] > 1)
        after = [step("chat", 8, WINDOW)] * (setting["platforms"] > 2)
        jobs.append([*before, *[own] * rng.randint(1, 3), *after])
    return jobs


@pytest.mark.parametrize(("system", "setting"), list(cases()))
def test_a_backlog_ends_as_with_plain_throttle(start, setting):
    # A short timeout is a little more than a job needs in its slot with plain `throttle`. After a
    # kill, activities without heartbeats wait for all of a long one.
    short = 45 if setting["slots"] == 100 else 15
    options = {name: setting[name] for name in ("slots", "attempts", "is_named")}
    options |= {"kills": setting["stop"] == "kill", "deploys": setting["stop"] == "deploy"}
    options["timeout"] = short if setting["timeout"] == "short" and IS_LONG else 60
    options["heartbeat_timeout"] = (10 if IS_LONG else 60) * setting["heartbeats"]
    compare(start, jobs_of(setting), **options)
