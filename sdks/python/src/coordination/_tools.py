"""Wraps a function as a tool whose calls are effects, for any agent framework."""

import asyncio
import contextlib
import functools
import inspect
import logging
from collections.abc import Callable, Coroutine
from typing import Any, Literal, TypeAlias, get_args, get_origin, get_type_hints

from . import _effects, _results, _values
from ._json import Duration, Json, JsonObject, dump, members, milliseconds
from ._scope import current_scope, mistake
from ._unrecorded import IS_ALLOWED, AgentState, watch_contexts
from .effects import EffectClass, EffectOptions

Approval: TypeAlias = bool | Callable[..., bool]

_KEY = "idempotency_key"
_INJECTED = {
    ("agents", "RunContextWrapper"),
    ("langchain_core", "RunnableConfig"),
    ("langgraph", "ToolRuntime"),
}
"""The types of the arguments that a framework adds, by package and name."""

_log = logging.getLogger("coordination")


ToolList: TypeAlias = Literal["wrappedTools", "guardedTools"]
"""A member of a model's request: the names of all wrapped tools, or of those that have a guard or an approval."""

_AT_MODULE_LEVEL: dict[str, Any] = {}


def names_in(start: JsonObject | None, kind: ToolList) -> set[str]:
    """Return the set for the names of a step's tools, or else for those at module level."""
    names: set[str] = (_AT_MODULE_LEVEL if start is None else start).setdefault(kind, set())
    return names


def known_to(start: JsonObject | None, kind: ToolList) -> list[str] | None:
    """Return the names that count for a step. Another step may have wrapped a different function under one name."""
    return sorted(names_in(None, kind) | names_in(start, kind)) or None


def declare(
    function: Callable[..., object],
    effect_class: EffectClass,
    name: str | None,
    approval: Approval,
    assignee: str | None,
    default: tuple[Duration, bool] | None,
    options: EffectOptions,
    start: JsonObject | None,
) -> Callable[..., Coroutine[Any, Any, Any]]:
    terms = members(assignee=assignee, default=default and {"afterMs": milliseconds(default[0]), "answer": default[1]})
    tool = _effects.tool_members(name or _unbound(function).__name__, effect_class, options)
    names_in(start, "wrappedTools").add(tool["name"])
    if approval is not False or "requires" in tool:
        names_in(start, "guardedTools").add(tool["name"])
    return _wrap(function, tool, approval, terms)


def _wrap(
    function: Callable[..., object], tool: JsonObject, approval: Approval, terms: JsonObject
) -> Callable[..., Coroutine[Any, Any, Any]]:
    """Frameworks read the result's name, signature and docstring."""
    own, original = inspect.signature(function), _unbound(function)
    hidden = {_KEY, *(function.keywords if isinstance(function, functools.partial) else ())}
    offered = own.replace(parameters=[one for one in own.parameters.values() if one.name not in hidden])
    injected = _injected_parameters(original)
    if unknown := {path.split(".")[0] for path in tool.get("scope", ())} - offered.parameters.keys():
        raise mistake(
            f"The scope of the tool {tool['name']!r} names {min(unknown)!r}, which is none of its parameters."
        )
    _check_facts(tool, offered.parameters.keys() - injected)
    if tool["class"] == "keyed" and _KEY not in own.parameters:
        raise mistake(
            f"The keyed tool {tool['name']!r} has no parameter `{_KEY}`, so a crash could repeat its effect. "
            "Add it and pass it to the target, or choose another effect class."
        )
    is_needed = _predicate(approval, offered, tool["name"])
    state, is_allowed = AgentState(original), IS_ALLOWED.get()

    @functools.wraps(original)
    async def invoke(*args: object, **kwargs: object) -> Any:
        bound = offered.bind(*args, **kwargs)
        bound.apply_defaults()
        arguments = dict(bound.arguments)
        watched = [] if is_allowed or IS_ALLOWED.get() else [arguments[name] for name in injected & arguments.keys()]

        async def call(message: JsonObject) -> Json:
            whole = own.bind_partial()
            whole.arguments.update(arguments | {_KEY: message.get("key")})
            has_changed = watch_contexts(watched)
            try:
                result = await call_function(function, whole)
            finally:
                if has_changed():
                    current_scope().unrecorded.changed_context(tool["name"])
            return _results.written(result) if current_scope().has("keepsValueTypes") else dump(result)

        # Release 0.5 recorded an injected argument that is JSON, and a stored step must replay with equal arguments.
        recorded = {name: value for name, value in arguments.items() if name not in injected or _is_json(value)}
        request = {"tool": tool, "args": _effects.stable(recorded, dump)}
        if approval is not False:
            request["approval"] = terms | {"needed": is_needed(arguments)}
        scope, functions = current_scope(), {"call": _results.watching(tool["name"], state, call)}
        pending = scope.open("tool", request, functions=functions)
        result = await pending.result()
        if "text" in result:
            return result["text"]
        with _results.after_effect():
            value = _values.restore(result.get("value")) if scope.has("keepsValueTypes") else result.get("value")
            _effects.supply_facts(pending, tool, value)
            return value

    invoke.__name__ = tool["name"]
    annotations = getattr(original, "__annotations__", {})
    invoke.__annotations__ = {
        name: annotations[name] for name in (*offered.parameters, "return") if name in annotations
    }
    invoke.__signature__ = offered  # type: ignore[attr-defined]
    return invoke


