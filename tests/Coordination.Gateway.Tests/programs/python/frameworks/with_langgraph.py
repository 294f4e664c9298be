"""An agent of LangGraph."""

import shop
from langchain_core.runnables import RunnableConfig
from langchain_core.tools import tool
from langchain_openai import ChatOpenAI
from langgraph.prebuilt import create_react_agent

from coordination import Context, agent, serve


def look_up(order: int, config: RunnableConfig) -> dict[str, object]:
    """Look up an order."""
    return shop.find(order) | {"node": config["metadata"]["langgraph_node"]}


@agent("clerk.v1", keep_prompts=True)
async def clerk(job: shop.Job, ctx: Context) -> str:
    model = ChatOpenAI(model="first", streaming=job.streams, **ctx.model("main", client="langchain_openai"))
    graph = create_react_agent(model, [tool(one) for one in shop.tools(ctx, look_up)], prompt="Be fair.")
    return str((await graph.ainvoke({"messages": [("user", "Refund me.")]}))["messages"][-1].content)


@agent("mailer.v1", mcp=["mail"])
async def mailer(job: shop.Job, ctx: Context) -> str:
    model = ChatOpenAI(model="first", **ctx.model("main", client="langchain_openai"))
    graph = create_react_agent(model, [one.for_langchain() for one in await ctx.mcp_tools("mail", approval=["send"])])
    return str((await graph.ainvoke({"messages": [("user", "Write.")]}))["messages"][-1].content)


serve([clerk, mailer])
