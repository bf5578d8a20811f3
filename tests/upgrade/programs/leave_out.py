"""A plugin of pytest that deselects the tests that match a line of the variable ``LEFT_OUT``."""

import os
from fnmatch import fnmatchcase


def pytest_collection_modifyitems(items):
    patterns = os.environ["LEFT_OUT"].splitlines()
    items[:] = [
        item
        for item in items
        if not any(fnmatchcase(f"python {item.path.name}::{item.name}", it) for it in patterns)
    ]
