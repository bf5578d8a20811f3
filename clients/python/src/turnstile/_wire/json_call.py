"""Calls to the HTTP API of a node."""

from __future__ import annotations

import http.client
import json
from typing import Any

from .._started.nodes import find_address, forget_address
from ..credentials import Credentials, has_tls, headers, tls_context
from .faults import to_failure
from .grpc import CHECK_ADDRESS, PROTOCOL_ERROR, UNAVAILABLE_HTTP_STATUSES, NodeFailed, NodeFault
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
    """Makes a call, and returns the status and the body of any answer."""
    address = find_address(node, is_recent_enough=True)
    host, port = split_address(address)
    link: http.client.HTTPConnection
    if has_tls(address):
        context = tls_context(credentials)
        link = http.client.HTTPSConnection(
            host, port, timeout=REPLY_TIMEOUT_SECONDS, context=context
        )
    else:
        link = http.client.HTTPConnection(host, port, timeout=REPLY_TIMEOUT_SECONDS)
    try:
        all_headers = {"Content-Type": "application/json"} | headers(credentials)
        link.request(method, path, None if body is None else json.dumps(body), all_headers)
        response = link.getresponse()
        return response.status, response.read()
    finally:
        link.close()
