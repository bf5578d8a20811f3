"""Programs that call ``throttle`` and ``acquire``, from threads and from tasks."""

from __future__ import annotations

import pytest

from .programs import PROGRAMS, Unthrottled
from .support import assert_same
from .tight_limit import assert_kept, run, tight


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_program_does_the_same_at_a_node(client, name, program):
    without = run(lambda url: program(url, Unthrottled(), None))
    crm = tight(name, without, 0.25)
    throttled = run(lambda url: program(url, client, crm))
    assert_same(without.outcome, throttled.outcome)
    assert_kept(crm, throttled)
