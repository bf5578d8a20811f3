"""The example with Celery tasks, in a real worker."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest
from celery.contrib.testing.worker import start_worker
from harness import NodeProcess, wait_until

PAGES = 6


def test_tasks_return_to_their_queue_until_there_is_room(
    node: NodeProcess, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TURNSTILE_NODES", node.address)
    monkeypatch.syspath_prepend(str(Path(__file__).parents[1] / "examples"))
    import celery_tasks

    with start_worker(celery_tasks.app, pool="threads", concurrency=2, perform_ping_check=False):
        for page in range(PAGES):
            celery_tasks.import_page.delay(page)
        wait_until(lambda: len(celery_tasks.called_at) == PAGES, within=30, what="all pages")
    celery_tasks.client.close()
    del sys.modules["celery_tasks"]
    called_at = celery_tasks.called_at
    assert all(third - first >= 0.5 for first, third in zip(called_at, called_at[2:], strict=False))
