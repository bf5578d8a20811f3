"""The example with Celery tasks, in a real worker."""

from __future__ import annotations

import json
import sys
from pathlib import Path

from harness import PATIENCE, ROOT, NodeProcess

from .test_package import run

PAGES = 6

# The worker has a process of its own, because it changes the logging of its process.
PROGRAM = f"""
import sys, time
from pathlib import Path
from celery.contrib.testing.worker import start_worker
from celery_tasks import app, called_at, github, import_page

app.conf.broker_transport_options = {{"polling_interval": 0.05}}
options = {{"pool": "threads", "perform_ping_check": False, "shutdown_timeout": {PATIENCE}}}
with start_worker(app, concurrency=2, **options):
    began = time.monotonic()
    for page in range({PAGES}):
        import_page.delay(github, page)
    while len(called_at) < {PAGES}:
        time.sleep(0.05)
Path(sys.argv[1]).write_text(str([at - began for at in sorted(called_at)]))
"""


def test_tasks_return_to_their_queue_until_there_is_room(node: NodeProcess, tmp_path: Path) -> None:
    examples, result = ROOT / "clients/python/examples", tmp_path / "result"
    run(sys.executable, "-B", "-c", PROGRAM, result, cwd=examples, TURNSTILE_NODES=node.address)
    called_after = json.loads(result.read_text())
    assert len(called_after) == PAGES
    assert all(seconds >= number // 2 * 0.5 for number, seconds in enumerate(called_after))
