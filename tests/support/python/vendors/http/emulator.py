"""A platform that records its calls, refuses those over its limit, and replies on command."""

from __future__ import annotations

import json
import ssl
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from subprocess import PIPE, Popen


@dataclass(frozen=True)
class Seen:
    """A request as the platform has received it."""

    at: float
    """The wall clock, in seconds."""
    method: str
    path: str
    headers: dict[str, str]
    """By name in lower case."""
    body: bytes

    @property
    def json(self) -> dict[str, object]:
        """The JSON body."""
        return dict(json.loads(self.body))


@dataclass(frozen=True)
class Reply:
    """A response. Each of ``events`` is streamed before the next is taken."""

    body: object = None
    status: int = 200
    headers: dict[str, str] = field(default_factory=dict)
    events: Iterable[str] = ()

    def with_headers(self, headers: dict[str, str]) -> Reply:
        return replace(self, headers={**self.headers, **headers})


class Emulator:
    """A running platform. It allows ``limit`` calls in any ``window`` of seconds."""

    def __init__(
        self,
        reply: Callable[[Seen], Reply],
        limit: int = 1_000_000,
        window: float = 1,
        tls: ssl.SSLContext | None = None,
    ) -> None:
        self.seen: list[Seen] = []
        self.refused = 0
        self._reply = reply
        self._limit, self._window = limit, window
        self._accepted: deque[float] = deque()
        self._lock = threading.Lock()
        self._server = _Server(("127.0.0.1", 0), _handler(self))
        self._scheme = "https" if tls else "http"
        if tls:
            self._server.socket = tls.wrap_socket(self._server.socket, server_side=True)
        self._thread = threading.Thread(target=self._server.serve_forever, args=(0.05,))
        self._thread.start()

    @property
    def url(self) -> str:
        """The URL without a slash at the end."""
        return f"{self._scheme}://127.0.0.1:{self._server.server_address[1]}"

    def answer(self, seen: Seen) -> Reply:
        """Records a request, and decides its response."""
        now = time.monotonic()
        with self._lock:
            self.seen.append(seen)
            while self._accepted and self._accepted[0] <= now - self._window:
                self._accepted.popleft()
            if len(self._accepted) >= self._limit:
                self.refused += 1
                return Reply({"error": {"message": "too many"}}, 429, {"Retry-After": "1"})
            self._accepted.append(now)
        return self._reply(seen)

    def stop(self) -> None:
        """Ends the platform."""
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()


class _Server(ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 512

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignores clients that have left."""


def _handler(emulator: Emulator) -> type[BaseHTTPRequestHandler]:
    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_GET(self) -> None:
            at = time.time()
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            headers = {name.lower(): value for name, value in self.headers.items()}
            reply = emulator.answer(Seen(at, self.command, self.path, headers, body))
            if reply.events:
                self._stream(reply)
            else:
                self._respond(reply)

        do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

        def _respond(self, reply: Reply) -> None:
            body = b"" if reply.status == 304 else json.dumps(reply.body).encode()
            self.send_response(reply.status)
            headers = {"Content-Type": "application/json", **reply.headers}
            for name, value in {**headers, "Content-Length": str(len(body))}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

        def _stream(self, reply: Reply) -> None:
            self.send_response(reply.status)
            self.send_header("Content-Type", "text/event-stream")
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            for event in reply.events:
                self.wfile.write(f"{len(event.encode()):x}\r\n{event}\r\n".encode())
            self.wfile.write(b"0\r\n\r\n")

        def log_message(self, format: str, *args: object) -> None:
            """Logs nothing."""

    return Handler


USAGE = {"prompt_tokens": 9, "completion_tokens": 5, "total_tokens": 14}


def complete(_: Seen) -> Reply:
    """Replies to a chat completion."""
    message = {"role": "assistant", "content": "Hello"}
    choice = {"index": 0, "message": message, "finish_reason": "stop"}
    completion = {"id": "c", "object": "chat.completion", "created": 1, "model": "gpt-x"}
    return Reply({**completion, "choices": [choice], "usage": USAGE})


class EmulatorProcess:
    """A platform in a process of its own, which completes chats. Busy clients do not delay it."""

    def __init__(self, limit: int, window: float) -> None:
        command = [sys.executable, "-I", __file__, str(limit), str(window)]
        self._process = Popen(command, stdin=PIPE, stdout=PIPE, text=True)
        assert self._process.stdout is not None
        self.url = self._process.stdout.readline().strip()

    def stop(self) -> tuple[int, list[float]]:
        """Ends the platform. Returns how many calls it refused, and when the others came."""
        output, _ = self._process.communicate(timeout=60)
        refused, times = json.loads(output)
        return refused, times


def main() -> None:
    """Runs a platform until the input ends."""
    emulator = Emulator(complete, int(sys.argv[1]), float(sys.argv[2]))
    print(emulator.url, flush=True)
    sys.stdin.read()
    emulator.stop()
    print(json.dumps([emulator.refused, [seen.at for seen in emulator.seen]]))


if __name__ == "__main__":
    main()
