from __future__ import annotations

import re
from collections.abc import Iterator

import pytest
from _pytest.runner import runtestprotocol
from harness import MEASUREMENTS

from nodes import Processes
from releases import ATTEMPTS

# The files with the longest tests. They start first, so that no worker ends long after the others.
FIRST = ("test_rust.py", "test_rolling.py", "test_stored_data.py")


@pytest.fixture
def processes() -> Iterator[Processes]:
    with Processes() as started:
        yield started


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    items.sort(key=lambda item: item.path.name not in FIRST)


def pytest_runtest_protocol(item: pytest.Item, nextitem: pytest.Item | None) -> bool | None:
    """Repeats a failed test with the marker ``fixed_deadlines``, and reports each repetition.

    Released programs cannot be changed, and some of their deadlines are as short as a stall of a
    busy machine. A broken name or format fails in every attempt. With the marker's argument
    ``only``, a failure without that text is final.
    """
    marker = item.get_closest_marker("fixed_deadlines")
    if marker is None:
        return None
    item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    for attempt in range(1, ATTEMPTS + 1):
        reports = runtestprotocol(item, log=False, nextitem=nextitem)
        failed = [report for report in reports if report.failed]
        errors = re.findall(r"^E +(.*)", failed[0].longreprtext, re.MULTILINE) if failed else []
        if not failed or attempt == ATTEMPTS or marker.kwargs.get("only", "") not in str(errors):
            break
        MEASUREMENTS.append(f"{item.nodeid} was repeated after: {str(errors)[:1000]}")
    for report in reports:
        item.ihook.pytest_runtest_logreport(report=report)
    item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
    return True
