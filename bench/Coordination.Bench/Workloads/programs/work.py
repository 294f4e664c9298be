"""The coding agent and the chat, which are the same code with and without Coordination."""

import json
import os
from collections.abc import Awaitable, Callable, Mapping
from typing import Any
from urllib.request import urlopen

from openai import AsyncOpenAI
from openai.types.chat import ChatCompletionToolParam
from pydantic import BaseModel, ConfigDict
from pydantic.alias_generators import to_camel

Tool = Callable[..., Awaitable[str]]
State = dict[str, Any]

INTEGER = {"type": "integer"}
PARAMETERS: dict[str, object] = {"type": "object", "properties": {"call": INTEGER, "start": INTEGER, "length": INTEGER}}
SCHEMAS: list[ChatCompletionToolParam] = [
    {"type": "function", "function": {"name": name, "parameters": PARAMETERS}} for name in ("read_file", "apply_patch")
]

with urlopen(os.environ["BENCH_MODEL"] + "/source") as response:
    SOURCE: str = response.read().decode()


class Coding(BaseModel):
    model_config = ConfigDict(alias_generator=to_camel)

    task: str
    summarize_at: int
    approves: bool
    keeps_summaries: bool
    keeps_every: int

    def first_state(self) -> State:
        return {"messages": [{"role": "user", "content": self.task}], "calls": 0}


class Line(BaseModel):
    conversation: str
    text: str


async def cut(call: int, start: int, length: int) -> str:
    """Return a piece of the source, as both tools do."""
    return SOURCE[start : start + length]


async def code(
    job: Coding,
    model: AsyncOpenAI,
    tools: Mapping[str, Tool],
    state: State,
    keep: Callable[[State], Awaitable[None]] | None = None,
) -> None:
    messages, calls = state["messages"], state["calls"]
    while True:
        answer = await model.chat.completions.create(model="scripted", messages=messages, tools=SCHEMAS)
        message = answer.choices[0].message
        if not message.tool_calls:
            return
        messages.append(message)
        for call in message.tool_calls:
            assert call.type == "function"
            content = await tools[call.function.name](**json.loads(call.function.arguments))
            messages.append({"role": "tool", "tool_call_id": call.id, "content": content})
        calls += 1
        assert answer.usage is not None
        is_full = answer.usage.prompt_tokens > job.summarize_at
        if is_full:
            prompt = [*messages, {"role": "user", "content": "Summarize your work."}]
            summary = await model.chat.completions.create(model="scripted", messages=prompt)
            messages = [messages[0], {"role": "user", "content": summary.choices[0].message.content}]
        if keep and (is_full or (job.keeps_every > 0 and (calls + 1) % job.keeps_every == 0)):
            await keep({"messages": messages, "calls": calls})


async def reply(
    model: AsyncOpenAI, messages: list[Any], publish: Callable[[str], None] | None = None
) -> dict[str, str]:
    texts: list[str] = []
    async for part in await model.chat.completions.create(model="scripted", messages=messages, stream=True):
        if part.choices and (text := part.choices[0].delta.content):
            if publish:
                publish(text)
            texts.append(text)
    return {"role": "assistant", "content": "".join(texts)}
