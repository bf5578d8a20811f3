"""Imports go in one direction, and the names of releases still resolve."""

import ast
import subprocess
import sys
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


def test_a_moved_module_is_the_same_under_its_released_name():
    program = """
import importlib, sys, turnstile
assert "celery" not in sys.modules
assert turnstile._link is turnstile._wire.link
for old, new in turnstile._moved._MOVED.items():
    assert importlib.import_module(f"turnstile.{old}") is sys.modules[f"turnstile.{new}"]
"""
    subprocess.run([sys.executable, "-c", program], check=True)
