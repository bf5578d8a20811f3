"""Keeps the names that private modules had in releases, for imports and pickles.

Both names stand for one module object, which is loaded when either is first used.
"""

from __future__ import annotations

import sys
from importlib import import_module
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from types import ModuleType

_MOVED = {
    "_alarm": "_jobs.alarm",
    "_allocation_run": "_allocations.run",
    "_answer": "_base.answer",
    "_awaiting": "_holds.awaiting",
    "_calls": "_sessions.calls",
    "_causes": "_sessions.causes",
    "_celery_broker": "_celery.broker",
    "_celery_delay": "_celery.delay",
    "_celery_inheritance": "_celery.inheritance",
    "_celery_message": "_celery.message",
    "_celery_pool": "_celery.pool",
    "_celery_rabbitmq": "_celery.rabbitmq",
    "_celery_redis": "_celery.redis",
    "_celery_redis_mover": "_celery.redis_mover",
    "_celery_run": "_celery.run",
    "_celery_state": "_celery.state",
    "_celery_worker": "_celery.worker",
    "_deadlocks": "_holds.deadlocks",
    "_deferrals": "_jobs.deferrals",
    "_expiries": "_sessions.expiries",
    "_fake_budget": "_fakes.budget",
    "_fake_calendar": "_fakes.calendar",
    "_fake_connection": "_fakes.connection",
    "_fake_holds": "_fakes.holds",
    "_fake_line": "_fakes.line",
    "_fake_nesting": "_fakes.nesting",
    "_fake_tasks": "_fakes.tasks",
    "_fake_tickets": "_fakes.tickets",
    "_fake_turns": "_fakes.turns",
    "_faults": "_wire.faults",
    "_frames": "_wire.frames",
    "_grpc": "_wire.grpc",
    "_handover": "_jobs.handover",
    "_hold_calls": "_holds.calls",
    "_hold_end": "_holds.end",
    "_hold_keeper": "_holds.keeper",
    "_interrupt": "_sessions.interrupt",
    "_job": "_jobs.job",
    "_job_call": "_jobs.call",
    "_json_call": "_wire.json_call",
    "_lanes": "_jobs.lanes",
    "_lease": "_holds.lease",
    "_link": "_wire.link",
    "_locks": "_base.locks",
    "_log": "_base.log",
    "_look": "_jobs.poll",
    "_loop_inbox": "_base.loop_inbox",
    "_messages": "_wire.messages",
    "_nested_lookups": "_sessions.nested_lookups",
    "_nesting": "_holds.nesting",
    "_owner_sessions": "_sessions.owners",
    "_pending": "_wire.pending",
    "_readiness": "_sessions.readiness",
    "_report": "_wire.report",
    "_room": "_jobs.worker_lanes",
    "_run_file": "_allocations.run_file",
    "_scoping": "_jobs.scoping",
    "_session": "_sessions.session",
    "_session_protocol": "_sessions.protocol",
    "_share": "_allocations.share",
    "_slot": "_sessions.slot",
    "_spelling": "_base.spelling",
    "_start_reports": "_sessions.start_reports",
    "_started_nodes": "_started.nodes",
    "_threads": "_base.threads",
    "_tracing": "_sessions.tracing",
    "_wait": "_jobs.wait",
    "_write_barriers": "_holds.write_barriers",
}


def moved_module(name: str) -> ModuleType:
    """The ``__getattr__`` of the package."""
    if name not in _MOVED:
        raise AttributeError(f"module {__package__!r} has no attribute {name!r}")
    return import_module(f".{_MOVED[name]}", __package__)


class _Aliases(MetaPathFinder, Loader):
    def find_spec(self, fullname: str, path: object, target: object = None) -> ModuleSpec | None:
        package, _, name = fullname.rpartition(".")
        return ModuleSpec(fullname, self) if package == __package__ and name in _MOVED else None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = moved_module(module.__name__.rpartition(".")[2])


# As the last finder, it is asked only for imports that would otherwise fail.
sys.meta_path.append(_Aliases())
