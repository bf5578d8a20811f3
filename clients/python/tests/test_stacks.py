"""Reading the stacks of threads does not freeze the process."""

import gc
import subprocess
import sys

import pytest

from turnstile._base.stacks import current_frames

PROGRAM = """
import gc, threading
from turnstile._base.stacks import current_frames
from turnstile._sessions.interrupt import _current_interrupt_id

for _ in range(50):
    threading.Thread(target=threading.Event().wait, daemon=True).start()
gc.collect()
gc.set_threshold(30)
garbage = [threading.local()]
garbage.append(garbage)
del garbage
assert {read} and gc.isenabled()
gc.disable()
assert {read} and not gc.isenabled()
"""


@pytest.mark.parametrize("read", ["len(current_frames()) > 50", "_current_interrupt_id() is None"])
def test_a_due_collection_of_a_thread_local_causes_no_deadlock(read):
    subprocess.run([sys.executable, "-c", PROGRAM.format(read=read)], check=True, timeout=120)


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
