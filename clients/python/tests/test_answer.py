"""The answer that passes from the session's thread to a caller."""

from __future__ import annotations

import sys
from collections.abc import Callable
from concurrent.futures import CancelledError, ThreadPoolExecutor
from types import FrameType
from typing import Any

import pytest
from harness import PATIENCE

from turnstile._base.answer import Answer

MAX_LINES = 10
"""More than any method of an answer runs."""


def interleave(
    first: Callable[[], object], line: int, second: Callable[[], object]
) -> list[object]:
    """Runs ``second`` before that line of ``first``, as another thread might, or else after it.
    Returns both results.
    """
    results: list[object] = []
    lines = iter(range(sys.maxsize))

    def trace(_frame: FrameType, event: str, _argument: object) -> Any:
        if event == "line" and next(lines) == line:
            results.append(second())
        return trace

    former = sys.gettrace()
    sys.settrace(trace)
    try:
        result = first()
    finally:
        sys.settrace(former)
    return [result, *(results or [second()])]


@pytest.mark.parametrize("line", range(MAX_LINES))
def test_either_a_result_or_a_cancellation_counts(line: int) -> None:
    one: Answer[int] = Answer()
    is_cancelled, has_succeeded = interleave(one.cancel, line, lambda: one.succeed(7))
    assert is_cancelled != has_succeeded == (one.peek() == 7)
    other: Answer[int] = Answer()
    has_succeeded, is_cancelled = interleave(lambda: other.succeed(7), line, other.cancel)
    assert is_cancelled != has_succeeded == (other.peek() == 7)


@pytest.mark.parametrize("line", range(MAX_LINES))
def test_a_waiter_is_notified_whenever_the_result_arrives(line: int) -> None:
    answer: Answer[int] = Answer()
    seen: list[int | None] = []
    interleave(
        lambda: answer.when_done(lambda: seen.append(answer.peek())),
        line,
        lambda: answer.succeed(7),
    )
    assert set(seen) == {7}


@pytest.mark.parametrize("line", range(6))
def test_a_result_that_arrives_before_the_caller_sleeps_is_not_missed(line: int) -> None:
    answer: Answer[int] = Answer()
    assert interleave(answer.result, line, lambda: answer.succeed(7)) == [7, True]


def test_a_cancellation_wakes_the_caller_and_stays() -> None:
    answer: Answer[int] = Answer()
    with ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(answer.result)
        assert answer.cancel()
        assert isinstance(waiting.exception(PATIENCE), CancelledError)
    answer.fail(OSError())
    assert answer.cancel()


def test_an_error_is_raised_and_cannot_be_cancelled() -> None:
    answer: Answer[int] = Answer()
    answer.fail(OSError("lost"))
    assert (answer.done(), answer.cancel(), answer.peek()) == (True, False, None)
    with pytest.raises(OSError, match="lost"):
        answer.result()
