"""Connections, their scopes and their rate limits."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, fields, is_dataclass
from dataclasses import field as dataclass_field
from functools import lru_cache, partial
from itertools import zip_longest
from typing import TYPE_CHECKING, Any, Literal, TypeAlias, cast

from . import _check
from .errors import InvalidInput, WrongType
from .follow import Follow

Dimension = Literal["units", "tokens", "input_tokens", "output_tokens"]
"""The quantity that a limit counts: the cost of a request, or the tokens that it uses."""

Algorithm = Literal[
    "sliding_window", "token_bucket", "leaky_bucket", "gcra_virtual", "gcra_continuous"
]
"""The algorithm by which a limit counts. ``sliding_window`` grants at most the count in any rolling
window. The others are buckets: the count at once, then one per window / count.
"""

Period = Literal["hour", "day", "month"]
"""A period of the calendar, at whose end the count of a quota returns to zero."""

PERIODS: tuple[Period, ...] = ("hour", "day", "month")
DIMENSIONS: tuple[Dimension, ...] = ("units", "tokens", "input_tokens", "output_tokens")
ALGORITHMS: tuple[Algorithm, ...] = (
    "sliding_window",
    "token_bucket",
    "leaky_bucket",
    "gcra_virtual",
    "gcra_continuous",
)

_MAX_LIMITS = 8
_MAX_SCOPES = 4
_MAX_WEIGHT = 1_000_000
_MAX_MARGIN_SECONDS = 60
MAX_WINDOW_SECONDS = 366 * 24 * 3600
_MAX_LEASE_SECONDS = 3600
_DEFAULT_LEASE_SECONDS = 30

_LIMIT_KEYS = {
    "request_count": "requestCount",
    "window_seconds": "windowSeconds",
    "delivery_bound_seconds": "deliveryBoundSeconds",
    "guard_seconds": "guardSeconds",
    "dimension": "dimension",
    "algorithm": "algorithm",
    "headroom": "headroom",
    "max_concurrent": "maxConcurrent",
    "lease_seconds": "leaseSeconds",
    "per": "per",
    "time_zone": "timeZone",
    "follow": "follow",
}
"""The names of a limit's fields in a mapping."""

_ARGUMENTS = {name: name for name in _LIMIT_KEYS}


MAX_REMEMBERED_LIMITS = 1024
"""Connections with the same limits share an entry, so most programs need only a few."""


class _Unset(int):
    """The default of a number that is 0 unless it is set."""


_UNSET = _Unset()

TENANT_KEYS = ("fairnessKey", "fairnessWeight")
"""The names of a tenant's fields in a mapping."""

_CONNECTION_KEYS = (
    *("platform", "connection", "niceness", "rateLimit", "rateLimits", "scopes"),
    *TENANT_KEYS,
    "label",
)


@dataclass(frozen=True, slots=True)
class Headroom:
    """The room that a limit keeps for urgent requests. Urgent requests may use the whole limit.

    Raises :class:`~turnstile.InvalidInput`, which names the field, for a wrong value, and its
    subclass :class:`~turnstile.WrongType` for a wrong type.
    """

    reserve: int = 0
    """Units or tokens that must stay free after a request that is not urgent; less than the count
    of the limit.
    """
    up_to_niceness: int = 0
    """The highest niceness that counts as urgent."""
    pace: bool = False
    """Whether requests that are not urgent are spread evenly over the window."""

    def __post_init__(self) -> None:
        for name in ("reserve", "up_to_niceness"):
            object.__setattr__(self, name, _check.integer(name, getattr(self, name), 0))
        _check.boolean("pace", self.pace)

    @classmethod
    def of(cls, value: Headroom | Mapping[str, object], field: str = "headroom") -> Headroom:
        """Converts a mapping such as ``{"reserve": 5, "upToNiceness": 0, "pace": True}``. ``field``
        is its name in errors.
        """
        if isinstance(value, Headroom):
            return value
        mapping = _check.mapping(field, value, "Headroom", ("reserve", "upToNiceness", "pace"))
        return cls(
            _check.integer(f"{field}.reserve", mapping.get("reserve", 0), 0),
            _check.integer(f"{field}.upToNiceness", mapping.get("upToNiceness", 0), 0),
            _check.boolean(f"{field}.pace", mapping.get("pace", False)),
        )


