"""The integration with Temporal: ``Worker(client, ..., plugins=[TurnstilePlugin()])``.

Activities call ``throttle`` as usual. A waiting activity sends heartbeats, and leaves the queue
when it is cancelled. One that names its connection and has unlimited attempts makes way for others
until its turn, before its code begins.

This package needs the extra ``temporal``.
"""

# This import comes first, because the others fail with less helpful errors.
from . import _version  # noqa: F401
from ._activity import DEFERRED_ERROR_TYPE
from ._plugin import TurnstilePlugin

__all__ = ["DEFERRED_ERROR_TYPE", "TurnstilePlugin"]
