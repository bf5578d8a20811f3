"""The plugin that configures a worker."""

from __future__ import annotations

import dataclasses
import math
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AbstractAsyncContextManager
from datetime import timedelta

from temporalio import worker
from temporalio.client import WorkflowHistory
from temporalio.worker.workflow_sandbox import SandboxedWorkflowRunner

from .. import _check
from .._jobs.door import Door
from ..errors import InvalidInput, WrongType
from ._activity import ActivityInterceptor, ConnectionOf, Settings
from ._codec import HeaderCodec
from ._niceness import WorkflowNiceness
from ._reserves import DEFAULT_NICENESS, ReserveWatcher
from ._scoping import WorkflowScoping

_DEFAULT_SLOTS = 100
"""The SDK's default number of activity slots."""

_HEARTBEAT_SECONDS = 5.0
"""How often a waiting activity hands a heartbeat to the SDK, which sends them at its own rate."""


class TurnstilePlugin(worker.Plugin):
    """A plugin for ``temporalio.worker.Worker``. Several workers may share one.

    :param connection_of: returns the connection of an activity from its arguments and its
        ``activity.Info``, or ``None``. That lets the activity make way before its code begins.
        Default: its first argument, or a field of that, if it is a connection.
    :param max_waiting_activities: how many activities of one connection may wait for its limit in
        their slots. With 0, an activity begins only at its turn. Default: half of the slots that
        other activities leave.
    :param defer_after: an activity whose turn is further away makes way, in seconds, 0 to 30 days.
        Default: 2, but no bound for an activity that is first in line.
    :param heartbeat_interval: the longest time between two heartbeats of a waiting activity, in
        seconds, 0.1 to 60. Temporal reports a cancellation only in answer to a heartbeat, so the
        worker's ``max_heartbeat_throttle_interval`` is lowered to this time. Default: the SDK's own
        rate.
    :param default_niceness: the niceness of activities without a priority key, and without a
        niceness in their workflow's memo. The default is that of Temporal's default key, 3.
    :param strict_order: whether no activity makes way, so that a backlog can fill the worker.

    Raises :class:`~turnstile.InvalidInput` for a wrong argument.
    """

    def __init__(
        self,
        *,
        connection_of: ConnectionOf | None = None,
        max_waiting_activities: int | None = None,
        defer_after: float | None = None,
        heartbeat_interval: float | None = None,
        default_niceness: int = 2,
        strict_order: bool = False,
    ) -> None:
        if connection_of is not None and not callable(connection_of):
            raise WrongType(
                "connection_of",
                f"is {connection_of!r}: must be a function, such as "
                "lambda args, info: connections[args[0]]",
            )
        self._connection_of = connection_of
        self._max_share = math.inf
        if max_waiting_activities is not None:
            self._max_share = _check.integer("max_waiting_activities", max_waiting_activities, 0)
        patience = _check.optional_seconds("defer_after", defer_after, 0, _check.MAX_WAIT_SECONDS)
        self._patience = 0 if self._max_share == 0 else patience
        self._heartbeat_interval = _check.optional_seconds(
            "heartbeat_interval", heartbeat_interval, 0.1, 60
        )
        self._default_niceness = _check.integer("default_niceness", default_niceness, 0)
        self._strict_order = _check.boolean("strict_order", strict_order)
        if strict_order and defer_after is not None:
            raise InvalidInput(
                "strict_order",
                "is set together with defer_after, which lets activities make way: set one of them",
            )

    def name(self) -> str:
        """The name that the worker reports to Temporal."""
        return "turnstile"

    def configure_worker(self, config: worker.WorkerConfig) -> worker.WorkerConfig:
        """Adds the interceptors. Called by the SDK."""
        config = config.copy()
        interceptors = list(config.get("interceptors", ()))
        if any(isinstance(interceptor, _Interceptor) for interceptor in interceptors):
            raise InvalidInput("plugins", "has TurnstilePlugin twice: remove one")
        # First in the list, so that other interceptors run inside the job and never see the
        # envelope.
        config["interceptors"] = [_Interceptor(self._settings_of(config)), *interceptors]
        config["workflow_runner"] = _passing_turnstile(config["workflow_runner"])
        if self._heartbeat_interval is not None:
            longest = config["max_heartbeat_throttle_interval"]
            interval = timedelta(seconds=self._heartbeat_interval)
            config["max_heartbeat_throttle_interval"] = min(longest, interval)
        return config

    async def run_worker(
        self, worker: worker.Worker, next: Callable[[worker.Worker], Awaitable[None]]
    ) -> None:
        """Runs the worker. Called by the SDK."""
        if (codec := HeaderCodec(worker.client)).encodes:
            codec.install(worker)
        await next(worker)

    def configure_replayer(self, config: worker.ReplayerConfig) -> worker.ReplayerConfig:
        """Lets the replayed workflows import Turnstile. Called by the SDK."""
        return {**config, "workflow_runner": _passing_turnstile(config["workflow_runner"])}

    def run_replayer(
        self,
        replayer: worker.Replayer,
        histories: AsyncIterator[WorkflowHistory],
        next: Callable[[worker.Replayer, AsyncIterator[WorkflowHistory]], _Replay],
    ) -> _Replay:
        """Runs the replayer unchanged. Called by the SDK."""
        return next(replayer, histories)

    def _settings_of(self, config: worker.WorkerConfig) -> Settings:
        slots = _slots_of(config)
        # A pool has no public way to read its size. The SDK reads the same attribute.
        threads = getattr(config.get("activity_executor"), "_max_workers", slots)
        door = Door(lambda: slots, self._max_share)
        return Settings(
            door=door,
            thread_door=Door(lambda: threads, self._max_share) if threads < slots else door,
            local_door=Door(lambda: math.inf),
            connection_of=self._connection_of,
            patience=self._patience,
            strict_order=self._strict_order,
            heartbeat_interval=self._heartbeat_interval or _HEARTBEAT_SECONDS,
            default_niceness=self._default_niceness,
            reserves=ReserveWatcher() if self._default_niceness == DEFAULT_NICENESS else None,
            codec=HeaderCodec(config["client"]),
        )


