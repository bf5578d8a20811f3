"""The parts of urllib3 that the adaptor for ``requests`` takes part in: retries and bodies."""

from __future__ import annotations

import copy
import functools
import io
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from urllib3 import HTTPResponse, Retry
from urllib3.exceptions import HTTPError, MaxRetryError

from .._base.time import monotonic
from ..errors import HoldLost
from ._call import Call, Pause
from ._refusal import BODY_TIMEOUT_SECONDS, MAX_BODY_BYTES, bytes_ahead, may_refuse

_SLEEPS = ("sleep", "sleep_for_retry", "_sleep_backoff")
"""The methods of ``Retry`` that sleep."""


class WaitFailed(Exception):
    """Carries the error of a wait past ``requests``, which would make it a ``ConnectionError``."""

    def __init__(self, error: Exception) -> None:
        super().__init__(error)
        self.error = error


def retry_with_slots(retry: Retry, call: Call) -> Retry:
    """A copy of ``retry`` that waits for a slot before each retry. A subclass keeps its rules."""
    hooked: Any = copy.copy(retry)

    def increment(*args: Any, **options: Any) -> Retry:
        response = options.get("response")
        try:
            following = retry.increment(*args, **options)
        except MaxRetryError:
            if response is not None and retry.raise_on_status:
                _read_discarded(response, call)
            raise
        if response is None:
            call.on_error(options.get("error") or HTTPError())
        else:
            _read_discarded(response, call)
        return retry_with_slots(following, call)

    def sleep(*args: Any, **options: Any) -> None:
        pause = call.pause
        delay = passed = 0.0

        def postpone(seconds: float, over: float) -> None:
            nonlocal delay, passed
            if _has_own_sleep(retry):
                # Its code goes on after the delay, and may take too long to keep a slot.
                with _carrying_errors():
                    call.sit_out(seconds)
            else:
                delay, passed = seconds, over

        (retry if pause is None else _sleepless(retry, pause, postpone)).sleep(*args, **options)
        with _carrying_errors():
            call.wait(delay, passed)

    hooked.increment, hooked.sleep = increment, sleep
    return hooked  # type: ignore[no-any-return]


@contextmanager
def _carrying_errors() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        raise WaitFailed(error) from None


def _has_own_sleep(retry: Retry) -> bool:
    return any(getattr(type(retry), name) is not getattr(Retry, name) for name in _SLEEPS)


def _sleepless(retry: Retry, pause: Pause, postpone: Callable[[float, float], None]) -> Retry:
    """A view of ``retry`` that does not sleep for a delay which ``pause`` covers. It calls
    ``postpone`` with the seconds of the delay, and with those of them that are over.
    """

    def spend(seconds: float, *, is_date: bool) -> None:
        if seconds > pause.seconds:
            time.sleep(seconds)
        else:
            postpone(seconds, 0 if is_date else monotonic() - pause.asked_at)

    class Sleepless(Retry):
        def sleep_for_retry(self, response: Any) -> bool:
            if seconds := self.get_retry_after(response):
                header = response.headers.get("retry-after", "")
                spend(seconds, is_date=not header.strip().isdigit())
            return bool(seconds)

        def _sleep_backoff(self) -> None:
            if (seconds := self.get_backoff_time()) > 0:
                spend(seconds, is_date=False)

    # Behind a subclass, these methods also get its calls of `super()`.
    own = type(retry)
    kind = Sleepless if own is Retry else type(own.__name__, (own, Sleepless), {})
    view: Retry = object.__new__(kind)
    view.__dict__ = retry.__dict__
    return view


def _read_discarded(response: Any, call: Call) -> None:
    """Ends an attempt whose response the caller will not see."""
    call.on_response(response.status, response.headers)
    if may_refuse(response.status, response.headers):
        call.pause_if_refused(response.status, response.headers, ReadAhead(response).decoded())
    if call.has_hold:
        response.drain_conn()
    call.settle()


