"""Replaces the default action of SIGTERM, and only that.

Promises: the program sees ``SIG_DFL`` where it would see it without this module, so its handlers
chain and restore as before. A forked child has the real default.
Must not: replace a handler or ``SIG_IGN``, or act in process 1, for which the default does nothing.

A handler alone would not do. Servers such as uvicorn set ``SIG_DFL`` and raise the signal again,
and chaining handlers would call ours. So the two functions behind ``signal.signal`` and
``signal.getsignal`` are wrapped, which also covers names that were imported from ``signal``.
"""

from __future__ import annotations

import os
import signal
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from signal import SIG_DFL, SIG_IGN, SIGTERM
from typing import Any

from .interpreter import in_main_thread, native_handler

_module = sys.modules["_signal"]
_real_signal, _real_getsignal = _module.signal, _module.getsignal

_action: Callable[[], None] | None = None
_our_native_handler: int | None = None
_forking = threading.local()


def replace_default(action: Callable[[], None] | None) -> None:
    """Sets what SIGTERM does in place of ending the process. ``None`` restores the default.

    ``action`` runs while SIGTERM is ignored, and must end the process.
    """
    global _action
    if os.name == "posix" and os.getpid() != 1:
        _action = action
        in_main_thread(_apply)


def _apply() -> None:
    is_wanted = _action is not None
    for name, real, wrapper in (
        ("signal", _real_signal, _signal),
        ("getsignal", _real_getsignal, _getsignal),
    ):
        if getattr(_module, name) in (real, wrapper):
            setattr(_module, name, wrapper if is_wanted else real)
    handler = _real_getsignal(SIGTERM)
    # A subinterpreter can set no handler.
    with suppress(ValueError):
        # Python's table does not show the handlers of code in C, such as gevent's loop.
        if is_wanted and handler == SIG_DFL and native_handler(SIGTERM) is None:
            _signal(SIGTERM, _module.SIG_DFL)
        elif (
            not is_wanted and handler is _handle and native_handler(SIGTERM) == _our_native_handler
        ):
            _real_signal(SIGTERM, _module.SIG_DFL)


def _signal(number: int, handler: Any, /) -> Any:
    global _our_native_handler
    if _action is None or number != SIGTERM or handler != SIG_DFL:
        return _as_seen(_real_signal(number, handler))
    former = _real_signal(number, _handle)
    _our_native_handler = native_handler(number)
    return _as_seen(former)


def _getsignal(number: int, /) -> Any:
    return _as_seen(_real_getsignal(number))


def _as_seen(handler: Any) -> Any:
    return _module.SIG_DFL if handler is _handle else handler


def _handle(*_: object) -> None:
    action = _action
    # Another thread may have just restored the default.
    signal.signal(SIGTERM, SIG_DFL if action is None else SIG_IGN)
    replace_default(None)
    if action is None:
        signal.raise_signal(SIGTERM)
    else:
        action()


def _before_fork() -> None:
    # Python drops the signals that a child catches before its hooks run. A child that is terminated
    # right after its start would live on.
    _forking.has_blocked = _action is not None and SIGTERM not in signal.pthread_sigmask(
        signal.SIG_BLOCK, [SIGTERM]
    )


def _after_fork() -> None:
    if vars(_forking).pop("has_blocked", False):
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [SIGTERM])


def _after_fork_in_child() -> None:
    global _action
    _action = None
    _apply()
    _after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=_before_fork, after_in_parent=_after_fork, after_in_child=_after_fork_in_child
    )
