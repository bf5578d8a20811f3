"""The errors of this package."""

from __future__ import annotations

from ._token_limit import TokenLimit


class TurnstileError(Exception):
    """Base class of all errors of this package. Errors can be pickled."""


class InvalidInput(TurnstileError, ValueError):
    """An argument is not valid."""

    _token_limit: TokenLimit | None = None
    """The limit on tokens by which a node has refused the request."""

    def __init__(self, field: str, rule: str) -> None:
        super().__init__(field, rule)
        self.field = field
        """The name of the argument, or a path such as ``rateLimit.windowSeconds``."""
        self.rule = rule
        """The value, and the rule that it breaks."""

    def __str__(self) -> str:
        return f"{self.field}: {self.rule}"


class WrongType(InvalidInput, TypeError):
    """An argument has the wrong type."""


class CostOverLimit(InvalidInput):
    """The request needs more than a limit allows in a whole window. Split it."""


class NotNow(TurnstileError):
    """The wait would be longer than ``max_wait``. Nothing was charged."""

    _full_window: float | None = None
    """The seconds of the connection's window that calls have filled, if that blocks the request."""
    _is_behind_others = False
    """Whether only other requests block it."""

    def __init__(self, retry_after: float, blocked_by: str = "", scope: str | None = None) -> None:
        super().__init__(retry_after, blocked_by)
        self.retry_after = retry_after
        """The time until a retry can succeed, in seconds; a lower bound."""
        self.blocked_by = blocked_by
        """What blocks the request, such as ``the limit of 5 per 60 s has no room``."""
        self.scope = scope
        """The name of the scope that blocks the request; ``None`` if the connection does."""

    def __str__(self) -> str:
        cause = f": {self.blocked_by}" if self.blocked_by else ""
        return f"no slot now{cause}; retry after {self.retry_after:.3f} s"


class Deferred(NotNow):
    """The wait is longer than ``defer_after``. Nothing was charged, and the request keeps its place
    in the queue: send it again with :attr:`ticket` after :attr:`retry_after`.
    """

    def __init__(
        self, retry_after: float, blocked_by: str, ticket: str, scope: str | None = None
    ) -> None:
        super().__init__(retry_after, blocked_by, scope)
        self.args = (retry_after, blocked_by, ticket)
        self.ticket = ticket
        """The place of the request, as opaque text of at most 128 bytes. Any node accepts it for
        the same connection, until an hour after the request is due.
        """
        self.look_after: float | None = None
        """The seconds after which :attr:`retry_after` is too old to sleep on, because a pause may
        end or a limit may rise. ``None`` from the fake.
        """

    def __str__(self) -> str:
        cause = f": {self.blocked_by}" if self.blocked_by else ""
        return f"deferred{cause}; retry with the ticket after {self.retry_after:.3f} s"


class DeadlineExceeded(TurnstileError, TimeoutError):
    """The request got no slot within its timeout. Nothing was charged."""


class BoundReached(TurnstileError):
    """A bound of the node, the connection, the session or the client is reached. Reduce the load,
    or raise the bound.
    """

    def __init__(self, message: str, bound: str, retry_after: float) -> None:
        super().__init__(message, bound, retry_after)
        self.bound = bound
        """The name of the bound."""
        self.retry_after = retry_after
        """The time to wait before a retry, in seconds."""

    def __str__(self) -> str:
        return str(self.args[0])


class LimitsDiffer(TurnstileError):
    """The request declares other limits than those in force, and ``strict_limits`` is set."""


class RequestIdReused(TurnstileError):
    """The request id belongs to a request with other arguments, such as its cost or scopes. With
    ``supersede=False``, it may also belong to another open request of this process.
    """


class AlreadyGranted(TurnstileError):
    """A request with this id already got a slot. Repeat the call only if you know that it never
    started.
    """


class Superseded(TurnstileError):
    """A retry with the same request id replaced this request, and gets the answer."""


class NotOpen(TurnstileError):
    """The permit or its hold has ended. Or a strict reconcile finds that the window of the grant
    has passed, or that the limits count no tokens.
    """


class HoldLost(TurnstileError):
    """The call no longer has its place in a limit on concurrent calls, or the hold to take over has
    ended. The call may have reached the platform.
    """


class NestedCall(DeadlineExceeded):
    """The call waits inside another call of its connection, and such outer calls hold all places of
    a limit on concurrent calls. Nothing was charged. Make the call after the outer one has ended,
    or raise the limit.

    It is a :class:`DeadlineExceeded`, because the call could only end by its timeout.
    """

    reason = "NESTED_CALL"


class Unavailable(TurnstileError):
    """No node answered in time."""

    def __init__(self, message: str, retry_after: float = 1.0) -> None:
        super().__init__(message, retry_after)
        self.retry_after = retry_after
        """The time to wait before a retry, in seconds."""

    def __str__(self) -> str:
        return str(self.args[0])


class Refused(TurnstileError):
    """A node refused the request for a reason without a class of its own, such as an unknown
    token, or its answer breaks the protocol. Waiting does not help, and no call runs unthrottled.
    """

    def __init__(self, message: str, reason: str) -> None:
        super().__init__(message, reason)
        self.reason = reason
        """The reason that the node sent, or ``PROTOCOL_ERROR``. It is ``UPGRADE_NEEDED`` while a
        node runs a release that lacks a feature of the request.
        """

    def __str__(self) -> str:
        return f"{self.args[0]} ({self.reason})"


class Closed(TurnstileError):
    """The client was closed."""
