"""A retry of urllib3 spends its delay in the queue if a pause covers it, and is never early."""

from __future__ import annotations

import time
from email.utils import formatdate

import pytest
import requests
from harness.mock_platform import Answer
from urllib3 import Retry
from urllib3.exceptions import InvalidHeader

from turnstile import BoundReached, Connection, NotNow, RateLimit, Scope, Unavailable
from turnstile.testing import FakeTurnstile

from .http_platform import Requests, check_used, hourly

ONCE = Retry(1, status_forcelist=[429, 503])


@pytest.fixture
def sleeps(monkeypatch):
    """The seconds of each sleep, which takes no time."""
    seconds = []
    monkeypatch.setattr(time, "sleep", seconds.append)
    return seconds


def refusal(after="40", status=429):
    return Answer(status, {"retry-after": after})


def get(client, platform, retry=ONCE, connection=None, **options):
    options["max_retries"] = retry
    connection = connection or hourly("a")
    return Requests().call(client, connection, platform.url, options)


@pytest.mark.parametrize("bound", [{}, {"max_wait": 0}, {"max_wait": 30}])
def test_the_delay_passes_in_the_queue_and_counts_towards_no_bound(platform, sleeps, bound):
    fake = FakeTurnstile()
    platform.answers.append(refusal())
    assert get(fake, platform, **bound).status_code == 200
    assert (sleeps, fake.clock.now) == ([], 40)
    check_used(fake, hourly("a"), 2)


def test_the_delay_of_a_503_that_pauses_passes_in_the_queue(platform, sleeps):
    fake = FakeTurnstile()
    platform.answers.append(refusal(status=503))
    get(fake, platform)
    assert (sleeps, fake.clock.now) == ([], 40)


def test_a_node_ends_the_delay_even_if_no_wait_is_allowed(client, platform, name):
    platform.answers.append(refusal("1"))
    assert get(client, platform, connection=hourly(name), max_wait=0).status_code == 200
    first, second = platform.seen
    assert second.at - first.at >= 1


def test_a_paused_scope_covers_the_delay(platform, sleeps):
    fake, limit = FakeTurnstile(), RateLimit(10, 3600)
    scoped = Connection("test", "a", rate_limit=limit, scopes=[Scope("site", limit)])
    platform.answers.append(refusal())
    get(fake, platform, connection=scoped)
    assert (sleeps, fake.clock.now) == ([], 40)


def test_the_delay_until_a_date_passes_in_the_queue(platform, sleeps):
    fake, date = FakeTurnstile(), int(time.time()) + 1000
    platform.answers.append(refusal(formatdate(date, usegmt=True)))
    get(fake, platform)
    assert sleeps == []
    assert time.time() + fake.clock.now >= date


@pytest.mark.parametrize(("backoff", "slept"), [(40, []), (41, [41])])
def test_a_backoff_passes_in_the_queue_if_the_pause_is_as_long(platform, sleeps, backoff, slept):
    class Steady(Retry):
        def get_backoff_time(self):
            return backoff

    platform.answers.append(Answer(429, body=b"Try again in 40s."))
    get(FakeTurnstile(), platform, Steady(1, status_forcelist=[429]))
    assert sleeps == slept


def test_the_own_sleep_of_a_subclass_surrounds_the_wait(platform, sleeps):
    fake = FakeTurnstile()

    class Own(Retry):
        def sleep(self, response=None):
            began = fake.clock.now
            super().sleep(response)
            self.took = fake.clock.now - began
            time.sleep(3)

        def increment(self, *args, **options):
            following = super().increment(*args, **options)
            retries.append(following)
            return following

    retries = []
    platform.answers.append(refusal())
    get(fake, platform, Own(1))
    assert (sleeps, retries[0].took) == ([3], 40)
    check_used(fake, hourly("a"), 2)


def test_the_tries_and_the_last_error_are_those_of_urllib3(platform, sleeps):
    fake = FakeTurnstile()
    platform.answers += [refusal()] * 4
    with pytest.raises(requests.exceptions.RetryError):
        get(fake, platform, Retry(2, status_forcelist=[429]))
    assert (len(platform.seen), sleeps, fake.clock.now) == (3, [], 80)


def test_a_header_that_urllib3_cannot_read_fails_as_without_the_adaptor(platform):
    platform.answers.append(refusal("1.5"))
    with pytest.raises(requests.exceptions.InvalidHeader) as raised:
        get(FakeTurnstile(), platform)
    assert isinstance(raised.value.args[0], InvalidHeader)


def test_the_longest_wait_applies_after_the_delay(platform, sleeps):
    platform.answers.append(refusal())
    with pytest.raises(NotNow):
        get(FakeTurnstile(), platform, connection=hourly("a", 1), max_wait=30)
    assert len(platform.seen) == 1


@pytest.mark.parametrize(
    ("status", "options"), [(429, {"max_pause": 39}), (429, {"max_pause": 0}), (500, {})]
)
def test_a_delay_that_no_pause_covers_is_slept(platform, sleeps, status, options):
    platform.answers.append(refusal(status=status))
    get(FakeTurnstile(), platform, Retry(1, status_forcelist=[status]), **options)
    assert sleeps == [40]


def test_the_pause_of_a_former_attempt_covers_no_delay(platform, sleeps):
    platform.answers += [refusal(), refusal("7", 500)]
    get(FakeTurnstile(), platform, Retry(2, status_forcelist=[500]))
    assert sleeps == [7]


def test_the_delay_is_slept_if_no_node_accepts_the_pause(platform, sleeps):
    class Refusing(FakeTurnstile):
        def penalize(self, *args, **options):
            raise Unavailable("no node answers")

    platform.answers.append(refusal())
    get(Refusing(), platform)
    assert sleeps == [40]


def test_a_pause_that_reaches_the_owner_late_still_takes_the_delay(platform, monkeypatch):
    class Late(FakeTurnstile):
        def penalize(self, *args, **options):
            pass

    def sleep(seconds):
        sleeps.append(seconds)
        FakeTurnstile.penalize(fake, hourly("a"), 40)

    fake, sleeps = Late(), []
    monkeypatch.setattr(time, "sleep", sleep)
    platform.answers.append(refusal())
    get(fake, platform)
    assert (sleeps, fake.clock.now) == ([0.05], 40)
    check_used(fake, hourly("a"), 2)


def test_a_pause_without_effect_lets_no_retry_go_early(client, platform, name, monkeypatch):
    monkeypatch.setattr(type(client), "penalize", lambda *_: None)
    platform.answers.append(refusal("1"))
    get(client, platform, connection=hourly(name))
    first, second = platform.seen
    assert second.at - first.at >= 1
    check_used(client, hourly(name), 2)


def test_a_queue_that_is_full_during_the_delay_fails_no_retry(platform, sleeps):
    class Full(FakeTurnstile):
        def _acquire(self, pending):
            if platform.seen and not sleeps:
                raise BoundReached("the queue is full", bound="waiters", retry_after=1)
            return super()._acquire(pending)

    platform.answers.append(refusal())
    assert get(Full(), platform).status_code == 200
