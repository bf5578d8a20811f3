"""Calls to the HTTP API of a node."""

from __future__ import annotations

import http.client
import json
import socket
from contextlib import ExitStack
from typing import Any

from .._started.nodes import find_address, forget_address
from ..credentials import Credentials, has_tls, headers, tls_context
from .faults import to_failure
from .grpc import (
    CHECK_ADDRESS,
    PROTOCOL_ERROR,
    UNAVAILABLE_HTTP_STATUSES,
    USER_AGENT,
    NodeFailed,
    NodeFault,
)
from .link import split_address

REPLY_TIMEOUT_SECONDS = 2.0


def call_json(
    node: str, credentials: Credentials, method: str, path: str, body: dict[str, Any] | None
) -> tuple[int, dict[str, Any]]:
    """Makes a call, and returns the status and the body of the answer, ``{}`` if it has none.

    Raises :class:`NodeFailed` if the node does not answer in time or can't serve, and its subclass
    :class:`NodeFault` if the answer is not that of a node. Another node may answer.
    """
    try:
        status, content = call_http(node, credentials, method, path, body)
    except (OSError, http.client.HTTPException, ValueError) as error:
        forget_address(node)
        if isinstance(error, OSError):
            raise to_failure(str(error), error) from error
        if isinstance(error, http.client.BadStatusLine):
            raise NodeFault(f"the server does not speak HTTP; {CHECK_ADDRESS}") from error
        raise NodeFailed(str(error)) from error
    try:
        answer = json.loads(content or b"{}")
    except ValueError:
        answer = None
    if status in UNAVAILABLE_HTTP_STATUSES:
        detail = answer.get("detail") if isinstance(answer, dict) else None
        raise NodeFailed(detail or f"status {status}")
    if not isinstance(answer, dict):
        forget_address(node)
        raise NodeFault(f"the server sent HTTP status {status} without JSON; {CHECK_ADDRESS}")
    return status, answer


def to_fault(status: int, answer: dict[str, Any]) -> NodeFault:
    """Converts an answer that reports an error."""
    return NodeFault(answer.get("detail", f"status {status}"), answer.get("reason", PROTOCOL_ERROR))


def call_http(
    node: str, credentials: Credentials, method: str, path: str, body: dict[str, Any] | None
) -> tuple[int, bytes]:
    """Makes a call, and returns the status and the body of any answer.

    It writes to a socket, because vcrpy and tracers take the requests of ``HTTPConnection`` for
    those of the program.
    """
    address = find_address(node, is_recent_enough=True)
    host, port = split_address(address)
    content = "" if body is None else json.dumps(body)
    fields = {
        "Host": f"[{host}]:{port}" if ":" in host else f"{host}:{port}",
        "User-Agent": USER_AGENT,
        "Content-Type": "application/json",
        "Content-Length": len(content),
        **headers(credentials),
    }
    head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
    with ExitStack() as stack:
        link = stack.enter_context(socket.create_connection((host, port), REPLY_TIMEOUT_SECONDS))
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if has_tls(address):
            context = tls_context(credentials)
            link = stack.enter_context(context.wrap_socket(link, server_hostname=host))
        link.sendall(f"{method} {path} HTTP/1.1\r\n{head}\r\n{content}".encode("ascii"))
        response = stack.enter_context(http.client.HTTPResponse(link, method=method))
        response.begin()
        return response.status, response.read()
