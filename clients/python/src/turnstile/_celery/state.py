"""Stores the state of a deferred Celery task before its next run can begin.

Celery stores ``RETRY`` after the task has been sent. A next run that starts soon can end first, and
its result is then overwritten for good.
"""

from __future__ import annotations

import traceback
from contextlib import suppress
from typing import Any

_IS_STORED = "_turnstile_retry_is_stored"
"""An attribute of the request."""


def store_retry(task: Any, retry: Any) -> None:
    """Stores the state for a ``Retry`` that the task is about to raise."""
    request = task.request
    is_ignored = task.ignore_result or request.ignore_result
    if is_ignored and not task.store_errors_even_if_ignored:
        return
    # A backend failure must not prevent sending. Celery then tries to store the state again.
    with suppress(Exception):
        trace = "".join(traceback.format_exception_only(retry))
        task.backend.mark_as_retry(request.id, retry.exc, trace, request=request)
        setattr(request, _IS_STORED, True)


def backend_for(request: Any, backend: Any) -> Any:
    """The backend that Celery must use for a request, which may be ``None``."""
    return _WithoutRetry(backend) if getattr(request, _IS_STORED, False) else backend


class _WithoutRetry:
    """A backend for a request whose ``RETRY`` is already stored."""

    def __init__(self, backend: Any) -> None:
        self._backend = backend

    def __getattr__(self, name: str) -> Any:
        return getattr(self._backend, name)

    def mark_as_retry(self, *_: object, **__: object) -> None:
        pass
