"""Scopes and fairness keys, with a node and with the fake."""

from __future__ import annotations

import asyncio
import pickle

import pytest
from harness.mock_platform import Answer

from turnstile import (
    Connection,
    Deferred,
    Headroom,
    InvalidInput,
    NotNow,
    RateLimit,
    Scope,
    throttle,
)
from turnstile._jobs.job import Job, scoped
from turnstile._jobs.scoping import JobScoping
from turnstile.testing import FakeTurnstile

from .http_platform import LIBRARIES

HOUR = 3600
ONE = RateLimit(1, HOUR)
JIRA = {
    "platform": "jira",
    "connection": "our-app",
    "rateLimit": {"requestCount": 65000, "windowSeconds": HOUR},
    "scopes": [
        {"name": "issue/X-1", "rateLimits": [{"requestCount": 20, "windowSeconds": 2}]},
        {"name": "site/acme", "rateLimit": {"requestCount": 100, "windowSeconds": 1}, "cost": 2},
    ],
    "fairnessKey": "acme",
    "fairnessWeight": 3,
}


def app(name: str, *scopes: str, count: int = 100, window: float = HOUR) -> Connection:
    limit = RateLimit(count, window)
    return Connection("test", name, rate_limit=limit, scopes=[Scope(it) for it in scopes])


def blocker(client, connection, **options) -> str | None:
    """The scope that blocks a call, ``"connection"``, or ``None`` if the call has room."""
    try:
        client.acquire(connection, max_wait=30, **options).done()
    except NotNow as error:
        refusal = error
    else:
        return None
    assert refusal.scope is None or repr(refusal.scope) in str(refusal)
    return refusal.scope or "connection"


def test_a_mapping_has_scopes_and_a_tenant():
    scopes = [Scope("issue/X-1", [RateLimit(20, 2)]), Scope("site/acme", RateLimit(100, 1), 2)]
    tenant = {"fairness_key": "acme", "fairness_weight": 3}
    jira = Connection("jira", "our-app", rate_limit=RateLimit(65000, HOUR), scopes=scopes, **tenant)
    assert Connection.of(JIRA) == jira == pickle.loads(pickle.dumps(jira))
    assert pickle.loads(pickle.dumps(Deferred(1, "full", "ticket", "site"))).scope == "site"


def test_a_pickled_connection_of_a_former_release_has_no_scopes():
    former = object.__new__(Connection)
    former.__setstate__(["test", "a", 0, (RateLimit(100, HOUR),)])
    assert former == app("a")


@pytest.mark.parametrize(
    ("fields", "options", "message"),
    [
        ({"scopes": [{"name": it} for it in "abcde"]}, {}, "scopes: has 5 scopes: must have at"),
        ({}, {"scopes": [Scope(it) for it in "abc"]}, "scopes: has 5 scopes"),
        ({"scopes": [{"name": "a"}] * 2}, {}, "scopes[1].name: is 'a', like an earlier scope"),
        ({}, {"scopes": [Scope("site/acme")]}, "scopes[2].name: is 'site/acme', like"),
        ({"scopes": "site"}, {}, "scopes: is 'site': must be a sequence"),
        ({"scopes": [{"name": "a", "cost": 0}]}, {}, "scopes[0].cost: is 0: must be"),
        ({"scopes": [{"name": "a", "limit": 1}]}, {}, "scopes[0].limit: is unknown"),
        ({"fairnessWeight": 0}, {}, "fairnessWeight: is 0: must be a whole number from 1 to 1000"),
        ({"fairnessKey": None}, {}, "fairnessWeight: is 3, but fairnessKey is not set"),
        ({}, {"fairness_key": ""}, "fairness_key: is ''"),
    ],
)
def test_bad_input_names_its_field_and_rule(fields, options, message):
    with pytest.raises(InvalidInput) as raised:
        FakeTurnstile(is_reachable=False).try_throttle(JIRA | fields, print, **options)
    assert str(raised.value).startswith(message)


