"""What the tests read from their surroundings."""

from __future__ import annotations

import os
from pathlib import Path

ROOT = Path(__file__).resolve().parents[4]
BINARY = str(Path(os.environ.get("TURNSTILE_BIN", ROOT / "target/debug/turnstile")).resolve())

IS_LONG = bool(os.environ.get("TURNSTILE_TEST_LONG"))
"""Whether to run the long forms."""

SEED = int(os.environ.get("TURNSTILE_TEST_SEED") or 1)
"""The seed of generated loads, and of the tests that ``--draw`` selects."""

IS_STRICT = os.environ.get("TURNSTILE_TEST_STRICT") == "1"
"""Whether a skipped test fails."""

PATIENCE = 60
"""The longest wait for something that must happen, in seconds. A busy machine needs it."""


def environment() -> dict[str, str]:
    """The environment variables without those of Turnstile."""
    return {name: value for name, value in os.environ.items() if not name.startswith("TURNSTILE_")}
