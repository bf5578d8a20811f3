"""A worker with an embedded node: ``python ending_worker.py CASE``. Each case is a way to end.

Before its end, the worker freezes its node and prints the node's process id. The test then sees
whether the worker waits, however fast a node is.
"""

from __future__ import annotations

import asyncio
import atexit
import multiprocessing
import os
import signal
import sys
import time
from collections.abc import Callable
from signal import SIG_IGN, SIGTERM

from turnstile import Connection, RateLimit, Turnstile

client: Turnstile


def say(text: object) -> None:
    print(text, flush=True)


def start() -> None:
    global client
    client = Turnstile.embedded(log="error")


def call() -> None:
    client.throttle(Connection("test", "end", rate_limit=RateLimit(100, 1)), lambda: say("called"))


def freeze() -> None:
    assert client._handle._own_node is not None
    pid = client._handle._own_node.pid
    os.kill(pid, signal.SIGSTOP)
    os.waitid(os.P_PID, pid, os.WSTOPPED)
    say(f"node {pid}")


def terminate() -> None:
    os.kill(os.getpid(), SIGTERM)


def die() -> None:
    freeze()
    try:
        terminate()
        time.sleep(600)
    finally:
        say("finally")


def no_handler() -> None:
    start()
    die()


def exiting_handler() -> None:
    signal.signal(SIGTERM, lambda *_: sys.exit(143))
    raised_again()


def handler_before() -> None:
    signal.signal(SIGTERM, lambda *_: (call(), freeze(), sys.exit(3)))
    start()
    terminate()


def chaining_handler() -> None:
    def handle(*arguments: object) -> None:
        if callable(former):
            former(*arguments)

    start()
    former = signal.signal(SIGTERM, handle)
    terminate()
    call()
    freeze()


def ignored() -> None:
    signal.signal(SIGTERM, SIG_IGN)
    start()
    terminate()
    call()
    freeze()


def raised_again() -> None:
    """As uvicorn does it around the start of an application."""
    former = signal.signal(SIGTERM, lambda *_: None)
    start()
    terminate()
    call()
    freeze()
    signal.signal(SIGTERM, former)
    signal.raise_signal(SIGTERM)
    say("survived")


def asyncio_handler() -> None:
    async def serve() -> None:
        stopping = asyncio.Event()
        asyncio.get_running_loop().add_signal_handler(SIGTERM, stopping.set)
        terminate()
        await stopping.wait()
        call()

    start()
    asyncio.run(serve())
    die()


def closing_handler() -> None:
    start()
    signal.signal(SIGTERM, lambda *_: (client.close(), sys.exit(3)))
    freeze()
    terminate()


def exception() -> None:
    start()
    freeze()
    raise RuntimeError


def forks() -> None:
    start()
    for _ in range(10):
        child = multiprocessing.get_context("fork").Process(target=time.sleep, args=(600,))
        child.start()
        child.terminate()
        child.join()
        assert child.exitcode == -SIGTERM
    if os.fork() == 0:
        say(f"child has default: {not is_caught()}")
        sys.exit()
    os.wait()
    call()
    die()


def first_process() -> None:
    start()
    terminate()
    call()


def closed() -> None:
    def state() -> object:
        return is_caught(), signal.getsignal(SIGTERM), dict(vars(sys.modules["_signal"]))

    before = state()
    closers: list[Callable[[], None]] = [
        lambda: client.close(),
        lambda: asyncio.run(client.aio.close()),
    ]
    for close in closers:
        start()
        assert state() == before
        close()
        assert state() == before


def is_caught() -> bool:
    with open("/proc/self/status") as status:
        mask = next(line for line in status if line.startswith("SigCgt:")).split()[1]
    return bool(int(mask, 16) >> (SIGTERM - 1) & 1)


if __name__ == "__main__":
    atexit.register(say, "atexit")
    globals()[sys.argv[1]]()
