"""A session and an adapter for ``requests``.

>>> from turnstile import Turnstile
>>> slack = {"platform": "slack", "connection": "acme",
...          "rateLimit": {"requestCount": 50, "windowSeconds": 60}}
>>> session = ThrottlingSession(Turnstile(), slack)
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from contextvars import ContextVar
from copy import copy
from typing import TYPE_CHECKING, Any, cast

from requests import PreparedRequest, Request, RequestException, Response, Session
from requests.adapters import BaseAdapter, HTTPAdapter

from ..throttling import BlockingThrottling
from ._call import DEFAULT_MAX_PAUSE, Options
from ._gate import ConnectionOf, Gate, keeping_slots
from ._requests_sending import outgoing, send_throttled
from ._tokens import Accounting

_at_call: ContextVar[tuple[Session, Session] | None] = ContextVar("turnstile_session", default=None)
"""The session whose ``request`` runs, and a copy with its settings from before the wait."""


class ThrottlingSession(Session):
    """A ``requests.Session`` whose requests first wait until their connection has room.

    ``connection_of`` is the connection, or a function that returns that of a request, or ``None``
    to send it immediately. The function gets a request before its ``auth`` has run, and again
    afterwards. The session throttles each adapter that is mounted, and the retries of that adapter.

    To throttle another kind of session, derive from both, with this class first. The other class
    gets the remaining arguments.

    :param max_wait: longest acceptable wait, in seconds. A request fails with
        :class:`~turnstile.NotNow` as soon as its wait is known to be longer.
    :param max_pause: longest pause that a refusal or a reading can impose, in seconds.
    :param tokens: how the platform counts tokens: ``"openai"``, ``"azure"`` or ``"usage"``.
        Default: the first two at the hosts of these platforms, and otherwise ``"usage"``.
    """

    def __init__(
        self,
        client: BlockingThrottling,
        connection_of: ConnectionOf[PreparedRequest],
        /,
        *args: Any,
        max_wait: float | None = None,
        max_pause: float = DEFAULT_MAX_PAUSE,
        tokens: Accounting | None = None,
        **options: Any,
    ) -> None:
        self._gate = Gate(client, connection_of, Options(max_wait, max_pause, tokens))
        super().__init__(*args, **options)

    def __getstate__(self) -> dict[str, Any]:
        return {**cast("Any", super()).__getstate__(), "_gate": self._gate}

    # Type checkers keep the library's signature.
    if not TYPE_CHECKING:

        def request(self, method: str, url: str, *args: Any, **options: Any) -> Response:
            """Waits for a slot, and lets the library send the request."""
            return self._request_in_slot(method, url, args, options)

    def prepare_request(self, request: Request) -> PreparedRequest:
        """Within ``request``, it waits after it has read all arguments, and before ``auth``."""
        auth = self.auth if request.auth is None else request.auth
        if callable(auth) and self._settings_at_call() is not self:
            request = copy(request)
            request.auth = self._after_wait(auth)
        return super().prepare_request(request)

    def merge_environment_settings(self, *args: Any, **options: Any) -> Any:
        """Uses the settings from before the wait, after which they may be another customer's."""
        merge = super(ThrottlingSession, self._settings_at_call()).merge_environment_settings
        return merge(*args, **options)

    def get_adapter(self, url: str) -> BaseAdapter:
        """The adapter that is mounted for a URL, behind the limit."""
        return cast("BaseAdapter", _Throttled(self._gate, super().get_adapter(url)))

    def _request_in_slot(
        self, method: str, url: str, args: tuple[Any, ...], options: dict[str, Any]
    ) -> Response:
        settings = object.__new__(type(self))
        vars(settings).update(vars(self), proxies=copy(self.proxies))
        options = {name: copy(it) if type(it) is dict else it for name, it in options.items()}
        token = _at_call.set((self, settings))
        try:
            with keeping_slots():
                send = super().request
                # A class such as `OAuth2Session` adds its token before it prepares the request.
                if getattr(send, "__func__", None) is not Session.request:
                    self._wait_for_draft(method, url, options)
                return send(method, url, *args, **options)
        finally:
            _at_call.reset(token)

    def _settings_at_call(self) -> Any:
        at_call = _at_call.get()
        return at_call[1] if at_call is not None and at_call[0] is self else self

    def _after_wait(self, auth: Callable[[PreparedRequest], Any]) -> Any:
        def wait_and_authenticate(request: PreparedRequest) -> Any:
            self._wait_for_slot(request)
            return auth(request)

        return wait_and_authenticate

    def _wait_for_draft(self, method: str, url: str, options: dict[str, Any]) -> None:
        """Waits for the slot of the request that the arguments describe, and consumes none."""
        names = ("headers", "params", "data", "json")
        parts = {name: options.get(name) for name in names}
        parts = {name: part for name, part in parts.items() if not isinstance(part, Iterator)}
        draft = None
        # The other class may complete the URL, or else it raises the error itself.
        with suppress(RequestException):
            draft = Session.prepare_request(self, Request(method, url, auth=_no_auth, **parts))
        if draft is not None:
            self._wait_for_slot(draft)

    def _wait_for_slot(self, request: PreparedRequest) -> None:
        if connection := self._gate.connection_for(request):
            self._gate.enter_early(connection, outgoing(request))


class ThrottlingAdapter(HTTPAdapter):
    """Sends each request of a session when its connection has room.

    The session has applied its ``auth`` by then. :class:`ThrottlingSession` waits before that, and
    has the same arguments. ``options`` are those of ``requests.adapters.HTTPAdapter``. Each retry
    of ``max_retries`` takes a slot, and waits for a pause in the queue instead of sleeping.
    """

    def __init__(
        self,
        client: BlockingThrottling,
        connection_of: ConnectionOf[PreparedRequest],
        *,
        max_wait: float | None = None,
        max_pause: float = DEFAULT_MAX_PAUSE,
        tokens: Accounting | None = None,
        **options: Any,
    ) -> None:
        self._gate = Gate(client, connection_of, Options(max_wait, max_pause, tokens))
        super().__init__(**options)

    def __getstate__(self) -> dict[str, Any]:
        return {**cast("Any", super()).__getstate__(), "_gate": self._gate}

    def send(self, request: PreparedRequest, *args: Any, **options: Any) -> Response:
        """Waits for a slot, and sends the request."""
        response = send_throttled(self._gate, self, _send_by_next_class, request, args, options)
        response.connection = self
        return response


class _Throttled:
    """An adapter behind a gate. It has the attributes of that adapter."""

    _gate: Gate
    _adapter: BaseAdapter

    def __init__(self, gate: Gate, adapter: BaseAdapter) -> None:
        vars(self).update(_gate=gate, _adapter=adapter)

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_adapter"), name)

    def __setattr__(self, name: str, value: object) -> None:
        setattr(self._adapter, name, value)

    def send(self, request: PreparedRequest, *args: Any, **options: Any) -> Response:
        response = send_throttled(self._gate, self._adapter, _send, request, args, options)
        # The answer to a challenge is sent through it.
        response.connection = cast("HTTPAdapter", self)
        return response


def _send(adapter: BaseAdapter, *args: Any, **options: Any) -> Response:
    return adapter.send(*args, **options)


def _send_by_next_class(adapter: ThrottlingAdapter, *args: Any, **options: Any) -> Response:
    return super(ThrottlingAdapter, adapter).send(*args, **options)


def _no_auth(request: PreparedRequest) -> PreparedRequest:
    return request
