"""The workloads as agents of the Python SDK."""

from collections import Counter
from functools import partial

from openai import AsyncOpenAI
from pydantic import BaseModel
from work import Coding, Line, code, cut, reply

from coordination import Context, agent, serve

starts: Counter[str] = Counter()


class Done(BaseModel):
    """How often the agent has started, which shows its suspensions."""

    starts: int


async def apply_patch(call: int, start: int, length: int, idempotency_key: str) -> str:
    return await cut(call, start, length)


@agent("coder.v1")
async def coder(job: Coding, ctx: Context) -> Done:
    starts[job.task] += 1
    model = AsyncOpenAI(**ctx.model("scripted"))
    tools = {
        "read_file": ctx.tool(cut, "pure", name="read_file"),
        "apply_patch": ctx.tool(apply_patch, "keyed", scope=["call"], approval=job.approves),
    }
    if job.keeps_summaries:
        await code(job, model, tools, await ctx.kept("state", job.first_state()), partial(ctx.keep, "state"))
    else:
        await code(job, model, tools, job.first_state())
    return Done(starts=starts.pop(job.task))


@agent("chat.v1")
async def chat(line: Line, ctx: Context) -> Done:
    ctx.conversation.append({"role": "user", "content": line.text})
    ctx.conversation.append(await reply(AsyncOpenAI(**ctx.model("scripted")), ctx.conversation.history, ctx.publish))
    return Done(starts=1)


serve([coder, chat], defaults="0.7")
