"""Code as a newcomer writes it, on the real engine. It works, or its failure names the cause."""

import asyncio
import itertools
from datetime import timedelta

import pytest
from pydantic import BaseModel

from coordination import Context, agent
from coordination.testing import TestHost

pytestmark = pytest.mark.usefixtures("tool")

polls = itertools.count(1)


class Job(BaseModel):
    number: int


async def status() -> int:
    return next(polls)


@agent("escalate.v1")
async def escalate(job: Job, ctx: Context) -> list[int]:
    before = await ctx.read("status", job, status, returns=int)
    waits = [asyncio.ensure_future(ctx.ask("lead", "Pay?", bool)), asyncio.ensure_future(ctx.sleep(60))]
    await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
    await ctx.ask("boss", "Pay?", bool)
    waits[0].cancel()
    return [before, await ctx.read("status", job, status, returns=int)]


def test_an_equal_read_is_made_again_and_a_question_replaces_one_that_has_lost_a_race() -> None:
    with TestHost([escalate]) as host:
        run = host.submit(escalate, Job(number=7))
        assert [asked.id for asked in host.questions(run)] == ["lead"]
        host.advance(timedelta(minutes=1))
        assert [asked.id for asked in host.questions(run)] == ["boss"]
        host.answer(run, "boss", True)

        assert host.run_to_end(run) == [1, 2]
