"""A session and an adapter for ``requests``.

>>> from turnstile import Turnstile
>>> slack = {"platform": "slack", "connection": "acme",
...          "rateLimit": {"requestCount": 50, "windowSeconds": 60}}
>>> session = ThrottlingSession(Turnstile(), slack)
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext, suppress
from copy import copy
from typing import TYPE_CHECKING, Any, SupportsIndex, cast

from requests import PreparedRequest, Request, RequestException, Response, Session
from requests.adapters import BaseAdapter, HTTPAdapter

from ..throttling import BlockingThrottling
from ._call import DEFAULT_MAX_PAUSE, Options
from ._gate import ConnectionOf, Gate, keeping_slots
from ._request_copy import copy_of
from ._requests_sending import outgoing, send_throttled
from ._settings import KeepsSettings, keeping_settings, kept_settings
from ._tokens import Accounting

_READ_AFTER_WAIT = (
    *("hooks", "cookies", "adapters", "proxies"),
    *("verify", "cert", "stream", "trust_env", "max_redirects"),
)


class ThrottlingSession(KeepsSettings, Session):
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

        def send(self, request: PreparedRequest, **options: Any) -> Response:
            """Waits for a slot before the library starts the clock of ``elapsed``."""
            with nullcontext() if kept_settings(self) else self._calling():
                return self._send_in_slot(request, _with_own_tables(options))

    def prepare_request(self, request: Request) -> PreparedRequest:
        """Within ``request``, it waits after it has read all arguments, and before ``auth``."""
        auth = self.auth if request.auth is None else request.auth
        if callable(auth) and kept_settings(self):
            request = copy(request)
            request.auth = self._after_wait(auth)
        return super().prepare_request(request)

    def mount(self, prefix: Any, adapter: BaseAdapter) -> None:
        """Mounts an adapter. From an ``auth`` or a hook, too, it takes effect at once."""
        for settings in kept_settings(self):
            settings.pop("adapters", None)
        super().mount(prefix, adapter)

    def get_adapter(self, url: str) -> BaseAdapter:
        """The adapter that is mounted for a URL, behind the limit."""
        return cast("BaseAdapter", _Throttled(self._gate, super().get_adapter(url)))

    @contextmanager
    def _calling(self) -> Iterator[None]:
        with keeping_slots(), keeping_settings(self, _READ_AFTER_WAIT):
            yield

    def _request_in_slot(
        self, method: str, url: str, args: tuple[Any, ...], options: dict[str, Any]
    ) -> Response:
        options = _with_own_tables(options)
        with self._calling():
            send = super().request
            # A class such as `OAuth2Session` adds its token before it prepares the request.
            if getattr(send, "__func__", None) is not Session.request:
                self._wait_for_draft(method, url, options)
            return send(method, url, *args, **options)

    def _send_in_slot(self, request: Any, options: dict[str, Any]) -> Response:
        sent = request
        # The library refuses any other argument.
        if isinstance(request, PreparedRequest):
            copied = copy_of(request)
            self._wait_for_slot(copied)
            sent = request if vars(request) == vars(copied) else copied
        response = super().send(sent, **options)
        if sent is not request and response.request is sent:
            response.request = request
        return response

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
    """An adapter behind a gate. It passes for that adapter, whose attributes and class it has."""

    __slots__ = ("_adapter", "_gate")
    _gate: Gate
    _adapter: BaseAdapter

    def __init__(self, gate: Gate, adapter: BaseAdapter) -> None:
        # A program may mount the result of `get_adapter`, whose requests would take two slots.
        mounted = adapter._adapter if isinstance(adapter, _Throttled) else adapter
        object.__setattr__(self, "_gate", gate)
        object.__setattr__(self, "_adapter", mounted)

    @property  # type: ignore[misc]
    def __class__(self) -> Any:
        return self._adapter.__class__

    def __getattr__(self, name: str) -> Any:
        return getattr(self._adapter, name)

    def __setattr__(self, name: str, value: object) -> None:
        setattr(self._adapter, name, value)

    def __delattr__(self, name: str) -> None:
        delattr(self._adapter, name)

    def __eq__(self, other: object) -> bool:
        return other == self._adapter

    def __hash__(self) -> int:
        return hash(self._adapter)

    def __reduce_ex__(self, protocol: SupportsIndex) -> Any:
        return _Throttled, (self._gate, self._adapter)

    def send(self, request: PreparedRequest, *args: Any, **options: Any) -> Response:
        response = send_throttled(self._gate, self._adapter, _send, request, args, options)
        # The answer to a challenge is sent through it.
        response.connection = cast("HTTPAdapter", self)
        return response


def _with_own_tables(options: dict[str, Any]) -> dict[str, Any]:
    """The program may reuse its dictionaries while the request waits."""
    return {name: copy(it) if type(it) is dict else it for name, it in options.items()}


def _send(adapter: BaseAdapter, *args: Any, **options: Any) -> Response:
    return adapter.send(*args, **options)


def _send_by_next_class(adapter: ThrottlingAdapter, *args: Any, **options: Any) -> Response:
    return super(ThrottlingAdapter, adapter).send(*args, **options)


def _no_auth(request: PreparedRequest) -> PreparedRequest:
    return request
