"""The integration with Temporal: ``Worker(client, ..., plugins=[TurnstilePlugin()])``.

Activities call ``throttle`` as usual. While an activity waits, it leaves its slot of the worker to
other activities, sends heartbeats, and leaves the queue when its attempt ends. If its wait would
outlast its timeout, it is deferred, and its next attempt has the same place in the queue.

This package needs the extra ``temporal``.
"""

# This import comes first, because the others fail with less helpful errors.
from . import _version  # noqa: F401
from ._attempt import DEFERRED_ERROR_TYPE
from ._plugin import TurnstilePlugin

__all__ = ["DEFERRED_ERROR_TYPE", "TurnstilePlugin"]