if TYPE_CHECKING:

    class _HeadroomField:
        """Tells type checkers that the argument may be a bool, although the attribute never is."""

        def __get__(self, limit: object, owner: object = None) -> Headroom | None: ...

        def __set__(self, limit: object, value: Headroom | bool | None) -> None: ...

else:
    _HeadroomField = Headroom | bool | None


@dataclass(frozen=True, slots=True)
class RateLimit:
    """A limit of a connection or a scope, of one of three kinds.

    >>> per_minute = RateLimit(100, 60)
    >>> per_day = RateLimit(10_000, per="day", time_zone="America/Los_Angeles")
    >>> in_flight = RateLimit(max_concurrent=5, lease_seconds=60)
    >>> as_reported = RateLimit(400, 60, follow=Follow(leave_percent=5))

    Raises :class:`~turnstile.InvalidInput`, which names the field, for a wrong value, and its
    subclass :class:`~turnstile.WrongType` for a wrong type.
    """

    request_count: int = _UNSET
    """Units or tokens per window or period, 1 to 2**32 - 1; the capacity of a bucket. It is 0 in a
    limit on concurrent calls.
    """
    window_seconds: float = _UNSET
    """The length of the window, or the time in which an empty bucket refills: 0.001 to 31,622,400
    (366 days). It is 0 in the other kinds of limits.
    """
    dimension: Dimension = "units"
    """The quantity that is counted."""
    algorithm: Algorithm = "sliding_window"
    """The algorithm."""
    delivery_bound_seconds: float | None = None
    """How late a call may start after its grant, 0 to 60; 0 means any time. Default: 5 % of the
    window, at least 0.1 and at most 5; 1 for a calendar quota.
    """
    guard_seconds: float | None = None
    """The time reserved for the way to the platform, 0 to 60. The default adapts: a call counts
    until it has returned, usually for at most a sixth of the window or 1 s. A first or a delayed
    call counts for up to half of the window, at most 30 s. A sliding window of units also ends a
    stated guard when the call returns.
    """
    headroom: _HeadroomField = None  # type: ignore[assignment]
    """The room that is kept for urgent requests. ``True`` stands for a pace and a reserve of a
    tenth of the count, at least 1; a count of 1 has no reserve. Default: none.
    """
    max_concurrent: int | None = None
    """The most calls in flight, 1 to 2**32 - 1. Each takes one place, whatever its cost. Only
    ``lease_seconds`` and ``headroom`` without ``pace`` may be set beside it.
    """
    lease_seconds: float | None = None
    """With ``max_concurrent``: the time after which the place of a dead holder is free, 1 to 3,600.
    Default: 30.
    """
    per: Period | None = None
    """The period of a calendar quota, instead of ``window_seconds`` and ``algorithm``."""
    time_zone: str | None = None
    """With ``per``: the name of the time zone, such as ``America/Los_Angeles``, which the nodes
    check. Default: UTC.
    """
    follow: Follow | None = None
    """Makes a window or a quota take its count and its remainder from the platform's responses.
    ``request_count`` then applies until the first reading. Default: the count is fixed.
    """

    def __post_init__(self) -> None:
        stated = [name for name, default in _DEFAULTS.items() if not _is(self, name, default)]
        self._check("", _ARGUMENTS, stated)

    def _check(self, path: str, names: Mapping[str, str], stated: Sequence[str]) -> None:
        """``names`` has each field's name in errors. ``stated`` are the fields that are set."""
        _check_kind(path, names, stated)
        is_concurrent = "max_concurrent" in stated
        required = ["max_concurrent"] if is_concurrent else ["request_count"]
        if not (is_concurrent or "per" in stated):
            required.append("window_seconds")
        for name in ("request_count", "window_seconds"):
            if name not in required:
                object.__setattr__(self, name, 0)
            elif getattr(self, name) is _UNSET:
                other = names["per" if name == "window_seconds" else "max_concurrent"]
                kind = InvalidInput if path else WrongType
                raise kind(path + names[name], f"is required, but not set: set it, or {other}")
        for name, check in _CHECKS.items():
            if name in required or name in stated:
                object.__setattr__(self, name, check(path + names[name], getattr(self, name)))
        if self.headroom is not None:
            self._check_headroom(path + "headroom", self.headroom, names["max_concurrent"])
        if self.follow is not None:
            self._check_follow(path + "follow", self.follow, "upTo" if path else "up_to")

    def _check_follow(self, field: str, stated: Follow, up_to: str) -> None:
        follow, count = Follow.of(stated, field), self.request_count
        if follow.up_to is not None and follow.up_to < count:
            rule = f"must be at least {count}, the count of the limit: raise it, or lower the count"
            raise InvalidInput(f"{field}.{up_to}", f"is {follow.up_to}: {rule}")
        object.__setattr__(self, "follow", follow)

    def _check_headroom(self, field: str, stated: Headroom | bool, max_concurrent: str) -> None:
        count = self.max_concurrent or self.request_count
        if stated is False:
            object.__setattr__(self, "headroom", None)
            return
        if stated is True:
            reserve = 0 if count == 1 else max(1, count // 10)
            stated = Headroom(reserve, pace=not self.max_concurrent)
        headroom = Headroom.of(stated, field)
        if headroom.reserve >= count:
            raise InvalidInput(
                f"{field}.reserve",
                f"is {headroom.reserve}: must be less than {count}, the count of the limit",
            )
        if headroom.pace and self.max_concurrent:
            rule = f"is set together with {max_concurrent}, which has no window to pace"
            raise InvalidInput(f"{field}.pace", rule)
        object.__setattr__(self, "headroom", headroom)

    @classmethod
    def of(cls, value: RateLimitLike, field: str = "rateLimit") -> RateLimit:
        """Converts a mapping such as ``{"requestCount": 3, "windowSeconds": 60}``,
        ``{"requestCount": 3, "per": "day", "timeZone": "Europe/Paris"}`` or ``{"maxConcurrent": 5,
        "leaseSeconds": 30}``. ``field`` is its name in errors.
        """
        if isinstance(value, RateLimit):
            return value
        if cls is RateLimit and type(value) is dict:
            # A value that can't be hashed is converted below, and an error is raised there.
            with suppress(TypeError):
                return _known_limit(field, **value)
        return cls._convert(value, field)

    @classmethod
    def _convert(cls, value: object, field: str) -> RateLimit:
        mapping = _check.mapping(field, value, "RateLimit", _LIMIT_KEYS.values())
        limit = object.__new__(cls)
        for name, key in _LIMIT_KEYS.items():
            object.__setattr__(limit, name, mapping.get(key, _DEFAULTS[name]))
        stated = [
            name
            for name, key in _LIMIT_KEYS.items()
            if key in mapping and not (mapping[key] is None and _DEFAULTS[name] is None)
        ]
        # Errors use the names of the mapping.
        limit._check(f"{field}.", _LIMIT_KEYS, stated)
        return limit

    @property
    def delivery_bound(self) -> float:
        """How late a call may start after its grant, in seconds, with the default applied."""
        if self.delivery_bound_seconds is not None:
            return self.delivery_bound_seconds
        if self.per is not None:
            return 1
        return min(max((self.window_seconds or lease_of(self)) / 20, 0.1), 5)


@lru_cache(MAX_REMEMBERED_LIMITS, typed=True)
def _known_limit(field: str, /, **mapping: object) -> RateLimit:
    return RateLimit._convert(mapping, field)


def lease_of(limit: RateLimit) -> float:
    """The lease of a limit on concurrent calls, in seconds, with the default applied."""
    return limit.lease_seconds or _DEFAULT_LEASE_SECONDS


def highest_count(limit: RateLimit) -> int:
    """The highest count that a limit can have. The stated one is only a guess if it follows."""
    if limit.follow is not None:
        return limit.follow.up_to or _check.MAX_U32
    return limit.max_concurrent or limit.request_count


def budget_of(limit: RateLimit) -> tuple[object, ...]:
    """What is equal for two limits that follow the same budget."""
    return limit.follow and limit.follow.source, limit.dimension, limit.window_seconds, limit.per


_DEFAULTS = {field.name: field.default for field in fields(RateLimit)}

_CHECKS: dict[str, Callable[[str, object], object]] = {
    "request_count": partial(_check.integer, minimum=1),
    "window_seconds": partial(_check.seconds, minimum=0.001, maximum=MAX_WINDOW_SECONDS),
    "dimension": partial(_check.one_of, choices=DIMENSIONS),
    "algorithm": partial(_check.one_of, choices=ALGORITHMS),
    "delivery_bound_seconds": partial(_check.seconds, minimum=0, maximum=_MAX_MARGIN_SECONDS),
    "guard_seconds": partial(_check.seconds, minimum=0, maximum=_MAX_MARGIN_SECONDS),
    "max_concurrent": partial(_check.integer, minimum=1),
    "lease_seconds": partial(_check.seconds, minimum=1, maximum=_MAX_LEASE_SECONDS),
    "per": partial(_check.one_of, choices=PERIODS),
    "time_zone": _check.name,
}


def _is(limit: RateLimit, name: str, default: object) -> bool:
    """Whether a field has its default. ``dataclasses.replace`` passes defaults as arguments."""
    value = getattr(limit, name)
    return value is default or (type(value) in (int, float, str) and value == default)


def _check_kind(path: str, names: Mapping[str, str], stated: Sequence[str]) -> None:
    """Checks that the fields that are set belong to one kind of limit."""
    for name, needed in (("lease_seconds", "max_concurrent"), ("time_zone", "per")):
        if name in stated and needed not in stated:
            rule = f"is set, but {names[needed]} is not: set both or neither"
            raise InvalidInput(path + names[name], rule)
    for name in stated:
        if "max_concurrent" in stated:
            if name not in ("max_concurrent", "lease_seconds", "headroom"):
                rule = f"is set together with {names['max_concurrent']}: state it in another limit"
                raise InvalidInput(path + names[name], rule)
        elif "per" in stated and name in ("window_seconds", "algorithm"):
            raise InvalidInput(path + names[name], "is set together with per: set one of them")


def _restore_limit(limit: RateLimit, state: list[object]) -> None:
    """Unpickles a limit. One from a former release, such as in a queued task, has fewer fields."""
    for field, value in zip_longest(fields(limit), state):
        object.__setattr__(limit, field.name, value)


# Before Python 3.11.4, `dataclass` replaces a method of this name in the class.
RateLimit.__setstate__ = _restore_limit  # type: ignore[attr-defined]

RateLimitLike: TypeAlias = "RateLimit | Mapping[str, object]"
"""A limit, or a mapping that :meth:`RateLimit.of` accepts."""


@dataclass(frozen=True, slots=True, init=False)
class Scope:
    """A part of a connection with limits of its own, such as a mailbox within an app.

    ``rate_limits`` is one limit or a list of up to 8. Without any, a call waits only for the pauses
    of the scope, and for limits that an operator has set for it.

    Raises :class:`~turnstile.InvalidInput`, which names the field, for a wrong value, and its
    subclass :class:`~turnstile.WrongType` for a wrong type.
    """

    name: str
    """Name within the connection, such as ``site/acme``: 1 to 256 bytes of UTF-8 without NUL."""
    rate_limits: tuple[RateLimit, ...]
    """The limits."""
    cost: int | None
    """The units that a call uses in this scope, at least 1. Default: the cost of the call."""

    def __init__(
        self,
        name: str,
        rate_limits: RateLimitLike | Sequence[RateLimitLike] = (),
        cost: int | None = None,
    ) -> None:
        self._fill("", name, _limits(rate_limits, "rate_limits", 0), cost)

    def _fill(self, path: str, name: object, limits: tuple[RateLimit, ...], cost: object) -> None:
        object.__setattr__(self, "name", _check.name(path + "name", name))
        object.__setattr__(self, "rate_limits", limits)
        object.__setattr__(self, "cost", _check.optional_integer(path + "cost", cost, 1))

    @classmethod
    def of(cls, value: ScopeLike, field: str = "scope") -> Scope:
        """Converts a mapping such as ``{"name": "site/acme", "rateLimit": {"requestCount": 3,
        "windowSeconds": 60}, "cost": 2}``. ``field`` is its name in errors.
        """
        if isinstance(value, Scope):
            return value
        mapping = _check.mapping(field, value, "Scope", ("name", "rateLimit", "rateLimits", "cost"))
        path = f"{field}."
        key = _limits_key(mapping, path)
        limits = _limits(mapping.get(key, ()), path + key, 0)
        scope = object.__new__(cls)
        scope._fill(path, _check.required(field, mapping, "name"), limits, mapping.get("cost"))
        return scope


ScopeLike: TypeAlias = "Scope | Mapping[str, object]"
"""A scope, or a mapping that :meth:`Scope.of` accepts."""


class _Encodable:
    """Has room for what ``_messages`` derives from a connection. That is not a field, so it is
    neither compared nor pickled.
    """

    __slots__ = ("_encoded",)


@dataclass(frozen=True, slots=True, init=False)
class Connection(_Encodable):
    """An account at a platform, its rate limits, and the priority of its requests.

    ``rate_limit`` is one limit or a list of 1 to 8. A call needs room in all of them, and is
    charged to all of them. The arguments ``rate_limits`` and ``has_niceness`` are for code that
    rebuilds a dataclass from its fields, such as Temporal's data converter.

    Raises :class:`~turnstile.InvalidInput`, which names the field, for a wrong value, and its
    subclass :class:`~turnstile.WrongType` for a wrong type.
    """

    platform: str
    """Name of the platform, such as ``slack``: 1 to 256 bytes of UTF-8 without NUL."""
    connection: str
    """Name of the connection, such as a workspace: 1 to 256 bytes of UTF-8 without NUL."""
    niceness: int
    """The priority, 0 to 2**32 - 1. Requests with lower niceness are served first. If it is not
    set, it is 0, and a call inside a job has the niceness of the job.
    """
    rate_limits: tuple[RateLimit, ...]
    """The limits."""
    scopes: tuple[Scope, ...]
    """Up to 4 scopes, in any order. A call is charged to the connection and all of them, or to
    none. A refusal of the platform pauses the first one.
    """
    fairness_key: str | None
    """Name of the tenant: 1 to 256 bytes of UTF-8 without NUL. Tenants of one niceness take turns.
    Requests without a key are one tenant together.
    """
    fairness_weight: int | None
    """The size of the tenant's turns, 1 to 1,000,000. It needs a key. Default: 1."""
    label: str | None
    """Text that operators see beside a waiting request: at most 256 bytes of UTF-8. Default: the
    label of the running job, which an empty text suppresses.
    """
    has_niceness: bool = dataclass_field(compare=False, repr=False)
    """Whether the niceness is set, even to 0."""

    def __init__(
        self,
        platform: str,
        connection: str,
        niceness: int = _UNSET,
        *,
        rate_limit: RateLimitLike | Sequence[RateLimitLike] | None = None,
        scopes: Sequence[ScopeLike] | None = None,
        fairness_key: str | None = None,
        fairness_weight: int | None = None,
        label: str | None = None,
        rate_limits: Sequence[RateLimitLike] | None = None,
        has_niceness: bool = True,
    ) -> None:
        limits = _limits(rate_limits if rate_limit is None else rate_limit, "rate_limit")
        self._fill(platform, connection, niceness if has_niceness or niceness else _UNSET, limits)
        self._fill_scoping(check_scopes(scopes), *check_tenant(fairness_key, fairness_weight))
        object.__setattr__(self, "label", _check.label(label))

    def _fill(
        self, platform: object, connection: object, niceness: object, limits: tuple[RateLimit, ...]
    ) -> None:
        object.__setattr__(self, "platform", _check.name("platform", platform))
        object.__setattr__(self, "connection", _check.name("connection", connection))
        is_set = niceness is not _UNSET
        number = _check.integer("niceness", niceness, 0) if is_set else 0
        object.__setattr__(self, "niceness", number)
        object.__setattr__(self, "has_niceness", is_set)
        object.__setattr__(self, "rate_limits", limits)

    def _fill_scoping(self, scopes: tuple[Scope, ...], key: str | None, weight: int | None) -> None:
        object.__setattr__(self, "scopes", scopes)
        object.__setattr__(self, "fairness_key", key)
        object.__setattr__(self, "fairness_weight", weight)

    @classmethod
    def of(cls, value: ConnectionLike) -> Connection:
        """Converts a mapping such as ``{"platform": "slack", "connection": "acme", "niceness": 0,
        "rateLimit": {"requestCount": 3, "windowSeconds": 60}}``.

        ``niceness``, ``scopes``, ``fairnessKey``, ``fairnessWeight`` and ``label`` are optional.
        ``rateLimits``, a list, replaces ``rateLimit`` if there are several limits.
        """
        if isinstance(value, Connection):
            return value
        mapping = _check.mapping("", value, "Connection", _CONNECTION_KEYS)
        name = _limits_key(mapping, "")
        limits = _limits(_check.required("", mapping, name), name)
        connection = object.__new__(cls)
        connection._fill(
            _check.required("", mapping, "platform"),
            _check.required("", mapping, "connection"),
            mapping.get("niceness", _UNSET),
            limits,
        )
        connection._fill_scoping(
            check_scopes(mapping.get("scopes")),
            *check_tenant(mapping.get("fairnessKey"), mapping.get("fairnessWeight"), TENANT_KEYS),
        )
        object.__setattr__(connection, "label", _check.label(mapping.get("label")))
        return connection


def _restore_connection(connection: Connection, state: list[object]) -> None:
    """Unpickles a connection. One from a former release has fewer fields."""
    connection._fill_scoping((), None, None)
    object.__setattr__(connection, "label", None)
    object.__setattr__(connection, "has_niceness", bool(state[2]))
    for field, value in zip(fields(connection), state, strict=False):
        object.__setattr__(connection, field.name, value)


Connection.__setstate__ = _restore_connection  # type: ignore[attr-defined]

ConnectionLike: TypeAlias = "Connection | Mapping[str, object]"
"""A connection, or a mapping that :meth:`Connection.of` accepts."""


def to_mapping(value: object) -> Any:
    """Converts a connection, or a part of it, to the JSON form that :meth:`Connection.of` reads."""
    if isinstance(value, tuple):
        return [to_mapping(item) for item in value]
    if not is_dataclass(value):
        return value
    stated = {field.name: getattr(value, field.name) for field in fields(value)}
    if isinstance(value, Connection) and not stated.pop("has_niceness"):
        del stated["niceness"]
    if isinstance(value, RateLimit):
        stated = {name: it for name, it in stated.items() if not _is(value, name, _DEFAULTS[name])}
    return {_camel_case(name): to_mapping(it) for name, it in stated.items() if it is not None}


def _camel_case(name: str) -> str:
    first, *others = name.split("_")
    return first + "".join(word.capitalize() for word in others)


def _limits_key(mapping: Mapping[str, object], path: str) -> str:
    """The key under which a mapping has its limits."""
    if "rateLimits" not in mapping:
        return "rateLimit"
    if "rateLimit" in mapping:
        raise InvalidInput(path + "rateLimits", "is set together with rateLimit: set one of them")
    return "rateLimits"


def _limits(value: object, field: str, least: int = 1) -> tuple[RateLimit, ...]:
    if isinstance(value, (RateLimit, Mapping)):
        return (RateLimit.of(value, field),)
    if isinstance(value, (str, bytes)) or not isinstance(value, Sequence):
        raise WrongType(
            field, f"is {value!r}: must be a RateLimit, a mapping, or a sequence of them"
        )
    if not least <= len(value) <= _MAX_LIMITS:
        raise InvalidInput(field, f"has {len(value)} limits: must have {least} to {_MAX_LIMITS}")
    limits = tuple(
        RateLimit.of(cast("RateLimitLike", limit), f"{field}[{index}]")
        for index, limit in enumerate(value)
    )
    for limit in limits:
        if limit.follow is not None and limit.follow.source is None:
            _check_only_budget(limit, limits, field)
    return limits


def _check_only_budget(limit: RateLimit, limits: tuple[RateLimit, ...], field: str) -> None:
    """Checks that the readings for a limit without a source can't be meant for another one."""
    rivals = (it for it in limits if it.follow is not None and it.dimension == limit.dimension)
    if any(budget_of(it) != budget_of(limit) for it in rivals):
        raise InvalidInput(
            field,
            f"has several limits on {limit.dimension} that follow the platform: name the source of "
            "each, such as hubspot and hubspot-daily, or let only one follow",
        )


def rate_limits(value: object, field: str) -> tuple[RateLimit, ...]:
    """Converts one limit or a sequence of limits."""
    return _limits(value, field)


def all_limits(connection: Connection) -> tuple[RateLimit, ...]:
    """The limits of a connection and of its scopes."""
    limits = connection.rate_limits
    for scope in connection.scopes:
        limits += scope.rate_limits
    return limits


def check_scopes(value: object, field: str = "scopes") -> tuple[Scope, ...]:
    """Converts a sequence of scopes. ``None`` stands for no scopes."""
    if value is None:
        return ()
    if isinstance(value, (str, bytes)) or not isinstance(value, Sequence):
        raise WrongType(field, f"is {value!r}: must be a sequence of scopes")
    if len(value) > _MAX_SCOPES:
        raise InvalidInput(field, f"has {len(value)} scopes: must have at most {_MAX_SCOPES}")
    scopes: dict[str, Scope] = {}
    for index, each in enumerate(value):
        scope = Scope.of(each, f"{field}[{index}]")
        if scope.name in scopes:
            raise InvalidInput(
                f"{field}[{index}].name",
                f"is {scope.name!r}, like an earlier scope: name each scope once, with all limits",
            )
        scopes[scope.name] = scope
    return tuple(scopes.values())


def check_tenant(
    key: object, weight: object, names: tuple[str, str] = ("fairness_key", "fairness_weight")
) -> tuple[str | None, int | None]:
    """Checks a fairness key and its weight. ``names`` are their names in errors."""
    checked = None if key is None else _check.name(names[0], key)
    if weight is None:
        return checked, None
    number = _check.integer(names[1], weight, 1, _MAX_WEIGHT)
    if checked is None:
        raise InvalidInput(names[1], f"is {number}, but {names[0]} is not set: set both or neither")
    return checked, number