def test_a_job_adds_the_last_scopes_and_the_tenant_of_calls_without_one():
    job = Job()
    stated = {"fairnessKey": "job", "fairnessWeight": 2, "scopes": {"test": [Scope("site")]}}
    job.scoping = JobScoping.of(stated, "scoping")
    with job.running():
        full = scoped(app("a", "project"), [Scope("issue")])
        other = scoped(JIRA, fairness_key="other")
        assert scoped(full) == full
    assert [scope.name for scope in full.scopes] == ["issue", "project", "site"]
    assert (full.fairness_key, full.fairness_weight) == ("job", 2)
    assert (len(other.scopes), other.fairness_key, other.fairness_weight) == (2, "other", None)


def test_every_form_of_a_call_charges_its_scope(either, name):
    one = app(name)

    async def asynchronous() -> None:
        aio = either.aio
        await aio.throttle(one, lambda: asyncio.sleep(0), scopes=[Scope("d", ONE)])
        await aio.try_throttle(one, lambda: asyncio.sleep(0), scopes=[Scope("e", ONE)])
        await aio.try_acquire(one, scopes=[Scope("f", ONE)], fairness_key="acme")

    either.throttle(one, int, scopes=[Scope("a", ONE)])
    either.try_throttle(one, int, scopes=[Scope("b", ONE)])
    either.try_acquire(one, scopes=[Scope("c", ONE)])
    asyncio.run(asynchronous())
    found = [blocker(either, one, scopes=[Scope(it, ONE)]) for it in "abcdefg"]
    assert found == [*"abcdef", None]


def test_a_decorated_function_has_the_scopes_of_its_arguments(either, name):
    @throttle(name, rate=RateLimit(9, HOUR), scopes=lambda it: [Scope(it, ONE)], client=either)
    def sync(site: str) -> str:
        return site

    assert [sync(site) for site in "aab"] == ["a", None, "b"]


def test_a_pause_concerns_the_first_scope_unless_it_names_more(either, name):
    def blockers():
        return [blocker(either, app(name, *it)) for it in (["a", "site"], ["b", "site"], [])]

    either.penalize(app(name, "a", "site"), 900)
    assert blockers() == ["a", None, None]
    asyncio.run(either.aio.penalize(app(name, "a", "site"), 600, scope="site"))
    assert blockers() == ["a", "site", None]
    either.penalize(app(name, "a", "site"), 300, whole_connection=True)
    assert blockers()[2] == "connection"


@pytest.mark.parametrize("library", LIBRARIES.values(), ids=LIBRARIES)
def test_a_refusal_pauses_the_first_scope_unless_it_concerns_more(library, platform):
    fake = FakeTurnstile()
    platform.answers.append(Answer(429, {"retry-after": "600"}))
    library.call(fake, lambda _: app("a", "user", "site"), platform.url)
    assert [blocker(fake, app("a", it, "site")) for it in ("user", "other")] == ["user", None]
    platform.answers.append(
        Answer(403, {"retry-after": "600"}, {"message": "secondary rate limit"})
    )
    library.call(fake, app("a", "other", "site"), platform.url)
    assert [blocker(fake, app("a", "third", it)) for it in ("site", "else")] == ["site", None]
    of_app = {"retry-after": "900", "ratelimit-reason": "jira-quota-global-based"}
    platform.answers.append(Answer(429, of_app))
    library.call(fake, app("a", "third", "else"), platform.url)
    assert blocker(fake, app("a")) == "connection"


def served(fake: FakeTurnstile, connection: Connection, calls) -> list[tuple[str, float]]:
    """Makes calls together, each a name and options. Returns the names and times of the grants."""
    order = []

    async def call(name: str, options) -> None:
        async with fake.aio.acquire(connection, **options):
            order.append((name, fake.clock.now))

    async def main() -> None:
        await asyncio.gather(*(call(*each) for each in calls))

    asyncio.run(main())
    return order


def test_tenants_of_the_fake_take_turns_by_cost_over_weight():
    tenants = {"a": {"cost": 2}, "b": {}, "c": {"fairness_weight": 2}}
    calls = [(key, {"fairness_key": key, **it}) for key, it in tenants.items() for _ in range(20)]
    calls = [(key, {"niceness": 1, **it}) for key, it in calls] + [("urgent", {})]
    order = [name for name, _ in served(FakeTurnstile(), app("a", count=2, window=1), calls)]
    assert order[0] == "urgent"
    assert [order[1:29].count(key) for key in tenants] == [4, 8, 16]


