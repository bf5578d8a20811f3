"""Tasks of a worker that also uses Sentry and celery_once."""

import sentry_sdk
from celery_jobs import QUICK, UNNAMED, URL, app, call, log
from celery_once import QueueOnce
from sentry_sdk.integrations.celery import CeleryIntegration

from turnstile import Deferred
from turnstile._jobs.job import current_job
from turnstile.celery import TurnstileTask


class Reports(sentry_sdk.transport.Transport):
    def capture_envelope(self, envelope):
        if event := envelope.get_event():
            log.rpush("reports", repr(event.get("exception")))


sentry_sdk.init(
    "http://key@127.0.0.1/1",
    transport=Reports,
    auto_enabling_integrations=False,
    integrations=[CeleryIntegration()],
)
app.conf.ONCE = {"backend": "celery_once.backends.Redis", "settings": {"url": URL}}


class OursFirst(TurnstileTask, QueueOnce):
    pass


class OursLast(QueueOnce, TurnstileTask):
    pass


def resume(task, connection, page=0):
    try:
        return call(connection, defer_after=0), page
    except Deferred as error:
        raise task.retry(args=[connection, 1], exc=error) from None


for base, graceful in (OursFirst, True), (OursLast, False):
    options = {"base": base, "once": {"graceful": graceful}, "defer_after": 0, **QUICK}
    app.task(name=f"call {base.__name__}", **options)(call)
    app.task(name=f"resume {base.__name__}", bind=True, **options, **UNNAMED)(resume)


@app.task(name="send", **UNNAMED)
def send(name, connection):
    return app.tasks[name].delay(connection).id


def connection_of(_task, _before, connection=None):
    return connection


@app.task(name="report", connection_of=connection_of, **QUICK)
def report(before, *connections):
    call(*connections)
    job = current_job()
    return [*before, [job.niceness, job.scoping and job.scoping.fairness_key]]


@app.task(name="send_chain")
def send_chain(headers, connection):
    result = (report.s([]) | report.s(connection) | report.s()).apply_async(headers=headers)
    return result.parent.id, result.id
