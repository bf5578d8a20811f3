"""Reads the stacks and exceptions of other threads without a deadlock or a crash.

Up to CPython 3.11, the functions of ``sys`` can start a garbage collection while they lock the
list of threads. The whole process then freezes if the collection frees a ``threading.local``, or
yields to a thread that starts or ends, because both need the same lock. A collection inside
``f_back`` or ``f_locals`` can yield to the frame's thread, which may free the frame.
"""

from __future__ import annotations

import gc
import sys
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from operator import methodcaller
from types import FrameType
from typing import Any, TypeVar

_T = TypeVar("_T")


def current_frames() -> dict[int, FrameType]:
    """The innermost frame of each thread."""
    return _without_collection(sys._current_frames)


def walk_stack(frame: FrameType | None) -> Iterator[FrameType]:
    """A frame and its callers, innermost first."""
    while frame is not None:
        yield frame
        frame = _without_collection(partial(getattr, frame, "f_back"))


def locals_of(frame: FrameType) -> Mapping[str, Any]:
    """The local variables of a frame."""
    variables: Mapping[str, Any] = _without_collection(partial(getattr, frame, "f_locals"))
    return variables


def handled_exception(thread: int) -> object:
    """The exception that a thread is handling, or ``None``."""
    handled: object = _without_collection(sys._current_exceptions).get(thread)
    # Python 3.11 and earlier return a tuple of type, exception and traceback.
    return handled[1] if isinstance(handled, tuple) else handled


def _without_collection(read: Callable[[], _T]) -> _T:
    if sys.version_info >= (3, 12) or not gc.isenabled():
        return read()
    result: _T
    try:
        # No bytecode runs between these calls, so no thread, signal or fork sees the pause.
        _, result, _ = map(methodcaller("__call__"), (gc.disable, read, gc.enable))
    except BaseException:
        gc.enable()
        raise
    return result
