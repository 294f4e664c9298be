"""An ordinary application of LangChain and LangGraph. agent.py makes it durable."""

from langchain.agents import create_agent
from langchain_core.tools import tool
from langchain_openai import ChatOpenAI
from langgraph.types import interrupt


@tool
def find_order(order: str) -> str:
    """Find an order."""
    return f"The order {order} has cost 4900 cents."


@tool
def refund(order: str, cents: int) -> str:
    """Refund an order."""
    if cents > 2000 and interrupt(f"Refund {cents} cents for {order}?") is not True:
        return "The refund was declined."
    return f"Refunded {cents} cents for {order}."


clerk = create_agent(
    ChatOpenAI(model="gpt-4o"),
    [find_order, refund],
    system_prompt="You refund orders. Find an order before you refund it.",
    name="clerk",
)
