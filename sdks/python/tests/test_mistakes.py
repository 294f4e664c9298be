"""Natural mistakes either work or stop with their cause."""

import asyncio
from collections.abc import Iterator
from typing import Any

import pytest
from pydantic import BaseModel

from coordination import Context, agent
from coordination.testing import RunFailed, TestHost

pytestmark = pytest.mark.usefixtures("tool")
payments: list[str] = []


class Case(BaseModel):
    name: str


async def pay(key: str) -> str:
    payments.append(key)
    return "paid"


@agent("careless.v1")
async def careless(case: Case, ctx: Any) -> Any:
    match case.name:
        case "question as a condition":
            return await ctx.effect("pay", "keyed", None, pay) if ctx.ask("pay", "Pay?", bool) else None
        case "effect without await":
            ctx.effect("pay", "keyed", None, pay)
        case "coroutine as the function":
            await ctx.effect("pay", "keyed", None, pay("key"))
        case "unknown class":
            await ctx.effect("pay", "once", None, pay)
        case "wait_for":
            await asyncio.wait_for(ctx.ask("pay", "Pay?", bool), 60)
        case "timeout":
            async with asyncio.timeout(60):
                await ctx.sleep(3600)
    return None


@agent("lenient.v1")
async def lenient(case: Case, ctx: Context) -> list[Any]:
    async def without_await(key: str) -> Any:
        return pay(key)

    synchronous: Any = lambda key: "done"  # noqa: E731
    async with asyncio.timeout(60):
        first = await ctx.effect("first", "irreversible", None, synchronous)
    await asyncio.create_task(ctx.sleep(60))
    return [first, await ctx.effect("second", "irreversible", None, without_await)]


@pytest.fixture
def host() -> Iterator[TestHost]:
    payments.clear()
    with TestHost([careless, lenient]) as started:
        yield started


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
def test_a_mistake_fails_the_step_with_its_cause_before_anything_is_paid(host: TestHost) -> None:
    causes = {
        "question as a condition": r"await ctx\.ask",
        "effect without await": r"await ctx\.effect",
        "coroutine as the function": "lambda",
        "unknown class": "irreversible",
        "wait_for": r"ctx\.timeout",
        "timeout": r"ctx\.timeout",
    }
    for name, cause in causes.items():
        with pytest.raises(RunFailed, match=cause):
            host.run_to_end(host.submit(careless, Case(name=name)))

    assert payments == []


def test_a_function_may_be_synchronous_or_return_a_coroutine(host: TestHost) -> None:
    assert host.run_to_end(host.submit(lenient, Case(name=""))) == ["done", "paid"]
    assert len(payments) == 1
