"""A worker that goes on after SIGTERM: ``python stopping_worker.py CASE``.

After each case, it makes a call and ends without its exit handlers, as if it were killed.
"""

from __future__ import annotations

import asyncio
import os
import signal
import sys
from signal import SIGTERM

from turnstile import Connection, RateLimit, Turnstile


def start() -> Turnstile:
    return Turnstile.embedded(memory=True, log="error")


def kill_node(client: Turnstile) -> None:
    assert client._handle._own_node is not None
    pid = client._handle._own_node.pid
    os.kill(pid, signal.SIGKILL)
    os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)


def listen() -> asyncio.Event:
    stopping = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(SIGTERM, stopping.set)
    return stopping


def no_signal() -> Turnstile:
    return start()


def first_process() -> Turnstile:
    client = start()
    signal.raise_signal(SIGTERM)
    return client


def loop_before() -> Turnstile:
    async def serve() -> Turnstile:
        stopping = listen()
        client = await asyncio.to_thread(start)
        signal.raise_signal(SIGTERM)
        await stopping.wait()
        return client

    return asyncio.run(serve())


def loop_after() -> Turnstile:
    async def serve() -> None:
        stopping = listen()
        signal.raise_signal(SIGTERM)
        await stopping.wait()

    client = start()
    asyncio.run(serve())
    return client


def announcing_handler() -> Turnstile:
    client = start()
    signal.signal(SIGTERM, lambda *_: client.announce_stop())
    signal.raise_signal(SIGTERM)
    # These lines would fill the pipe.
    for _ in range(10_000):
        client.aio.announce_stop()
    return client


def forked_child() -> Turnstile:
    client = start()
    signal.signal(SIGTERM, lambda *_: client.announce_stop())
    if os.fork() == 0:
        signal.raise_signal(SIGTERM)
        os._exit(0)
    assert os.wait()[1] == 0
    return client


def ended_node() -> Turnstile:
    """The final call starts the node again."""
    client = start()
    kill_node(client)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    client.announce_stop()
    signal.signal(signal.SIGPIPE, signal.SIG_IGN)
    return client


if __name__ == "__main__":
    connection = Connection("test", "stop", rate_limit=RateLimit(100, 1))
    globals()[sys.argv[1]]().throttle(connection, lambda: print("called", flush=True))
    os._exit(0)
