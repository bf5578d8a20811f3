"""Copies of requests, which a program may change or send again while they wait for their slots.

The libraries read the method, the URL and the headers as soon as their transport gets a request.
They read a file or an iterator only while they send it, so a copy shares such a body.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any


def copy_of(request: Any) -> Any:
    """A copy of a request of httpx or ``requests``, with headers of its own."""
    # `copy.copy` would drop the stream and the extensions of httpx.
    copied = object.__new__(type(request))
    vars(copied).update(vars(request))
    copied.headers = request.headers.copy()
    return copied


@contextmanager
def detached(request: Any) -> Iterator[Any]:
    """Yields a copy of a request of httpx, for one pass through a transport.

    An inner transport may sign the copy or load its body. The request gets these changes
    afterwards, unless the program has changed it too. Its redirects inherit its extensions, so it
    gets no new one.
    """
    copied, before = copy_of(request), _state(request)
    copied.extensions = dict(request.extensions)
    try:
        yield copied
    finally:
        if _state(copied) != before and _state(request) == before:
            vars(request).update(vars(copied), extensions=request.extensions)


def is_unchanged(request: Any, copied: Any) -> bool:
    """Whether a request of httpx still equals its copy."""
    return _state(request) == _state(copied)


def _state(request: Any) -> dict[str, object]:
    return {**vars(request), "headers": request.headers.raw, "extensions": None}
