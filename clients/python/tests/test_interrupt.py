"""One Ctrl-C ends a program whose threads wait for slots."""

from __future__ import annotations

import signal
import subprocess
import sys
import time
from functools import partial
from pathlib import Path
from subprocess import PIPE

import pytest
from harness import IS_LONG, MEASUREMENTS, PATIENCE, NodeProcess, environment, labels, wait_until

from turnstile import Connection, RateLimit
from turnstile._sessions.interrupt import InterruptWatch
from turnstile._wire.pending import PendingAcquire

from .patience import without_slowness

PROGRAM = r"""
import os, signal, sys
from concurrent.futures import ThreadPoolExecutor
from turnstile import Connection, RateLimit, Turnstile

# Shells ignore it for what they run in the background, such as these tests.
signal.signal(signal.SIGINT, signal.default_int_handler)
address, name, count = sys.argv[1:]
numbers = range(int(count))
slack = Connection("test", name, rate_limit=RateLimit(2, 3600))

def say(text):
    # One write, because several threads print.
    os.write(1, f"{text}\n".encode())

def call(number):
    say(f"call {number}")

"""

IN_BLOCKS = """
with Turnstile([address]) as client, ThreadPoolExecutor(4) as pool:
    calls = [pool.submit(client.throttle, slack, lambda: call(number)) for number in numbers]
    say("submitted")
    for done in calls:
        done.result()
"""

IN_FINALLY = """
client, pool = Turnstile([address]), ThreadPoolExecutor(4)
calls = pool.map(lambda number: client.throttle(slack, lambda: call(number)), numbers)
say("submitted")
try:
    list(calls)
finally:
    pool.shutdown()
"""

WITHOUT_BLOCKS = """
client, pool = Turnstile([address]), ThreadPoolExecutor(4)
calls = pool.map(lambda number: client.throttle(slack, lambda: call(number)), numbers)
say("submitted")
list(calls)
"""

RETRIES = """
def retry():
    while True:
        try:
            return client.throttle(slack, lambda: call(0))
        except Exception as error:
            say(error)

with Turnstile([address]) as client, ThreadPoolExecutor(4) as pool:
    calls = [pool.submit(retry) for _ in numbers]
    say("submitted")
    for done in calls:
        done.result()
"""


def communicate(program: subprocess.Popen[str]) -> tuple[str, str]:
    """The output and errors of a program. If it does not end, the error has its stacks."""
    try:
        # Its calls fail one by one, which takes seconds on a busy machine.
        return program.communicate(timeout=60)
    except subprocess.TimeoutExpired:
        program.send_signal(signal.SIGABRT)
        _, errors = program.communicate()
        raise AssertionError(f"{program.args!r} did not end:\n{errors}") from None


def is_waiting(program: subprocess.Popen[str], node: NodeProcess, connection: str) -> bool:
    """Whether all threads of the pool wait for slots, and the main thread sleeps."""
    status = Path(f"/proc/{program.pid}/status")
    return len(labels(node.address, connection)) == 4 and "\nState:\tS" in status.read_text()


def test_one_interrupt_ends_programs_whose_thread_pools_wait(
    shared_node: NodeProcess, name: str
) -> None:
    programs: list[subprocess.Popen[str]] = []
    try:
        for number, main in enumerate((IN_BLOCKS, IN_FINALLY, WITHOUT_BLOCKS, RETRIES)):
            command = [
                sys.executable,
                "-X",
                "faulthandler",
                "-c",
                PROGRAM + main,
                shared_node.address,
                f"{name}-{number}",
                str(10_000 if IS_LONG else 500),
            ]
            programs.append(
                subprocess.Popen(command, stdout=PIPE, stderr=PIPE, text=True, env=environment())
            )
        for number, program in enumerate(programs):
            assert program.stdout is not None
            lines = sorted(program.stdout.readline()[:4] for _ in range(3))
            assert lines == ["call", "call", "subm"]
            # An interrupt while the main thread is at work in a `with` block can leave a lock of
            # the pool locked: https://github.com/python/cpython/issues/74174.
            wait_until(partial(is_waiting, program, shared_node, f"test/{name}-{number}"))
        for program in programs:
            program.send_signal(signal.SIGINT)
        began = time.monotonic()
        ended = [communicate(program) for program in programs]
        took = time.monotonic() - began
    finally:
        for program in programs:
            program.kill()
            program.communicate()
    MEASUREMENTS.append(f"{len(programs)} programs ended {took:.2f} s after Ctrl-C")
    assert [program.returncode for program in programs] == [-signal.SIGINT] * len(programs)
    assert [
        (output, without_slowness(errors).rstrip().rpartition("\n")[2]) for output, errors in ended
    ] == [("", "KeyboardInterrupt")] * len(programs)


