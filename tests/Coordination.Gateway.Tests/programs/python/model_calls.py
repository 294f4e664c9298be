"""Makes one call with a provider's own client, either directly or through the gateway."""

import sys
from typing import Any

import anthropic
import openai
from pydantic import BaseModel

from coordination import Context, EffectFailure, Model, ModelAnswer, agent, serve


class Call(Model):
    route: str
    streams: bool
    uses_ai_sdk: bool
    backend: str
    model: str
    url: str | None
    headers: dict[str, str]
    query: dict[str, str]
    body: dict[str, Any]
    project: str | None
    timeout_ms: int | None
    stops_at: str | None
    retries: int
    parses: bool
    checks: bool
    catches: bool
    is_nested: bool


# A collected client closes its sockets late, and can then unregister a new connection that has got the same descriptor.
direct_clients: list[object] = []


class Verdict(BaseModel):
    cents: int | None


def check(answer: ModelAnswer) -> str | None:
    return f"{answer.model} said <{answer.text}>." if "wrong" in answer.text else None


def method_of(call: Call, ctx: Context) -> tuple[Any, dict[str, Any]]:
    is_anthropic = call.route in ("messages", "count_tokens")
    options = ctx.model(
        call.backend, client="anthropic" if is_anthropic else "openai", check=check if call.checks else None
    )
    if call.url:
        options = {"base_url": call.url, "api_key": "direct-key", "max_retries": call.retries}
    options |= {"default_headers": call.headers, "default_query": call.query}
    messages = [{"role": "user", "content": "Why?"}]
    if is_anthropic:
        claude = anthropic.AsyncAnthropic(**options)
        if call.route == "count_tokens":
            return claude.beta.messages.count_tokens, {"messages": messages}
        request = {"messages": messages, "max_tokens": 50}
        if call.parses:
            return claude.messages.parse, request | {"output_format": Verdict}
        return claude.messages.create, request
    if call.route == "azure":
        azure = openai.AsyncAzureOpenAI(**options, api_version="2024-10-21")
        return azure.chat.completions.create, {"messages": messages}
    client = openai.AsyncOpenAI(**options, project=call.project)
    chat, responses = {"messages": messages, "max_tokens": 50}, {"input": "Why?", "max_output_tokens": 50}
    methods: dict[tuple[str, bool], tuple[Any, dict[str, Any]]] = {
        ("chat", False): (client.chat.completions.create, chat),
        ("chat", True): (client.chat.completions.parse, chat | {"response_format": Verdict}),
        ("responses", False): (client.responses.create, responses),
        ("responses", True): (client.responses.parse, responses | {"text_format": Verdict}),
        ("embeddings", False): (client.embeddings.create, {"input": ["one", "three"]}),
        ("input_tokens", False): (client.responses.input_tokens.count, {"input": "Why?"}),
    }
    return methods[call.route, call.parses]


async def answer_of(call: Call, ctx: Context) -> str:
    method, request = method_of(call, ctx)
    if call.url:
        direct_clients.append(method)
    request |= {"model": call.model, "extra_body": call.body}
    if call.timeout_ms:
        request["timeout"] = call.timeout_ms / 1000
    if not call.streams:
        answer = await method(**request)
        return f"{answer._request_id} {answer.to_json(indent=None, warnings=False)}"
    async with await method(**request, stream=True) as stream:
        seen = f"{stream.response.headers.get('x-request-id')}"
        async for event in stream:
            seen += event.to_json(indent=None, warnings=False)
            if call.stops_at and call.stops_at in seen:
                break
    return seen


async def outcome_of(call: Call, ctx: Context) -> dict[str, Any]:
    try:
        if call.is_nested:
            return {"answer": await ctx.read("nested", None, lambda: answer_of(call, ctx))}
        return {"answer": await answer_of(call, ctx)}
    except (openai.APIError, anthropic.APIError) as error:
        if not call.catches:
            raise
        facts = [getattr(error, name, None) for name in ("status_code", "body", "request_id", "param")]
        return {"error": f"{type(error).__name__} {error} {facts}", "isFailure": isinstance(error, EffectFailure)}


@agent("call.v1", keep_prompts=True)
async def caller(call: Call, ctx: Context) -> dict[str, Any]:
    """Acts on the outcome and sleeps, so that a replay must have the same one."""
    if call.url:
        direct: dict[str, Any] = await ctx.read("direct", None, lambda: outcome_of(call, ctx))
        return direct
    outcome = await outcome_of(call, ctx)
    await ctx.effect("echo", "keyed", outcome, lambda key: None)
    await ctx.sleep(3600)
    return outcome


@agent("leaver.v1")
async def leaver(call: Call, ctx: Context) -> str:
    """Returns at the first event, and leaves the stream open."""
    method, request = method_of(call, ctx)
    await anext(await method(**request, model=call.model, stream=True))
    return "left"


serve([caller, leaver, agent("turn.v1")(outcome_of)], defaults=sys.argv[1])
