"""The providers' own clients read a scripted model in each wire format."""

import itertools
import json
from typing import Any

import pytest
from anthropic import AsyncAnthropic
from openai import AsyncOpenAI, BadRequestError
from pydantic import BaseModel

from coordination import Context, agent
from coordination.testing import Embeddings, ProviderError, Reply, RunFailed, TestHost, TokenCount, ToolCall

pytestmark = pytest.mark.usefixtures("tool")


class Call(BaseModel):
    format: str
    stream: bool


async def chat(ctx: Context, stream: bool) -> list[str]:
    api = AsyncOpenAI(**ctx.model("openai")).chat.completions
    if stream:
        async with api.stream(model="m", messages=[{"role": "user", "content": "Hi"}]) as events:
            message = (await events.get_final_completion()).choices[0].message
            return [message.content or "", *(call.function.arguments for call in message.tool_calls or [])]
    whole = (await api.create(model="m", messages=[{"role": "user", "content": "Hi"}])).choices[0].message
    return [whole.content or "", *(c.function.arguments for c in whole.tool_calls or [] if c.type == "function")]


async def responses(ctx: Context, stream: bool) -> list[str]:
    api = AsyncOpenAI(**ctx.model("openai")).responses
    if stream:
        async with api.stream(model="m", input="Hi") as events:
            final = await events.get_final_response()
            return [final.output_text, *(item.arguments for item in final.output if item.type == "function_call")]
    whole = await api.create(model="m", input="Hi")
    return [whole.output_text, *(item.arguments for item in whole.output if item.type == "function_call")]


async def messages(ctx: Context, stream: bool) -> list[str]:
    api = AsyncAnthropic(**ctx.model("anthropic")).messages
    if stream:
        async with api.stream(model="m", max_tokens=50, messages=[{"role": "user", "content": "Hi"}]) as events:
            blocks = (await events.get_final_message()).to_dict()["content"]
    else:
        whole = await api.create(model="m", max_tokens=50, messages=[{"role": "user", "content": "Hi"}])
        blocks = whole.to_dict()["content"]
    assert isinstance(blocks, list)
    return [block.get("text") or json.dumps(block["input"]) for block in blocks]


@agent("asker.v1")
async def asker(call: Call, ctx: Context) -> list[str]:
    text, *arguments = await {"chat": chat, "responses": responses, "messages": messages}[call.format](ctx, call.stream)
    return [text, *(json.loads(one)["order"] for one in arguments)]


@agent("teller.v1")
async def teller(call: Call, ctx: Context) -> int:
    return ctx.conversation.turn


@agent("hoarder.v1")
async def hoarder(call: Call, ctx: Context) -> str:
    """Keep 4 MB with the objects of OpenAI and Anthropic, and ask a model with them before and after a wait."""
    context: Any = await ctx.kept("context", None)
    openai, anthropic = AsyncOpenAI(**ctx.model("openai")), AsyncAnthropic(**ctx.model("anthropic"))
    file = "A line of a file.\n" * 110_000
    if context is None:
        task: Any = {"role": "user", "content": "Read it."}
        message = (await openai.chat.completions.create(model="gpt-4o", messages=[task])).choices[0].message
        content = (await anthropic.messages.create(model="claude", max_tokens=9, messages=[task])).content
        use = next(block for block in content if block.type == "tool_use")
        result = {"type": "tool_result", "tool_use_id": use.id, "content": file}
        assert message.tool_calls
        context = {
            "openai": [task, message, {"role": "tool", "tool_call_id": message.tool_calls[0].id, "content": file}],
            "anthropic": [task, {"role": "assistant", "content": content}, {"role": "user", "content": [result]}],
        }
        await ctx.keep("context", context)
    await ctx.read("found", {}, lambda: 1)
    await openai.chat.completions.create(model="gpt-4o", messages=context["openai"])
    await anthropic.messages.create(model="claude", max_tokens=9, messages=context["anthropic"])
    await ctx.sleep(60)
    return type(context["openai"][1]).__name__


def test_a_checkpoint_holds_megabytes_of_the_providers_own_messages() -> None:
    replies: list[Reply] = [ToolCall("read", {"file": "a"}), "Read."]
    with TestHost([hoarder], defaults="0.7", models={"openai": replies, "anthropic": replies}) as host:
        assert host.run_to_end(host.submit(hoarder, Call(format="", stream=False))) == "ChatCompletionMessage"

        assert [len(host.model_requests(backend)) for backend in ("openai", "anthropic")] == [2, 2]


def test_each_format_carries_text_and_tool_calls_whole_and_streamed() -> None:
    reply: Reply = ["Hello", ToolCall("refund", {"order": "A"}), ToolCall("refund", {"order": "B"})]
    with TestHost([asker], models={"openai": [reply] * 4, "anthropic": [reply] * 2}) as host:
        for format, stream in itertools.product(["chat", "responses", "messages"], [False, True]):
            assert host.run_to_end(host.submit(asker, Call(format=format, stream=stream))) == ["Hello", "A", "B"]
        assert [body["model"] for body in host.model_requests("anthropic")] == ["m", "m"]

        with pytest.raises(RunFailed, match="no reply left"):
            host.run_to_end(host.submit(asker, Call(format="chat", stream=False)))


def test_the_turns_of_a_key_are_one_conversation() -> None:
    with TestHost([teller]) as host:
        turns = [host.turn(teller, key, Call(format="", stream=False)) for key in ["a", "a", "b"]]
        assert [host.run_to_end(turn) for turn in turns] == [1, 2, 1]


def test_a_script_has_embeddings_counts_and_errors() -> None:
    @agent("searcher.v1")
    async def searcher(_: dict[str, str], ctx: Context) -> str:
        client = AsyncOpenAI(**ctx.model("main"))
        vectors = await client.embeddings.create(model="m", input="a")
        count = await client.responses.input_tokens.count(model="m", input="a")
        try:
            return (await client.responses.create(model="m", input="a")).output_text
        except BadRequestError as error:
            return f"{vectors.data[0].embedding} {count.input_tokens} {error.code}"

    replies: list[Reply] = [Embeddings([[0.5, 2]]), TokenCount(12), ProviderError(503), ProviderError(400, "too_long")]
    with TestHost([searcher], defaults="0.7", models={"main": replies}) as host:
        assert host.run_to_end(host.submit(searcher, {})) == "[0.5, 2.0] 12 too_long"
