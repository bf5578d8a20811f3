"""The clients for ``httpx`` and ``httpx2``, which take a slot before their ``auth`` and hooks run.

Promises: the library sends the request with the settings that the client had at the call.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Generic, TypeVar

from ..throttling import AsyncThrottling, BlockingThrottling
from ._call import DEFAULT_MAX_PAUSE, Options
from ._gate import AsyncGate, ConnectionOf, Gate, keeping_slots
from ._httpx_sending import AsyncThrottled, Throttled, outgoing
from ._request_copy import copy_of, is_unchanged
from ._settings import KeepsSettings, keeping_settings
from ._tokens import Accounting

Request = TypeVar("Request")

_READ_AFTER_WAIT = ("event_hooks", "cookies", "timeout", "follow_redirects", "max_redirects")


class _BaseClient(KeepsSettings):
    _library: Any

    @property
    def _next_class(self) -> Any:
        """The library's client, or a subclass of it."""
        return super()

    @contextmanager
    def _calling(self, options: dict[str, Any], wait: object) -> Iterator[None]:
        """Surrounds ``send``, and completes its options."""
        http: Any = self
        default = self._library.USE_CLIENT_DEFAULT
        # By the end of the wait, the program may have set another customer's credential.
        if options.get("auth", default) is default:
            options["auth"] = http.auth
        with keeping_slots(), keeping_settings(self, _READ_AFTER_WAIT) as settings:
            hooks = settings["event_hooks"]
            # Each redirect and challenge waits before the hooks. If these outlast its slot, it
            # waits again before the library starts the clock of `elapsed`.
            waiting = [wait, *hooks["request"], wait] if hooks["request"] else [wait]
            settings["_event_hooks"] = {**hooks, "request": waiting}
            yield


class Client(_BaseClient, Generic[Request]):
    """The throttling part of the ``Client`` of the library that a subclass names."""

    def __init__(
        self,
        client: BlockingThrottling,
        connection_of: ConnectionOf[Request],
        /,
        *args: Any,
        max_wait: float | None = None,
        max_pause: float = DEFAULT_MAX_PAUSE,
        tokens: Accounting | None = None,
        **options: Any,
    ) -> None:
        """``connection_of`` is the connection, or a function that returns that of a request, or
        ``None`` to send it immediately. The function gets a request before its ``auth`` has run,
        and again afterwards. The other arguments are those of the library's client.

        :param max_wait: longest acceptable wait, in seconds. A request fails with
            :class:`~turnstile.NotNow` as soon as its wait is known to be longer.
        :param max_pause: longest pause that a refusal or a reading can impose, in seconds.
        :param tokens: how the platform counts tokens: ``"openai"``, ``"azure"`` or ``"usage"``.
            Default: the first two at the hosts of these platforms, and otherwise ``"usage"``.
        """
        self._gate = Gate(client, connection_of, Options(max_wait, max_pause, tokens))
        super().__init__(*args, **options)

    def send(self, request: Request, **options: Any) -> Any:
        """Waits for a slot, and lets the library send the request."""
        with self._calling(options, self._wait_for_slot):
            copied = copy_of(request)
            self._wait_for_slot(copied)
            sent = request if is_unchanged(request, copied) else copied
            return _answering(request, sent, self._next_class.send(sent, **options))

    def _wait_for_slot(self, request: Any) -> None:
        if connection := self._gate.connection_for(request):
            self._gate.enter_early(connection, outgoing(self._library, request))

    def _transport_for_url(self, url: Any) -> Any:
        return Throttled(self._library, self._gate, self._next_class._transport_for_url(url))


class AsyncClient(_BaseClient, Generic[Request]):
    """Same as :class:`Client`, for an ``AsyncClient``."""

    def __init__(
        self,
        client: AsyncThrottling,
        connection_of: ConnectionOf[Request],
        /,
        *args: Any,
        max_wait: float | None = None,
        max_pause: float = DEFAULT_MAX_PAUSE,
        tokens: Accounting | None = None,
        **options: Any,
    ) -> None:
        """The arguments are the same as those of ``ThrottlingClient``."""
        self._gate = AsyncGate(client, connection_of, Options(max_wait, max_pause, tokens))
        super().__init__(*args, **options)

    async def send(self, request: Request, **options: Any) -> Any:
        """Waits for a slot, and lets the library send the request."""
        with self._calling(options, self._wait_for_slot):
            copied = copy_of(request)
            await self._wait_for_slot(copied)
            sent = request if is_unchanged(request, copied) else copied
            return _answering(request, sent, await self._next_class.send(sent, **options))

    async def _wait_for_slot(self, request: Any) -> None:
        if connection := self._gate.connection_for(request):
            await self._gate.enter_early(connection, outgoing(self._library, request))

    def _transport_for_url(self, url: Any) -> Any:
        return AsyncThrottled(self._library, self._gate, self._next_class._transport_for_url(url))


def _answering(request: object, sent: object, response: Any) -> Any:
    """Shows the program its own request in place of the copy."""
    if response.request is sent:
        response.request = request
    return response
