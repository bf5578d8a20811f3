"""Imports go in one direction."""

import ast
from collections import defaultdict
from graphlib import TopologicalSorter
from pathlib import Path

import pytest

import turnstile

PACKAGE = Path(turnstile.__file__).parent


def imports():
    """Each importer and what it imports, also in functions and for type checkers."""
    for file in PACKAGE.rglob("*.py"):
        parts = file.relative_to(PACKAGE).with_suffix("").parts
        for node in ast.walk(ast.parse(file.read_text())):
            if isinstance(node, ast.ImportFrom) and node.level:
                source = [*parts[: -node.level], *(node.module.split(".") if node.module else ())]
                is_folder = PACKAGE.joinpath(*source).is_dir()
                for alias in node.names:
                    yield parts, (*source, alias.name) if is_folder else tuple(source)


@pytest.mark.parametrize("depth", [1, 2], ids=["folders", "modules"])
def test_imports_have_no_cycle(depth):
    graph = defaultdict(set)
    for importer, imported in imports():
        graph[importer[:depth]] |= {imported[:depth]} - {importer[:depth]}
    order = list(TopologicalSorter(graph).static_order())
    assert order.index(("errors",)) < order.index(("client",))
