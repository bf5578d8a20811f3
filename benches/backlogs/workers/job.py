"""The job's code in Python, for threads and for asyncio.

The HTTP client is a bare socket, so that it takes little processor time from what is measured.
"""

from __future__ import annotations

import asyncio
import json
import os
import socket
import time
from functools import partial
from pathlib import Path
from typing import Any

from turnstile import AsyncTurnstile, Connection, RateLimit, Turnstile

Message = dict[str, Any]

SETTINGS = json.loads(Path("settings.json").read_text())
MODE = SETTINGS["mode"]

_PLATFORM = ("127.0.0.1", SETTINGS["platformPort"])
_EVENTS = os.open("events.log", os.O_WRONLY | os.O_APPEND)
_idle_sockets: list[socket.socket] = []
_idle_streams: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []


class Refused(Exception):
    """The platform has answered 429."""

    def __init__(self, retry_after_seconds: int) -> None:
        super().__init__(retry_after_seconds)
        self.retry_after_seconds = retry_after_seconds


def record(kind: str, subject: object) -> None:
    os.write(_EVENTS, f"{time.monotonic():.4f} {kind} {subject}\n".encode())


def run_job(client: Turnstile | None, job: Message) -> None:
    """Makes all calls of a job from the first, since it saves no progress."""
    record("run", job["id"])
    connection = connection_of(job)
    for index in range(job["calls"]):
        if client is None:
            _call(job, index)
        elif _has_tokens(job):
            with client.acquire(connection, tokens=SETTINGS["estimatedTokens"]) as permit:
                permit.reconcile(_call(job, index))
        else:
            client.throttle(connection, partial(_call, job, index))
    record("done", job["id"])


async def run_job_async(client: AsyncTurnstile | None, job: Message) -> None:
    record("run", job["id"])
    connection = connection_of(job)
    for index in range(job["calls"]):
        if client is None:
            await _call_async(job, index)
        elif _has_tokens(job):
            async with client.acquire(connection, tokens=SETTINGS["estimatedTokens"]) as permit:
                await permit.reconcile(await _call_async(job, index))
        else:
            await client.throttle(connection, partial(_call_async, job, index))
    record("done", job["id"])


def _has_tokens(job: Message) -> bool:
    return SETTINGS["customers"][job["customer"]]["kind"] == "tokens"


def connection_of(job: Message) -> Connection:
    customer = SETTINGS["customers"][job["customer"]]
    if customer["kind"] == "places":
        limit = RateLimit(max_concurrent=customer["count"])
    else:
        limit = RateLimit(
            customer["count"],
            customer["windowSeconds"],
            dimension="tokens" if _has_tokens(job) else "units",
        )
    # An integration knows the job's niceness by itself.
    stated = {"niceness": job["niceness"]} if MODE == "plain" else {}
    return Connection(SETTINGS["platform"], job["customer"], rate_limit=limit, **stated)


def _call(job: Message, index: int) -> int:
    try:
        platform = _idle_sockets.pop()
    except IndexError:
        platform = socket.create_connection(_PLATFORM)
    platform.sendall(_request(job, index))
    # The platform writes its short answer in one piece.
    answer = platform.recv(1024)
    _idle_sockets.append(platform)
    return _tokens(answer)


async def _call_async(job: Message, index: int) -> int:
    streams = _idle_streams.pop() if _idle_streams else await asyncio.open_connection(*_PLATFORM)
    reader, writer = streams
    writer.write(_request(job, index))
    try:
        answer = await reader.readuntil(b"\r\n\r\n")
    except asyncio.CancelledError:
        # The platform counts the call as concurrent until it has answered.
        await reader.readuntil(b"\r\n\r\n")
        raise
    _idle_streams.append(streams)
    return _tokens(answer)


def _request(job: Message, index: int) -> bytes:
    return f"GET /{job['id']}/{index} HTTP/1.1\r\nHost: platform\r\n\r\n".encode()


def _tokens(answer: bytes) -> int:
    """The first header is ``Tokens`` or ``Retry-After``."""
    status, header, *_ = answer.split(b"\r\n")
    value = int(header.split()[1])
    if status.split()[1] != b"200":
        raise Refused(value)
    return value
