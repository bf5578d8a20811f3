"""Tasks that treat their deferrals and their messages in many ways, for a worker of their own."""

from __future__ import annotations

from celery import Task, chain, chord, group
from celery_jobs import QUICK, UNNAMED, app, client, log, note, note_run

from turnstile import Deferred
from turnstile._jobs.job import current_job

app.conf.accept_content = ["json", "pickle"]
app.conf.task_routes = {"routed": {"exchange": "other", "routing_key": "elsewhere"}}

ONCE = {"bind": True, "max_retries": 0, **QUICK, **UNNAMED}


def fetch(connection, item=None, **options):
    client.throttle(connection, lambda: note("call", item=item), defer_after=0, **options)
    return item


@app.task(name="consume", bind=True, **UNNAMED)
def consume(self, connection, items, state, is_retried=False):
    """Changes its arguments and its request before its call."""
    state["taken"] = items.pop()
    try:
        if not is_retried:
            self.request.chain = self.request.callbacks = None
        fetch(connection)
    except Deferred as error:
        if is_retried:
            raise self.retry(exc=error) from None
        raise


app.task(name="routed", return_queue="parked")(fetch)


@app.task(name="retrying", **ONCE)
def retrying(self, connection, changes, page=0, size=0):
    """Retries with ``changes`` once: after a deferral, or without a connection on its own."""
    if page or size:
        return page, size
    if connection is None:
        raise self.retry(countdown=0, max_retries=1, **changes)
    try:
        return fetch(connection)
    except Deferred as error:
        raise self.retry(exc=error, **changes) from None


@app.task(name="unsendable", acks_late=True, **ONCE)
def unsendable(self, connection):
    note_run()
    try:
        fetch(connection)
    except Deferred as error:
        raise self.retry(args=[{"a set"}], exc=error) from None


@app.task(name="expecting", **QUICK, **UNNAMED)
def expecting(connection, is_caught):
    try:
        return fetch(connection, "response")
    except Deferred:
        if is_caught:
            return "handled"
        raise


@app.task(name="retrying_twice", **ONCE)
def retrying_twice(self, connection, progress="start"):
    try:
        try:
            return fetch(connection, progress)
        except Deferred as error:
            raise self.retry(args=[connection, "middle"], exc=error) from None
    except Exception as error:
        raise self.retry(exc=error) from None


@app.task(name="cleaning_up", bind=True, **QUICK, **UNNAMED)
def cleaning_up(self, connection):
    note_run()
    if self.request.retries:
        return "retried"
    try:
        raise self.retry(countdown=0)
    finally:
        fetch(connection)


@app.task(name="with_ids", **QUICK)
def with_ids(first, second):
    return [fetch(first, 1, request_id="first"), fetch(second, 2, request_id="second")]


def report(label):
    """Records the niceness and the tenant that the calls of this run get."""
    job = current_job()
    log.hset("reports", label, f"{job.niceness} {job.scoping and job.scoping.fairness_key}")


def report_last(*args):
    report(args[-1])


reporter = app.task(name="report", niceness=5)(report_last)
without_option = app.task(name="report_without_option")(report_last)
with_scoping = app.task(name="report_with_scoping", scoping=lambda *_: {"fairnessKey": "own"})(
    report_last
)
errback = app.task(name="errback", niceness=5)(report)


@app.task(name="plain", base=Task)
def plain(*_):
    pass


@app.task(name="failing")
def failing():
    raise ValueError("failed")


@app.task(name="replacing", bind=True)
def replacing(self, _, label):
    return self.replace(group(reporter.s(label)))


@app.task(name="spawning")
def spawning(*_):
    reporter.delay("subtask with option")
    without_option.delay("subtask")
    without_option.apply(["applied"])


@app.task(name="start")
def start(headers):
    """Sends canvases as a web server would, because this task's own message has no headers."""
    steps = [
        reporter.s("first").set(link=reporter.s("link")),
        plain.s(),
        reporter.s("after a plain task"),
        with_scoping.s("own scoping"),
        chord([reporter.s("member"), plain.s() | reporter.s("chain in chord")], reporter.s("body")),
        replacing.s("replacement"),
        reporter.s("after a replacement"),
        spawning.s(),
        reporter.s("own header").set(headers={"turnstile_niceness": 3}),
    ]
    chain(*steps).apply_async(headers=headers)
    failing.apply_async(headers=headers, link_error=errback.si("errback"))
    chord([plain.s().set(headers=headers)], reporter.s("body of another's member")).delay()