class ReadAhead(io.RawIOBase):
    """Reads the beginning of a body. As a file, it has the whole body with its errors."""

    def __init__(self, response: Any) -> None:
        self._response = response
        # `read1` returns what has arrived, but urllib3 has it only since 2.2.
        self._read = getattr(response, "read1", response.read)
        self._ahead = bytearray()
        self._error: Exception | None = None
        self._owns_response = False
        enough = bytes_ahead(response.status)
        reads_until = monotonic() + BODY_TIMEOUT_SECONDS
        try:
            while len(self._ahead) < enough and monotonic() < reads_until:
                chunk = self._read(enough, decode_content=False)
                if not chunk:
                    break
                self._ahead += chunk
        except HTTPError as error:
            self._error = error

    def decoded(self) -> bytes:
        """The decompressed beginning."""
        headers = {"content-encoding": self._response.headers.get("content-encoding", "")}
        beginning = HTTPResponse(io.BytesIO(self._ahead), headers, preload_content=False)
        try:
            return beginning.read(MAX_BODY_BYTES, decode_content=True)
        except HTTPError:
            return b""

    def unread_response(self, method: str | None) -> HTTPResponse:
        """A response like the one that was read, as it was before."""
        read = self._response
        unread = HTTPResponse(
            self,
            read.headers,
            read.status,
            read.version,
            reason=read.reason,
            preload_content=False,
            decode_content=False,
            retries=read.retries,
            # The response that was read checks it.
            enforce_content_length=False,
            request_method=method,
            request_url=read._request_url,
            # `requests` takes the cookies from it.
            original_response=read._original_response,
        )
        self._owns_response = True
        return unread

    def close(self) -> None:
        if self._owns_response and not self.closed:
            self._response.close()
            self._response.release_conn()
        super().close()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        if not self._ahead:
            if self._error is not None:
                raise self._error
            self._ahead += self._read(len(buffer), decode_content=False)
        size = min(len(buffer), len(self._ahead))
        buffer[:size] = self._ahead[:size]
        del self._ahead[:size]
        return size


def hold_until_end(response: Any, call: Call) -> None:
    """Ends the call's hold when the body has arrived, has failed or is closed. After the loss of
    the hold, reading raises :class:`~turnstile.HoldLost`.
    """
    if response.length_remaining == 0 or response.isclosed():
        call.end_hold()
        return
    # Replacing methods of the instance would make a cycle, and a dropped response would keep its
    # places until the next garbage collection.
    response._turnstile_call = call
    response.__class__ = _holding(response.__class__)


@functools.cache
def _holding(base: Any) -> type:
    def check(response: Any) -> None:
        try:
            response._turnstile_call.check_hold()
        except HoldLost:
            response.close()
            response.release_conn()
            raise
        response._turnstile_call.on_read()

    def reading(name: str) -> Any:
        def read(response: Any, *args: Any, **options: Any) -> Any:
            check(response)
            return getattr(base, name)(response, *args, **options)

        return read

    def read_chunked(response: Any, *args: Any, **options: Any) -> Iterator[bytes]:
        response._turnstile_call.on_read()
        for chunk in base.read_chunked(response, *args, **options):
            yield chunk
            check(response)

    def ending(name: str) -> Any:
        def end(response: Any) -> None:
            try:
                getattr(base, name)(response)
            finally:
                response._turnstile_call.end_hold()

        return end

    # urllib3 releases the network connection at the end of a body, and after an error.
    methods = {name: ending(name) for name in ("close", "release_conn")}
    methods |= {name: reading(name) for name in ("read", "read1") if hasattr(base, name)}
    return type(base.__name__, (base,), {**methods, "read_chunked": read_chunked})


def meter_stream(response: Any, call: Call) -> None:
    """Shows the call's meter what ``requests`` reads, and settles the call afterwards."""
    stream = response.stream

    def metered(*args: Any, **options: Any) -> Iterator[bytes]:
        try:
            for chunk in stream(*args, **options):
                if call.meter is not None:
                    call.meter.push(chunk)
                yield chunk
        finally:
            call.settle()

    response.stream = metered
