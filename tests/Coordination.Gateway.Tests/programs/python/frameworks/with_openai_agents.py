"""An agent of the OpenAI Agents SDK."""

import agents
import shop
from openai import AsyncOpenAI

from coordination import Context, agent, serve

agents.set_tracing_disabled(True)


def look_up(run: agents.RunContextWrapper[str], order: int) -> dict[str, object]:
    """Look up an order."""
    return shop.find(order) | {"shop": run.context}


@agent("clerk.v1", keep_prompts=True)
async def clerk(job: shop.Job, ctx: Context) -> str:
    model = agents.OpenAIResponsesModel("first", AsyncOpenAI(**ctx.model("main")))
    tools: list[agents.Tool] = [agents.function_tool(tool) for tool in shop.tools(ctx, look_up)]
    inner = agents.Agent(name="clerk", instructions="Be fair.", model=model, tools=tools)
    if not job.streams:
        return str((await agents.Runner.run(inner, "Refund me.")).final_output)
    run = agents.Runner.run_streamed(inner, "Refund me.")
    async for _ in run.stream_events():
        pass
    return str(run.final_output)


@agent("mailer.v1", mcp=["mail"])
async def mailer(job: shop.Job, ctx: Context) -> str:
    model = agents.OpenAIResponsesModel("first", AsyncOpenAI(**ctx.model("main")))
    tools = [tool.for_openai_agents() for tool in await ctx.mcp_tools("mail", approval=["send"])]
    return str((await agents.Runner.run(agents.Agent(name="mailer", model=model, tools=tools), "Write.")).final_output)


serve([clerk, mailer])
