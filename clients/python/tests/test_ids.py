"""Generated request ids and attempts."""

from __future__ import annotations

import uuid

from turnstile._ids import new_ids


def test_a_request_id_is_the_text_of_a_random_uuid() -> None:
    texts = {new_ids()[0] for _ in range(1000)}
    assert len(texts) == 1000
    for text in texts:
        parsed = uuid.UUID(text)
        assert (str(parsed), parsed.version, parsed.variant) == (text, 4, uuid.RFC_4122)


def test_an_attempt_is_a_random_number_of_64_bits() -> None:
    attempts = {new_ids()[1] for _ in range(1000)}
    assert len(attempts) == 1000
    assert min(attempts) > 0
    assert max(attempts).bit_length() == 64
