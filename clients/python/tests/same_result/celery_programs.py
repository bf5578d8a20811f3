"""Celery tasks of a service that imports from a platform, with Turnstile or without it."""

from __future__ import annotations

import os
import time
from functools import partial

from billiard.connection import Connection as Pipe
from celery import Celery, Task, chord
from celery.signals import before_task_publish, task_revoked

from turnstile import Deferred, Turnstile

from .fetching import fetch


def create_app(url: str, client: Turnstile | None) -> Celery:
    """The application. Each task gets an ``account``, with its platform, key and connection."""
    app = Celery("imports", broker=url, backend=url, set_as_current=False)
    base = Task
    if client is not None:
        from turnstile.celery import TurnstileTask

        class Returning(TurnstileTask):
            # The tests hold calls back with a window of an hour.
            max_countdown = 0.2

            def connection_of(self, *args):
                if self.name != "report":
                    return next(arg for arg in args if isinstance(arg, dict))["connection"]
                return None

        base = Returning
    task = partial(app.task, base=base, bind=True, shared=False, max_retries=0)

    def get(account, path, **options):
        call = partial(fetch, account["url"] + path, account["key"])
        return call() if client is None else client.throttle(account["connection"], call, **options)

    def store(account, value):
        fetch(account["url"] + "/store", body=value)

    @task(name="import_pages", acks_late=True, reject_on_worker_lost=True)
    def import_pages(self, account, page=1, count=0):
        if not self.request.is_eager:
            app.backend.client.set(f"pid of {self.request.id}", os.getpid())
        while page is not None:
            try:
                answer = get(account, f"/pages/{page}", defer_after=60)
            except Deferred as error:
                raise self.retry(args=[account, page, count], exc=error) from None
            store(account, answer["items"])
            page, count = answer["next"], count + len(answer["items"])
        return count

    @task(name="import_or_skip")
    def import_or_skip(_, account, items):
        imported, failed = [], []
        while items:
            item = items.pop(0)
            try:
                imported.append(get(account, f"/items/{item}")["path"])
            except Exception:
                failed.append(item)
        return {"imported": imported, "failed": failed}

    @task(
        name="look_up",
        autoretry_for=[Exception],
        max_retries=1,
        default_retry_delay=0,
        defer_after=1,
    )
    def look_up(self, trail, account, item):
        return [*trail, [get(account, f"/items/{item}")["path"], self.request.retries]]

    @task(name="report")
    def report(_, results, account):
        store(account, results)
        return len(results)

    @task(name="fan_out")
    def fan_out(self, account, count):
        members = [look_up.s([], account, item) for item in range(count)]
        return self.replace(chord(members, report.s(account)))

    @task(name="describe_models")
    def describe_models(_, account, models):
        import anthropic
        import httpx2

        from turnstile.adaptors.httpx2 import ThrottlingTransport

        transport = httpx2.HTTPTransport()
        if client is not None:
            transport = ThrottlingTransport(client, account["connection"], transport)
        http = httpx2.Client(transport=transport, trust_env=False)
        found = {}
        settings = {"auth_token": account["key"], "base_url": account["url"], "http_client": http}
        with anthropic.Anthropic(**settings) as ai:
            for model in models:
                try:
                    found[model] = ai.models.retrieve(model).path
                except anthropic.APIError as error:
                    found[model] = type(error).__name__
        return found

    return app


def create_worker_app() -> Celery:
    """The application of a worker, which records its deferrals and the tasks that it discards."""
    app = create_app(
        os.environ["REDIS_URL"], Turnstile() if os.environ["TURNSTILE_NODES"] else None
    )

    def note_deferral(headers, body, **_):
        if "turnstile_tickets" in headers:
            account = next(arg for arg in body[0] if isinstance(arg, dict))
            app.backend.client.sadd("deferred", account["connection"]["connection"])

    def note_discard(request, **_):
        app.backend.client.sadd("discarded", request.id)

    write = Pipe._send

    def write_slowly(pipe, data, *rest):
        """Pauses between the length and the body of a large result, as a busy pod can."""
        write(pipe, data, *rest)
        if len(data) == 4 and app.backend.client.exists("slow pipes"):
            time.sleep(0.2)

    Pipe._send = write_slowly
    before_task_publish.connect(note_deferral, weak=False)
    task_revoked.connect(note_discard, weak=False)
    return app
