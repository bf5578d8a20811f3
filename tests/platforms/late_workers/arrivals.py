"""What a platform with a limit of 20 calls in any second makes of the calls of one connection."""

from collections import deque
from typing import NamedTuple

COUNT = 20

SLACK = 0.05
"""A request may need this long to reach its queue."""


class Arrival(NamedTuple):
    at: float
    connection: str
    worker: str
    niceness: int
    made_at: float


def refused(arrivals):
    """The number of calls that arrived when the window was full. These do not count."""
    accepted, count = deque(maxlen=COUNT), 0
    for arrival in arrivals:
        if len(accepted) == COUNT and arrival.at - accepted[0] < 1:
            count += 1
        else:
            accepted.append(arrival.at)
    return count


def percent_used(arrivals):
    """The use from the first to the last whole window, so that bursts at the ends do not matter."""
    cycles = [later.at - one.at for one, later in zip(arrivals, arrivals[COUNT:], strict=False)]
    return 100 * len(cycles) / sum(cycles)


def longest_urgent_wait(arrivals):
    return max(it.at - it.made_at for it in arrivals if it.niceness == 0)


def passed_by(arrivals):
    """The longest time by which a call has arrived before one that had to go first."""

    def has_passed(other, call):
        if other.niceness == call.niceness:
            return other.made_at > call.made_at + SLACK
        return other.niceness > call.niceness and other.at > call.made_at + SLACK

    return max(
        call.at - next((it.at for it in arrivals[:index] if has_passed(it, call)), call.at)
        for index, call in enumerate(arrivals)
    )
