"""An agent that refunds an order."""

from pydantic import BaseModel

from coordination import Context, agent, serve


class Request(BaseModel):
    """The agent's input."""

    order: str
    cents: int


class Refund(BaseModel):
    """The agent's output."""

    paid: bool


async def pay(key: str, cents: int) -> None:
    """Stand in for a bank. Pass the key to yours, so that a repeated call pays once."""
    print(f"Paid {cents} cents under the key {key}.", flush=True)


@agent("refund.v1")
async def refund(request: Request, ctx: Context) -> Refund:
    """Pay a small amount at once, and a large one after a person has approved it."""
    if request.cents > 2000 and not await ctx.ask("approve", f"Refund {request.cents} cents?", bool):
        return Refund(paid=False)
    await ctx.effect("pay", "keyed", request, lambda key: pay(key, request.cents))
    return Refund(paid=True)


if __name__ == "__main__":
    serve([refund], defaults="0.7")
