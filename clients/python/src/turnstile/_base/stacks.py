"""Reads the stacks of other threads."""

from __future__ import annotations

import gc
import sys
from operator import methodcaller
from types import FrameType


def current_frames() -> dict[int, FrameType]:
    """``sys._current_frames()``, without a garbage collection inside the call.

    CPython 3.11 allocates the frames while it locks its list of threads. A collection that frees a
    ``threading.local`` needs the same lock, which deadlocks the whole process.
    """
    if not gc.isenabled():
        return sys._current_frames()
    frames: dict[int, FrameType]
    try:
        # No bytecode runs between these calls, so no thread, signal or fork sees the pause.
        _, frames, _ = map(methodcaller("__call__"), (gc.disable, sys._current_frames, gc.enable))
    finally:
        gc.enable()
    return frames