def _check_facts(tool: JsonObject, parameters: set[str]) -> None:
    """Report now what the gateway would report only at the model's first call."""
    guard = tool.get("requires")
    if guard and (unknown := {path.split(".")[0] for path in guard["equal"] | guard["atMost"]} - parameters):
        raise mistake(f"The fact of the tool {tool['name']!r} names {min(unknown)!r}, which is none of its parameters.")
    if tool.get("trusts") and parameters and not guard:
        raise mistake(
            f"The tool {tool['name']!r} has parameters and `trusts`, so it also needs `requires`. "
            "Otherwise a model could look up anything, and so make it trusted."
        )


def _unbound(function: Callable[..., object]) -> Callable[..., object]:
    """Return the function behind a `functools.partial`, which has no name, docstring or annotations of its own."""
    return _unbound(function.func) if isinstance(function, functools.partial) else function


async def call_function(function: Callable[..., object], arguments: inspect.BoundArguments) -> object:
    """Call a function of the user's. A plain `def` runs in a thread."""
    if inspect.iscoroutinefunction(function):
        return await function(*arguments.args, **arguments.kwargs)
    job = asyncio.ensure_future(asyncio.to_thread(function, *arguments.args, **arguments.kwargs))
    # A thread cannot be cancelled, and the gateway must not repeat or probe the call while it may still act.
    while not job.done():
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.wait([job])
    result = job.result()
    return await result if inspect.isawaitable(result) else result


def _injected_parameters(function: Callable[..., object]) -> set[str]:
    try:
        hints = get_type_hints(function)
    except (NameError, TypeError):
        hints = getattr(function, "__annotations__", {})
    return {name for name, hint in hints.items() if _is_injected(hint)}


def _is_json(value: object) -> bool:
    try:
        dump(value)
    except ValueError:
        return False
    return True


def _is_injected(hint: object) -> bool:
    kind = get_origin(hint) or hint
    if type(None) in get_args(hint) and any(map(_is_injected, get_args(hint))):
        return True
    return any((base.__module__.partition(".")[0], base.__name__) in _INJECTED for base in getattr(kind, "__mro__", ()))


def _predicate(approval: Approval, offered: inspect.Signature, tool: str) -> Callable[[dict[str, Any]], bool]:
    """Only a predicate that returns False spares a call the question."""
    if isinstance(approval, bool):
        return lambda _: approval
    names = list(inspect.signature(approval).parameters)
    if unknown := set(names) - offered.parameters.keys():
        raise TypeError(f"The approval of {tool!r} has the parameter {min(unknown)!r}, which the tool lacks.")

    def is_needed(arguments: dict[str, Any]) -> bool:
        try:
            return approval(**{name: arguments[name] for name in names}) is not False
        except Exception:
            _log.exception("The approval predicate of %s has failed, so a person decides on the call.", tool)
            return True

    return is_needed
