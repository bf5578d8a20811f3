"""Limits that follow their platform: their arguments, and what a report contains."""

from __future__ import annotations

import email
import io
import math
import pickle
from dataclasses import replace
from decimal import Decimal

import httpx
import pytest
import requests
import urllib3

from turnstile import Connection, Follow, InvalidInput, RateLimit, Reading, WrongType
from turnstile._jobs.scoping import JobScoping
from turnstile._wire.messages import describe_blocker, to_limit
from turnstile.adaptors._tokens import estimate, token_limits
from turnstile.testing import FakeTurnstile
from turnstile.v1 import throttle_pb2 as v1

FULL = Follow(leave_percent=0, up_to=50, source="openai")
FULL_MAPPING = {"leavePercent": 0, "upTo": 50, "source": "openai"}
WINDOW = {"requestCount": 10, "windowSeconds": 60}
FOLLOWING = Connection("test", "a", rate_limit=RateLimit(10, 60, follow=Follow()))


@pytest.mark.parametrize(
    ("limit", "mapping"),
    [
        (RateLimit(10, 60, follow=FULL), {**WINDOW, "follow": FULL_MAPPING}),
        (RateLimit(9, per="day", follow=Follow()), {"requestCount": 9, "per": "day", "follow": {}}),
        (RateLimit(10, 60), {**WINDOW, "follow": None}),
    ],
)
def test_follow_has_a_mapping_and_survives_copies(limit, mapping):
    assert RateLimit.of(mapping) == replace(limit) == pickle.loads(pickle.dumps(limit)) == limit


def test_the_scopes_of_a_job_keep_follow():
    scope = {"name": "shop", "rateLimit": {**WINDOW, "follow": FULL_MAPPING}}
    (converted,) = JobScoping.of({"scopes": {"test": [scope]}}, "header").scopes["test"]
    assert converted.rate_limits == (RateLimit(10, 60, follow=FULL),)


@pytest.mark.parametrize(
    ("follow", "message"),
    [
        ({"leavePercent": 100}, "follow.leavePercent: is 100: must be a whole number from 0 to 99"),
        ({"leavePercent": 0.05}, "follow.leavePercent: is 0.05: must be a whole number"),
        ({"upTo": 9}, "follow.upTo: is 9: must be at least 10, the count of the limit: raise it"),
        ({"source": "github"}, "follow.source: is 'github': must be openai, anthropic, common"),
        ({"leave": 5}, "follow.leave: is unknown: must be one of leavePercent, upTo, source"),
        (True, "follow: is True: must be a Follow or a mapping"),
    ],
)
def test_an_error_names_the_field_of_follow(follow, message):
    with pytest.raises(InvalidInput, match=f"rateLimit.{message}"):
        RateLimit.of({**WINDOW, "follow": follow})


def test_an_error_of_a_constructor_names_its_argument():
    with pytest.raises(InvalidInput, match="leave_percent: is -1"):
        Follow(leave_percent=-1)
    with pytest.raises(InvalidInput, match=r"follow\.up_to: is 9"):
        RateLimit(10, 60, follow=Follow(up_to=9))
    with pytest.raises(InvalidInput, match="follow: is set together with max_concurrent"):
        RateLimit(max_concurrent=1, follow=Follow())
    with pytest.raises(InvalidInput, match="dimension: is 'points'"):
        Reading(1, 1, dimension="points")


def test_several_limits_that_follow_in_one_dimension_must_name_their_sources():
    def connect(first, second, dimension="units"):
        short = RateLimit(100, 10, dimension, follow=Follow(source=first))
        daily = RateLimit(1000, per="day", follow=Follow(source=second))
        return Connection("test", "a", rate_limit=[short, daily])

    assert connect("hubspot", "hubspot-daily") != connect(None, None, "tokens")
    for first in (None, "hubspot"):
        with pytest.raises(InvalidInput, match=r"several limits on units .* name the source"):
            connect(first, None)


