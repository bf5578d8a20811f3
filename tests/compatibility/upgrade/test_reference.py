"""Today's program has what the reference pages of the previous release describe."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

import pytest
from harness import NodeProcess

from nodes import run
from releases import PREVIOUS, TODAY


def page(path: str) -> str:
    return (PREVIOUS.source / path).read_text()


def flags_in_help(command: str) -> set[str]:
    ran = run(TODAY, *command.split(), "--help")
    assert ran.returncode == 0, ran.stderr
    return set(re.findall(r"^ {2,6}(?:-\w, )?(--[\w-]+)", ran.stdout, re.MULTILINE))


@pytest.fixture
def node() -> Iterator[NodeProcess]:
    with NodeProcess(["--memory"]) as running:
        yield running


def test_each_command_has_its_flags() -> None:
    _, *parts = re.split(r"^#+ `turnstile (.*)`$", page("docs/reference/cli.md"), flags=re.M)
    assert len(parts) > 20
    for command, section in zip(parts[::2], parts[1::2], strict=True):
        documented = set(re.findall(r"^\| `(?:-\w, )?(--[\w-]+)", section, re.MULTILINE))
        assert documented <= flags_in_help(command), command


def test_each_setting_has_its_key_and_its_flag() -> None:
    reference = page("docs/reference/settings.md")
    keys = set(re.findall(r"^### `(\w+)`$", reference, re.MULTILINE))
    flags = set(re.findall(r"^- Flag and variable: `(--[\w-]+)`", reference, re.MULTILINE))
    assert len(keys) == len(flags) > 20
    assert keys <= json.loads(run(TODAY, "config", "show", "--json", "--memory").stdout).keys()
    assert flags <= flags_in_help("node")


def test_each_metric_has_its_kind(node: NodeProcess) -> None:
    table = page("docs/operations/monitoring.md")
    documented = set(re.findall(r"^\| `(turnstile_\w+)` \| (\w+) \|", table, re.MULTILINE))
    assert len(documented) > 20
    assert documented <= set(re.findall(r"^# TYPE (\w+) (\w+)$", node.get("/metrics"), re.M))


def promises(openapi: Any) -> set[str]:
    """The operations of an OpenAPI file, with the types of their parameters and fields."""

    def resolved(part: Any) -> Any:
        while "$ref" in part:
            *_, kind, name = part.pop("$ref").split("/")
            part |= openapi["components"][kind][name]
        return part

    def is_promised(part: Any) -> bool:
        # This is OpenAPI's keyword for what a file advises against.
        return not resolved(part).get("deprecated")

    def of_schema(schema: Any, path: str) -> Iterator[str]:
        if not is_promised(schema):
            return
        kinds = schema.get("type", [])
        yield from (f"{path}: {kind}" for kind in ([kinds] if isinstance(kinds, str) else kinds))
        yield from (f"{path} = {word}" for word in schema.get("enum", []))
        for name, field in schema.get("properties", {}).items():
            yield from of_schema(field, f"{path}.{name}")
        if "items" in schema:
            yield from of_schema(schema["items"], f"{path}[]")
        for combination in ("allOf", "oneOf", "anyOf"):
            for part in schema.get(combination, []):
                yield from of_schema(part, path)

    def of_operation(operation: Any, name: str) -> Iterator[str]:
        for parameter in map(resolved, operation.get("parameters", [])):
            yield from of_schema(parameter["schema"], f"{name} ?{parameter['name']}")
        messages = {"body": operation.get("requestBody", {}), **operation["responses"]}
        for part, message in messages.items():
            yield f"{name} {part}"
            for media in resolved(message).get("content", {}).values():
                yield from of_schema(media.get("schema", {}), f"{name} {part}")

    return {
        promise
        for path, methods in openapi["paths"].items()
        for method, operation in methods.items()
        if method != "parameters" and is_promised(operation)
        for promise in of_operation(operation, f"{method.upper()} {path}")
    }


def test_each_route_has_its_parameters_and_fields(node: NodeProcess) -> None:
    released = promises(json.loads(page("src/server/api/http/openapi.json")))
    assert "POST /v1/acquire 200.permit: string" in released
    assert released - promises(json.loads(node.get("/openapi.json"))) == set()
