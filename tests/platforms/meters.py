"""The budgets of a platform, and how much of each its callers have used.

Times are seconds since 1970 on the platform's clock. A meter counts a call at its arrival, and has
no tolerance.
"""

from __future__ import annotations

import math
from abc import ABC, abstractmethod
from bisect import bisect_right
from dataclasses import dataclass
from datetime import datetime
from zoneinfo import ZoneInfo

from rules import Call, Rule


@dataclass
class Charge:
    """An accepted call in one budget."""

    call: Call
    cost: int
    began: float
    ended: float = math.inf


class Meter(ABC):
    """Counts the calls that share one budget of a rule."""

    def __init__(self, rule: Rule) -> None:
        self.rule = rule
        self.charges: list[Charge] = []

    @abstractmethod
    def spent(self, now: float) -> float:
        """The part of the budget that is taken now."""

    @abstractmethod
    def share_used(self, end: float) -> float:
        """The share of the budget that was used until then. Margins and failovers reduce it."""

    def has_room(self, call: Call, now: float) -> bool:
        return self.spent(now) + self.rule.cost(call) <= self.rule.count

    def begin(self, call: Call, now: float) -> Charge:
        self.charges.append(Charge(call, self.rule.cost(call), now))
        return self.charges[-1]

    def end(self, charge: Charge, now: float) -> None:
        charge.ended = now


class Window(Meter):
    """Allows the count in any span of the window's length."""

    def spent(self, now: float) -> float:
        first = bisect_right(self.charges, now - self.rule.span, key=lambda charge: charge.began)
        return sum(charge.cost for charge in self.charges[first:])

    def share_used(self, end: float) -> float:
        """How full the window was on average over time, after the first window had passed."""
        begin = self.charges[0].began + self.rule.span
        filled = sum(
            charge.cost * overlap(charge.began, charge.began + self.rule.span, begin, end)
            for charge in self.charges
        )
        return filled / (self.rule.count * (end - begin))


class Bucket(Meter):
    """Allows the count at once, and drains at an even rate."""

    def __init__(self, rule: Rule) -> None:
        super().__init__(rule)
        self._rate = rule.count / rule.span
        self._level, self._level_at = 0.0, 0.0

    def spent(self, now: float) -> float:
        return max(0, self._level - (now - self._level_at) * self._rate)

    def begin(self, call: Call, now: float) -> Charge:
        self._add(self.rule.cost(call), now)
        return super().begin(call, now)

    def end(self, charge: Charge, now: float) -> None:
        super().end(charge, now)
        self._add(-self.rule.refund(charge.call), now)

    def share_used(self, end: float) -> float:
        """What the calls have kept, over the bucket's size and its rate since the first call."""
        kept = sum(
            charge.cost - self.rule.refund(charge.call)
            for charge in self.charges
            if charge.began < end
        )
        return kept / (self.rule.count + (end - self.charges[0].began) * self._rate)

    def _add(self, amount: int, now: float) -> None:
        self._level, self._level_at = max(0, self.spent(now) + amount), now


class Quota(Meter):
    """Allows the count in each period of the calendar."""

    def period_of(self, at: float) -> str:
        pattern = {"hour": "%Y-%m-%d %H %z", "day": "%Y-%m-%d", "month": "%Y-%m"}[self.rule.span]
        return datetime.fromtimestamp(at, ZoneInfo(self.rule.zone)).strftime(pattern)

    def spent(self, now: float) -> float:
        period = self.period_of(now)
        return sum(one.cost for one in self.charges if self.period_of(one.began) == period)

    def share_used(self, end: float) -> float:
        """The lower share of the first and the last period, or 0 if no boundary lies between."""
        begin = self.charges[0].began
        if self.period_of(begin) == self.period_of(end):
            return 0
        return min(self.spent(begin), self.spent(end)) / self.rule.count


class Places(Meter):
    """Allows the count of calls in flight."""

    def __init__(self, rule: Rule) -> None:
        super().__init__(rule)
        self.in_flight: list[Charge] = []
        self.filled_at: list[float] = []
        """Each time at which a call took the last place."""

    def spent(self, now: float) -> float:
        return len(self.in_flight)

    def begin(self, call: Call, now: float) -> Charge:
        charge = super().begin(call, now)
        self.in_flight = [*self.in_flight, charge]
        if len(self.in_flight) == self.rule.count:
            self.filled_at.append(now)
        return charge

    def end(self, charge: Charge, now: float) -> None:
        super().end(charge, now)
        self.in_flight = [other for other in self.in_flight if other is not charge]

    def share_used(self, end: float) -> float:
        """The share of the places that was taken on average over time, since the first call."""
        return self.share_between(self.charges[0].began, end)

    def share_between(self, begin: float, end: float) -> float:
        taken = sum(overlap(charge.began, charge.ended, begin, end) for charge in self.charges)
        return taken / (self.rule.count * (end - begin))


def meter_for(rule: Rule) -> Meter:
    if rule.span == "concurrent":
        return Places(rule)
    if isinstance(rule.span, str):
        return Quota(rule)
    return Bucket(rule) if rule.is_bucket else Window(rule)


def overlap(begin: float, end: float, other_begin: float, other_end: float) -> float:
    return max(0, min(end, other_end) - max(begin, other_begin))
