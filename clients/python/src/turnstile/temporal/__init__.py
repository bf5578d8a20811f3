"""The integration with Temporal: ``Worker(client, ..., plugins=[TurnstilePlugin()])``.

Activities call ``throttle`` as usual. A waiting activity sends heartbeats, and leaves the queue
when its attempt ends. With a heartbeat timeout and unlimited attempts, it also lends its slot of
the worker to other activities.

This package needs the extra ``temporal``.
"""

# This import comes first, because the others fail with less helpful errors.
from . import _version  # noqa: F401
from ._deadlines import DEFERRED_ERROR_TYPE
from ._plugin import TurnstilePlugin

__all__ = ["DEFERRED_ERROR_TYPE", "TurnstilePlugin"]
