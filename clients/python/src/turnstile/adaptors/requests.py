"""An adapter for ``requests``.

>>> import requests
>>> from turnstile import Turnstile
>>> slack = {"platform": "slack", "connection": "acme",
...          "rateLimit": {"requestCount": 50, "windowSeconds": 60}}
>>> session = requests.Session()
>>> session.mount("https://slack.com/", ThrottlingAdapter(Turnstile(), slack))
"""

from __future__ import annotations

from collections.abc import Callable
from contextvars import ContextVar
from copy import copy, deepcopy
from functools import partial
from typing import Any
from urllib.parse import urlsplit

from requests import ConnectTimeout, PreparedRequest, Response
from requests.adapters import HTTPAdapter
from urllib3 import HTTPResponse, Retry, Timeout

from .._check import to_number
from ..errors import WrongType
from ..throttling import BlockingThrottling
from ._call import DEFAULT_MAX_PAUSE, Call, ConnectionOf, Options, Outgoing, connection_for
from ._refusal import may_refuse
from ._request_copy import copy_of
from ._signing import may_sign
from ._tokens import Accounting
from ._urllib3 import ReadAhead, WaitFailed, hold_until_end, meter_stream, retry_with_slots

_sending: ContextVar[tuple[ThrottlingAdapter, Retry] | None] = ContextVar("sending", default=None)
"""The adapter that sends a request in this thread, and the retries of that request."""


class ThrottlingAdapter(HTTPAdapter):
    """Sends each request of a session when its connection has room.

    ``connection_of`` is the connection, or a function that returns that of a request, or ``None``
    to send it immediately. ``options`` are those of ``requests.adapters.HTTPAdapter``. Each retry
    of ``max_retries`` takes a slot, and waits for a pause in the queue instead of sleeping.

    :param max_wait: longest acceptable wait, in seconds. A request fails with
        :class:`~turnstile.NotNow` as soon as its wait is known to be longer.
    :param max_pause: longest pause that a refusal or a reading can impose, in seconds.
    :param tokens: how the platform counts tokens: ``"openai"``, ``"azure"`` or ``"usage"``.
        Default: the first two at the hosts of these platforms, and otherwise ``"usage"``.
    :param timeout_ends_wait: whether the timeout of a request ends its wait, with
        ``ConnectTimeout``. Of a pair of timeouts, the longer one applies.
    :param auth: as that of a session, but it applies after the wait, so that a token or a
        signature cannot expire in the queue.
    """

    def __init__(
        self,
        client: BlockingThrottling,
        connection_of: ConnectionOf[PreparedRequest],
        *,
        max_wait: float | None = None,
        max_pause: float = DEFAULT_MAX_PAUSE,
        tokens: Accounting | None = None,
        timeout_ends_wait: bool = True,
        auth: Callable[[PreparedRequest], PreparedRequest] | tuple[str, str] | None = None,
        **options: Any,
    ) -> None:
        if not (auth is None or callable(auth) or isinstance(auth, tuple)):
            # The value may be a secret.
            rule = "must be an AuthBase, a function of the request, or a pair"
            raise WrongType("auth", f"is a {type(auth).__name__}: {rule}")
        self._auth = auth
        self._options = Options(max_wait, max_pause, tokens, timeout_ends_wait, auth is not None)
        super().__init__(**options)
        self._client = client
        self._connection_of = connection_of

    def __getstate__(self) -> dict[str, Any]:
        names = (*self.__attrs__, "_auth", "_options", "_client", "_connection_of")
        return {name: getattr(self, name, None) for name in names}

    def __deepcopy__(self, memo: dict[int, Any]) -> ThrottlingAdapter:
        # The copy shares the client, because a copy of a fake would have limits of its own.
        memo.setdefault(id(self._client), self._client)
        copied = memo[id(self)] = copy(self)
        for name, value in deepcopy(self.__getstate__(), memo).items():
            setattr(copied, name, value)
        return copied

    @property
    def max_retries(self) -> Retry:
        """The rules for retries. ``HTTPAdapter.send`` gets a copy that belongs to its request."""
        sending = _sending.get()
        return sending[1] if sending is not None and sending[0] is self else self._max_retries

    @max_retries.setter
    def max_retries(self, retries: Retry) -> None:
        self._max_retries = retries

    def send(self, request: PreparedRequest, *args: Any, **options: Any) -> Response:
        """Waits for a slot, and sends the request."""
        connection = connection_for(self._connection_of, request)
        if connection is None:
            return super().send(self._signed(request), *args, **options)
        timeout = args[1] if len(args) > 1 else options.get("timeout")
        call = Call(self._client, self._options, connection, _outgoing(request, timeout))
        retry = retry_with_slots(Retry.from_int(self._max_retries, redirect=False), call)
        copied = copy_of(request)
        if options.get("proxies"):
            options["proxies"] = dict(options["proxies"])
        call.wait()
        # Subclasses and mocks add to the request, so they get the program's own if it is unchanged.
        sent = request if vars(request) == vars(copied) else copied
        token = _sending.set((self, retry))
        try:
            response = super().send(self._signed(sent), *args, **options)
        except WaitFailed as failed:
            raise failed.error from failed.error.__cause__
        except BaseException as error:
            call.on_error(error)
            raise
        finally:
            _sending.reset(token)
        if sent is copied or self._auth is not None:
            response.request = request
        try:
            _read(response, call, sent.method)
        except BaseException:
            response.close()
            raise
        call.on_return()
        return response

    def _signed(self, request: PreparedRequest) -> PreparedRequest:
        """Signs a copy, because a redirect or a second send would inherit the signature."""
        if self._auth is None or not may_sign(request.url or "", request.hooks):
            return request
        signed: PreparedRequest = copy_of(request)
        signed.prepare_auth(self._auth)
        return signed


def _outgoing(request: PreparedRequest, timeout: object) -> Outgoing:
    body = (request.body or b"") if isinstance(request.body, (bytes, str, type(None))) else None
    error = partial(ConnectTimeout, request=request)
    path = request.path_url.partition("?")[0]
    host = urlsplit(request.url or "").hostname or ""
    return Outgoing(request.method or "", host, path, body, _longest(timeout), error)


def _longest(timeout: object) -> float | None:
    """The longest time for which a timeout of ``requests`` lets a request go unanswered."""
    if isinstance(timeout, Timeout):
        timeout = timeout.total or (timeout.connect_timeout, timeout.read_timeout)
    parts = timeout if isinstance(timeout, tuple) else (timeout,)
    # `requests` itself rejects wrong values.
    seconds = [number for number in map(to_number, parts) if number is not None and number > 0]
    return max(seconds, default=None)


def _read(response: Response, call: Call, method: str | None) -> None:
    status, headers = response.status_code, response.headers
    call.on_response(status, headers)
    # Libraries that mock `HTTPAdapter.send` return responses without a stream.
    is_read = getattr(response, "_content_consumed", False)
    if is_read or not isinstance(response.raw, HTTPResponse):
        call.pause_if_refused(status, headers, response.content or b"")
        call.settle()
        return
    if call.has_hold:
        hold_until_end(response.raw, call)
    if may_refuse(status, headers):
        ahead = ReadAhead(response.raw)
        response.raw = ahead.unread_response(method)
        call.pause_if_refused(status, headers, ahead.decoded())
    # Settling would end the hold.
    if call.meter is not None and (call.meter.needs_body or call.has_hold):
        meter_stream(response.raw, call)
    elif not call.has_hold:
        call.settle()
