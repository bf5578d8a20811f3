"""Reads the stacks of other threads."""

from __future__ import annotations

import gc
import sys
from types import FrameType


def current_frames() -> dict[int, FrameType]:
    """``sys._current_frames()``, without a garbage collection inside the call.

    CPython 3.11 allocates the frames while it locks its list of threads. A collection that frees a
    ``threading.local`` needs the same lock, which deadlocks the whole process.
    """
    was_enabled = gc.isenabled()
    try:
        gc.disable()
        return sys._current_frames()
    finally:
        if was_enabled:
            gc.enable()
