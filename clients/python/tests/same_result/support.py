"""A platform that records its calls, and the comparison of a program's two runs.

Each program of this folder is written once. It runs without Turnstile and with it, each time
against a platform of its own, and both runs must have the same :class:`Outcome`:

```text
with recording_platform() as platform:
    without = platform.outcome(program(platform.url, unthrottled))
with recording_platform() as platform:
    throttled = platform.outcome(program(platform.url, client))
assert_same(without, throttled)
```

The one allowed difference is that a job that runs again may repeat calls of its former run.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import NamedTuple

from harness.mock_platform import Answer, Seen, mock_platform

from .fetching import PAGES


class Call(NamedTuple):
    """A request that reached the platform."""

    path: str
    key: str
    """The bearer token of the request, or an empty string."""
    body: str


@dataclass
class Outcome:
    """What one run of a program returned and did."""

    result: object
    calls: list[Call]
    stored: list[str]
    """The bodies that were sent to ``/store``."""


@dataclass
class RecordingPlatform:
    """A platform that any process can call with :func:`.fetching.fetch`.

    | path | answer |
    |---|---|
    | ``/pages/N`` | ``{"items": ["KEY-N-0", "KEY-N-1"], "next": N + 1}``; the last has no next |
    | ``/store`` | stands for the program's own database: it records the body, and is not a call |
    | any other | ``{"path": ..., "key": ...}`` |
    """

    url: str = ""
    calls: list[Call] = field(default_factory=list)
    stored: list[str] = field(default_factory=list)
    answer: Callable[[Call], Answer | None] = lambda _: None
    """Answers a recorded call in place of the table, unless it returns ``None``. It may block."""

    def outcome(self, result: object) -> Outcome:
        """The outcome of the run that has returned ``result``."""
        return Outcome(result, list(self.calls), list(self.stored))

    def handle(self, seen: Seen) -> Answer:
        key = seen.headers.get("authorization", "").removeprefix("Bearer").strip()
        call = Call(seen.target, key, seen.body.decode())
        if call.path == "/store":
            self.stored.append(call.body)
            return Answer()
        self.calls.append(call)
        if (answer := self.answer(call)) is not None:
            return answer
        if call.path.startswith("/pages/"):
            page = int(call.path.removeprefix("/pages/"))
            items = [f"{call.key}-{page}-{index}" for index in range(2)]
            return Answer(body={"items": items, "next": page + 1 if page < PAGES else None})
        return Answer(body={"path": call.path, "key": call.key})


@contextmanager
def recording_platform() -> Iterator[RecordingPlatform]:
    """Runs a platform on a free port of loopback."""
    platform = RecordingPlatform()
    with mock_platform(platform.handle) as platform.url:
        yield platform


def assert_same(
    without: Outcome, throttled: Outcome, *, in_order: bool = False, reruns: bool = False
) -> None:
    """Checks that two runs have the same result, calls and stored values, and made calls at all.

    :param in_order: the program is sequential, so the order of its effects must be equal too.
    :param reruns: a job ran again, so only the first occurrence of each effect counts.
    """
    assert without.calls, "the program made no call, so the comparison would prove nothing"
    assert throttled.result == without.result

    def compared(effects):
        kept = list(dict.fromkeys(effects)) if reruns else effects
        return kept if in_order else Counter(kept)

    assert compared(throttled.calls) == compared(without.calls)
    assert compared(throttled.stored) == compared(without.stored)
