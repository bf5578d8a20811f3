"""The programs of the other files at the fake, which must not hide or add a difference."""

from __future__ import annotations

import pytest

from turnstile.testing import FakeTurnstile

from .http_programs import Http, Moody, retry_with_requests, stream_from_openai
from .programs import PROGRAMS, Unthrottled
from .support import assert_same
from .tight_limit import WINDOWS, assert_kept, run, tight


def assert_kept_by(fake, connection, throttled):
    assert_kept(connection, throttled)
    # Calls that had escaped their slots would all arrive after the last wait.
    assert len(set(throttled.called_at)) >= WINDOWS
    assert fake.in_flight == 0


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_program_does_the_same_at_the_fake(name, program):
    without = run(lambda url: program(url, Unthrottled(), None))
    fake, crm = FakeTurnstile(), tight(name, without, 3600)
    throttled = run(lambda url: program(url, fake, crm), clock=lambda: fake.clock.now)
    assert_same(without.outcome, throttled.outcome)
    assert_kept_by(fake, crm, throttled)


@pytest.mark.parametrize("program", [retry_with_requests, stream_from_openai])
def test_a_program_does_the_same_with_an_adaptor_of_the_fake(name, program):
    without = run(lambda url: program(url, Http()), Moody())
    fake, crm = FakeTurnstile(), tight(name, without, 60)
    throttled = run(lambda url: program(url, Http(fake, crm)), Moody(), lambda: fake.clock.now)
    assert_same(without.outcome, throttled.outcome)
    assert_kept_by(fake, crm, throttled)
