"""Names and forms of former releases. Each still works, and warns with its replacement."""

from __future__ import annotations

import inspect
import uuid
import warnings
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Generic, TypeVar

_Count = TypeVar("_Count")

FormerRequestId = bytes
"""The 16 bytes of a UUID."""


def _warn(former: str, replacement: str) -> None:
    # The warning names the caller's line, because Python's filters select warnings by module.
    frame, level = inspect.currentframe(), 1
    while frame is not None and f"{frame.f_globals.get('__name__')}.".startswith(f"{__package__}."):
        frame, level = frame.f_back, level + 1
    warnings.warn(f"{former} is deprecated: use {replacement}", DeprecationWarning, level)


class PermitAliases:
    """The former attributes of permits."""

    if TYPE_CHECKING:

        @property
        def grant_number(self) -> int: ...

        @property
        def owner_generation(self) -> int: ...

    @property
    def release(self) -> int:
        """Deprecated: use ``grant_number``."""
        _warn("Permit.release", "grant_number")
        return self.grant_number

    @property
    def tenure(self) -> int:
        """Deprecated: use ``owner_generation``."""
        _warn("Permit.tenure", "owner_generation")
        return self.owner_generation


class ReconciledAliases(Generic[_Count]):
    """The former attribute of :class:`~turnstile.Reconciled`."""

    __slots__ = ()

    if TYPE_CHECKING:
        overage: _Count

    @property
    def owed(self) -> _Count:
        """Deprecated: use ``overage``."""
        _warn("Reconciled.owed", "overage")
        return self.overage


def overage_of(overage: _Count | None, owed: _Count | None) -> _Count:
    """The argument ``overage`` of :class:`~turnstile.Reconciled`, under either of its names."""
    # `dataclasses.replace(reconciled, owed=…)` passes both, and means the former name.
    if owed is not None:
        _warn("Reconciled(owed=…)", "overage")
        return owed
    if overage is None:
        raise TypeError("Reconciled() is missing the argument 'overage'")
    return overage


def gives_back_on_error(give_back_on_error: bool, release_on_error: bool) -> bool:
    """The argument ``give_back_on_error`` of the decorator, under either of its names."""
    if release_on_error:
        _warn("throttle(release_on_error=…)", "give_back_on_error")
    return give_back_on_error or release_on_error


class UuidText(str):
    """A request id that was passed as a ``uuid.UUID``. It equals that and has its attributes.

    It has the hash of its text, so it does not find the ``uuid.UUID`` in a set or a dict.
    """

    __slots__ = ()
    __hash__ = str.__hash__

    def __eq__(self, other: object) -> bool:
        if isinstance(other, uuid.UUID):
            _warn("comparing Permit.request_id with a UUID", "str(the_uuid)")
            other = str(other)
        return str.__eq__(self, other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or not hasattr(uuid.UUID, name):
            raise AttributeError(f"'str' object has no attribute {name!r}")
        _warn(f"Permit.request_id.{name}", f"uuid.UUID(permit.request_id).{name}")
        return getattr(uuid.UUID(self), name)

    def __reduce__(self) -> tuple[type[str], tuple[str]]:
        # A process that reads the pickle need not have this package.
        return str, (str(self),)


def as_uuid(request_id: str) -> Any:
    """The ``uuid.UUID`` whose text is this request id. Returns any other id unchanged."""
    with suppress(ValueError):
        if str(parsed := uuid.UUID(request_id)) == request_id:
            return parsed
    return request_id


def from_former_request_id(value: object) -> object:
    """Converts 16 bytes to their UUID. Returns any other value unchanged."""
    if not isinstance(value, FormerRequestId) or len(value) != 16:
        return value
    _warn("a request_id of 16 bytes", "uuid.UUID(bytes=…) or a str")
    return uuid.UUID(bytes=value)
