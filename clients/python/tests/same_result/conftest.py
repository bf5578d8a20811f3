import pytest

# Without this, a failed comparison would not show the difference.
pytest.register_assert_rewrite(f"{__package__}.support")
