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


ENDS_DURING_A_COLLECTION = """
import gc, threading
from concurrent.futures import Future
from turnstile._holds.awaiting import Waits

def descend(depth, arrived, future):
    if depth:
        return descend(depth - 1, arrived, future)
    arrived.set()
    future.result()

class EndsThread:
    def __init__(self, thread, future):
        self.cycle, self.thread, self.future = self, thread, future

    def __del__(self):
        self.future.set_result(None)
        self.thread.join(0.1)

gc.freeze()
for allocations in range(1, 100):
    gc.disable()
    arrived, future = threading.Event(), Future()
    thread = threading.Thread(target=descend, args=(500, arrived, future))
    thread.start()
    arrived.wait()
    EndsThread(thread, future)
    # A dictionary from the free list would start no collection.
    taken = [{} for _ in range(100)]
    gc.set_threshold(gc.get_count()[0] + allocations)
    gc.enable()
    assert Waits().stalled_by(thread.ident) == {thread.ident}
    gc.collect()
"""


def test_a_thread_may_end_during_a_collection_while_its_stack_is_read():
    subprocess.run([sys.executable, "-c", ENDS_DURING_A_COLLECTION], check=True, timeout=120)
