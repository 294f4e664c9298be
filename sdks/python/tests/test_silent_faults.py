"""Code that would give a wrong result without an error stops with its cause."""

import asyncio
from typing import Any
from uuid import UUID, uuid4

import pytest
from pydantic import BaseModel, Field, field_validator
from scripted_gateway import ScriptedGateway, play

from coordination import Context, agent


class Cents(BaseModel):
    amount: int

    @field_validator("amount")
    @classmethod
    def from_euros(cls, euros: int) -> int:
        return euros * 100


class Order(BaseModel):
    id: UUID = Field(default_factory=uuid4)


async def refund(order: int) -> None:
    pass


async def pay(ctx: Context) -> None:
    await ctx.effect("pay", "keyed", None, lambda key: refund(1))


class Case(BaseModel):
    name: str


@agent("careless.v1")
async def careless(case: Case, ctx: Context) -> Any:
    match case.name:
        case "task":
            asyncio.create_task(pay(ctx))  # noqa: RUF006
        case "loser":
            arms = [asyncio.create_task(ctx.sleep(1)), asyncio.create_task(pay(ctx))]
            await asyncio.wait(arms, return_when=asyncio.FIRST_COMPLETED)
        case "output":
            return Cents(amount=49)
        case "child":
            await ctx.child("c", "child.v1", Cents(amount=49))
        case "message":
            await ctx.send(ctx.run_id, "m", [Cents(amount=49)])
        case "scope":
            ctx.tool(refund, "keyed", scope=["order_id"])
        case "key":
            ctx.tool(refund, "keyed")
    return "ok"


@pytest.mark.parametrize(
    ("case", "cause"),
    [
        ("task", "nothing awaits"),
        ("output", "/amount"),
        ("child", "/amount"),
        ("message", "/amount"),
        ("scope", "'order_id'"),
        ("key", "`idempotency_key`"),
    ],
)
def test_a_mistake_fails_the_step_with_its_cause(case: str, cause: str) -> None:
    async def script(gateway: ScriptedGateway) -> None:
        error = (await gateway.start({"name": case}))[-1]["error"]
        assert error["kind"] == "permanent"
        assert cause in error["message"]

    play(careless, script)


def test_a_step_may_leave_the_loser_of_a_race_behind() -> None:
    async def script(gateway: ScriptedGateway) -> None:
        await gateway.start({"name": "loser"})
        assert (await gateway.deliver(1))[-1]["value"] == "ok"

    play(careless, script)


def test_a_default_that_a_replay_would_change_fails_the_step_if_it_applies() -> None:
    @agent("order.v1")
    async def echo(order: Order, ctx: Context) -> Order:
        return order

    async def script(gateway: ScriptedGateway) -> None:
        given = {"id": str(uuid4())}
        assert "/id" in (await gateway.start({}))[0]["error"]["message"]
        assert (await gateway.start(given, scope=2))[0]["value"] == given

    play(echo, script)
