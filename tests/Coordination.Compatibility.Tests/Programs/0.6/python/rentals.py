"""A user's agents, written against the SDK of release 0.6. Stored histories replay against this code.

The optional argument names other defaults than 0.6.
"""

import json
import os
import sys
from typing import Any

import httpx
from openai import AsyncOpenAI
from openai.types.chat import ChatCompletionFunctionToolParam

from coordination import (
    Context,
    EffectFailure,
    Fact,
    Model,
    PastEffect,
    PermanentFailure,
    Served,
    Vote,
    VoteQuestion,
    Voter,
    agent,
    model,
    serve,
    voter,
)

MODEL = "planning-1"
DISCOUNT: ChatCompletionFunctionToolParam = {
    "type": "function",
    "function": {
        "name": "discount",
        "parameters": {"type": "object", "properties": {"cents": {"type": "integer"}}, "required": ["cents"]},
    },
}
COVERED = Fact("deposit", at_most={"cents": "/cents"})
provider = AsyncOpenAI(**model("shop"))


class Rental(Model):
    """The name also says what the step waits for."""

    name: str


class Receipt(Model):
    """Everything that a rental's step got from its context."""

    declined: str
    refusals: list[str]
    answer: str
    calls: list[str]


class Photo(Model):
    """A file of a chat page."""

    media_type: str
    url: str
    filename: str | None = None


class Line(Model):
    """A message of a customer, or a reply."""

    text: str
    photos: list[Photo] | None = None


class Declined(PermanentFailure):
    """The other system has refused a call."""

    def __init__(self, answer: str) -> None:
        super().__init__("The call was declined.")
        self.answer = answer


async def warehouse(name: str, call: str, key: str | None = None, text: str = "") -> str:
    """Call the shop's other system."""
    async with httpx.AsyncClient(base_url=os.environ["WAREHOUSE_URL"], timeout=None, trust_env=False) as http:
        headers = {"Idempotency-Key": key} if key else {}
        response = await http.post(f"/calls/{name}/{call}", content=text, headers=headers)
    if response.status_code == httpx.codes.PAYMENT_REQUIRED:
        raise Declined(response.text)
    return response.raise_for_status().text


@agent("rental.v1", contained=True)
async def rent(rental: Rental, ctx: Context) -> Receipt:
    """Reserve a bicycle, pay by invoice if the card is declined, lock it for two days, wait, and refund the deposit."""
    name, declined, refusals = rental.name, "", list[str]()

    async def deposit() -> dict[str, Any]:
        return {"deposit": {"cents": 500}, "answer": await warehouse(name, "deposit")}

    async def refund(cents: int) -> list[str]:
        try:
            args = {"cents": cents}
            return [
                await ctx.effect("refund", "keyed", args, lambda key: warehouse(name, "refund", key), requires=COVERED)
            ]
        except EffectFailure as failure:
            refusals.append(str(failure.code))
            return []

    ctx.trust("customer", rental)
    own = Fact("customer", equal={"name": "/name"})
    found = await ctx.read("deposit", rental, deposit, requires=own, trusts={"deposit": "/deposit"})
    calls: list[str] = [found["answer"]]
    calls.append(await ctx.effect("reserve", "keyed", rental, lambda key: warehouse(name, "reserve", key), once=True))
    try:
        await ctx.effect("card", "keyed", rental, lambda key: warehouse(name, "card", key))
    except Declined as failure:
        declined = failure.answer
        calls.append(await ctx.effect("invoice", "irreversible", rental, lambda _: warehouse(name, "invoice")))
    calls += await refund(501)

    locks = await ctx.kept("locks", list[str]())
    while len(locks) < 2:
        # Only a checkpoint keeps a replay from repeating this call.
        with ctx.unrecorded():
            await warehouse(name, "pass")
        lock = await ctx.effect("lock", "keyed", rental, lambda key: warehouse(name, "lock", key), key=str(len(locks)))
        locks = [*locks, lock]
        await ctx.keep("locks", locks)

    ctx.show("stage", "waiting")
    answer = await wait(rental, ctx)
    calls += [*locks, *await refund(502), *await refund(500)]
    return Receipt(declined=declined, refusals=refusals, answer=answer, calls=calls)


async def wait(rental: Rental, ctx: Context) -> str:
    """Wait for a vote, for the verdict on a model's call that exceeds the deposit, or for an answer."""
    if rental.name == "voted":
        vote = await ctx.vote("review", "rentals", "Rent the bicycle?", ["rent", "deny"], subject=rental)
        return vote.choice or "undecided"
    if rental.name != "stopped":
        return await ctx.ask("station", "Where is the bicycle?", str)

    async def discount(cents: int, idempotency_key: str) -> str:
        return await warehouse(rental.name, "discount", idempotency_key, str(cents))

    tool = ctx.tool(discount, "keyed", requires=COVERED)
    messages: list[Any] = [{"role": "user", "content": rental.name}]
    plan = (await provider.chat.completions.create(model=MODEL, messages=messages, tools=[DISCOUNT])).choices[0].message
    assert plan.tool_calls and plan.tool_calls[0].type == "function"
    call = plan.tool_calls[0]
    function = {"name": call.function.name, "arguments": call.function.arguments}
    messages += [
        {"role": "assistant", "tool_calls": [{"id": call.id, "type": "function", "function": function}]},
        {"role": "tool", "tool_call_id": call.id, "content": await tool(**json.loads(call.function.arguments))},
    ]
    return (await provider.chat.completions.create(model=MODEL, messages=messages)).choices[0].message.content or ""


@rent.undo("reserve", "keyed")
async def release(reserved: PastEffect, key: str) -> None:
    """Release the bicycle."""
    await warehouse(reserved.arguments_as(Rental).name, "release", key, reserved.result_as(str))


@rent.undo("lock", "keyed")
async def unlock(locked: PastEffect, key: str) -> None:
    """Give up one day."""
    await warehouse(locked.arguments_as(Rental).name, "unlock", key, locked.result_as(str))


def clerk(name: str, choice: str) -> Voter[Rental]:
    """Return a voter. The last one makes a second call before it votes."""

    @voter(name)
    async def vote(question: VoteQuestion[Rental], ctx: Context) -> Vote:
        review = await ctx.read("review", question.subject, lambda: warehouse(name, "review"))
        if name == "west":
            await ctx.read("notify", question.subject, lambda: warehouse(name, "notify"), timeout=3600)
        return Vote(choice, confidence=0.9, rationale=review)

    return vote


@agent("desk.v1")
async def desk(line: Line, ctx: Context) -> Line:
    """Show the model all photos of the chat. The second turn asks a person first."""
    conversation, photos = ctx.conversation, line.photos or []
    for photo in photos:
        conversation.append({"role": "user", "content": [{"type": "image_url", "image_url": {"url": photo.url}}]})
    conversation.append({"role": "user", "content": line.text})
    if conversation.turn == 2:
        await ctx.ask("station", "Where is the bicycle?", str)
    reply = (await provider.chat.completions.create(model=MODEL, messages=conversation.history)).choices[0].message
    conversation.append({"role": "assistant", "content": "Noted."})
    return Line(text=" ".join([*(f"{photo.filename} {photo.media_type}" for photo in photos), reply.content or ""]))


SERVED: list[Served] = [rent, desk, clerk("north", "rent"), clerk("south", "deny"), clerk("west", "rent")]

if __name__ == "__main__":
    serve(SERVED, defaults=sys.argv[1] if sys.argv[1:] else "0.6")
