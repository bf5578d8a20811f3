"""A job names its connection in its arguments, which pass through its job system."""

from __future__ import annotations

import pickle
from dataclasses import dataclass

import pytest
from kombu.utils import json
from temporalio.contrib.pydantic import pydantic_data_converter
from temporalio.converter import DataConverter

import turnstile.celery  # noqa: F401
from turnstile import Connection, Follow, Headroom, RateLimit, Scope
from turnstile._jobs.naming import named_connection

PLAIN = Connection("crm", "acme", rate_limit=RateLimit(5, 60))
MAPPING = {
    "platform": "crm",
    "connection": "acme",
    "rateLimit": {"requestCount": 5, "windowSeconds": 60},
}
LIMITS = [
    RateLimit(max_concurrent=3, lease_seconds=5, headroom=True),
    RateLimit(10, per="day", time_zone="Europe/Paris", headroom=Headroom(2, 1, pace=True)),
    RateLimit(9, 1.5, dimension="tokens", algorithm="token_bucket", guard_seconds=0),
    RateLimit(400, 60, follow=Follow(leave_percent=0, up_to=500, source="openai")),
    RateLimit(3, 1, dimension="input_tokens", delivery_bound_seconds=0, follow=Follow()),
]
FULL = Connection(
    "crm",
    "acme",
    niceness=0,
    rate_limit=LIMITS,
    scopes=[Scope("site", LIMITS[0], cost=2), Scope("mailbox")],
    fairness_key="team",
    fairness_weight=2,
    label="",
)


@dataclass
class Sync:
    page: int
    account: Connection


@pytest.mark.parametrize(
    ("args", "kwargs"),
    [
        ([PLAIN, FULL], {"other": FULL}),
        ([MAPPING], {}),
        ([Sync(1, PLAIN)], {}),
        ([{"platform": "crm", "account": MAPPING}], {}),
        ([1], {"page": 1, "account": PLAIN}),
        ([], {"account": MAPPING}),
    ],
)
def test_a_connection_is_found(args, kwargs):
    assert named_connection(args, kwargs) == PLAIN


@pytest.mark.parametrize(
    "args", [[], [1, PLAIN], [[PLAIN]], [Sync], [{"sync": Sync(1, PLAIN)}], [MAPPING | {"page": 1}]]
)
def test_other_arguments_name_no_connection(args):
    assert named_connection(args) is None


def through_temporal(converter):
    def copy(connection):
        payloads = converter.payload_converter.to_payloads([connection, Sync(1, connection)])
        alone, sync = converter.payload_converter.from_payloads(payloads, [Connection, Sync])
        assert (sync.account, sync.account.has_niceness) == (alone, alone.has_niceness)
        return alone

    return copy


COPIES = {
    "pickle": lambda connection: pickle.loads(pickle.dumps(connection)),
    "celery": lambda connection: json.loads(json.dumps(connection)),
    "temporal": through_temporal(DataConverter.default),
    "temporal with pydantic": through_temporal(pydantic_data_converter),
}


@pytest.mark.parametrize("copy", COPIES.values(), ids=COPIES)
@pytest.mark.parametrize(("connection", "has_niceness"), [(PLAIN, False), (FULL, True)])
def test_a_connection_survives_a_job_system(copy, connection, has_niceness):
    copied = copy(connection)
    assert (copied, copied.niceness, copied.has_niceness) == (connection, 0, has_niceness)


@pytest.mark.parametrize("niceness", [0, 3])
def test_in_a_pickle_of_the_previous_release_a_niceness_of_0_is_not_set(niceness):
    connection = object.__new__(Connection)
    connection.__setstate__(["crm", "acme", niceness, PLAIN.rate_limits, (), None, None, None])
    assert connection.has_niceness == bool(niceness)
