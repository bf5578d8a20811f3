"""The settings and the call of the workers in Python."""

import json
import os
from pathlib import Path

from turnstile import Turnstile

SETTINGS = json.loads(os.environ["SETTINGS"])

_client = Turnstile()


def call(name: str) -> None:
    def append() -> None:
        with Path("calls").open("a") as calls:
            calls.write(f"{name}\n")

    _client.throttle(SETTINGS["connection"], append)