SAVES = """
import time
client, old = Turnstile([address]), ThreadPoolExecutor(4)
store = Connection("store", name, rate_limit=RateLimit({per_second}, 1))
old.submit(client.throttle, store, lambda: None).result()
# A call whose grant is on its way is listed as waiting too, so the limit is used up first.
client.throttle(slack, lambda: None, cost=2)
waiting = [old.submit(client.throttle, slack, lambda: None) for _ in range(4)]
try:
    sys.stdin.readline()
except KeyboardInterrupt:
    with {pool} as pool:
        saves = [pool.submit(client.throttle, store, lambda: time.sleep(0.1)) for _ in numbers]
    say([sum(it.exception() is None for it in calls) for calls in (waiting, saves)])
"""


@pytest.mark.parametrize("per_second", [1000, 12])
@pytest.mark.parametrize("pool", ["old", "ThreadPoolExecutor(4)"])
def test_work_after_a_caught_interrupt_is_done(shared_node, name, pool, per_second):
    main = SAVES.format(pool=pool, per_second=per_second)
    command = [sys.executable, "-c", PROGRAM + main, shared_node.address, name, "20"]
    with subprocess.Popen(command, stdin=PIPE, stdout=PIPE, text=True) as program:
        try:
            wait_until(partial(is_waiting, program, shared_node, f"test/{name}"))
            program.send_signal(signal.SIGINT)
            assert program.wait(PATIENCE) == 0
            assert program.stdout.read() == "[0, 20]\n"
        finally:
            program.kill()


DRAINS = """
client, pool = Turnstile([address]), ThreadPoolExecutor(4)
calls = [pool.submit(client.throttle, slack, int, label=str(number)) for number in numbers]
try:
    sys.stdin.readline()
except KeyboardInterrupt:
    pool.shutdown()
"""


def test_a_pool_that_is_drained_after_a_caught_interrupt_keeps_its_queued_tasks(shared_node, name):
    command = [sys.executable, "-c", PROGRAM + DRAINS, shared_node.address, name, "10"]
    with subprocess.Popen(command, stdin=PIPE) as program:
        try:
            wait_until(lambda: max(labels(shared_node.address, f"test/{name}"), default="") == "5")
            wait_until(partial(is_waiting, program, shared_node, f"test/{name}"))
            program.send_signal(signal.SIGINT)
            wait_until(lambda: sorted(labels(shared_node.address, f"test/{name}")) == list("6789"))
        finally:
            program.kill()


def test_an_interrupt_that_the_program_handles_quickly_ends_no_request():
    cancelled = []
    watch = InterruptWatch(lambda _: None, cancelled.append)
    call = PendingAcquire.of(Connection("test", "quick", rate_limit=RateLimit(1, 1)))
    watch.acquire(call)
    due = watch.poll(time.monotonic())
    for checks, expected in ((1, []), (2, [call])):
        try:
            raise KeyboardInterrupt
        except KeyboardInterrupt:
            for _ in range(checks):
                due = watch.poll(due)
        due = watch.poll(due)
        assert cancelled == expected
