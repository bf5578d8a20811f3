"""Clients and transports for ``httpx2``, which the current clients of OpenAI and Anthropic use.

>>> from turnstile import Turnstile
>>> github = {"platform": "github", "connection": "acme",
...           "rateLimit": {"requestCount": 5000, "windowSeconds": 3600}}
>>> http = ThrottlingClient(Turnstile(), github, timeout=30)
"""

from __future__ import annotations

import httpx2

from . import _httpx, _httpx_client, _httpx_proxies


class ThrottlingClient(_httpx_client.Client[httpx2.Request], httpx2.Client):
    """An ``httpx2.Client`` whose requests first wait until their connection has room."""

    _library = httpx2


class AsyncThrottlingClient(_httpx_client.AsyncClient[httpx2.Request], httpx2.AsyncClient):
    """Same as :class:`ThrottlingClient`, for asyncio."""

    _library = httpx2


class ThrottlingTransport(
    _httpx.Transport[httpx2.Request, httpx2.Response, httpx2.BaseTransport], httpx2.BaseTransport
):
    """Sends each request of an ``httpx2.Client`` when its connection has room.

    The client has applied its ``auth`` by then. :class:`ThrottlingClient` waits before that.
    """

    _library = httpx2


class AsyncThrottlingTransport(
    _httpx.AsyncTransport[httpx2.Request, httpx2.Response, httpx2.AsyncBaseTransport],
    httpx2.AsyncBaseTransport,
):
    """Same as :class:`ThrottlingTransport`, for an ``httpx2.AsyncClient``."""

    _library = httpx2


_httpx_proxies.install(httpx2)
