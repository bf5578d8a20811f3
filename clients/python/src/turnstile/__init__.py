"""The Python client of Turnstile, which shares the rate limits of APIs between workers.

>>> from turnstile import Connection, RateLimit, Turnstile
>>> slack = Connection("slack", "acme", rate_limit=RateLimit(request_count=3, window_seconds=1))
>>> Turnstile().throttle(slack, lambda: "response")  # doctest: +SKIP
'response'
"""

from ._base.log import Logger
from .aio import AsyncTurnstile
from .allocation import Allocation, AllocationClient
from .client import Turnstile
from .connection import (
    Algorithm,
    Connection,
    ConnectionLike,
    Dimension,
    Headroom,
    Period,
    RateLimit,
    RateLimitLike,
    Scope,
    ScopeLike,
)
from .credentials import Credentials
from .decorator import default_client, throttle
from .errors import (
    AlreadyGranted,
    BoundReached,
    Closed,
    CostOverLimit,
    DeadlineExceeded,
    Deferred,
    HoldLost,
    InvalidInput,
    LimitsDiffer,
    NestedCall,
    NotNow,
    NotOpen,
    Refused,
    RequestIdReused,
    Superseded,
    TurnstileError,
    Unavailable,
    WrongType,
)
from .follow import Follow, Source
from .hold import Hold, current_hold
from .permit import AsyncPermit, Permit, Reconciled, TokenCount
from .reading import Reading
from .throttling import AsyncThrottling, BlockingThrottling, OnUnreachable
from .wrapping import wrap

__all__ = [
    "Algorithm",
    "Allocation",
    "AllocationClient",
    "AlreadyGranted",
    "AsyncPermit",
    "AsyncThrottling",
    "AsyncTurnstile",
    "BlockingThrottling",
    "BoundReached",
    "Closed",
    "Connection",
    "ConnectionLike",
    "CostOverLimit",
    "Credentials",
    "DeadlineExceeded",
    "Deferred",
    "Dimension",
    "Follow",
    "Headroom",
    "Hold",
    "HoldLost",
    "InvalidInput",
    "LimitsDiffer",
    "Logger",
    "NestedCall",
    "NotNow",
    "NotOpen",
    "OnUnreachable",
    "Period",
    "Permit",
    "RateLimit",
    "RateLimitLike",
    "Reading",
    "Reconciled",
    "Refused",
    "RequestIdReused",
    "Scope",
    "ScopeLike",
    "Source",
    "Superseded",
    "TokenCount",
    "Turnstile",
    "TurnstileError",
    "Unavailable",
    "WrongType",
    "current_hold",
    "default_client",
    "throttle",
    "wrap",
]
