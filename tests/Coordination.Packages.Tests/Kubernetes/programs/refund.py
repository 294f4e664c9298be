"""An agent that waits, and then pays at the bank."""

import asyncio
import os
from datetime import timedelta
from urllib.parse import urlencode
from urllib.request import urlopen

from coordination import Context, Model, agent, serve

DEFINITION = os.environ.get("DEFINITION", "refund.v1")


class Order(Model):
    number: int
    keyed: bool


def pay(order: Order, key: str) -> bool:
    query = urlencode({"order": order.number, "by": DEFINITION, "key": key if order.keyed else ""})
    with urlopen(f"http://outside:8000/pay?{query}", data=b"", timeout=60):
        return True


@agent("refund.v1", definition=DEFINITION)
async def refund(order: Order, ctx: Context) -> bool:
    await ctx.sleep(timedelta(seconds=3))
    kind = "keyed" if order.keyed else "irreversible"
    return await ctx.effect("refund", kind, order, lambda key: asyncio.to_thread(pay, order, key))


if __name__ == "__main__":
    serve([refund])
