import pytest

from nodes import Processes


@pytest.fixture
def processes():
    with Processes() as started:
        yield started
