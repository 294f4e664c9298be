"""Functions that judge a model's answer before its client gets it."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from inspect import isawaitable, iscoroutinefunction
from typing import TypeAlias

from ._json import Json, JsonObject
from ._scope import Function
from .errors import PermanentFailure


@dataclass(frozen=True, slots=True)
class ModelAnswer:
    """A model's final answer, as a check gets it."""

    text: str
    """For structured output, this is the JSON."""
    model: str | None = None
    """The model that has answered, as its provider names it."""
    finish_reason: str = "stop"
    """`stop`, `length`, `content_filter`, or `tool_calls` for structured output as a tool."""
    agent: str | None = None
    """The name of the framework's agent that has asked, under an adapter."""


AnswerCheck: TypeAlias = Callable[[ModelAnswer], str | Awaitable[str | None] | None]
"""Returns what is wrong with the answer, for the model to read, or None to accept it."""


def _require(check: object) -> None:
    if check is not None and not callable(check):
        raise TypeError("The option check is a function that gets a model's answer.")


def _judging(checks: Sequence[AnswerCheck]) -> Function:
    """Return the function that the gateway calls with each answer. The first problem counts."""

    async def judge(message: JsonObject) -> Json:
        given = message["value"]
        answer = ModelAnswer(given["text"], given.get("model"), given["finishReason"], given.get("agent"))
        for check in checks:
            # A plain function that blocks must not stop the other steps.
            result: object = check(answer) if iscoroutinefunction(check) else await asyncio.to_thread(check, answer)
            while isawaitable(result):
                result = await result
            if isinstance(result, str) and result.strip():
                return {"fault": result}
            if result is not None:
                shown = repr(result) if isinstance(result, bool | str) else f"a {type(result).__name__}"
                raise PermanentFailure(
                    f"The check of a model's answer has returned {shown}. Return the problem as a text, or None."
                )
        return {}

    return judge
