"""Calls a model with a growing prompt, and is suspended after each call."""

import asyncio
from datetime import UTC, datetime
from typing import Any

from openai import AsyncOpenAI

from coordination import Context, EffectFailure, Model, agent, serve


class Task(Model):
    way: str
    rounds: int
    characters: int


async def pay() -> None:
    pass


async def ask(way: str, messages: list[Any], ctx: Context) -> str:
    completions = AsyncOpenAI(**ctx.model("main")).chat.completions
    request: dict[str, Any] = {"model": "first", "messages": messages}
    if way == "dated":
        request["messages"] = [{"role": "system", "content": f"It is {datetime.now(UTC).isoformat()}."}, *messages]
    if way == "structured":
        request["response_format"] = {"type": "json_object"}
    if way == "unwrapped":
        request["tools"] = [{"type": "function", "function": {"name": "pay"}}]
    if way != "streamed":
        return str((await completions.create(**request)).choices[0].message.content)
    chunks = await completions.create(**request, stream=True)
    return "".join([choice.delta.content or "" async for chunk in chunks for choice in chunk.choices])


async def research(task: Task, ctx: Context) -> list[str]:
    messages: list[Any] = []
    answers: list[str] = []
    if task.way == "unwrapped" and not ctx.is_replaying:
        ctx.tool(pay, "idempotent")
    for number in range(task.rounds):
        messages.append({"role": "user", "content": f"{number} " + 'späť "😀"\n' * (task.characters // 10)})
        if task.way == "fallback" and number == 0:
            try:
                await AsyncOpenAI(**ctx.model("main")).chat.completions.create(model="retired", messages=messages)
            except EffectFailure:
                answers.append("refused")
        calls = (ask(task.way, messages, ctx) for _ in range(2 if task.way == "parallel" else 1))
        answers += await asyncio.gather(*calls)
        messages.append({"role": "assistant", "content": answers[-1]})
        await ctx.sleep(3600)
    return answers


@agent("researcher.v1")
async def researcher(task: Task, ctx: Context) -> list[str]:
    if task.way == "nested":
        answers: list[str] = await ctx.effect("research", "idempotent", None, lambda key: research(task, ctx))
        return answers
    return await research(task, ctx)


serve([researcher], defaults="0.7")
