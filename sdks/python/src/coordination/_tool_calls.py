"""Makes the request `tool`: one call of a function for a framework, as a read or an effect."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any
from uuid import uuid4

from . import _direct, _effects, _failures, _results, _state, _values
from ._json import Json, JsonObject, dump
from ._scope import SCOPE, Function, current_scope
from ._tool_state import ContextChanges
from ._unrecorded import AgentState, watch_contexts
from .errors import CoordinationError, Failure

KEY: ContextVar[str | None] = ContextVar("coordination.key", default=None)


@dataclass(frozen=True)
class Outcome:
    """The result of a call, or else what the model should be told."""

    value: Any = None
    text: str | None = None
    failure: Failure | None = None
    """The function's failure, if `text` describes one."""
    notes: JsonObject | None = None


def current_key() -> str:
    """Return the idempotency key of the tool whose function is running. Outside a worker, it is a fresh one."""
    if key := KEY.get():
        return key
    if SCOPE.get() is None and not _direct.is_in_worker():
        return uuid4().hex
    raise CoordinationError("There is no idempotency key here. Call current_key() in the function of a tool that acts.")


async def call_tool(
    request: JsonObject, function: Callable[[], Awaitable[object]], contexts: Sequence[object], state: AgentState
) -> Outcome:
    """Call the function once for the step. `contexts` are the framework's objects that it may change."""
    scope, name = current_scope(), request["tool"]["name"]
    shared = scope.start.get("shared", ())
    if not scope.has("restoresToolContexts"):
        return await _request(request, _results.watching(name, state, _marking(name, function, contexts)))
    if not any(_state.is_data(context) and id(context) not in shared for context in contexts):
        return await _request(request, _results.watching(name, state, _calling(function)))
    changes, call = ContextChanges(scope, name, contexts), _calling(function)

    async def recording(message: JsonObject) -> Json:
        with changes.recording():
            return await call(message)

    # The record of one call must not have a part of the changes of another, which a crash may repeat.
    async with scope.contexts:
        try:
            outcome = await _request(request | {"stateful": True}, _results.watching(name, state, recording))
        except BaseException:
            changes.abandon()
            raise
        changes.restore((outcome.notes or {}).get("changes"))
        return outcome


async def outlast(job: asyncio.Future[Any]) -> None:
    """Wait for a thread, which cannot be cancelled. The gateway must not repeat or probe a call that may still act."""
    while not job.done():
        with suppress(asyncio.CancelledError):
            await asyncio.wait([job])


def may_have_acted() -> bool:
    """Whether the running function has sent anything but a query."""
    return any(method not in ("GET", "HEAD") for method in current_scope().sent)


async def _request(request: JsonObject, call: Function) -> Outcome:
    scope = current_scope()
    pending = scope.open("tool", request, functions={"call": call})
    result = await pending.result()
    if "text" in result:
        failure = _failures.from_wire(result["error"]) if result.get("error") and "adapter" in scope.start else None
        return Outcome(text=result["text"], failure=failure, notes=result.get("notes"))
    with _results.after_effect():
        value = _values.restore(result.get("value")) if scope.has("keepsValueTypes") else result.get("value")
        _effects.supply_facts(pending, request["tool"], value)
        return Outcome(value, notes=result.get("notes"))


def _calling(function: Callable[[], Awaitable[object]]) -> Function:
    async def call(message: JsonObject) -> Json:
        KEY.set(message.get("key"))
        try:
            result = await _results.finished(await function())
        finally:
            for job in current_scope().jobs:
                await outlast(job)
        return _results.written(result) if current_scope().has("keepsValueTypes") else dump(result)

    return call


def _marking(name: str, function: Callable[[], Awaitable[object]], contexts: Sequence[object]) -> Function:
    """Older defaults only report a change."""

    async def call(message: JsonObject) -> Json:
        has_changed = watch_contexts(list(contexts))
        try:
            return await _calling(function)(message)
        finally:
            if has_changed():
                current_scope().unrecorded.changed_context(name)

    return call
