"""The turns of tenants at one connection or scope of the fake.

A turn counts units over weight, with 32 binary places. A tenant has turns only while it has
requests, so an idle tenant saves no credit.
"""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(slots=True)
class Tenant:
    """A tenant that has waiting or deferred requests."""

    oldest: int
    """The turn of its oldest competing request."""
    next: int
    requests: set[object] = field(default_factory=set)


@dataclass(slots=True)
class Turns:
    """The turns at one niceness."""

    served: int = 0
    """The turn that was served last."""
    has_had_rivals: bool = False
    """Turns count from the arrival of a second tenant on."""
    tenants: dict[str | None, Tenant] = field(default_factory=dict)

    def add(self, key: str | None, step: int, request: object) -> None:
        """Adds a request. A new tenant is one step behind the last turn served, and wins ties."""
        if key not in self.tenants:
            self.has_had_rivals = bool(self.tenants)
            turn = self.served + (step - 1 if self.has_had_rivals else 0)
            self.tenants[key] = Tenant(turn, turn)
        self.tenants[key].requests.add(request)

    def remove(self, key: str | None, request: object) -> None:
        """Removes a request if it is there. A tenant loses its turns with its last one."""
        if tenant := self.tenants.get(key):
            tenant.requests.discard(request)
            if not tenant.requests:
                del self.tenants[key]

    def count(self, key: str | None, step: int, *, has_older: bool) -> None:
        """Counts a grant. An older competing request of the tenant keeps its own turn."""
        if self.has_had_rivals:
            tenant = self.tenants[key]
            self.served = max(self.served, tenant.next)
            tenant.next = self.served + step
            if not has_older:
                tenant.oldest = tenant.next

    def lead_of(self, key: str | None) -> int:
        """How far a tenant's next turn is after the last one served. Negative if it has passed."""
        return self.tenants[key].next - self.served

    def catch_up(self, key: str | None, lead: int) -> bool:
        """Gives this lead to a tenant whose turn has passed, and returns whether it has changed."""
        is_behind = self.lead_of(key) < 0 < lead
        if is_behind:
            self.tenants[key].oldest = self.tenants[key].next = self.served + lead
        return is_behind
