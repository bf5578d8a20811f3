"""Many calls at once, also in a process with little CPU time."""

from __future__ import annotations

import signal
import subprocess
import sys
import threading
import time

from harness import MEASUREMENTS, NodeProcess, environment

from turnstile import Connection, RateLimit, Turnstile

# The threads wait for a signal. Otherwise the calls would come one by one, as the threads start,
# and the tests would measure how fast this machine starts threads.
PROGRAM = """
import sys, threading, time
from turnstile import Connection, RateLimit, Turnstile

def call():
    go.wait()
    client.throttle(connection, lambda: None)

with Turnstile([sys.argv[1]]) as client:
    connection = Connection("test", sys.argv[2], rate_limit=RateLimit(500, 60))
    client.acquire(connection).give_back()
    go = threading.Event()
    threads = [threading.Thread(target=call) for _ in range(500)]
    for thread in threads:
        thread.start()
    print("ready", flush=True)
    began = time.monotonic()
    go.set()
    for thread in threads:
        thread.join()
    print(time.monotonic() - began)
"""


def test_a_burst_of_a_whole_window_runs_at_once(client: Turnstile, name: str) -> None:
    connection = Connection("test", name, rate_limit=RateLimit(2700, 900))
    go = threading.Event()

    def call() -> None:
        go.wait()
        client.throttle(connection, lambda: None)

    threads = [threading.Thread(target=call) for _ in range(2700)]
    for thread in threads:
        thread.start()
    began = time.monotonic()
    go.set()
    for thread in threads:
        thread.join()
    took = time.monotonic() - began
    MEASUREMENTS.append(f"2,700 calls at once took {took:.2f} s")
    assert took < 10
    assert client.try_acquire(connection) is None


def test_a_process_with_a_quarter_of_a_core_wastes_no_slot(
    shared_node: NodeProcess, name: str
) -> None:
    command = [sys.executable, "-c", PROGRAM, shared_node.address, name]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment()) as program:
        try:
            assert program.stdout is not None
            assert program.stdout.readline() == "ready\n"
            ends_at = time.monotonic() + 20
            while program.poll() is None and time.monotonic() < ends_at:
                program.send_signal(signal.SIGSTOP)
                time.sleep(0.075)
                program.send_signal(signal.SIGCONT)
                time.sleep(0.025)
        finally:
            program.kill()
        took = float(program.stdout.read())
    MEASUREMENTS.append(f"500 calls at once with a quarter of a core took {took:.2f} s")
    assert took < 5
