from __future__ import annotations

import copy
import pickle

import pytest

from turnstile import (
    AlreadyGranted,
    BoundReached,
    Closed,
    CostOverLimit,
    DeadlineExceeded,
    Deferred,
    InvalidInput,
    NotNow,
    Refused,
    TurnstileError,
    Unavailable,
    WrongType,
)


@pytest.mark.parametrize(
    "error",
    [
        InvalidInput("cost", "is 0: must be 1 or more"),
        WrongType("cost", "is 'a': must be a whole number"),
        CostOverLimit("cost", "is 3: the limit allows 2"),
        NotNow(1.5, "the connection is paused"),
        Deferred(1.5, "the connection is paused", "ticket"),
        DeadlineExceeded("the timeout of 1 s has passed"),
        BoundReached("too many wait", "queued_per_key", 2.5),
        Unavailable("no node has answered", 3.5),
        Refused("no", "NEWS"),
        AlreadyGranted("granted"),
        Closed("the client was closed"),
    ],
    ids=lambda error: type(error).__name__,
)
def test_errors_can_be_pickled_and_copied(error: TurnstileError) -> None:
    for arrived in (pickle.loads(pickle.dumps(error)), copy.copy(error)):
        assert type(arrived) is type(error)
        assert str(arrived) == str(error)
        assert vars(arrived) == vars(error)


def test_not_now_needs_only_the_time() -> None:
    assert str(NotNow(1.5)) == "no slot now; retry after 1.500 s"
