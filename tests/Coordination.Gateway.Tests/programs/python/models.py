"""The agents that call models through the providers' own clients."""

import asyncio
import json
from collections.abc import AsyncIterator
from importlib import import_module
from typing import Any, Literal

from coordination import Backend, Context, EffectFailure, Model, agent, serve


class Question(Model):
    format: Literal["chat", "responses", "messages"]
    streams: bool
    backend: str = "main"
    catches: bool = False
    seconds: int = 1


class Line(Model):
    text: str


async def words(question: Question, ctx: Context, messages: list[Any]) -> AsyncIterator[str]:
    if question.format == "messages":
        from anthropic import AsyncAnthropic

        claude = AsyncAnthropic(**ctx.model(question.backend, client="anthropic")).messages
        if question.streams:
            async with claude.stream(model="first", max_tokens=50, messages=messages) as stream:
                async for text in stream.text_stream:
                    yield text
        else:
            message = await claude.create(model="first", max_tokens=50, messages=messages)
            yield "".join(block.text for block in message.content if block.type == "text")
        return

    from openai import AsyncOpenAI

    client = AsyncOpenAI(**ctx.model(question.backend))
    if question.format == "responses" and question.streams:
        async with client.responses.stream(model="first", input=messages, max_output_tokens=50) as events:
            async for event in events:
                if event.type == "response.output_text.delta":
                    yield event.delta
    elif question.format == "responses":
        yield (await client.responses.create(model="first", input=messages, max_output_tokens=50)).output_text
    elif question.streams:
        async for chunk in await client.chat.completions.create(
            model="first", messages=messages, max_tokens=50, stream=True
        ):
            yield chunk.choices[0].delta.content or ""
    else:
        completion = await client.chat.completions.create(model="first", messages=messages, max_tokens=50)
        yield completion.choices[0].message.content or ""


@agent("asker.v1", keep_prompts=True)
async def asker(question: Question, ctx: Context) -> str:
    """Publishes the answer as it arrives, and sleeps, so that the step replays."""
    answer = ""
    try:
        async for word in words(question, ctx, [{"role": "user", "content": "Why?"}]):
            answer += word
            ctx.publish(word)
    except EffectFailure as failure:
        if not question.catches:
            raise
        ctx.missing("the answer", failure)
        answer = str(failure.provider_code)
    await ctx.sleep(3600)
    return answer


@agent("impatient.v1")
async def impatient(question: Question, ctx: Context) -> str:
    """Cancels the stream at a durable time limit, and acts on what it has seen."""
    answer = ""

    async def echo(key: str) -> str:
        return answer

    # Loading a client takes seconds on a busy machine, and must not use up the limit.
    import_module("anthropic.resources" if question.format == "messages" else "openai.resources")
    try:
        async with ctx.timeout("answer", question.seconds):
            async for word in words(question, ctx, [{"role": "user", "content": "Why?"}]):
                answer += word
    except TimeoutError:
        await ctx.effect("echo", "keyed", answer, echo)
    await ctx.sleep(3600)
    return answer


@agent("racer.v1")
async def racer(question: Question, ctx: Context) -> list[str]:
    """Asks four equal questions at once, one of them inside an effect, and acts on the order of their answers."""
    answers: list[str] = []

    async def ask(key: str = "") -> str:
        return "".join([word async for word in words(question, ctx, [{"role": "user", "content": "Why?"}])])

    async def echo(key: str) -> list[str]:
        return answers

    async def race(number: int) -> None:
        answer = await (ask() if number else ctx.effect("ask", "irreversible", None, ask))
        answers.append(f"{number} {answer}")

    await asyncio.gather(*map(race, range(4)))
    await ctx.effect("echo", "keyed", answers, echo)
    await ctx.sleep(3600)
    return answers


@agent("talker.v1")
async def talker(line: Line, ctx: Context) -> str:
    """Keeps a history, and counts its turns in the state. It waits, forgets or fails after an act if told to."""

    async def note(key: str) -> str:
        return "noted"

    text, conversation = line.text, ctx.conversation
    conversation.include_interrupted(lambda turn: turn["text"])
    if text == "Wait.":
        await ctx.sleep(600)
    if text == "Forget.":
        conversation.replace(conversation.history[:2])
    conversation.append({"role": "user", "content": [{"type": "text", "text": text}]})
    if text == "Fail.":
        await ctx.effect("note", "keyed", {"page": 7}, note)
        raise ValueError(text)
    count = (await conversation.state(int) or 0) + 1
    conversation.set_state(count)
    question = Question(format="messages", streams=False)
    answer = "".join([word async for word in words(question, ctx, conversation.history)])
    conversation.append({"role": "assistant", "content": answer})
    return f"{conversation.key} {conversation.turn} {count} {answer}"


class Batch(Model):
    inputs: int
    encoding: str


@agent("embedder.v1")
async def embedder(batch: Batch, ctx: Context) -> str:
    """Checks the order by each vector's first number, and sleeps, so that the step replays."""
    from openai import AsyncOpenAI

    options: Any = {"encoding_format": "float"} if batch.encoding == "float" else {}
    texts = [str(number) for number in range(batch.inputs)]
    embeddings = AsyncOpenAI(**ctx.model("main")).embeddings
    raw = await embeddings.with_raw_response.create(model="first", input=texts, **options)
    await ctx.sleep(3_600)
    # The client takes 15 seconds to build its model of six million floats, also without a gateway.
    answer = json.loads(raw.text) if batch.encoding == "float" else raw.parse().model_dump()
    data, tokens = answer["data"], answer["usage"]["total_tokens"]
    in_order = sum(one["index"] == number == one["embedding"][0] for number, one in enumerate(data))
    return f"{in_order} in order, {len(data[-1]['embedding'])} dimensions, {tokens} tokens"


serve([asker, embedder, impatient, racer, talker], backends=[Backend("narrow", max_concurrency=1)])