def test_a_request_of_the_fake_keeps_no_room_at_a_limit_that_it_has_not_waited_for():
    short, long = Scope("short", RateLimit(1, 10)), Scope("long", RateLimit(1, 60))
    fake = FakeTurnstile()
    fake.acquire(app("a"), scopes=[long])
    calls = [("both", {"scopes": [short, long]}), ("later", {"scopes": [short]}), ("free", {})]
    assert served(fake, app("a"), calls) == [("later", 0), ("free", 0), ("both", 60)]


def test_a_request_of_the_fake_keeps_the_room_of_a_longer_window_that_it_has_waited_for():
    short, long = Scope("short", RateLimit(1, 50)), Scope("long", RateLimit(1, 60))
    fake = FakeTurnstile()
    fake.acquire(app("a"), scopes=[long])
    calls = [("both", {"scopes": [short, long]}), ("later", {"scopes": [long]})]
    calls += [("short", {"scopes": [short]})] * 2
    order = [("short", 0), ("short", 50), ("both", 100), ("later", 160)]
    assert served(fake, app("a"), calls) == order


@pytest.mark.parametrize("is_paused", [True, False])
def test_a_blocked_customer_of_the_fake_keeps_no_room_in_a_shared_scope(is_paused):
    shared, fake = Scope("shared", RateLimit(1, 10)), FakeTurnstile()
    first, second = Scope("first", ONE), Scope("second", ONE)
    if is_paused:
        fake.penalize(app("a"), HOUR, scope="first")
    else:
        fake.acquire(app("a"), scopes=[first])
    calls = [(it.name, {"scopes": [shared, it]}) for it in (first, second)]
    assert served(fake, app("a"), calls) == [("second", 0), ("first", HOUR)]


def test_the_fake_serves_scopes_in_opposite_orders_by_arrival():
    x, y = Scope("x", RateLimit(1, 10)), Scope("y", RateLimit(1, 10))
    calls = [
        (name, {"scopes": it}) for name, it in zip("abc", ([x, y], [y, x], [x, y]), strict=True)
    ]
    assert served(FakeTurnstile(), app("a"), calls) == [("a", 0), ("b", 10), ("c", 20)]


def test_a_backlog_at_the_fake_leaves_a_shared_scope_to_a_newcomer():
    shared, busy = Scope("shared", RateLimit(6, 60)), Scope("busy", RateLimit(1, 60))
    calls = [("busy", {"scopes": [shared, busy]})] * 20
    calls += [("new", {"scopes": [shared, Scope("new")], "max_wait": 1})]
    order = served(FakeTurnstile(), app("a"), calls)
    assert order == [("busy", 0), ("new", 0), *(("busy", 60 * it) for it in range(1, 20))]


def test_a_pace_of_the_fake_gets_the_refund_of_an_earlier_call_back():
    fake, limit = FakeTurnstile(), RateLimit(10, 100, headroom=Headroom(pace=True))
    paced = Connection("test", "a", rate_limit=limit)
    first = fake.acquire(paced, niceness=1)
    fake.acquire(paced, niceness=1, cost=3).done()
    first.give_back()
    fake.acquire(paced, niceness=1)
    assert fake.clock.now == 30


def test_a_task_that_leaves_the_fake_is_not_charged():
    fake, options = FakeTurnstile(), {"scopes": [Scope("x", RateLimit(1, 10))]}

    async def main() -> list[object]:
        more = [{}, {"timeout": 5}, {"max_wait": 5}, {}, {}]
        tasks = [asyncio.create_task(fake.aio.acquire(app("a"), **options, **it)) for it in more]
        await tasks[0]
        tasks[3].cancel()
        return await asyncio.gather(*tasks, return_exceptions=True)

    *others, last = asyncio.run(main())
    names = [type(each).__name__ for each in others]
    assert names == ["AsyncPermit", "DeadlineExceeded", "NotNow", "CancelledError"]
    assert last.waited == 10