def test_a_refusal_says_that_its_limit_follows():
    blocker = v1.Blocker(limit=to_limit(RateLimit(10, 60, follow=FULL)))
    expected = "the limit of 10 per 60 s following openai up to 50 and leaving 0 % has no room"
    assert describe_blocker(blocker) == expected


@pytest.mark.parametrize(
    ("body", "up_to", "tokens"),
    [('{"max_tokens": 900}', None, 900), ('{"max_tokens": 900}', 500, 500), (None, None, 100)],
)
def test_only_a_guess_of_tokens_is_cut_to_the_stated_count(body, up_to, tokens):
    limit = RateLimit(100, 60, "tokens", follow=Follow(up_to=up_to))
    connection = Connection("test", "a", rate_limit=limit)
    assert (
        estimate("/v1/chat/completions", body, "openai", token_limits(connection)).tokens == tokens
    )


def observed(*arguments, **options):
    fake = FakeTurnstile()
    fake.acquire(FOLLOWING).observe(*arguments, **options)
    (observation,) = fake.observations
    assert observation.to_request(b"permit").observe.permit == b"permit"
    return observation


PAIRS = [("Set-Cookie", "secret"), ("RateLimit", "a"), ("Age", "0"), ("RateLimit", "b")]


@pytest.mark.parametrize(
    "headers",
    [
        PAIRS,
        [(name.encode(), value.encode()) for name, value in PAIRS],
        {"Set-Cookie": "secret", "RateLimit": ["a", "b"], "Age": 0},
        httpx.Headers(PAIRS),
        urllib3.HTTPHeaderDict(PAIRS),
        email.message_from_string("".join(f"{name}: {value}\n" for name, value in PAIRS)),
    ],
    ids=type,
)
def test_headers_may_have_the_form_of_any_library(headers):
    kept = sorted(observed(200, headers).headers)
    assert kept == [("age", "0"), ("ratelimit", "a"), ("ratelimit", "b")]


def test_a_header_that_a_message_cannot_have_is_left_out():
    odd = [("limit", b"\xff"), ("limit", "\udcff"), ("limit", None), ("límite-limit", "1")]
    odd += [(None, "1"), ("limit",), None, ("limit", "é" * 1022)]
    assert observed(200, [*odd, ("limit", "é")]).headers == (("limit", "é"),)


@pytest.mark.parametrize(
    ("status", "sent"),
    [("429", 429), (b"200", 200), (None, 0), (-1, 0), (2**40, 0), (math.nan, 0), ("OK", 0)],
)
def test_an_odd_status_is_no_error(status, sent):
    assert observed(status).status == sent


def test_an_odd_figure_is_no_error():
    (reading,) = observed(readings=Reading(Decimal(5), "4.5", reset_seconds=None)).readings
    assert (reading.limit, reading.remaining, reading.reset_seconds) == (5, 4.5, None)
    odd = [Reading(figure, 1) for figure in ("many", True, {}, 10**400)]
    assert [math.isnan(it.limit) for it in observed(readings=odd).readings] == [True] * 4


def test_a_report_has_no_more_readings_than_a_node_accepts():
    readings = [Reading(100, remaining) for remaining in range(20)]
    assert observed(readings=iter(readings)).readings == tuple(readings[:16])


def test_a_mistake_of_the_program_is_an_error_even_if_no_limit_follows():
    permit = FakeTurnstile().acquire(Connection("test", "a", rate_limit=RateLimit(1, 60)))
    response = requests.Response()
    response.raw = io.BytesIO(b"body")
    with pytest.raises(WrongType, match=r"status: .* observe\(status, headers\)"):
        permit.observe(response)
    with pytest.raises(WrongType, match="headers: is a Response"):
        permit.observe(200, response)
    with pytest.raises(WrongType, match=r"readings: .* must be a Reading"):
        permit.observe(readings={"limit": 1, "remaining": 1})
    with pytest.raises(InvalidInput, match="max_pause: is -1"):
        permit.observe(200, max_pause=-1)
    assert response.content == b"body"
