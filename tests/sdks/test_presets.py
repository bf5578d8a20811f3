"""Each preset, with only its URL changed, against an emulator of its vendor's rules.

The short form judges the first budget of each rule, and ends when the gateway would make a caller
wait for the next. A busy machine cannot spend a budget of thousands of calls within its window, so
the short form divides those, in the platform and in the preset alike. With
``TURNSTILE_TEST_LONG=1`` no figure changes, and all workloads run together for three minutes.
"""

from __future__ import annotations

import re
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import Future, ProcessPoolExecutor, ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection, HTTPResponse
from itertools import count
from multiprocessing import get_context
from statistics import fmean

import pytest
from harness import BINARY, IS_LONG, MEASUREMENTS

from emulator import Seen
from gateway import Gateway
from platforms import VENDORS, Platform
from platforms.meter import Meter
from platforms.platform import Interruption, Tally
from platforms.vendor import Call, Scale
from selection import selected
from workloads import WORKLOADS, Request, Workload

HORIZON = 180 if IS_LONG else 2
"""A backlog has the first budget, what the rule allows in so many seconds, and one more call."""
CALLERS = 4
"""Of each request."""
NUMBERS = count(1)


def send(link: HTTPConnection, upstream: str, request: Request, max_wait: float) -> HTTPResponse:
    method, path = request.line.replace("NUMBER", str(next(NUMBERS))).split()
    headers = {"Content-Type": "application/json", "Turnstile-Max-Wait": str(max_wait)}
    link.request(
        method, f"/proxy/{upstream}{path}", request.encoded or None, {**headers, **request.headers}
    )
    response = link.getresponse()
    response.read()
    return response


def meter_of(platform: Platform, rule: str, request: Request) -> Meter:
    method, path = request.line.split()
    return platform.meter(rule, Call(Seen(0, method, path, {}, request.encoded)))


def share_used(meters: list[Meter]) -> float:
    """The mean share that was used of these budgets, which all belong to one rule."""
    rule = meters[0].rule
    if rule.seconds > HORIZON:
        share = fmean(min(1, meter.total / rule.count) for meter in meters)
    elif IS_LONG and all(meter.total > rule.count for meter in meters):
        share = fmean(meter.utilisation() for meter in meters)
    else:
        # Budgets that the gateway mistakes for one are never full at the same moment.
        moments = [at for meter in meters for at in meter.times]
        share = max(fmean(meter.share_at(at) for meter in meters) for at in moments)
    return min(1, share)


def run(gateway: Gateway, number: int) -> tuple[Tally, float]:
    """Runs a workload. Returns how its calls ended, and the share of the limit that it used."""
    workload, upstream = WORKLOADS[number], f"workload-{number}"

    def repeat(request: Request) -> None:
        meter = meter_of(platform, workload.rule, request)
        goal = meter.rule.count * (1 + HORIZON / meter.rule.seconds)
        with closing(HTTPConnection(gateway.address, timeout=HORIZON + 60)) as link:
            while meter.total <= goal and not platform.tally.over_limit:
                # The long form ends even if the machine is far slower than the rule.
                max_wait = ends_at - time.monotonic() if IS_LONG else HORIZON
                if max_wait <= 0:
                    return
                response = send(link, upstream, request, round(max_wait, 1))
                if response.status != 200:
                    assert response.status == 429 or platform.tally.over_limit, response.headers
                    return

    scale = Scale() if IS_LONG else Scale(counts=workload.count_divisor)
    with Platform(VENDORS[workload.preset].scaled(scale)) as platform:
        gateway.register_preset(upstream, workload.preset, platform.emulator, scale)
        meters = [meter_of(platform, workload.rule, request) for request in workload.requests]
        ends_at = time.monotonic() + HORIZON + 30
        with ThreadPoolExecutor(len(meters) * CALLERS) as callers:
            list(callers.map(repeat, [*workload.requests] * CALLERS))
    return platform.tally, share_used(meters)


@pytest.fixture(scope="module")
def runs(gateway: Gateway, request: pytest.FixtureRequest) -> Iterator[dict[str, Future]]:
    """Starts the selected workloads. Each has a process, so that none delays another's emulator."""
    workloads = selected(request, "workload")
    with ProcessPoolExecutor(len(workloads) if IS_LONG else 4, get_context("spawn")) as pool:
        yield {str(one): pool.submit(run, gateway, WORKLOADS.index(one)) for one in workloads}


@pytest.mark.parametrize("workload", WORKLOADS, ids=str)
def test_a_backlog_uses_the_limit_and_never_exceeds_it(
    runs: dict[str, Future], workload: Workload
) -> None:
    tally, used = runs[str(workload)].result()
    MEASUREMENTS.append(
        f"{workload}: {used:.1%} used, {tally.accepted} calls accepted, {tally.over_limit} refused"
    )
    assert tally.over_limit == 0
    assert used >= workload.least_used


@pytest.mark.parametrize("preset", VENDORS)
def test_one_call_meets_a_block_of_the_platform(gateway: Gateway, preset: str) -> None:
    vendor, upstream = VENDORS[preset], f"blocked-{preset}"
    workload = next(one for one in WORKLOADS if one.preset == preset and one.rule != "tier 1")
    seconds = vendor.rule(workload.rule).penalty or 40
    with (
        Platform(vendor, [Interruption(workload.rule, seconds)]) as platform,
        closing(HTTPConnection(gateway.address, timeout=60)) as link,
    ):
        gateway.register_preset(upstream, preset, platform.emulator, Scale())
        began = time.monotonic()
        first, *later = (send(link, upstream, workload.requests[0], 0.5) for _ in range(21))
        took = time.monotonic() - began
    assert first.status in (403, 429)
    assert first.getheader("Turnstile-Error") is None
    assert (platform.tally.met_block, platform.tally.into_block) == (1, 0)
    if vendor.is_wait_known:
        assert all(response.getheader("Turnstile-Error") for response in later)
        assert seconds - took <= int(later[0].getheader("Retry-After")) <= seconds + 5


def test_every_preset_has_an_emulator_and_a_workload() -> None:
    command = [BINARY, "upstreams", "set", "--help"]
    text = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    presets = re.search(r"--preset .*?\[possible values: (.*?)\]", text, re.DOTALL)[1]
    assert set(re.split(r",\s+", presets)) == set(VENDORS) == {one.preset for one in WORKLOADS}
