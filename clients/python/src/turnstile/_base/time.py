"""The real time, which the tools of tests cannot stop or move.

freezegun replaces the functions of ``time``, and every global that refers to one. A private
instance of that module has other function objects, also if this package is imported in frozen time.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from importlib.machinery import BuiltinImporter, ModuleSpec
from importlib.util import module_from_spec

_private = module_from_spec(ModuleSpec("time", BuiltinImporter()))
BuiltinImporter.exec_module(_private)

monotonic: Callable[[], float] = _private.monotonic
monotonic_ns: Callable[[], int] = _private.monotonic_ns
perf_counter: Callable[[], float] = _private.perf_counter
time: Callable[[], float] = _private.time


def sleep(seconds: float) -> None:
    """Unlike the private module's function, an event lets other greenlets run under gevent."""
    threading.Event().wait(seconds)
