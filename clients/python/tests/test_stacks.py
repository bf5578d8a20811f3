"""Reading the stacks of threads does not freeze the process."""

import gc
import subprocess
import sys

from turnstile._base.stacks import current_frames

PROGRAM = """
import gc, threading
from turnstile._base.stacks import current_frames

for _ in range(50):
    threading.Thread(target=threading.Event().wait, daemon=True).start()
gc.collect()
gc.set_threshold(30)
garbage = [threading.local()]
garbage.append(garbage)
del garbage
assert len(current_frames()) > 50 and gc.isenabled()
gc.disable()
current_frames()
assert not gc.isenabled()
"""


def test_a_due_collection_of_a_thread_local_causes_no_deadlock():
    subprocess.run([sys.executable, "-c", PROGRAM], check=True, timeout=120)


def test_no_other_thread_can_find_the_collector_paused():
    states = []

    def trace(frame, event, argument):
        states.append(gc.isenabled())
        return trace

    previous = sys.gettrace()
    sys.settrace(trace)
    try:
        current_frames()
    finally:
        sys.settrace(previous)
    assert set(states) == {True}
