"""Asks a model whose check the test controls. CheckedModel.cs is the same program in C#."""

import asyncio
import json
from typing import Any

import outside

from coordination import Context, ModelAnswer, TransientFailure

PROMPT: Any = [{"role": "user", "content": "Why?"}]


async def ask(call: str, port: int, ctx: Context) -> str:
    backend, way = call.split()

    async def check(answer: ModelAnswer) -> str | None:
        text = json.loads(answer.text)["text"] if way == "typed" else answer.text
        match await outside.call(port, "check", text, ""):
            case "throw":
                raise ValueError("The check is broken.")
            case "busy":
                raise TransientFailure("The check is busy.")
            case "context":
                await ctx.uuid()
            case "hang":
                await asyncio.Event().wait()
            case verdict if verdict and not verdict.startswith("receipt"):
                return verdict
        return None

    with ctx.unrecorded():
        has_check = await outside.call(port, "deployed", "check", "") != "removed"
    try:
        return await answer_of(way, ctx.model(backend, check=check if has_check else None))
    except Exception:
        if way != "caught":
            raise
        return "caught"


async def answer_of(way: str, options: dict[str, Any]) -> str:
    from openai import AsyncOpenAI

    completions = AsyncOpenAI(**options).chat.completions
    if way == "streamed":
        stream = await completions.create(model="first", messages=PROMPT, stream=True)
        return "".join([chunk.choices[0].delta.content or "" async for chunk in stream])
    typed: Any = {"response_format": {"type": "json_object"}} if way == "typed" else {}
    text = (await completions.create(model="first", messages=PROMPT, **typed)).choices[0].message.content
    return str(json.loads(text)["text"] if typed else text)
