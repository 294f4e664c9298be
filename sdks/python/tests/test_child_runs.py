"""An agent does not act on a guess about its child, and does not repeat one in silence."""

import asyncio
import os
from collections.abc import Awaitable, Callable, Iterator
from contextlib import nullcontext, suppress
from pathlib import Path
from typing import Any

import pytest

from coordination import ChildRunFailure, Context, Model, PermanentFailure, agent
from coordination.testing import Run, RunFailed, TestHost

Code = Callable[[Context], Awaitable[object]]
CODES: list[Code] = []
CALLS: list[str] = []
HOUR = 3600


class Job(Model):
    does: str


async def act(ctx: Context, name: str) -> None:
    await ctx.effect(name, "irreversible", None, lambda _: CALLS.append(name))


@agent("card.v1")
async def card(job: Job, ctx: Context) -> str:
    for word in job.does.split():
        if word == "fail":
            raise PermanentFailure("Refused.")
        await (act(ctx, "card") if word == "pay" else ctx.sleep(3 * HOUR))
    return "paid"


@agent("shop.v1")
async def shop(job: Job, ctx: Context) -> str:
    """Pays from the wallet after the test's code, and then outlives its child."""
    result = await CODES[int(job.does)](ctx)
    await act(ctx, "wallet")
    await ctx.sleep(3 * HOUR)
    return str(result)


@pytest.fixture(scope="module")
def host() -> Iterator[TestHost]:
    built = Path(__file__).parents[3] / "artifacts/bin/Coordination.Host/debug/coordination"
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COORDINATION_BIN", os.environ.get("COORDINATION_BIN") or str(built))
        with TestHost([card, shop], defaults="0.7") as started:
            yield started


def submit(host: TestHost, code: Code) -> Run[str]:
    CALLS.clear()
    CODES.append(code)
    return host.submit(shop, Job(does=str(len(CODES) - 1)))


def test_a_repeated_child_run_stops_the_step(host: TestHost) -> None:
    async def code(ctx: Context) -> None:
        for _ in range(2):
            await ctx.child("card", card, Job(does="pay"))

    with pytest.raises(RunFailed, match=r"its own name.*once=True"):
        host.run_to_end(submit(host, code))
    assert CALLS == ["card"]


def test_a_repeated_child_run_with_once_gets_the_first_output(host: TestHost) -> None:
    async def code(ctx: Context) -> list[str]:
        return [await ctx.child("card", card, Job(does="pay"), once=True) for _ in range(2)]

    assert host.run_to_end(submit(host, code)) == "['paid', 'paid']"
    assert CALLS == ["card", "wallet"]


@pytest.mark.parametrize("accepts", [True, False])
def test_a_standing_act_stops_a_fallback_unless_the_agent_accepts_it(host: TestHost, accepts: bool) -> None:
    async def code(ctx: Context) -> object:
        try:
            return await ctx.child("card", card, Job(does="pay fail"))
        except ChildRunFailure as failure:
            if accepts:
                ctx.accept_standing_acts("card")
            return failure.standing_acts

    if accepts:
        assert "card@1 (done)" in host.run_to_end(submit(host, code))
    else:
        with pytest.raises(RunFailed, match=r"card@1.*accept_standing_acts"):
            host.run_to_end(submit(host, code))
    assert ("wallet" in CALLS) == accepts


def limited(does: str) -> Code:
    async def code(ctx: Context) -> str:
        try:
            async with ctx.timeout("wait", HOUR):
                return await ctx.child("card", card, Job(does=does))
        except TimeoutError:
            return "late"

    return code


def test_a_time_limit_cancels_its_child(host: TestHost) -> None:
    assert host.run_to_end(submit(host, limited("sleep pay"))) == "late"
    assert CALLS == ["wallet"]


def test_what_a_cancelled_child_has_paid_stops_the_fallback(host: TestHost) -> None:
    with pytest.raises(RunFailed, match="card@1"):
        host.run_to_end(submit(host, limited("pay sleep")))
    assert CALLS == ["card"]


def racing(call: Code, then: Callable[[Context, asyncio.Future[Any]], Awaitable[object]] | None = None) -> Code:
    async def code(ctx: Context) -> object:
        loser = asyncio.ensure_future(call(ctx))
        await asyncio.wait([loser, asyncio.ensure_future(ctx.sleep(HOUR))], return_when=asyncio.FIRST_COMPLETED)
        return then and await then(ctx, loser)

    return code


def test_a_child_that_has_lost_a_race_stops_the_next_act(host: TestHost) -> None:
    with pytest.raises(RunFailed, match="'card' still runs"):
        host.run_to_end(submit(host, racing(lambda ctx: ctx.child("card", card, Job(does="sleep pay")))))
    assert CALLS == []


def test_a_loser_that_has_completed_unseen_stops_the_next_act(host: TestHost) -> None:
    code = racing(lambda ctx: ctx.child("card", card, Job(does="sleep pay")), lambda ctx, _: ctx.sleep(4 * HOUR))

    with pytest.raises(RunFailed, match="'card' has lost a race"):
        host.run_to_end(submit(host, code))
    assert CALLS == ["card"]


def test_a_child_that_has_completed_within_a_limit_that_passes_stops_the_fallback(host: TestHost) -> None:
    async def code(ctx: Context) -> None:
        with suppress(TimeoutError):
            async with ctx.timeout("wait", HOUR):
                await ctx.child("card", card, Job(does="pay"))
                await ctx.sleep(2 * HOUR)

    with pytest.raises(RunFailed, match="card@1"):
        host.run_to_end(submit(host, code))
    assert CALLS == ["card"]


@pytest.mark.parametrize("waits_for_all", [False, True])
def test_a_child_that_a_failed_gather_has_abandoned_stops_the_next_act(host: TestHost, waits_for_all: bool) -> None:
    async def code(ctx: Context) -> None:
        calls = [ctx.child("card", card, Job(does="sleep pay")), ctx.child("other", card, Job(does="fail"))]
        with suppress(ChildRunFailure):
            await asyncio.gather(*calls, return_exceptions=waits_for_all)

    with nullcontext() if waits_for_all else pytest.raises(RunFailed, match="'card' still runs"):
        host.run_to_end(submit(host, code))
    assert ("wallet" in CALLS) == waits_for_all


def test_a_child_beside_another_branch_stops_nothing(host: TestHost) -> None:
    async def mail(ctx: Context) -> None:
        await ctx.sleep(HOUR)
        await act(ctx, "mail")

    host.run_to_end(submit(host, lambda ctx: asyncio.gather(ctx.child("card", card, Job(does="sleep pay")), mail(ctx))))
    assert CALLS == ["mail", "card", "wallet"]


def test_a_question_that_has_lost_a_race_is_closed_until_it_is_awaited_again(host: TestHost) -> None:
    async def then(ctx: Context, answer: asyncio.Future[Any]) -> object:
        await ctx.sleep(2 * HOUR)
        return await answer

    run = submit(host, racing(lambda ctx: ctx.ask("first", "Pay?", bool), then))
    shown = []
    for hours in (0, 2, 2):
        host.advance(hours * HOUR)
        shown.append(len(host.questions(run)))
    host.answer(run, "first", True)

    assert (shown, host.run_to_end(run)) == ([1, 0, 1], "True")
