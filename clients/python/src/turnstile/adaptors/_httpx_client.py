"""The clients for ``httpx`` and ``httpx2``, which take a slot before their ``auth`` and hooks run.

Promises: the library sends the request with the settings that the client had at the call.
"""

from __future__ import annotations

from typing import Any, Generic, TypeVar

from ..throttling import AsyncThrottling, BlockingThrottling
from ._call import DEFAULT_MAX_PAUSE, Options
from ._gate import AsyncGate, ConnectionOf, Gate, is_keeping_slots, keeping_slots
from ._httpx_sending import AsyncThrottled, Throttled, outgoing
from ._request_copy import copy_of, is_unchanged
from ._tokens import Accounting

Request = TypeVar("Request")


class _BaseClient:
    _library: Any

    @property
    def _next_class(self) -> Any:
        """The library's client, or a subclass of it."""
        return super()

    def _prepare_to_wait(self, options: dict[str, Any], wait: object) -> bool:
        """Completes the options of ``send``, and puts ``wait`` before the hooks, which also run for
        each redirect and challenge. Returns whether the request has an ``auth``.
        """
        http: Any = self
        # By the end of the wait, the program may have set another customer's credential.
        for name in ("auth", "follow_redirects"):
            default = self._library.USE_CLIENT_DEFAULT
            if options.get(name, default) is default:
                options[name] = getattr(http, name)
        hooks = http.event_hooks["request"]
        if hooks and hooks[0] != wait:
            http.event_hooks["request"] = [wait, *(hook for hook in hooks if hook != wait)]
        return options["auth"] is not None or bool(hooks)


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
        with keeping_slots():
            if not self._prepare_to_wait(options, self._wait_for_slot):
                return self._next_class.send(request, **options)
            copied = copy_of(request)
            self._wait_for_slot(copied)
            sent = request if is_unchanged(request, copied) else copied
            return _answering(request, sent, self._next_class.send(sent, **options))

    def _wait_for_slot(self, request: Any) -> None:
        # The program may have passed the hooks on to another client.
        if is_keeping_slots() and (connection := self._gate.connection_for(request)):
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
        with keeping_slots():
            if not self._prepare_to_wait(options, self._wait_for_slot):
                return await self._next_class.send(request, **options)
            copied = copy_of(request)
            await self._wait_for_slot(copied)
            sent = request if is_unchanged(request, copied) else copied
            return _answering(request, sent, await self._next_class.send(sent, **options))

    async def _wait_for_slot(self, request: Any) -> None:
        if is_keeping_slots() and (connection := self._gate.connection_for(request)):
            await self._gate.enter_early(connection, outgoing(self._library, request))

    def _transport_for_url(self, url: Any) -> Any:
        return AsyncThrottled(self._library, self._gate, self._next_class._transport_for_url(url))


def _answering(request: object, sent: object, response: Any) -> Any:
    """Shows the program its own request in place of the copy."""
    if response.request is sent:
        response.request = request
    return response
