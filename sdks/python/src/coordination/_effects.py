"""Writes the requests for effects and reads."""

import logging
import time
from collections.abc import Awaitable, Callable
from inspect import isawaitable
from typing import Any, get_args

from . import _results, _values
from ._json import Json, JsonObject, dump, members, milliseconds
from ._recorded import dump_for_reader
from ._scope import Function, Pending, current_scope, mistake
from ._unrecorded import AgentState
from .effects import EffectClass, EffectOptions, Fact, Happened, Probe

_BLOCKING_SECONDS = 1
_log = logging.getLogger("coordination")


def tool_members(name: str, effect_class: EffectClass, options: EffectOptions) -> JsonObject:
    if unknown := options.keys() - EffectOptions.__annotations__.keys():
        raise TypeError(f"An effect has no option {min(unknown)!r}.")
    if effect_class not in get_args(EffectClass):
        raise mistake(f"The class of the effect {name!r} must be one of {', '.join(get_args(EffectClass))}.")
    scope = options.get("scope")
    if isinstance(scope, str):
        raise TypeError(f"The scope is a list of the arguments' names: write scope=[{scope!r}].")
    return {"name": name, "class": effect_class} | members(
        scope=dump(scope),
        key=None if options.get("key") is None else str(options["key"]),
        once=options.get("once"),
        everyCall=options.get("every_call") or None,
        major=options.get("major"),
        mostCalls=options.get("most_calls"),
        timeoutMs=milliseconds(options.get("timeout")),
        oncePerMs=milliseconds(options.get("once_per")),
        settleTimeMs=milliseconds(options.get("settle_time")),
        keyGoodForMs=milliseconds(options.get("key_good_for")),
        verifiedWithinMs=milliseconds(options.get("verified_within")),
        backend=options.get("backend"),
        mostCostUsd=options.get("most_cost_usd"),
        tier=options.get("tier"),
        policy=options.get("policy"),
        requires=_guard_members(options["requires"]) if "requires" in options else None,
        trusts=dump(options.get("trusts")),
    )


def _guard_members(fact: Fact) -> JsonObject:
    if not isinstance(fact, Fact):
        raise TypeError('A guard is a Fact: write requires=Fact("KIND", equal={"ARGUMENT": "/MEMBER"}).')
    return members(
        kind=fact.kind,
        equal=dict(fact.equal),
        atMost=dict(fact.at_most),
        perCall=fact.per_call or None,
        otherwise=fact.otherwise,
    )


def supply_facts(call: Pending, tool: JsonObject, result: object) -> None:
    """Send the plain JSON of a result that its tool trusts. The recorded form has the tags of its classes."""
    if tool.get("trusts"):
        call.scope.notify("result", target=call.id, value=dump(result))


def arguments(args: object) -> JsonObject:
    """Return the request's members. Its identity omits default values, so that a new optional field changes nothing."""
    if not current_scope().has("keepsValueTypes"):
        return {"args": _as_object(dump(args))}
    whole, identity = _values.with_sorted_sets(args), _values.with_sorted_sets(args, exclude_defaults=True)
    return {"args": _as_object(whole)} | ({} if identity == whole else {"identity": _as_object(identity)})


def stable(value: object, write: Callable[[object], Json] = dump_for_reader) -> Json:
    """Write a value by which a replay recognizes its request."""
    written = write(value)
    return _values.with_sorted_sets(value) if current_scope().has("keepsValueTypes") else written


def _as_object(written: Json) -> Json:
    """The journal takes an object, so any other value becomes its member `value`."""
    return written if written is None or isinstance(written, dict) else {"value": written}


def calling(name: str, function: Callable[..., object], kind: Any, *, takes_key: bool) -> Function:
    """A function that is synchronous may have acted, so its result counts."""
    if not callable(function):
        raise mistake("An effect or a read takes a function, not the result of a call. Use a lambda.")
    current_scope().unrecorded.check_closure(name, function)

    async def call(message: JsonObject) -> Json:
        started = time.monotonic()
        result = function(message.get("key") or "") if takes_key else function()
        if (seconds := time.monotonic() - started) > _BLOCKING_SECONDS:
            _log.warning(
                "The function of %r has blocked all other steps for %.0f s. Call it with asyncio.to_thread.",
                name,
                seconds,
            )
        while isawaitable(result):
            result = await result
        return _results.written(await _results.finished(result), kind)

    return _results.watching(name, AgentState(function), call)


def probing(probe: Callable[[str], Awaitable[Happened[Any] | Probe]], kind: Any) -> Function:
    async def call(message: JsonObject) -> Json:
        answer = await probe(message["key"])
        if isinstance(answer, Happened):
            return {"outcome": "happened", "result": _results.written(answer.result, kind)}
        if isinstance(answer, Probe):
            return {"outcome": answer.value}
        raise TypeError("A probe must return Happened(result), Probe.DID_NOT_HAPPEN or Probe.UNKNOWN.")

    return call
