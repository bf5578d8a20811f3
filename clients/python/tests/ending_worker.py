"""A worker with an embedded node: ``python ending_worker.py CASE``. Each case is a way to end.

Before its end, the worker freezes its node and prints the node's process id. The test then sees
whether the worker waits, however fast a node is.
"""

from __future__ import annotations

import asyncio
import atexit
import faulthandler
import multiprocessing
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from signal import SIG_DFL, SIG_IGN, SIGTERM

from turnstile import Connection, RateLimit, Turnstile

client: Turnstile


def say(text: object) -> None:
    print(text, flush=True)


def start() -> None:
    global client
    client = Turnstile.embedded(memory=True, log="error")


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


def busy_thread() -> None:
    """The thread must end with the signal, and not work on while the node stops."""
    start()
    assert client._handle._own_node is not None
    node = client._handle._own_node.pid

    def outlive_the_node() -> None:
        try:
            os.waitid(os.P_PID, node, os.WEXITED | os.WNOWAIT)
        finally:
            say("finally")

    threading.Thread(target=outlive_the_node).start()
    die()


def no_interpreter() -> None:
    sys.executable = ""
    no_handler()


def started_in_thread() -> None:
    asyncio.run(asyncio.to_thread(start))
    die()


def restored_default() -> None:
    """As uvicorn does it if the program has started the node before the server."""
    start()
    former = signal.signal(SIGTERM, lambda *_: None)
    terminate()
    call()
    signal.signal(SIGTERM, former)
    die()


def announcing_handler() -> None:
    """The program chains to the handler of a server, which later restores the default."""
    signal.signal(SIGTERM, lambda *_: call())
    start()
    previous = signal.getsignal(SIGTERM)
    signal.signal(SIGTERM, lambda *event: (client.announce_stop(), previous(*event)))
    terminate()
    signal.signal(SIGTERM, SIG_DFL)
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
    def state() -> tuple[object, ...]:
        return is_caught(), signal.getsignal(SIGTERM), dict(vars(sys.modules["_signal"]))

    before = state()
    closers: list[Callable[[], None]] = [
        lambda: client.close(),
        lambda: asyncio.run(client.aio.close()),
    ]
    for close in closers:
        start()
        assert state()[1:] == before[1:]
        close()
        assert state() == before


def own_handler() -> None:
    def handle(*_: object) -> None:
        pass

    start()
    assert signal.signal(SIGTERM, handle) is SIG_DFL
    assert signal.getsignal(SIGTERM) is handle
    client.close()
    start()
    assert signal.getsignal(SIGTERM) is handle


def native_handler() -> None:
    """Python's table shows the default for a handler in C."""
    faulthandler.register(SIGTERM, file=sys.stdout)
    start()
    terminate()
    client.close()
    terminate()


def is_caught() -> bool:
    with open("/proc/self/status") as status:
        mask = next(line for line in status if line.startswith("SigCgt:")).split()[1]
    return bool(int(mask, 16) >> (SIGTERM - 1) & 1)


if __name__ == "__main__":
    atexit.register(say, "atexit")
    globals()[sys.argv[1]]()
