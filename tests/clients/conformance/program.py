"""The program of one case: its calls to the client, and their results."""

from __future__ import annotations

import time
from dataclasses import dataclass, field
from itertools import count
from typing import Any

from adapter import Adapter
from hold import Hold
from journal import CaseFailed, Journal, require
from messages import Options
from session import FREE, FREE_LIMIT, Request

WINDOW_SECONDS = 3600

_numbers = count()


@dataclass(eq=False)
class Call:
    name: str
    verb: str
    arguments: dict[str, Any]
    commanded_at: dict[str, float] = field(default_factory=dict)
    """When each command about it was sent."""
    requests: list[Request] = field(default_factory=list)
    """Each time that the client has sent it."""
    results: list[dict[str, Any]] = field(default_factory=list)
    """Those that no step has expected yet."""
    ticket: str | None = None
    permit: str | None = None
    """The text with which its hold was handed on."""
    lost_at: float | None = None
    reported_at: float = 0
    """When the adapter has reported its last result."""

    @property
    def began_at(self) -> float:
        return self.commanded_at[self.verb]

    @property
    def hold(self) -> Hold:
        if not self.requests or self.requests[-1].hold is None:
            raise CaseFailed(f"the case has granted no lease to {self.name}")
        return self.requests[-1].hold


class Program:
    def __init__(self, adapter: Adapter, journal: Journal, *, shares_nodes: bool) -> None:
        self.adapter, self._journal = adapter, journal
        self.calls: dict[str, Call] = {}
        self.is_closed = self.is_suspended = False
        self._prefix = self._client = str(next(_numbers))
        self._suffix = f"-{self._prefix}" if shares_nodes else ""
        """Keeps the connections and request ids of cases apart."""
        adapter.listeners[self._prefix] = self._on_result

    async def open(self, nodes: list[str]) -> None:
        self._client, self.is_closed = str(next(_numbers)), False
        await self.send("open", client=self._client, nodes=nodes)

    async def close(self) -> None:
        if not self.is_closed:
            self.is_closed = True
            await self.send("close", client=self._client)

    def abandon(self) -> None:
        """Closes the client without waiting, and ignores further results."""
        del self.adapter.listeners[self._prefix]
        if not self.is_closed:
            self.adapter.send("close", client=self._client)

    async def begin(self, verb: str, names: list[str], options: Options) -> list[Call]:
        """Begins calls together, in this order."""
        for name in names:
            require(name not in self.calls, f"the case begins {name} twice")
            self.calls[name] = Call(name, verb, self._arguments(name, options))
        await self._command(verb, {name: self.calls[name].arguments for name in names})
        return [self.calls[name] for name in names]

    async def take_over(self, name: str, options: Options) -> None:
        """Begins a call that continues the hold of another, or has a permit of the case."""
        giver = self.calls[options["permit_of"]] if "permit_of" in options else None
        arguments = {"permit": giver.permit if giver else options["permit"]}
        self.calls[name] = Call(name, "take_over", arguments)
        if giver and giver.requests:
            self.calls[name].requests, giver.hold.is_handed_on = giver.requests, True
        await self._command("take_over", {name: arguments})

    async def command(self, verb: str, names: list[str], options: Options) -> None:
        """Sends a command about calls that have begun."""
        await self._command(verb, dict.fromkeys(names, options))

    async def use_free_connection(self, batch: int, options: Options) -> None:
        """Makes calls that the nodes grant by themselves, and ends them."""
        names = [f"{FREE}{next(_numbers)}" for _ in range(batch)]
        options = {"connection": FREE, "limit": FREE_LIMIT, **options}
        calls = await self.begin("acquire", names, options)
        await self._journal.until(lambda: all(call.results for call in calls), "a free slot")
        results = {call.name: call.results.pop() for call in calls}
        granted = [name for name in names if results[name]["result"] == "granted"]
        require(granted == names or "timeout" in options, f"a free slot is refused: {results}")
        await self.command("done", granted, {})

    async def send(self, do: str, **fields: Any) -> None:
        ack = self.adapter.send(do, **fields)
        if not self.is_suspended:
            ack.add_done_callback(lambda _: self._journal.wake())
            await self._journal.until(ack.done, f"the adapter to acknowledge {do}")
            self.adapter.check()

    async def advance(self, seconds: float) -> None:
        await self.send("advance", client=self._client, seconds=seconds)

    async def _command(self, verb: str, fields: dict[str, Options]) -> None:
        for name, options in fields.items():
            self.calls[name].commanded_at[verb] = time.monotonic()
            self.adapter.send(verb, client=self._client, call=f"{self._prefix}/{name}", **options)
        await self.send("ping")

    def _arguments(self, name: str, options: Options) -> dict[str, Any]:
        arguments = {"connection": name, "niceness": 0, "cost": 1, **options}
        arguments["platform"] = f"conformance{self._suffix}"
        if "request_id" in arguments:
            arguments["request_id"] += self._suffix
        arguments = _with_limits({"limit": 0 if "limits" in options else 10, **arguments})
        if "scopes" in arguments:
            arguments["scopes"] = [_with_limits(scope) for scope in options["scopes"]]
        if "ticket_of" in arguments:
            arguments["ticket"] = self.calls[str(arguments.pop("ticket_of"))].ticket
        return arguments

    def _on_result(self, name: str, result: dict[str, Any]) -> None:
        call = self.calls[name]
        was_ended = self.is_closed or "cancel" in call.commanded_at
        if not (was_ended and result["result"] == "error"):
            call.results.append(result)
            call.reported_at = time.monotonic()
            call.ticket = result.get("ticket")
            call.permit = result.get("permit", call.permit)
        if result["result"] == "lost":
            call.lost_at = time.monotonic()
        if name.startswith(FREE):
            self._journal.wake()
        else:
            self._journal.note(f"result of {name}: {result}")


def _with_limits(options: Options) -> dict[str, Any]:
    """Moves the short forms of a connection's or a scope's limits into `limits`."""
    fields = dict(options)
    counts = {"units": fields.pop("limit", 0), "tokens": fields.pop("token_limit", 0)}
    window = fields.pop("window", WINDOW_SECONDS)
    fields["limits"] = [
        {"count": limit, "window": window, "dimension": dimension}
        for dimension, limit in counts.items()
        if limit
    ] + options.get("limits", [])
    return fields
