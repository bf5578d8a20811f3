"""The cause of a long wait, and the command that ends the wait."""

from __future__ import annotations

import shlex

from .._started.nodes import LOCAL, known_address
from ..v1 import throttle_pb2 as v1


def describe_wait(answer: v1.ExplainResponse, connection: str, node: str) -> str:
    """Empty if the node is too old to know the cause."""
    remedy = _remedy(answer, connection, node)
    return f"{answer.cause.text}; {remedy}" if remedy else answer.cause.text


def _remedy(answer: v1.ExplainResponse, connection: str, node: str) -> str | None:
    cause, origin = answer.cause, answer.blocked_by.origin
    at = shlex.join(["--node", node if node == LOCAL else known_address(node) or node])
    subject = shlex.join([connection, *([f"--scope={cause.scope}"] if cause.scope else [])])
    if cause.kind == v1.CAUSE_KIND_COLD_START:
        if node == LOCAL:
            return (
                "the previous local node was killed: "
                "`turnstile local --reset` starts an empty one without a wait"
            )
        return "the nodes' setting cold_start_hold bounds the wait"
    if cause.kind == v1.CAUSE_KIND_PAUSE:
        return f"`turnstile resume {subject} {at}` ends the pause"
    if cause.HasField("limit") and origin == v1.LIMIT_ORIGIN_OPERATOR:
        return f"an operator has set that limit: see `turnstile limits list {at}`"
    if cause.HasField("limit") and origin == v1.LIMIT_ORIGIN_OTHER_CALLER:
        return (
            "an earlier run or another caller has stated that limit: "
            f"`turnstile reset {subject} {at}` forgets the limit and the calls so far"
        )
    return None
