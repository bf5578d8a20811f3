"""Calls the recording platform. Workers import it, so it needs only the standard library."""

from __future__ import annotations

import json
import urllib.error
import urllib.request
from typing import Any

PATIENCE = 60
"""The seconds after which a test gives up waiting for something that must happen."""

PAGES = 6
"""The number of pages of ``/pages/N``."""

_opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def fetch(url: str, key: str = "", body: object = None) -> Any:
    """Calls the platform, and returns its JSON. A status of 400 or more raises ``OSError``."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"authorization": f"Bearer {key}"})
    try:
        with _opener.open(request, timeout=PATIENCE) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        error.close()
        raise OSError(f"status {error.code}") from None
