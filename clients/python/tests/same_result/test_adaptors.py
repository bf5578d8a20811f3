"""Programs whose HTTP library or SDK has an adaptor."""

from __future__ import annotations

import pytest

from .http_programs import HTTP_PROGRAMS, Http, Moody
from .support import assert_same
from .tight_limit import assert_kept, run, tight


@pytest.mark.parametrize("program", HTTP_PROGRAMS)
def test_a_program_does_the_same_with_an_adaptor(client, name, program):
    without = run(lambda url: program(url, Http()), Moody())
    crm = tight(name, without, 0.25)
    throttled = run(lambda url: program(url, Http(client, crm)), Moody())
    assert_same(without.outcome, throttled.outcome)
    assert_kept(crm, throttled)
