"""Finds out whether a thread or a task visibly waits for another one.

Python has no public interface for this before 3.14, so this module reads the callbacks of futures
and the stacks of threads. It follows only the standard library's ways to wait. Any other way, and
any change in those, makes a wait invisible, which callers must allow for.

Promises: changes nothing that it reads, so any thread may use it.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import sys
import threading
import weakref
from collections.abc import Iterator
from contextlib import suppress
from functools import cached_property, partial
from types import FrameType
from typing import Any, NamedTuple, TypeAlias

from .._base.stacks import current_frames, locals_of, walk_stack

Work: TypeAlias = "int | asyncio.Future[Any] | concurrent.futures.Future[Any]"
"""Something to wait for: a thread by its identifier, a task or a future."""


class Runner(NamedTuple):
    """The thread, and the task if there is one, in which some code runs."""

    thread: int
    task: weakref.ref[asyncio.Task[Any]] | None

    @classmethod
    def current(cls) -> Runner:
        """The runner of the caller."""
        loop = asyncio._get_running_loop()
        task = None if loop is None else asyncio.current_task(loop)
        return cls(threading.get_ident(), None if task is None else weakref.ref(task))


class Waits:
    """The waits of this process at one moment. It refers to frames, so it must not be kept."""

    def __init__(self) -> None:
        self._blocked_on: dict[int, set[Work]] = {}

    def waits_for(self, runner: Runner, work: Work) -> bool:
        """Whether a runner can't go on before ``work`` does."""
        task = None if runner.task is None else runner.task()
        stalled = self.stalled_by(work, None if task is None else task.get_loop())
        return (
            task in stalled
            or runner.thread in stalled
            or not stalled.isdisjoint(self.blocked_on(runner.thread))
        )

    def stalled_by(self, work: Work, loop: asyncio.AbstractEventLoop | None = None) -> set[Work]:
        """``work``, and all that can't end before it. The thread of ``loop`` is left out, because
        its other tasks go on.
        """
        stalled, unvisited = {work}, [work]
        while unvisited:
            for waiter in self._waiters_of(unvisited.pop(), loop):
                if waiter is not None and waiter not in stalled:
                    stalled.add(waiter)
                    unvisited.append(waiter)
        return stalled

    def blocked_on(self, thread: int) -> set[Work]:
        """The threads and futures for which a thread waits without a timeout."""
        if thread not in self._blocked_on:
            frames = self._frames(thread)
            self._blocked_on[thread] = {work for frame in frames for work in _awaited_in(frame)}
        return self._blocked_on[thread]

    def _waiters_of(
        self, work: Work, loop: asyncio.AbstractEventLoop | None
    ) -> Iterator[Work | None]:
        if isinstance(work, int):
            for frame in self._frames(work):
                if _name_of(frame) == "concurrent.futures.thread.run":
                    yield getattr(locals_of(frame).get("self"), "future", None)
        elif isinstance(work, concurrent.futures.Future):
            for callback in list(getattr(work, "_done_callbacks", ())):
                yield _woken_by(callback, work)
        else:
            for callback, _ in list(getattr(work, "_callbacks", None) or ()):
                if getattr(callback, "__name__", "") != "_run_until_complete_cb":
                    yield _woken_by(callback, work)
                elif work.get_loop() is not loop:
                    yield getattr(work.get_loop(), "_thread_id", None)

    def _frames(self, thread: int) -> Iterator[FrameType]:
        return walk_stack(self._stacks.get(thread))

    @cached_property
    def _stacks(self) -> dict[int, FrameType]:
        stacks = current_frames()
        # This frame would form a cycle, which keeps all frames until a garbage collection.
        stacks[threading.get_ident()] = _outside_package(sys._getframe())
        return stacks


def _outside_package(frame: FrameType) -> FrameType:
    inside = (f"{__name__.rsplit('.', 2)[0]}.", "functools.")
    while frame.f_back is not None and _name_of(frame).startswith(inside):
        frame = frame.f_back
    return frame


def _name_of(frame: FrameType) -> str:
    return f"{frame.f_globals.get('__name__')}.{frame.f_code.co_name}"


def _awaited_in(frame: FrameType) -> list[Work]:
    """What a function of the standard library blocks for."""
    name = _name_of(frame)
    if not name.startswith(("threading.join", "concurrent.futures._base.")):
        return []
    variables = locals_of(frame)
    if variables.get("timeout") is not None:
        return []
    # The thread may have gone on, and deleted a variable.
    with suppress(KeyError, AttributeError):
        match frame.f_code.co_name:
            case "join":
                return [variables["self"].ident]
            case "result" | "exception":
                return [variables["self"]]
            case "as_completed":
                return list(variables["pending"])
            case "wait" if variables["return_when"] != concurrent.futures.FIRST_COMPLETED:
                return list(variables["not_done"])
    return []


def _woken_by(callback: Any, future: object) -> Work | None:
    """The task or future that a callback of ``future`` lets go on."""
    owner: Any = getattr(callback, "__self__", None)
    if getattr(owner, "_fut_waiter", None) is future:
        return owner  # type: ignore[no-any-return]
    function = callback.func if isinstance(callback, partial) else callback
    if not (getattr(function, "__module__", None) or "").startswith("asyncio."):
        return None
    variables, woken = _closure_of(function), None
    match getattr(function, "__qualname__", ""):
        case "TaskGroup._on_task_done":
            woken = getattr(owner, "_on_completed_fut", None)
        case "gather.<locals>._done_callback":
            woken = variables.get("outer")
        case "_chain_future.<locals>._call_set_state":
            woken = variables.get("destination")
        case "_release_waiter" if isinstance(callback, partial):
            # `wait_for` cancels what it waits for, so its timeout does not let that go on alone.
            woken = callback.args[0]
        case "_wait.<locals>._on_completion" if variables.get("timeout_handle") is None:
            if variables.get("return_when") != asyncio.FIRST_COMPLETED:
                woken = variables.get("waiter")
    return woken


def _closure_of(function: Any) -> dict[str, Any]:
    cells = getattr(function, "__closure__", None)
    # A cell is empty until its variable is set.
    with suppress(ValueError):
        if cells:
            names = function.__code__.co_freevars
            return {name: cell.cell_contents for name, cell in zip(names, cells, strict=True)}
    return {}
