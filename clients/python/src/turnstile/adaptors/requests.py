"""An adapter for ``requests``.

>>> import requests
>>> from turnstile import Turnstile
>>> slack = {"platform": "slack", "connection": "acme",
...          "rateLimit": {"requestCount": 50, "windowSeconds": 60}}
>>> session = requests.Session()
>>> session.mount("https://slack.com/", ThrottlingAdapter(Turnstile(), slack))
"""

from __future__ import annotations

from typing import Any

from requests import PreparedRequest, Response
from requests.adapters import HTTPAdapter

from ..permit import report_start
from ..throttling import BlockingThrottling
from ._refusal import ConnectionOf, connection_for, penalize_after


class ThrottlingAdapter(HTTPAdapter):
    """Sends each request of a session when its connection has room.

    ``connection_of`` is the connection, or a function that returns that of a request, or ``None``
    to send it at once. ``options`` are those of ``requests.adapters.HTTPAdapter``. Retries of
    ``max_retries`` take no slots of their own.
    """

    def __init__(
        self,
        client: BlockingThrottling,
        connection_of: ConnectionOf[PreparedRequest],
        **options: Any,
    ) -> None:
        super().__init__(**options)
        self._client = client
        self._connection_of = connection_of

    def send(self, request: PreparedRequest, *args: Any, **options: Any) -> Response:
        """Waits for a slot, and sends the request."""
        connection = connection_for(self._connection_of, request)
        if connection is None:
            return super().send(request, *args, **options)
        with self._client.acquire(connection) as permit:
            report_start(permit)
            response = super().send(request, *args, **options)
        penalize_after(self._client, connection, response.status_code, response.headers)
        return response
