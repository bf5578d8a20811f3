"""The settings of an HTTP client, as each of its requests sees them.

While a request waits, the program may give the client another customer's hooks, cookies or proxy.
So the library, an ``auth`` and a hook read the settings that the client had at the call.

Promises: a change that a request's own code makes also reaches the client, at the latest when the
call returns. Must not: know a library.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from copy import copy
from typing import TYPE_CHECKING, Any

_calls: ContextVar[tuple[tuple[object, dict[str, Any]], ...]] = ContextVar(
    "turnstile_settings", default=()
)
"""The client and the settings of each call around the caller, the innermost first."""


class KeepsSettings:
    """A client whose attributes follow :func:`keeping_settings`."""

    # Type checkers keep the library's attributes.
    if not TYPE_CHECKING:

        def __getattribute__(self, name: str) -> Any:
            for client, settings in _calls.get():
                if client is self and (value := settings.get(name, self)) is not self:
                    return value
            return super().__getattribute__(name)

        def __setattr__(self, name: str, value: object) -> None:
            super().__setattr__(name, value)
            for settings in kept_settings(self):
                if name in settings:
                    # A property may have converted the value.
                    settings[name] = super().__getattribute__(name)


def kept_settings(client: KeepsSettings) -> list[dict[str, Any]]:
    """The settings of each unfinished call of a client around the caller."""
    return [settings for owner, settings in _calls.get() if owner is client and settings]


@contextmanager
def keeping_settings(client: KeepsSettings, names: Iterable[str]) -> Iterator[dict[str, Any]]:
    """Surrounds a call, in which these attributes keep their present values. Yields the values."""
    settings = {name: getattr(client, name) for name in names}
    tables = {name: it for name, it in settings.items() if isinstance(it, dict)}
    before = {name: _copy(table) for name, table in tables.items()}
    own = {name: _copy(table) for name, table in tables.items()}
    settings |= own
    token = _calls.set(((client, settings), *(call for call in _calls.get() if call[1])))
    try:
        yield settings
    finally:
        # A task that a hook has started may outlast the call.
        settings.clear()
        for name, table in tables.items():
            _apply_changes(before[name], own[name], table)
        # The collector may close a coroutine in another context.
        with suppress(ValueError):
            _calls.reset(token)


def _copy(table: dict[str, Any]) -> dict[str, Any]:
    copied = copy(table)
    copied.update({key: list(value) for key, value in copied.items() if isinstance(value, list)})
    return copied


def _apply_changes(before: dict[str, Any], after: dict[str, Any], table: dict[str, Any]) -> None:
    for key in before.keys() - after.keys():
        table.pop(key, None)
    table.update({key: it for key, it in after.items() if key not in before or before[key] != it})
