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

import json
import threading
import urllib.error
import urllib.request
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import ThreadingHTTPServer
from typing import Any, NamedTuple

from ..http_answers import Answer, AnswerHandler

PATIENCE = 60
"""The seconds after which a test gives up waiting for something that must happen."""

PAGES = 6
"""The number of pages of ``/pages/N``."""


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
    """A platform that any process can call with :func:`fetch`.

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

    def handle(self, call: Call) -> Answer:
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


class _Server(ThreadingHTTPServer):
    # A fan-out connects in a burst.
    request_queue_size = 2048

    def handle_error(self, request, client_address):
        """Clients that are cancelled or killed leave before the end of a response."""


class _Handler(AnswerHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0))).decode()
        key = self.headers.get("authorization", "").removeprefix("Bearer").strip()
        self.send_answer(self.server.platform.handle(Call(self.path, key, body)))

    do_GET = do_POST = answer  # noqa: N815


@contextmanager
def recording_platform() -> Iterator[RecordingPlatform]:
    """Runs a platform on a free port of loopback."""
    with _Server(("127.0.0.1", 0), _Handler) as server:
        server.platform = RecordingPlatform(f"http://127.0.0.1:{server.server_port}")
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        try:
            yield server.platform
        finally:
            server.shutdown()
            thread.join()


_opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def fetch(url: str, key: str = "", body: object = None) -> Any:
    """Calls the platform, and returns its JSON. A status of 400 or more raises ``OSError``."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"authorization": f"Bearer {key}"})
    try:
        with _opener.open(request, timeout=PATIENCE) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        error.close()
        raise OSError(f"status {error.code}") from None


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
