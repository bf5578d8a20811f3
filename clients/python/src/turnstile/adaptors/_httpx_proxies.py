"""Keeps both the limit and the proxy settings of an httpx client in force.

A client sends each request to one transport, and a proxy is a transport of its own. So ``proxy=``,
a mount or a variable such as ``HTTPS_PROXY`` would take requests away from a throttling transport,
which cannot notice that. httpx has no public way to combine transports, so :func:`install` wraps
the method by which a client chooses one.

Must not: change the choice for a request to which no throttling transport applies.
"""

from __future__ import annotations

import functools
import threading
from dataclasses import dataclass
from typing import Any
from urllib.request import getproxies

from ._request_copy import detached

_ROUTE = "turnstile.route"


@dataclass(frozen=True, slots=True)
class _Route:
    """The proxy settings of a client for one URL."""

    proxy: Any = None
    """The transport of the proxy, or ``None``."""
    is_chosen: bool = False
    """Whether httpx prefers the proxy to the throttling transport."""
    reads_environment: bool = True


class Proxied:
    """The part of a throttling transport that chooses the transport which sends a request."""

    def __init__(self, transport: Any, default: type[Any], client_class: type[Any]) -> None:
        self._transport = transport or default()
        self._is_default = not transport
        self._client_class = client_class
        self._environment: Any = None
        """A client without settings, which reads the environment by the rules of its version."""
        self._lock = threading.Lock()

    def _sender(self, request: Any) -> Any:
        route = request.extensions.get(_ROUTE, _Route())
        if isinstance(self._transport, Proxied):
            # The inner limit applies too, and its transport follows the route.
            return self._transport
        if route.proxy is not None and (route.is_chosen or self._is_default):
            return route.proxy
        if not (self._is_default and route.reads_environment):
            return self._transport
        with self._lock:
            if self._environment is None:
                self._environment = bool(getproxies()) and self._client_class()
        if not self._environment:
            return self._transport
        return self._environment._transport_for_url(request.url)


@dataclass(frozen=True, slots=True)
class _Routed:
    """A throttling transport together with the route of one request."""

    transport: Any
    route: _Route

    def handle_request(self, request: Any) -> Any:
        with detached(request) as routed:
            routed.extensions[_ROUTE] = self.route
            return self.transport.handle_request(routed)

    async def handle_async_request(self, request: Any) -> Any:
        with detached(request) as routed:
            routed.extensions[_ROUTE] = self.route
            return await self.transport.handle_async_request(routed)


def install(library: Any) -> None:
    """Makes the clients of a library pass their proxy settings to their throttling transports.

    Raises ``ImportError`` for a version of the library whose private parts it does not know.
    """
    if not _is_known(library):
        name = library.__name__
        raise ImportError(
            f"{name} has version {library.__version__}, whose private parts the adaptor does not "
            "know, so a request could bypass the limit or get the hooks of another: install an "
            f"earlier {name}, or upgrade turnstile-client from Turnstile's repository",
            name=name,
        )

    def with_limit(choose: Any) -> Any:
        @functools.wraps(choose)
        def choose_with_limit(http: Any, url: Any) -> Any:
            return _routed(library, http, url) or choose(http, url)

        return choose_with_limit

    for client_class in (library.Client, library.AsyncClient):
        client_class._transport_for_url = with_limit(client_class._transport_for_url)


def _is_known(library: Any) -> bool:
    """Whether clients keep their proxies and hooks where the adaptors expect. Sends nothing."""
    url = library.URL("http://platform.invalid/")
    kinds = {library.Client: library.HTTPTransport, library.AsyncClient: library.AsyncHTTPTransport}
    try:
        for client_class, transport_class in kinds.items():
            # Loading the certificates would slow the import down.
            proxy = transport_class(proxy="http://proxy.invalid", verify=False)
            http = client_class(mounts={"all://": proxy}, transport=proxy, trust_env=False)
            mounts = [mount for key, mount in http._mounts.items() if key.matches(url)]
            found = [*mounts, http._transport, http._transport_for_url(url)]
            if found != [proxy] * 3 or not _is_proxy(proxy):
                return False
            if http._event_hooks is not http.event_hooks:
                return False
        return callable(library._utils.get_environment_proxies)
    except (AttributeError, TypeError):
        return False


def _routed(library: Any, http: Any, url: Any) -> _Routed | None:
    # In the order of httpx's preference. A mount of `None` exempts its URLs from proxies.
    mounts = [(key.pattern, mount) for key, mount in http._mounts.items() if key.matches(url)]
    candidates = [*mounts, ("", http._transport)]
    settings = [(key, one) for key, one in candidates if one is None or _is_proxy(one)]
    own_key, own = next((one for one in candidates if one not in settings), ("", None))
    if not isinstance(own, Proxied):
        return None
    if not settings:
        return _Routed(own, _Route(reads_environment=http.trust_env))
    key, proxy = settings[0]
    is_chosen = candidates[0] == settings[0]
    if http.trust_env and not is_chosen:
        # The throttling mount may have replaced an entry of the environment, as for `NO_PROXY`.
        variables = library._utils.get_environment_proxies()
        if own_key in variables and key in variables:
            return _Routed(own, _Route())
    return _Routed(own, _Route(proxy, is_chosen, reads_environment=False))


def _is_proxy(transport: object) -> bool:
    # The pools are HTTPProxy and SOCKSProxy, with or without Async.
    return "Proxy" in type(getattr(transport, "_pool", None)).__name__
