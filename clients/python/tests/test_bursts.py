"""Many calls at once, also in a process with little CPU time."""

from __future__ import annotations

import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness import IS_LONG, MEASUREMENTS, PATIENCE, NodeProcess, environment

from turnstile import Connection, RateLimit, Turnstile

WHOLE_WINDOW, STARVED = (2700, 500) if IS_LONG else (500, 200)
"""The numbers of calls. A wasted slot would make one of them wait for an hour."""

# The threads wait for a signal. Otherwise the calls would come one by one, as the threads start.
PROGRAM = f"""
import sys, threading, time
from turnstile import Connection, RateLimit, Turnstile

def call():
    go.wait()
    client.throttle(connection, lambda: calls.append(1), timeout={PATIENCE})

with Turnstile([sys.argv[1]]) as client:
    limit = RateLimit({STARVED}, 3600)
    connection = Connection("test", sys.argv[2], rate_limit=limit)
    client.acquire(connection).give_back()
    go, calls = threading.Event(), []
    threads = [threading.Thread(target=call) for _ in range({STARVED})]
    for thread in threads:
        thread.start()
    print("ready", flush=True)
    began = time.monotonic()
    go.set()
    for thread in threads:
        thread.join()
    print(len(calls), time.monotonic() - began)
"""


def test_a_burst_of_a_whole_window_runs_at_once(client: Turnstile, name: str) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(WHOLE_WINDOW, 3600))
    go = threading.Event()

    def call(number: int) -> int:
        go.wait()
        return client.throttle(connection, lambda: number, timeout=PATIENCE)

    with ThreadPoolExecutor(WHOLE_WINDOW) as pool:
        results = pool.map(call, range(WHOLE_WINDOW))
        began = time.monotonic()
        go.set()
        assert list(results) == list(range(WHOLE_WINDOW))
        took = time.monotonic() - began
    MEASUREMENTS.append(f"{WHOLE_WINDOW:,} calls at once took {took:.2f} s")
    assert not IS_LONG or took < 10
    assert client.try_acquire(connection) is None


def test_a_process_with_a_quarter_of_a_core_wastes_no_slot(
    shared_node: NodeProcess, name: str
) -> None:
    command = [sys.executable, "-c", PROGRAM, shared_node.address, name]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment()) as program:
        try:
            assert program.stdout is not None
            assert program.stdout.readline() == "ready\n"
            while program.poll() is None:
                program.send_signal(signal.SIGSTOP)
                time.sleep(0.075)
                program.send_signal(signal.SIGCONT)
                time.sleep(0.025)
        finally:
            program.kill()
        calls, took = map(float, program.stdout.read().split())
    MEASUREMENTS.append(f"{STARVED} calls at once with a quarter of a core took {took:.2f} s")
    assert calls == STARVED
    assert not IS_LONG or took < 5
