"""Runs the example of each page of docs/core, and compares the shop's log with the output that the page shows."""

import asyncio
import re
from collections.abc import Awaitable, Callable, Iterator
from datetime import timedelta
from functools import partial
from pathlib import Path

import pytest
from openai import AsyncOpenAI

from coordination import Context, EffectFailure, Model, PastEffect, PermanentFailure, agent
from coordination.testing import RunFailed, TestHost

pytestmark = pytest.mark.usefixtures("tool")


class Item(Model):
    id: str
    name: str
    cents: int


class Order(Model):
    id: str
    cents: int
    items: list[Item]


class Claim(Model):
    cents: int


class Shop:
    """Stands in for the shop's services and its bank, and logs each call."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self.lines: list[str] = []
        self.declines = False
        self.loses_response_for: int | None = None
        self._keys: set[str] = set()

    def log(self, line: str) -> None:
        self.lines.append(line)

    async def fee(self) -> int:
        self.log("shop: the return fee is 300")
        return 300

    async def inspect(self, item: Item) -> bool:
        intact = item.name == "cup"
        self.log(f"shop: the {item.name} is {'intact' if intact else 'used'}")
        return intact

    async def refund(self, key: str, cents: int) -> None:
        if self.declines:
            self.log(f"bank: declines {cents}")
            raise PermanentFailure("The card has expired.")
        if key in self._keys:
            self.log("bank: knows this key, and does not pay again")
            return
        self._once(key, f"bank: refunds {cents}")
        if cents == self.loses_response_for:
            self.log("bank: the response is lost")
            raise ConnectionResetError

    async def voucher(self, key: str, cents: int) -> None:
        self._once(key, f"shop: sends a voucher for {cents}")

    async def restock(self, key: str, item: Item) -> None:
        self._once(key, f"shop: restocks the {item.name}")

    async def unstock(self, key: str, item: Item) -> None:
        self._once(key, f"shop: unstocks the {item.name}")

    async def mail(self, key: str) -> None:
        self._once(key, "shop: mails the customer")

    def _once(self, key: str, line: str) -> None:
        if key not in self._keys:
            self._keys.add(key)
            self.log(line)


shop = Shop()
RETURNED = Order(
    id="A-1", cents=2500, items=[Item(id="1", name="cup", cents=1900), Item(id="2", name="plate", cents=600)]
)
builds: list[Callable[[Order, Context], Awaitable[int]]] = []


@agent("refund.v1", definition="refund-2")
async def scripted(order: Order, ctx: Context) -> int:
    return await builds[-1](order, ctx)


@agent("inspector.v1")
async def inspector(item: Item, ctx: Context) -> int:
    intact = await ctx.read("inspect", item, lambda: shop.inspect(item))
    return item.cents if intact else 0


@agent("refund.v1")
async def refund(order: Order, ctx: Context) -> int:
    for item in order.items:
        restock = partial(shop.restock, item=item)
        await ctx.effect("restock", "keyed", item, restock, key=item.id)
    if not await ctx.ask("approve", "Refund it?", bool):
        raise PermanentFailure("The refund was rejected.")
    await ctx.effect("refund", "keyed", order, lambda key: shop.refund(key, order.cents))
    return order.cents


@refund.undo("restock", "keyed")
async def unstock(restocked: PastEffect, key: str) -> None:
    await shop.unstock(key, restocked.arguments_as(Item))


def output(page: str, index: int = 0) -> list[str]:
    text = (Path(__file__).parents[3] / f"docs/core/{page}.md").read_text(encoding="utf-8")
    return str(re.findall(r"```text\n(.*?)```", text, re.S)[index]).splitlines()


@pytest.fixture(autouse=True)
def new_shop() -> None:
    shop.reset()


@pytest.fixture
def host(tool: str) -> Iterator[TestHost]:
    # The host's own replays would add lines to the log that a worker does not print.
    answers = ['{"cents":1900}', '{"cents":2500}']
    with TestHost([scripted, inspector], defaults="0.7", replay=False, models={"openai": answers}) as host:
        yield host


def test_an_agent_starts_twice_and_makes_each_call_once() -> None:
    @agent("refund.v1")
    async def refund(order: Order, ctx: Context) -> int:
        shop.log("agent: starts")
        fee: int = await ctx.read("fee", {"id": order.id}, shop.fee)
        await ctx.sleep(timedelta(days=2))
        cents = order.cents - fee
        await ctx.effect("refund", "keyed", {"cents": cents}, lambda key: shop.refund(key, cents))
        return cents

    with TestHost([refund], defaults="0.7", replay=False) as host:
        assert host.run_to_end(host.submit(refund, RETURNED)) == 2200
    assert shop.lines == output("agents")


def test_a_loop_pays_each_item_once_and_a_declined_refund_becomes_a_voucher(host: TestHost) -> None:
    async def loop(order: Order, ctx: Context) -> int:
        for item in order.items:
            pay = partial(shop.refund, cents=item.cents)
            await ctx.effect("refund", "keyed", item, pay, key=item.id)
        return order.cents

    async def fall_back(order: Order, ctx: Context) -> int:
        try:
            await ctx.effect("refund", "keyed", order, lambda key: shop.refund(key, order.cents))
        except EffectFailure:
            await ctx.effect("voucher", "keyed", order, lambda key: shop.voucher(key, order.cents))
        return order.cents

    builds.append(loop)
    shop.loses_response_for = 600
    host.run_to_end(host.submit(scripted, RETURNED))
    assert shop.lines == output("effects")

    builds.append(fall_back)
    shop.reset()
    shop.declines = True
    host.run_to_end(host.submit(scripted, RETURNED))
    assert shop.lines == output("effects", 1)


def test_a_model_is_asked_once(host: TestHost) -> None:
    letter = "The cup arrived broken."

    async def body(order: Order, ctx: Context) -> int:
        model = AsyncOpenAI(**ctx.model("openai"))
        answer = await model.chat.completions.parse(
            model="gpt-4o",
            messages=[
                {"role": "system", "content": "How many cents does the customer want back?"},
                {"role": "user", "content": letter},
            ],
            response_format=Claim,
        )
        claim = answer.choices[0].message.parsed or Claim(cents=0)
        shop.log(f"agent: the model says {claim.cents}")
        await ctx.sleep(timedelta(days=2))
        cents = max(0, min(claim.cents, order.cents))
        await ctx.effect("refund", "keyed", {"cents": cents}, lambda key: shop.refund(key, cents))
        return cents

    builds.append(body)
    host.run_to_end(host.submit(scripted, RETURNED))

    assert shop.lines == output("models")
    assert len(host.model_requests("openai")) == 1


def test_a_person_approves_a_refund(host: TestHost) -> None:
    async def body(order: Order, ctx: Context) -> int:
        approved = await ctx.ask(
            "approve", f"Refund {order.cents} cents?", bool, subject=order, default=(timedelta(days=3), False)
        )
        if not approved:
            return 0
        await ctx.effect("refund", "keyed", order, lambda key: shop.refund(key, order.cents))
        return order.cents

    builds.append(body)
    run = host.submit(scripted, RETURNED)
    shop.log(f"question: {host.questions(run)[0].text}")
    shop.log("answer: true")
    host.answer(run, "approve", True)
    host.run_to_end(run)

    assert host.run_to_end(host.submit(scripted, RETURNED)) == 0
    assert shop.lines == output("people")


def test_child_runs_inspect_the_items(host: TestHost) -> None:
    async def body(order: Order, ctx: Context) -> int:
        calls = [ctx.child(item.id, inspector, item) for item in order.items]
        cents = sum(await asyncio.gather(*calls))
        await ctx.effect("refund", "keyed", {"cents": cents}, lambda key: shop.refund(key, cents))
        return cents

    builds.append(body)
    host.run_to_end(host.submit(scripted, RETURNED))

    assert sorted(shop.lines) == sorted(output("child-runs"))


def test_a_failed_run_is_undone_in_reverse_order() -> None:
    shop.declines = True
    with TestHost([refund], defaults="0.7") as host:
        run = host.submit(refund, RETURNED)
        host.answer(run, "approve", True)

        with pytest.raises(RunFailed):
            host.run_to_end(run)
    assert shop.lines == output("undo")


def test_a_waiting_run_goes_on_with_a_build_that_appends_a_call(host: TestHost) -> None:
    async def first(order: Order, ctx: Context) -> int:
        await ctx.effect("voucher", "keyed", {"cents": 500}, lambda key: shop.voucher(key, 500))
        return order.cents if await ctx.ask("approve", "Refund it?", bool) else 0

    async def second(order: Order, ctx: Context) -> int:
        await ctx.effect("voucher", "keyed", {"cents": 500}, lambda key: shop.voucher(key, 500))
        if not await ctx.ask("approve", "Refund it?", bool):
            return 0
        await ctx.effect("refund", "keyed", order, lambda key: shop.refund(key, order.cents))
        # The new build adds this call.
        await ctx.effect("mail", "keyed", order, shop.mail)
        return order.cents

    builds.append(first)
    run = host.submit(scripted, RETURNED)
    host.advance(timedelta(days=1))
    shop.log("(the new build is deployed, and a person approves)")
    builds.append(second)
    host.answer(run, "approve", True)
    host.run_to_end(run)

    assert shop.lines == output("deploying")


def test_a_declined_refund_leaves_the_stock_as_it_was() -> None:
    shop.declines = True
    with TestHost([refund], defaults="0.7", suspend_at_every_call=True) as host:
        cup = Item(id="1", name="cup", cents=1900)
        run = host.submit(refund, Order(id="A-1", cents=1900, items=[cup]))

        host.advance(timedelta(days=2))
        assert shop.lines == ["shop: restocks the cup"]
        host.answer(run, "approve", True)

        with pytest.raises(RunFailed):
            host.run_to_end(run)
        assert shop.lines[-1] == "shop: unstocks the cup"
