"""An ordinary application of OpenAI Agents. agent.py makes it durable."""

from typing import Any

from agents import Agent, RunContextWrapper, function_tool


@function_tool
def find_order(order: str) -> str:
    """Find an order."""
    return f"The order {order} has cost 4900 cents."


async def is_large(context: RunContextWrapper[None], arguments: dict[str, Any], call_id: str) -> bool:
    """Say whether a refund needs an approval."""
    return int(arguments["cents"]) > 2000


@function_tool(needs_approval=is_large)
def refund(order: str, cents: int) -> str:
    """Refund an order."""
    return f"Refunded {cents} cents for {order}."


clerk = Agent(
    name="clerk",
    model="gpt-4o",
    instructions="You refund orders. Find an order before you refund it.",
    tools=[find_order, refund],
)
