"""``wrap`` makes every call, and keeps the kind of its function."""

import asyncio
import inspect
import pickle
from contextlib import asynccontextmanager

import pytest

from turnstile import Connection, NotNow, RateLimit, WrongType, wrap
from turnstile.testing import installed

CRM = Connection("crm", "acme", rate_limit=RateLimit(1, 60))


@wrap(CRM)
def double(number):
    """Doubles."""
    return 2 * number


@pytest.fixture
def fake():
    with installed() as made:
        yield made


def test_no_call_is_dropped(fake):
    assert [double(number) for number in range(10)] == list(range(0, 20, 2))
    assert fake.clock.nanos == 540e9
    assert (pickle.loads(pickle.dumps(double)), double.__doc__) == (double, "Doubles.")


def test_async_calls_wait_together(either, name):
    @wrap(Connection("crm", name, rate_limit=RateLimit(2, 0.05)), client=either)
    async def echo(number):
        return number

    async def main():
        return await asyncio.gather(*map(echo, range(5)))

    assert inspect.iscoroutinefunction(echo)
    assert asyncio.run(main()) == list(range(5))


def test_a_method_chooses_its_connection_and_its_cost(fake):
    class Account:
        connection = Connection("crm", "acme", rate_limit=RateLimit(3, 60))

        @wrap(lambda self, rows: self.connection, cost=lambda _, rows: len(rows), max_wait=0)
        def save(self, rows):
            return rows

    assert Account().save(rows="abc") == "abc"
    with pytest.raises(NotNow):
        Account().save("d")


def test_a_generator_waits_before_its_first_item(fake):
    @wrap(CRM)
    def pages():
        yield (yield 1)

    first, second = pages(), pages()
    assert inspect.isgeneratorfunction(pages)
    assert (next(first), first.send(2), fake.clock.nanos) == (1, 2, 0)
    assert (next(second), fake.clock.nanos) == (1, 60e9)


def test_an_async_generator_gets_errors_and_is_closed_once(fake, caplog):
    seen = []

    @wrap(CRM)
    async def stream():
        try:
            yield 1
        except KeyError:
            seen.append("caught")
        finally:
            await asyncio.sleep(0)
            seen.append("closed")

    async def main():
        async with asynccontextmanager(stream)():
            raise KeyError
        await anext(unfinished := stream())
        return unfinished

    asyncio.run(main())
    assert (seen, fake.clock.nanos, caplog.text) == (["caught", "closed", "closed"], 60e9, "")


def test_mistakes_name_their_remedy(fake):
    with pytest.raises(WrongType, match=r"write @wrap\(connection\)"):
        wrap(lambda row: row)(7)
    with pytest.raises(WrongType, match="is not async"):
        wrap(CRM, client=fake.aio)(print)