_Replay = AbstractAsyncContextManager[AsyncIterator[worker.WorkflowReplayResult]]


@dataclasses.dataclass(frozen=True)
class _Interceptor(worker.Interceptor):
    settings: Settings

    def intercept_activity(
        self, next: worker.ActivityInboundInterceptor
    ) -> worker.ActivityInboundInterceptor:
        return ActivityInterceptor(next, self.settings)

    def workflow_interceptor_class(
        self, input: worker.WorkflowInterceptorClassInput
    ) -> type[worker.WorkflowInboundInterceptor]:
        return _EncodingInterceptor if self.settings.codec.encodes else _WorkflowInterceptor


class _WorkflowInterceptor(worker.WorkflowInboundInterceptor):
    encodes = False

    def init(self, outbound: worker.WorkflowOutboundInterceptor) -> None:
        super().init(WorkflowNiceness(WorkflowScoping(outbound, encodes=self.encodes)))


class _EncodingInterceptor(_WorkflowInterceptor):
    encodes = True


def _slots_of(config: worker.WorkerConfig) -> float:
    """A tuner that has no fixed number of slots adds some when waiting activities take them."""
    if (tuner := config.get("tuner")) is None:
        return config.get("max_concurrent_activities") or _DEFAULT_SLOTS
    # A tuner has no public way to read its suppliers.
    supplier = getattr(tuner, "_get_activity_task_slot_supplier", lambda: None)()
    return supplier.num_slots if isinstance(supplier, worker.FixedSizeSlotSupplier) else math.inf


def _passing_turnstile(runner: worker.WorkflowRunner) -> worker.WorkflowRunner:
    """Lets workflows import ``Connection``. The sandbox would otherwise load a copy of the client
    for each workflow, with classes of its own.
    """
    if not isinstance(runner, SandboxedWorkflowRunner):
        return runner
    restrictions = runner.restrictions.with_passthrough_modules("turnstile")
    return dataclasses.replace(runner, restrictions=restrictions)
