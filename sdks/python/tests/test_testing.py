"""The test host, as a user's tests use it. Each host is a process, so one test covers several operations."""

import itertools
from datetime import timedelta
from unittest.mock import AsyncMock, patch

import pytest
from pydantic import BaseModel

from coordination import Context, agent
from coordination.testing import RunFailed, TestHost, TestHostError

pytestmark = pytest.mark.usefixtures("tool")


class Ticket(BaseModel):
    order: int


class Bank:
    async def refund(self, key: str) -> str:
        raise AssertionError("The test must replace the bank.")


@agent("support.v1")
async def support(ticket: Ticket, ctx: Context) -> str:
    began = await ctx.now()
    await ctx.sleep(timedelta(days=2))
    if not await ctx.ask("pay", "Refund?", bool, subject=ticket):
        raise ValueError("no refund")
    receipt = await ctx.effect("refund", "keyed", ticket, lambda key: Bank().refund(key), returns=str)
    note = await ctx.receive("note", str, timeout=timedelta(days=1))
    ctx.emit("Shop:Refunded", ticket)
    return f"{receipt} after {(await ctx.now() - began).days} days: {note and note.payload}"


def test_time_skips_and_the_test_answers_sends_and_mocks() -> None:
    with patch.object(Bank, "refund", AsyncMock(return_value="R1")) as refund, TestHost([support]) as host:
        first = host.submit(support, Ticket(order=7))
        assert host.questions(first) == []
        host.advance(timedelta(days=2))
        assert [(asked.id, asked.subject) for asked in host.questions(first)] == [("pay", {"order": 7})]
        with pytest.raises(TestHostError, match="pay"):
            host.run_to_end(first)
        host.answer(first, "pay", True)
        host.send(first, "note", "thanks")

        assert host.run_to_end(first) == "R1 after 2 days: thanks"
        assert host.emitted("Shop:Refunded", Ticket) == [Ticket(order=7)]
        refund.assert_awaited_once()


def test_a_step_takes_more_than_fifty_approvals() -> None:
    @agent("coder.v1")
    async def coder(ticket: Ticket, ctx: Context) -> int:
        return sum([await ctx.ask(f"patch-{number}", "Apply it?", bool) for number in range(ticket.order)])

    with TestHost([coder], replay=False) as host:
        run = host.submit(coder, Ticket(order=51))
        for number in range(51):
            host.answer(run, f"patch-{number}", True)

        assert host.run_to_end(run) == 51


def test_a_run_that_does_not_complete_says_why() -> None:
    with TestHost([support]) as host:
        refused, cancelled = host.submit(support, Ticket(order=1)), host.submit(support, Ticket(order=2))
        late = host.submit(support, Ticket(order=3), within=timedelta(days=1))
        host.cancel(cancelled)
        host.advance(timedelta(days=2))
        host.answer(refused, "pay", False)

        with pytest.raises(RunFailed, match=r'raise ValueError\("no refund"\)'):
            host.run_to_end(refused)
        for run, status in [(cancelled, "cancelled"), (late, "expired")]:
            with pytest.raises(RunFailed) as failure:
                host.run_to_end(run)
            assert failure.value.status == status


def test_code_that_replays_differently_fails_the_test() -> None:
    numbers = itertools.count()

    @agent("counter.v1")
    async def counter(ticket: Ticket, ctx: Context) -> str:
        return await ctx.effect("pay", "keyed", {"n": next(numbers)}, AsyncMock(return_value="paid"), returns=str)

    with pytest.raises(TestHostError, match="differs from its first execution"), TestHost([counter]) as host:
        host.run_to_end(host.submit(counter, Ticket(order=1)))
