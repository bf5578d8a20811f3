"""The sessions of the default client, which follows the embedded node of its process."""

from __future__ import annotations

import os

from ._base.spelling import variable
from ._penalty import Penalty
from ._process import Pickled, SessionHandle
from ._sessions.owners import OwnerSessions

_embedded: list[tuple[int, SessionHandle]] = []
"""The handles of embedded nodes, oldest first, each with the process that has started it."""


def add_embedded(handle: SessionHandle) -> None:
    """Lets the default client use the node of this handle until the handle is closed."""
    # Without a lock, because a fork could leave it held in the child.
    _embedded.append((os.getpid(), handle))


def _embedded_handle() -> SessionHandle | None:
    """The oldest open node of this process, or else one that it has inherited by a fork. A second
    node does not replace the first, because it may not know the first one's charges.
    """
    inherited = None
    for owner, handle in _embedded:
        if not handle.is_closed:
            if owner == os.getpid():
                return handle
            inherited = inherited or handle
    return inherited


class DefaultHandle(SessionHandle):
    """Uses the nodes in ``TURNSTILE_NODES``. Without that variable, each call uses the embedded
    node of this process, or the default address while there is none.
    """

    def __init__(self) -> None:
        super().__init__(None)
        self._has_named_nodes = variable("TURNSTILE_NODES") is not None

    @property
    def nodes(self) -> tuple[str, ...]:
        embedded = self._followed()
        return super().nodes if embedded is None else embedded.nodes

    @property
    def sessions(self) -> OwnerSessions:
        embedded = self._followed()
        return super().sessions if embedded is None else embedded.sessions

    def penalize(self, penalty: Penalty) -> None:
        SessionHandle.penalize(self._followed() or self, penalty)

    def __reduce__(self) -> Pickled:
        return SessionHandle.__reduce__(self._followed() or self)

    def _followed(self) -> SessionHandle | None:
        return None if self._has_named_nodes or self.is_closed else _embedded_handle()
