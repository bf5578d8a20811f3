"""The threads of this package, which serve all callers and so belong to none."""

from __future__ import annotations

import threading
from contextvars import Context

SESSION_THREAD = "turnstile-session"
"""The name of the threads of sessions."""


def start_detached(thread: threading.Thread) -> None:
    """Starts a thread without the context variables of the caller.

    Python 3.14 and the instrumentation of tracers copy them into a new thread. It would keep them
    alive, and log for all callers in the name of the first one.
    """
    Context().run(thread.start)


def is_session_thread() -> bool:
    """Whether the caller must not wait for a session, because it runs in the thread of one. The
    garbage collector may run any clean-up there.
    """
    return threading.current_thread().name == SESSION_THREAD
