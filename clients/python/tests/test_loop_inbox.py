"""Tasks that wait for other threads."""

from __future__ import annotations

import asyncio
import gc
import weakref
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pytest
from harness import PATIENCE

from turnstile._base.answer import Answer
from turnstile._base.loop_inbox import completion


def test_each_burst_of_answers_wakes_the_loop_once() -> None:
    async def main() -> None:
        loop = asyncio.get_running_loop()
        with mock.patch.object(
            loop, "call_soon_threadsafe", wraps=loop.call_soon_threadsafe
        ) as wake:
            for burst in (1, 2):
                answers: list[Answer[int]] = [Answer() for _ in range(100)]
                waiters = [completion(answer) for answer in answers]
                for answer in answers:
                    answer.succeed(1)
                await asyncio.wait_for(asyncio.gather(*waiters), PATIENCE)
                assert wake.call_count == burst

    asyncio.run(main())


def test_a_cancelled_waiter_does_not_hold_up_the_next() -> None:
    async def main() -> None:
        answers: list[Answer[int]] = [Answer(), Answer()]
        cancelled, other = map(completion, answers)
        for answer in answers:
            answer.succeed(1)
        cancelled.cancel()
        await asyncio.wait_for(other, PATIENCE)

    asyncio.run(main())


def test_several_loops_miss_no_answer_of_other_threads() -> None:
    async def wait_often(pool: ThreadPoolExecutor) -> None:
        for _ in range(50):
            answer: Answer[int] = Answer()
            pool.submit(answer.succeed, 1)
            await completion(answer)

    async def main(pool: ThreadPoolExecutor) -> None:
        await asyncio.wait_for(asyncio.gather(*(wait_often(pool) for _ in range(10))), 60)

    with ThreadPoolExecutor(2) as senders, ThreadPoolExecutor(3) as loops:
        list(loops.map(asyncio.run, [main(senders) for _ in range(3)]))


def test_an_answer_for_a_closed_loop_is_dropped_with_the_loop(
    caplog: pytest.LogCaptureFixture,
) -> None:
    answers: list[Answer[int]] = [Answer(), Answer()]

    async def main() -> weakref.ref[asyncio.AbstractEventLoop]:
        for answer in answers:
            completion(answer)
        return weakref.ref(asyncio.get_running_loop())

    loop = asyncio.run(main())
    while answers:
        answers.pop().succeed(1)
    gc.collect()
    assert (loop(), caplog.records) == (None, [])
