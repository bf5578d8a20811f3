"""Merges the scopes and the tenants of a call, the connection and the running job.

Promises: the call's scopes come first, then the connection's, and the job's scopes last. A scope of
the job is left out if the call or the connection has a scope with the same name.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from .. import _check
from ..connection import TENANT_KEYS, Connection, Scope, ScopeLike, check_scopes, check_tenant
from ..errors import WrongType


@dataclass(frozen=True, slots=True)
class JobScoping:
    """The tenant of a job, and its scopes by platform."""

    fairness_key: str | None = None
    fairness_weight: int | None = None
    scopes: Mapping[str, tuple[Scope, ...]] = field(default_factory=dict)

    @classmethod
    def of(cls, value: object, field: str) -> JobScoping | None:
        """Converts a mapping such as ``{"fairnessKey": "acme", "scopes": {"jira": [...]}}``.
        ``field`` is its name in errors.
        """
        if value is None:
            return None
        if not isinstance(value, Mapping):
            rule = "must be a mapping with fairnessKey, fairnessWeight or scopes"
            raise WrongType(field, f"is {value!r}: {rule}")
        mapping = _check.mapping(field, value, "", (*TENANT_KEYS, "scopes"))
        key, weight = TENANT_KEYS
        names = f"{field}.{key}", f"{field}.{weight}"
        by_platform = {} if mapping.get("scopes") is None else mapping["scopes"]
        if not isinstance(by_platform, Mapping):
            rule = "must be a mapping from platforms to their scopes"
            raise WrongType(f"{field}.scopes", f"is {by_platform!r}: {rule}")
        scopes = {
            platform: check_scopes(each, f"{field}.scopes.{platform}")
            for platform, each in by_platform.items()
        }
        return cls(*check_tenant(mapping.get(key), mapping.get(weight), names), scopes)


def combine(
    connection: Connection,
    scopes: Sequence[ScopeLike] | None,
    key: str | None,
    weight: int | None,
    job: JobScoping | None,
    label: str | None,
) -> Connection:
    """The connection with a label, all scopes of a call, and the first tenant that is stated."""
    combined = (*check_scopes(scopes), *connection.scopes)
    if job is not None:
        names = {scope.name for scope in combined}
        of_job = job.scopes.get(connection.platform, ())
        combined += tuple(scope for scope in of_job if scope.name not in names)
    for source in (connection, job):
        # A weight belongs to its key, so another tenant does not inherit it.
        if source is not None and source.fairness_key and key in (None, source.fairness_key):
            key, weight = source.fairness_key, source.fairness_weight if weight is None else weight
    return Connection(
        connection.platform,
        connection.connection,
        connection.niceness,
        rate_limit=connection.rate_limits,
        scopes=combined,
        fairness_key=key,
        fairness_weight=weight,
        label=label,
        has_niceness=connection.has_niceness,
    )
