"""Limits on concurrent calls and calendar quotas, as they are stated, sent and shown."""

from __future__ import annotations

import pickle
from dataclasses import replace

import pytest
from harness import PATIENCE

from turnstile import Connection, Headroom, InvalidInput, NotNow, RateLimit, WrongType
from turnstile._wire.messages import describe_blocker, to_duration
from turnstile.v1 import throttle_pb2 as v1

KINDS = [
    (RateLimit(max_concurrent=5), {"maxConcurrent": 5}),
    (
        RateLimit(max_concurrent=5, lease_seconds=60, headroom=Headroom(reserve=1)),
        {"maxConcurrent": 5, "leaseSeconds": 60, "headroom": {"reserve": 1}},
    ),
    (RateLimit(9, per="hour"), {"requestCount": 9, "per": "hour"}),
    (
        RateLimit(9, per="day", time_zone="Asia/Tokyo", dimension="tokens"),
        {"requestCount": 9, "per": "day", "timeZone": "Asia/Tokyo", "dimension": "tokens"},
    ),
    (RateLimit(9, 366 * 86400), {"requestCount": 9, "windowSeconds": 31_622_400, "per": None}),
]


@pytest.mark.parametrize(("limit", "mapping"), KINDS)
def test_each_kind_has_a_mapping_and_can_be_copied(limit, mapping):
    assert RateLimit.of(mapping) == replace(limit) == pickle.loads(pickle.dumps(limit)) == limit


@pytest.mark.parametrize(
    ("mapping", "message"),
    [
        ({"maxConcurrent": 0}, "maxConcurrent: is 0: must be a whole number from 1"),
        ({"maxConcurrent": True}, "maxConcurrent: is True: must be a whole number"),
        ({"maxConcurrent": 1, "leaseSeconds": 0.5}, "leaseSeconds: is 0.5: must be 1 to 3600"),
        ({"maxConcurrent": 1, "leaseSeconds": 3601}, "leaseSeconds: is 3601: must be 1 to 3600"),
        ({"maxConcurrent": 1, "requestCount": 1}, "requestCount: is set together with maxConc"),
        ({"maxConcurrent": 1, "per": "day"}, "per: is set together with maxConcurrent"),
        ({"maxConcurrent": 1, "guardSeconds": 0}, "guardSeconds: is set together with maxConc"),
        ({"maxConcurrent": 2, "headroom": {"reserve": 2}}, "headroom.reserve: is 2: must be less"),
        ({"maxConcurrent": 2, "headroom": {"pace": True}}, "headroom.pace: is set together with"),
        ({"leaseSeconds": 5}, "leaseSeconds: is set, but maxConcurrent is not"),
        ({"requestCount": 1, "per": "week"}, "per: is 'week': must be hour, day or month"),
        ({"requestCount": 1, "per": "day", "windowSeconds": 1}, "windowSeconds: is set together"),
        ({"requestCount": 1, "per": "day", "algorithm": "token_bucket"}, "algorithm: is set toget"),
        ({"requestCount": 1, "per": "day", "timeZone": ""}, "timeZone: is '' with 0 bytes"),
        ({"requestCount": 1, "timeZone": "UTC"}, "timeZone: is set, but per is not"),
        ({"per": "day"}, "requestCount: is required"),
        ({"requestCount": 1}, "windowSeconds: is required, but not set: set it, or per"),
    ],
)
def test_an_error_names_the_field_and_the_rule(mapping, message):
    with pytest.raises(InvalidInput) as raised:
        RateLimit.of(mapping)
    assert str(raised.value).startswith(f"rateLimit.{message}")


def test_errors_of_the_constructor_name_its_arguments():
    with pytest.raises(InvalidInput, match=r"^window_seconds: is set together with per"):
        RateLimit(5, 60, per="day")
    with pytest.raises(InvalidInput, match=r"^request_count: is set together with max_concurrent"):
        RateLimit(5, max_concurrent=5)
    with pytest.raises(WrongType, match=r"^window_seconds: is required"):
        RateLimit(5)


@pytest.mark.parametrize(
    ("fields", "shown"),
    [
        ({"max_concurrent": 5}, "5 concurrent calls"),
        ({"per": v1.PERIOD_DAY, "time_zone": "Asia/Tokyo"}, "5 per calendar day in Asia/Tokyo"),
        ({}, "5 per 31622400 s"),
    ],
)
def test_a_blocker_shows_the_kind_of_its_limit(fields, shown):
    limit = v1.RateLimit(request_count=5, window=to_duration(31_622_400 * 10**9), **fields)
    assert describe_blocker(v1.Blocker(limit=limit)) == f"the limit of {shown} has no room"


def test_a_node_counts_a_calendar_quota(client, name):
    monthly = RateLimit(2, per="month", time_zone="america/los_angeles")
    connection = Connection("test", name, rate_limit=[monthly, RateLimit(9, 366 * 86400)])
    with client.acquire(connection, cost=2, timeout=PATIENCE) as permit:
        assert (permit.hold, permit.hand_on()) == (None, None)
    with pytest.raises(NotNow, match="2 per calendar month in America/Los_Angeles") as raised:
        client.acquire(connection, max_wait=0)
    assert 0 < raised.value.retry_after < 32 * 86400


def test_a_node_refuses_an_unknown_zone(client, name):
    limit = RateLimit(1, per="day", time_zone="Mars/Olympus")
    with pytest.raises(InvalidInput, match=r"time_zone.*Mars/Olympus"):
        client.acquire(Connection("test", name, rate_limit=limit), timeout=PATIENCE)
