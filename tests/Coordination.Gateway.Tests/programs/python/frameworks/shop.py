"""The tools that the agent of every framework offers."""

from itertools import count
from typing import Any

from coordination import Context, Model

_calls = count(1)


class Job(Model):
    streams: bool


def find(order: int) -> dict[str, Any]:
    return {"order": order, "call": next(_calls)}


async def refund(order: int, cents: int, idempotency_key: str) -> dict[str, Any]:
    """Refund an order."""
    return {"paid": cents, "call": next(_calls), "hasKey": bool(idempotency_key)}


def tools(ctx: Context, own_look_up: Any) -> list[Any]:
    """Each framework's lookup also takes an argument that the framework injects."""
    return [
        ctx.tool(own_look_up, "pure"),
        ctx.tool(refund, "keyed", scope=["order"], approval=lambda cents: cents > 500),
    ]
