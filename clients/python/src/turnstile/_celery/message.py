"""Reconstructs the message of a Celery task, so that a deferral can send the message again.

Celery's ``request`` is not enough: the serializer is missing, and the task may have modified the
arguments. So the worker's main process attaches the missing data to the request, as a *receipt*.
"""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any, NamedTuple

import celery
from celery.signals import before_task_publish, task_received
from kombu import serialization

_RECEIPT = "turnstile_receipt"
"""A key of the request's properties. Celery would take a key of the request itself for a header."""

_POOLS_WITHOUT_TIME_LIMITS = ("celery.concurrency.solo", "celery.concurrency.thread")

_KEPT_PROPERTIES = (
    "app_id",
    "correlation_id",
    "delivery_mode",
    "timestamp",
    "type",
    "MessageGroupId",
)
"""The other properties belong to one delivery, or make a broker refuse or drop a second message."""


_unsent: set[str] = set()
"""The ids of the tasks that a base class is asked to send."""


def _note_sending(headers: Any, body: Any, **_: object) -> None:
    # Version 1 of the protocol has the id in the body.
    _unsent.discard((body if isinstance(body, Mapping) else headers).get("id", ""))


before_task_publish.connect(_note_sending)


class _Receipt(NamedTuple):
    body: bytes | str
    content_type: str
    content_encoding: str
    time_limits: tuple[float | None, float | None]
    slots: int


def attach_receipts(task_class: type) -> None:
    """Makes workers prepare the requests of a class of tasks for :class:`Message`."""

    def attach(sender: Any, request: Any, **_: object) -> None:
        if not isinstance(request.task, task_class):
            return
        # The command line and remote control set these limits in the main process only.
        sources: list[Any] = [request.task]
        if type(sender.pool).__module__ not in _POOLS_WITHOUT_TIME_LIMITS:
            sources.append(sender.controller)
        hard = next(filter(None, (source.time_limit for source in sources)), None)
        soft = next(filter(None, (source.soft_time_limit for source in sources)), None)
        message, fields = request.message, request.request_dict
        # The pool sends the same object as an argument, so pickle writes the body only once.
        body = message.body if isinstance(message.body, str) else bytes(message.body)
        slots = getattr(sender.controller, "max_concurrency", None) or sender.pool.num_processes
        limits = (hard, soft)
        receipt = _Receipt(body, message.content_type, message.content_encoding, limits, slots)
        # Copy the properties, because the transport needs the original to restore the message.
        fields["properties"] = {**fields["properties"], _RECEIPT: receipt}

    task_received.connect(attach, weak=False)


class Message:
    """The message of a task's current request, as it was before the task ran."""

    def __init__(self, task: Any) -> None:
        request = task.request
        self._task = task
        self._receipt: _Receipt | None = None
        self._has_new_arguments = False
        if _RECEIPT in (request.properties or {}):
            request.properties = dict(request.properties)
            self._receipt = request.properties.pop(_RECEIPT)
        self._request = copy.copy(request)
        self._request.headers = dict(request.headers or {})

    @property
    def slots(self) -> int:
        """The worker's concurrency, or 1 if unknown."""
        return self._receipt.slots if self._receipt else 1

    def time_limit(self) -> float | None:
        """The seconds after which the worker interrupts the task."""
        task, settings = self._task, self._task.app.conf
        hard, soft = self._request.timelimit or (None, None)
        worker_hard, worker_soft = self._receipt.time_limits if self._receipt else (None, None)
        limits = (
            hard or worker_hard or task.time_limit or settings.task_time_limit,
            soft or worker_soft or task.soft_time_limit or settings.task_soft_time_limit,
        )
        return min(filter(None, limits), default=None)

    def again(self, queue: str | None) -> Any:
        """Returns a signature of the same message, for ``queue`` or else for the original route."""
        return self._signature(self._unchanged(), queue, {})

    def retried(self, args: Any, kwargs: Any, queue: str | None, options: Mapping[str, Any]) -> Any:
        """Same as :meth:`again`, with the changes of a call of ``retry``."""
        request = copy.copy(self._task.request)
        if args is None and kwargs is None:
            unchanged = self._unchanged()
            request.args, request.kwargs = unchanged.args, unchanged.kwargs
        else:
            request.args, request.kwargs = self._arguments_of_retry(args, kwargs)
            self._has_new_arguments = True
        return self._signature(request, queue, options)

    def send(self, signature: Any, **options: Any) -> None:
        """Sends the result of :meth:`again` or :meth:`retried`.

        A base class has already processed the original message. A second ``apply_async`` could
        encode the arguments twice, or drop the message as a duplicate, as celery_once does. So the
        base class is called only for new arguments, and cannot keep the message from being sent.
        """
        if self._has_new_arguments:
            _unsent.add(task_id := signature.id)
            try:
                signature.apply_async(**options)
            except Exception:
                if task_id not in _unsent:
                    raise
            if task_id not in _unsent:
                return
            _unsent.discard(task_id)
        options = {**signature.options, **options}
        celery.Task.apply_async(self._task, signature.args, signature.kwargs, **options)

    def _unchanged(self) -> Any:
        request = copy.copy(self._request)
        if self._receipt is not None:
            body, content_type, encoding, *_ = self._receipt
            payload = serialization.loads(body, content_type, encoding, accept=[content_type])  # type: ignore[no-untyped-call]
            if isinstance(payload, Mapping):
                # Version 1 of the protocol.
                request.args, request.kwargs = payload.get("args", ()), payload.get("kwargs", {})
            else:
                request.args, request.kwargs, canvas = payload
                request.update(canvas or {})
        return request

    def _arguments_of_retry(self, args: Any, kwargs: Any) -> tuple[Any, Any]:
        """Lets Celery merge new and previous arguments, because the rules differ
        between versions.
        """
        # An eager retry sends nothing, and this count never exceeds the maximum.
        request = copy.copy(self._task.request)
        request.update(is_eager=True, retries=-1)
        self._task.request_stack.push(request)
        try:
            signature = celery.Task.retry(self._task, args, kwargs, throw=False).sig
        finally:
            self._task.request_stack.pop()
        return signature.args, signature.kwargs

    def _signature(self, request: Any, queue: str | None, options: Mapping[str, Any]) -> Any:
        signature = self._task.signature_from_request(request, queue=queue)
        if name := signature.options.get("queue"):
            # Otherwise the exchange and the key of the task's route would win over the queue.
            signature.set(exchange="", routing_key=getattr(name, "name", name))
        properties = request.properties or {}
        kept = {name: properties.get(name) for name in _KEPT_PROPERTIES} | {
            "serializer": self._serializer(),
            "compression": request.get("compression"),
            "ignore_result": vars(request).get("ignore_result"),
            # A sender sets these to keep secret arguments out of logs.
            "argsrepr": request.get("argsrepr"),
            "kwargsrepr": request.get("kwargsrepr"),
        }
        signature.set(**{name: value for name, value in kept.items() if value is not None})
        signature.set(**options)
        # Celery would make the task its own child, and a task without a parent its own parent.
        headers = options.get("headers") or request.as_execution_options()["headers"] or {}
        parent = {"parent_id": signature.options["parent_id"]}
        return signature.set(add_to_parent=False, headers={**parent, **headers})

    def _serializer(self) -> str | None:
        if self._receipt is None:
            return None
        # Several serializers can have one content type.
        content_type, registry = self._receipt.content_type, serialization.registry
        is_usual = registry.name_to_type.get(self._task.serializer) == content_type
        return None if is_usual else registry.type_to_name.get(content_type)
