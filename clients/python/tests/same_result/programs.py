"""Programs for the plain clients and their fakes. Each gets a platform's address and a client, for
which :class:`Unthrottled` stands in the run without Turnstile.
"""

from __future__ import annotations

import asyncio
import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from contextvars import ContextVar
from functools import partial
from urllib.parse import urlsplit

from harness import IS_LONG

from turnstile import Connection

from .fetching import fetch

CUSTOMERS = "abcdef"

key: ContextVar[str] = ContextVar("key")
last_page: ContextVar[int] = ContextVar("last_page", default=0)


class Unthrottled:
    """A client that calls each function immediately."""

    @property
    def aio(self):
        return AsyncUnthrottled()

    def throttle(self, _connection, fn):
        return fn()

    def acquire(self, _connection):
        return nullcontext()


class AsyncUnthrottled(Unthrottled):
    async def throttle(self, _connection, fn):
        result = fn()
        return await result if asyncio.iscoroutine(result) else result


async def fetch_async(url, body=None):
    """Calls the platform with the key of the context, and can be cancelled."""
    parts, data = urlsplit(url), "" if body is None else json.dumps(body)
    reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
    try:
        head = f"authorization: Bearer {key.get()}\r\ncontent-length: {len(data)}"
        writer.write(f"POST {parts.path} HTTP/1.0\r\n{head}\r\n\r\n{data}".encode())
        writer.write_eof()
        return json.loads((await reader.read()).partition(b"\r\n\r\n")[2])
    finally:
        writer.close()


def paginate_in_threads(url, client, crm: Connection):
    """Each customer's key and checkpoint are context variables, which the function changes."""

    def next_page():
        page = fetch(f"{url}/pages/{last_page.get() + 1}", key.get())
        last_page.set(last_page.get() + 1)
        return page

    def sync(customer):
        key.set(customer)
        last_page.set(0)
        while True:
            page = client.throttle(crm, next_page)
            fetch(f"{url}/store", body=[page["items"], last_page.get()])
            if page["next"] is None:
                return last_page.get()

    with ThreadPoolExecutor(len(CUSTOMERS)) as pool:
        return list(pool.map(sync, CUSTOMERS))


def fan_out(url, client, crm: Connection, count=1000 if IS_LONG else 200):
    async def get(number, sockets):
        key.set(CUSTOMERS[number % len(CUSTOMERS)])

        async def call():
            async with sockets:
                return await fetch_async(f"{url}/contacts/{number}")

        return await client.aio.throttle(crm, call)

    async def main():
        sockets = asyncio.Semaphore(20)
        return await asyncio.gather(*(get(number, sockets) for number in range(count)))

    return asyncio.run(main())


def skip_failed_items(url, client, crm: Connection):
    """The platform fails for the paths that end with ``broken``."""
    done, failed = [], []
    for number in range(16):
        path = f"/contacts/{number}" + ("/broken" if number % 5 == 0 else "")
        try:
            with client.acquire(crm):
                done.append(fetch(url + path, "a"))
        except Exception as error:
            failed.append((path, repr(error)))
    return done, failed


def read_generators(url, client, crm: Connection):
    """All generators are created first, and read later. One of them fails."""

    def items(path):
        yield from fetch(url + path, "a")["items"]
        return path

    def read(generator):
        try:
            path = yield from generator
            yield f"end of {path}"
        except OSError as error:
            yield repr(error)

    paths = [*(f"/pages/{page}" for page in range(1, 16)), "/broken"]
    generators = [client.throttle(crm, partial(items, path)) for path in paths]
    return [item for generator in generators for item in read(generator)]


def read_async_streams(url, client, crm: Connection):
    """Each task leaves its stream after the first item."""
    closed = []

    async def items(page):
        try:
            for item in (await fetch_async(f"{url}/pages/{page}"))["items"]:
                yield item
        finally:
            closed.append(page)

    async def first_item(page):
        key.set(CUSTOMERS[page % len(CUSTOMERS)])
        stream = await client.aio.throttle(crm, partial(items, page))
        try:
            return await anext(stream)
        finally:
            await stream.aclose()

    async def main():
        return await asyncio.gather(*map(first_item, range(16)))

    return asyncio.run(main()), sorted(closed)


def cancel_and_clean_up(url, client, crm: Connection):
    """Each export is cancelled while it runs, and then deletes what it has begun."""

    async def export(number, begun):
        async def run():
            await fetch_async(f"{url}/exports/{number}")
            begun.set()
            await asyncio.Event().wait()

        try:
            await client.aio.throttle(crm, run)
        finally:
            await client.aio.throttle(crm, partial(fetch_async, f"{url}/exports/{number}/delete"))

    async def begin_and_cancel(number):
        key.set("a")
        begun = asyncio.Event()
        task = asyncio.create_task(export(number, begun))
        await begun.wait()
        task.cancel()
        await asyncio.wait([task])
        return task.cancelled()

    async def main():
        return await asyncio.gather(*map(begin_and_cancel, range(8)))

    return asyncio.run(main())


def audit_in_the_background(url, client, crm: Connection):
    """Each call starts another call of its connection, and does not wait for it."""
    audits = []

    async def update(number):
        audit = partial(fetch_async, f"{url}/audit", body=number)
        audits.append(asyncio.create_task(client.aio.throttle(crm, audit)))
        return await fetch_async(f"{url}/contacts/{number}")

    async def main():
        key.set("a")
        updates = (client.aio.throttle(crm, partial(update, number)) for number in range(8))
        return await asyncio.gather(*updates), await asyncio.gather(*audits)

    return asyncio.run(main())


PROGRAMS = [
    paginate_in_threads,
    fan_out,
    skip_failed_items,
    read_generators,
    read_async_streams,
    cancel_and_clean_up,
    audit_in_the_background,
]
