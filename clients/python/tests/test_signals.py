"""A signal ends a wait as it would end a program's own wait, whichever thread receives it."""

import subprocess
import sys

from harness import PATIENCE, environment

PROGRAM = """
import signal, sys, threading, time, urllib.request
from turnstile import Connection, RateLimit, Turnstile

node, name = sys.argv[1:]
def send_to_this_thread():
    url = f"http://{node}/v1/connections/test/{name}/waiters"
    while b"niceness" not in urllib.request.urlopen(url).read():
        time.sleep(0.05)
    signal.pthread_kill(threading.get_ident(), signal.SIGUSR1)

signal.signal(signal.SIGUSR1, lambda *_: sys.exit(7))
client, hourly = Turnstile([node]), Connection("test", name, rate_limit=RateLimit(1, 3600))
client.acquire(hourly).done()
threading.Thread(target=send_to_this_thread).start()
client.acquire(hourly)
"""


def test_a_signal_for_another_thread_ends_the_wait_of_the_main_thread(shared_node, name):
    command = [sys.executable, "-c", PROGRAM, shared_node.address, name]
    assert subprocess.run(command, env=environment(), timeout=PATIENCE).returncode == 7
