"""Estimates the tokens of a call to a language model, and reads its usage from the response."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from typing import Any, Literal

from .._check import MAX_U32
from .._token_limit import TokenLimit
from ..connection import Connection, all_limits, highest_count
from ..permit import TokenCount

Accounting = Literal["openai", "azure", "usage"]
"""How a platform counts a call: as the larger of its input and its maximum output, as their sum, or
as the tokens that it has used.
"""

ACCOUNTINGS: tuple[Accounting, ...] = ("openai", "azure", "usage")

_OPENAI_HOST = re.compile(r"(^|\.)api\.openai\.com$")
_AZURE_HOST = re.compile(r"\.(openai|cognitiveservices|services\.ai)\.azure\.com$")
_FREE = re.compile(
    r"/(count_tokens|input_tokens|(de)?tokenize|moderations|batches|cancel|files|chatcmpl[^/]*)/?$"
    r"|/audio/(speech|transcriptions|translations)/?$"
    r"|:(countTokens|computeTokens|batchGenerateContent|predictLongRunning|cancel)$"
    r"|/(uploads|fine_tuning|vector_stores|videos|assistants|conversations|realtime)(/|$)"
    r"|/threads(?!.*/(runs|submit_tool_outputs)$)(/|$)"
)
_EMBEDDING = re.compile(r"(/embeddings|/embed|/rerank|:embedContent|:batchEmbedContents)/?$")
_BYTES_PER_TOKEN = 4
_FILE_TOKENS = 1000
"""What an image or a file counts, however many bytes it has."""
_LOW_DETAIL_TOKENS = 85
"""What OpenAI counts for an image with ``"detail": "low"``."""
_PDF_BYTES_PER_TOKEN = 50
_USUAL_OUTPUT = 1000
"""The output of a request that states no maximum."""
_FILES = {"data", "file_data", "file_id", "file_url", "fileUri", "image_url", "url"}
_OPAQUE = {"encrypted_content", "signature", "thoughtSignature"}
_SCHEMAS = {"parameters", "input_schema", "schema", "input"}
"""A model reads these objects with their names and numbers."""
_OUTPUT = re.compile("content|text|delta|arguments|partial_json|thinking|reasoning(_content)?")
_ENDS = {"finish_reason", "finishReason", "stop_reason"}
_MAX_JSON_BYTES = 8 * 1024 * 1024
"""The usage is not read from a longer body or event."""


def token_limits(connection: Connection) -> list[TokenLimit]:
    """The limits on tokens that a connection and its scopes state."""
    limits = []
    for limit in all_limits(connection):
        if limit.dimension != "units":
            reserve = limit.headroom.reserve if limit.headroom else 0
            counts = limit.request_count - reserve, highest_count(limit) - reserve
            limits.append(TokenLimit(limit.dimension, *counts))
    return limits


def accounting_of(host: str) -> Accounting:
    """How the platform at a host counts, unless the program states that."""
    if _OPENAI_HOST.search(host):
        return "openai"
    return "azure" if _AZURE_HOST.search(host) else "usage"


def uses_tokens(method: str, path: str) -> bool:
    """Whether a request may make a model work. An unknown operation does, which is safe."""
    return method in ("POST", "PUT", "PATCH") and not _FREE.search(path)


def estimate(
    path: str, body: bytes | str | None, accounting: Accounting, limits: Sequence[TokenLimit]
) -> TokenCount:
    """The tokens that the platform is expected to count, at most as many as fit in each limit."""
    fields = _parse(body or "")
    text = max(-(-_input_bytes(fields) // _BYTES_PER_TOKEN), 1)
    is_unreadable = body is None or (not fields and len(body) > len("{}"))
    if is_unreadable:
        # A body that cannot be read may be of any size.
        text = MAX_U32
    maximum, answers = _outputs(fields)
    each = maximum or _USUAL_OUTPUT
    if accounting == "usage":
        each = min(each, _USUAL_OUTPUT)
    output = 0 if _EMBEDDING.search(path) else each * answers
    total = max(text, output if maximum else 0) if accounting == "openai" else text + output
    counts = {"tokens": total, "input_tokens": text, "output_tokens": output}
    # An estimate is rough, so the platform may accept a request that seems too large.
    for limit in limits:
        # A limit that follows may have no highest count, so a guess takes only the stated one.
        most = limit.stated if is_unreadable else limit.highest
        counts[limit.dimension] = min(counts[limit.dimension], most)
    return TokenCount(**{name: min(count, MAX_U32) for name, count in counts.items()})


class Meter:
    """Reads the usage from a response in JSON or server-sent events, while the caller reads it."""

    def __init__(self, estimated: TokenCount, accounting: Accounting) -> None:
        self._estimate = estimated
        self._accounting = accounting
        self.begin(200, "")

    def begin(self, status: int, content_type: str) -> None:
        """Begins with a response."""
        # After a timeout, the model may have finished. After an error, it may have read the input.
        has_failed = status >= 300 and status not in (408, 499, 504, 524)
        self._is_unprocessed = has_failed and (status < 500 or status in (501, 503, 529))
        self._is_stream = "text/event-stream" in content_type
        self.needs_body = status < 300 and (self._is_stream or "json" in content_type)
        self._pending = bytearray()
        self._usage: dict[str, Any] = {}
        self._output_bytes = 0
        self._is_finished = has_failed

    def push(self, chunk: bytes) -> None:
        """Reads the next part of the decompressed body."""
        if not self.needs_body:
            return
        *ended, rest = chunk.split(b"\n") if self._is_stream else [chunk]
        for end in ended:
            line, self._pending = self._pending + end, bytearray()
            if line.startswith(b"data:"):
                self._read(_parse(line[5:]))
        if len(self._pending) <= _MAX_JSON_BYTES:
            self._pending += rest

    def usage(self) -> TokenCount | None:
        """What the call has cost, by the body so far. ``None`` if the estimate stands."""
        if self._is_unprocessed:
            return TokenCount()
        if not self._is_stream:
            self._read(_parse(self._pending))
        estimated = self._estimate
        text, cached, output = _reported(self._usage)
        passed = -(-self._output_bytes // _BYTES_PER_TOKEN)
        # If a stream broke off, the platform may have generated more than has passed.
        if output is None and (self._is_finished or passed > estimated.output_tokens):
            output = passed
        if text is None and output is None:
            return None
        # The estimated input is cut only to a limit on input.
        text = min(estimated.input_tokens, estimated.tokens) if text is None else text
        if self._accounting == "usage":
            output = estimated.output_tokens if output is None else output
            counts = [text + output, text, output]
        else:
            # These platforms count what they reserved, and what they read from a cache.
            output = output or 0
            counts = [
                max(text + cached + output, estimated.tokens),
                max(text + cached, estimated.input_tokens),
                max(output, estimated.output_tokens),
            ]
        return TokenCount(*(min(count, MAX_U32) for count in counts))

    def _read(self, event: dict[str, Any]) -> None:
        # These wrap the usage: OpenAI's last event, Anthropic's first one, Groq's last chunk, and
        # the last event of Gemini's interactions.
        for wrapper in ("", "response", "message", "x_groq", "interaction"):
            holder = _object(event, wrapper) if wrapper else event
            usage = _object(holder, "usage") or _object(holder, "usageMetadata")
            self._usage |= {name: value for name, value in usage.items() if value is not None}
            if usage and wrapper == "message":
                # At the start of a message, the output has only begun.
                self._usage.pop("output_tokens", None)
        kind = str(event.get("type"))
        self._is_finished |= kind == "error"
        self._is_finished |= str(event.get("event_type")).startswith("interaction.complete")
        # OpenAI's events `….done` repeat what its deltas contained.
        if kind.endswith((".done", "audio.delta")) or not (self._is_stream or "choices" in event):
            return
        for name, value, _ in _leaves(event):
            if value and isinstance(value, str):
                self._is_finished |= self._is_stream and name in _ENDS
                if _OUTPUT.fullmatch(name):
                    # Each piece is at least one token.
                    self._output_bytes += max(_size(value), _BYTES_PER_TOKEN)


def _reported(usage: dict[str, Any]) -> tuple[int | None, int, int | None]:
    """The input without what was read from a cache, what was read from it, and the output."""
    text = _count(usage, "prompt_tokens", "input_tokens", "promptTokenCount", "total_input_tokens")
    output = _count(usage, "completion_tokens", "output_tokens", "total_output_tokens")
    if output is not None:
        # Gemini's interactions report their reasoning apart from their output.
        output += _count(usage, "total_thought_tokens") or 0
    total = _count(usage, "total_tokens", "totalTokenCount")
    details = _object(usage, "prompt_tokens_details") or _object(usage, "input_tokens_details")
    # OpenAI's input includes the cache, and Anthropic's does not.
    included = _count(details, "cached_tokens") or 0
    if text is None and total is not None:
        text = max(total - (output or 0), 0)
    if text is not None:
        text += _count(usage, "toolUsePromptTokenCount", "total_tool_use_tokens") or 0
        if output is None and total is not None:
            output = max(total - text, 0)
        text = max(text - included, 0) + (_count(usage, "cache_creation_input_tokens") or 0)
    return text, included + (_count(usage, "cache_read_input_tokens") or 0), output


def _input_bytes(fields: dict[str, Any]) -> int:
    """The length of a text that has as many tokens as the request."""
    size = 0
    for name, value, holder in _leaves(fields):
        if isinstance(value, str):
            size += _string_bytes(name, value, holder if isinstance(holder, dict) else {})
        elif isinstance(value, dict):
            size += _size(json.dumps(value, ensure_ascii=False, separators=(",", ":")))
        elif isinstance(holder, list) and name in ("input", "prompt"):
            # The id of a token.
            size += _BYTES_PER_TOKEN
    return size


def _string_bytes(name: str, value: str, holder: dict[str, Any]) -> int:
    if name in _OPAQUE:
        return 0
    if name not in _FILES or holder.get("type") == "text":
        return _size(value)
    kind = f"{value[:32]} {holder.get('mimeType') or holder.get('mime_type')}"
    decoded = len(value) * 3 // 4
    if "text/" in kind:
        return decoded
    is_image = name in ("image_url", "url", "file_id") and holder.get("type") != "input_file"
    if is_image and holder.get("detail") == "low":
        return _LOW_DETAIL_TOKENS * _BYTES_PER_TOKEN
    # This is how a PDF begins in base64.
    pdf_tokens = decoded // _PDF_BYTES_PER_TOKEN if "JVBERi" in value[:64] else 0
    return max(_FILE_TOKENS, pdf_tokens) * _BYTES_PER_TOKEN


def _outputs(fields: dict[str, Any]) -> tuple[int | None, int]:
    """The stated maximum output of one answer, and the number of answers."""
    settings = fields | _object(fields, "generationConfig") | _object(fields, "generation_config")
    names = ("max_completion_tokens", "max_output_tokens", "max_tokens", "maxOutputTokens")
    prompt = fields.get("prompt")
    prompts = sum(not isinstance(one, int) for one in prompt) if isinstance(prompt, list) else 1
    answers = _count(settings, "best_of", "n", "candidateCount") or 1
    return _count(settings, *names), answers * max(prompts, 1)


def _leaves(fields: dict[str, Any]) -> Iterator[tuple[str, object, object]]:
    """Each plain value or schema, with the name of its field and the object or array around it."""
    holders: list[tuple[str, Any]] = [("", fields)]
    while holders:
        field, holder = holders.pop()
        is_object = isinstance(holder, dict)
        for name, value in holder.items() if is_object else ((field, item) for item in holder):
            is_schema = is_object and name in _SCHEMAS
            if isinstance(value, list) or (isinstance(value, dict) and not is_schema):
                holders.append((name, value))
            else:
                yield name, value, holder


def _parse(text: bytes | bytearray | str) -> dict[str, Any]:
    """A JSON object, or the last one of an array as Gemini streams it. Empty for anything else."""
    try:
        value = json.loads(text)
    except (ValueError, RecursionError):
        return {}
    value = value[-1] if isinstance(value, list) and value else value
    return value if isinstance(value, dict) else {}


def _object(fields: dict[str, Any], name: str) -> dict[str, Any]:
    value = fields.get(name)
    return value if isinstance(value, dict) else {}


def _count(fields: dict[str, Any], *names: str) -> int | None:
    values = (fields.get(name) for name in names)
    return next((value for value in values if type(value) is int and value >= 0), None)


def _size(text: str) -> int:
    return len(text.encode(errors="replace"))
