"""Clients and transports for ``httpx``, and for the clients of platforms that use it.

>>> from turnstile import Turnstile
>>> github = {"platform": "github", "connection": "acme",
...           "rateLimit": {"requestCount": 5000, "windowSeconds": 3600}}
>>> http = ThrottlingClient(Turnstile(), github, timeout=30)
"""

from __future__ import annotations

import httpx

from . import _httpx, _httpx_client, _httpx_proxies


class ThrottlingClient(_httpx_client.Client[httpx.Request], httpx.Client):
    """An ``httpx.Client`` whose requests first wait until their connection has room."""

    _library = httpx


class AsyncThrottlingClient(_httpx_client.AsyncClient[httpx.Request], httpx.AsyncClient):
    """Same as :class:`ThrottlingClient`, for asyncio."""

    _library = httpx


class ThrottlingTransport(
    _httpx.Transport[httpx.Request, httpx.Response, httpx.BaseTransport], httpx.BaseTransport
):
    """Sends each request of an ``httpx.Client`` when its connection has room.

    The client has applied its ``auth`` by then. :class:`ThrottlingClient` waits before that.
    """

    _library = httpx


class AsyncThrottlingTransport(
    _httpx.AsyncTransport[httpx.Request, httpx.Response, httpx.AsyncBaseTransport],
    httpx.AsyncBaseTransport,
):
    """Same as :class:`ThrottlingTransport`, for an ``httpx.AsyncClient``."""

    _library = httpx


_httpx_proxies.install(httpx)
