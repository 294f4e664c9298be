"""Executes the scripts of the conformance suite. ScriptAgents.cs is the same program in C#."""

import asyncio
import sys
from collections.abc import Awaitable
from decimal import Decimal
from pathlib import Path
from typing import Any
from uuid import UUID

from pydantic import Field

from coordination import (
    Budget,
    Calls,
    ChildRunFailure,
    ChildSettings,
    Context,
    Decision,
    Model,
    PastEffect,
    PermanentFailure,
    Retry,
    TransientFailure,
    Vote,
    VoteQuestion,
    agent,
    serve,
    voter,
)

sys.path.append(str(Path(__file__).parent.parent))
import checked_model
import outside

HOUR = 3600
SETTINGS: dict[str, ChildSettings] = {
    "": {},
    "compensate": {"compensate": True},
    "keep": {"compensate": False},
    "pivot": {"pivot": True},
    "deadline": {"deadline": HOUR, "compensate": False},
    "budget": {"budget": Budget(usd=2), "compensate": False},
    "retry": {"retry": Retry(5), "timeout": 60, "compensate": False},
}


class Step(Model):
    op: str
    name: str
    body: list["Step"]


class Script(Model):
    port: int
    steps: list[Step]


class Item(Model):
    port: int
    name: str


class Receipt(Model):
    text: str


class Payout(Model):
    port: int
    name: str
    cents: int = 100


class Wire(Item):
    account: UUID
    amount: Decimal
    notes: list[str] = Field(default_factory=list)


class Account(Model):
    id: str = "main"


async def post(port: int, *request: str) -> Receipt:
    match await outside.call(port, *request):
        case "refused":
            raise PermanentFailure("Refused.")
        case "lost":
            raise ValueError("The reply was lost.")
        case text:
            return Receipt(text=text or "")


@agent("script.v1", mcp=["mail"], calls=Calls(runs=60))
async def script(given: Script, ctx: Context) -> list[str]:
    return [result for step in given.steps if (result := await execute(step, given.port, ctx))]


@script.undo("book", "idempotent")
async def cancel(booking: PastEffect, key: str) -> None:
    item = booking.arguments_as(Item)
    await post(item.port, "cancel", item.name, key)


@script.undo("charge", "keyed")
async def refund(charge: PastEffect, key: str) -> None:
    await post(charge.arguments_as(Item).port, "refund", charge.result_as(Receipt).text, key)


async def execute(step: Step, port: int, ctx: Context) -> str | None:
    name, inner = step.name, Script(port=port, steps=step.body)
    match step.op:
        case "book" | "charge":
            kind = "keyed" if step.op == "book" else "irreversible"
            await ctx.effect(
                step.op, kind, Item(port=port, name=name), lambda key: post(port, step.op, name, key), key=name
            )
        case "fail":
            raise PermanentFailure("Sold out.")
        case "flaky":
            if ctx.attempt < 5:
                raise TransientFailure("Busy.")
        case "ask":
            await ctx.ask("go", "Go on?", bool)
        case "sleep":
            await ctx.sleep(HOUR * int(name))
        case "child":
            return await caught(ctx.child(f"c-{step.body[0].name}", script, inner, **SETTINGS[name]))
        case "start":
            return str(await ctx.start(script, inner, detached=name == "detached"))
        case "increment":
            calls = [
                ctx.child(f"i{i}", counter, Account(), records=["count/{/id}"], hold=HOUR) for i in range(int(name))
            ]
            return str(max(await asyncio.gather(*calls)))
        case "vote":
            vote = await ctx.vote(name, "trio", "Pay?", ["Pay", "Deny"], subject=Payout(port=port, name=name))
            return f"{vote.choice} {vote.outcome}"
        case "decide":
            decision = Decision("trio", "Pay?", allow="Pay", others=["Deny"])
            return await caught(
                ctx.child(name, payer, Payout(port=port, name=name), decision=decision, locks=["account/{/cents}"])
            )
        case "show":
            ctx.show("stage", Receipt(text=name))
        case "loop":
            for turn in range(await ctx.kept("turn", 0), int(name)):
                await ctx.sleep(HOUR)
                await execute(Step(op="book", name=str(turn), body=[]), port, ctx)
                await ctx.keep("turn", turn + 1)
        case "mcp":
            return (await ctx.mcp("mail", "send", {"port": port, "to": name})).text
        case "mcpTool":
            (tool,) = await ctx.mcp_tools("mail", approval=["send"])
            text = await tool.invoke({"port": port, "to": name})
            return f"{tool.name}({', '.join(tool.parameters['properties'])}) {text}"
        case "caller":
            who = f"{ctx.caller.subject} {ctx.caller.claims['email'][0]}" if ctx.caller else "nobody -"
            return f"{who} {ctx.request_body['page'] if ctx.request_body else '-'}"
        case "left":
            return f"{(await ctx.budget_left()).usd:g}"
        case "values":
            await record_values(port, ctx)
        case "receive":
            return await receive(ctx)
        case "model":
            return await checked_model.ask(name, port, ctx)
        case "report":
            ctx.publish(name)
            ctx.progress(50, name)
            ctx.emit("Parity:Reported", {"text": name})
            ctx.missing(name)
        case unknown:
            raise PermanentFailure(f"The script has no {unknown}.")
    return None


async def caught(child: Awaitable[Any]) -> str:
    try:
        return " ".join(await child)
    except ChildRunFailure as failure:
        return f"{failure.status} {failure.code}"


async def record_values(port: int, ctx: Context) -> None:
    async def look() -> Receipt:
        ctx.spent(usd=1)
        return await post(port, "look", "once", "read")

    with ctx.branch("values"):
        values = [await ctx.now(), await ctx.uuid(), await ctx.random(), await ctx.effect_key("own")]
        values.append(await ctx.read("look", None, look))
    await ctx.effect("note", "keyed", {"values": values}, lambda key: post(port, "note", "values", key))


async def receive(ctx: Context) -> str:
    early = await ctx.receive("note", str)
    try:
        async with ctx.timeout("patience", HOUR):
            message = await ctx.receive("note", str, timeout=2 * HOUR)
    except TimeoutError:
        return "timed out"
    return f"{early.payload if early else 'none'} {message and message.payload}"


@agent("counter.v1")
async def counter(account: Account, ctx: Context) -> int:
    count = (await ctx.record(f"count/{account.id}", int) or 0) + 1
    ctx.set_record(f"count/{account.id}", count)
    return count


@agent("payer.v1")
async def payer(payout: Payout, ctx: Context) -> list[str]:
    paid = payout.model_copy(update={"cents": 999}) if payout.name == "changed" else payout
    await ctx.effect(
        "pay", "keyed", paid, lambda key: post(paid.port, "pay", str(paid.cents), key), tier="T1", decision=True
    )
    return ["paid"]


@agent("wire.v1")
async def wire(order: Wire, ctx: Context) -> str:
    account = str(order.account)
    await ctx.effect(
        "wire", "keyed", order, lambda key: post(order.port, "pay", account, key), tier="T1", decision=True
    )
    return "paid"


async def judge(question: VoteQuestion[Payout], ctx: Context) -> Vote:
    if question.subject.name == "broken" and ctx.agent_type == "first":
        raise ValueError("I would vote Deny.")
    return Vote(question.options[question.subject.name == "thief"], confidence=0.9, rationale=question.text)


serve([script, counter, payer, wire, *(voter(name)(judge) for name in ("first", "second", "third"))], defaults="0.7")
