"""Wraps a function as a tool whose calls are effects, for any agent framework."""

import asyncio
import functools
import inspect
import logging
from collections.abc import Awaitable, Callable, Collection, Coroutine
from dataclasses import dataclass
from typing import Any, Literal, TypeAlias
from uuid import uuid4

from . import _direct, _effects, _injected, _results
from ._json import Duration, JsonObject, dump, members, milliseconds
from ._scope import SCOPE, current_scope, end_step, mistake
from ._tool_calls import KEY, call_tool, may_have_acted, outlast
from ._unrecorded import IS_ALLOWED, AgentState
from .effects import EffectClass, EffectOptions
from .errors import PermanentFailure

Approval: TypeAlias = bool | Callable[..., bool]

_KEY = "idempotency_key"

_log = logging.getLogger("coordination")


ToolList: TypeAlias = Literal["wrappedTools", "guardedTools", "unscopedTools"]
"""A member of a model's request: the names of all wrapped tools, those with a guard or approval, or without scope."""

_AT_MODULE_LEVEL: dict[str, Any] = {}


def names_in(start: JsonObject | None, kind: ToolList) -> set[str]:
    """Return the set for the names of a step's tools, or else for those at module level."""
    names: set[str] = (_AT_MODULE_LEVEL if start is None else start).setdefault(kind, set())
    return names


def known_to(start: JsonObject | None, kind: ToolList) -> list[str] | None:
    """Return the names that count for a step. Another step may have wrapped a different function under one name."""
    replaced = names_in(start, "wrappedTools") if kind == "unscopedTools" else set()
    return sorted(names_in(None, kind) - replaced | names_in(start, kind)) or None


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
    tool = _effects.tool_members(name or _unbound(function).__name__, effect_class, options)
    declared = Declaration(tool, approval, assignee, default)
    declared.register(start)
    return _wrap(function, declared)


@dataclass(frozen=True)
class Declaration:
    """What the application says about a tool."""

    tool: JsonObject
    approval: Approval = False
    assignee: str | None = None
    default: tuple[Duration, bool] | None = None
    has_framework_approval: bool = False
    """Whether the framework asks about every call."""

    @property
    def name(self) -> str:
        return str(self.tool["name"])

    @property
    def is_unscoped(self) -> bool:
        """Whether nothing says if a second call is another effect, or the model's repeat in other words."""
        has_identity = any(self.tool.get(option) for option in ("scope", "key", "once", "everyCall"))
        is_approved = self.approval is True or self.has_framework_approval
        return not (has_identity or is_approved) and self.tool["class"] not in ("pure", "idempotent")

    @property
    def named_arguments(self) -> list[str]:
        """The arguments that its scope, its guard and its approval name."""
        guard = self.tool.get("requires", {})
        paths = [*self.tool.get("scope", ()), *guard.get("equal", ()), *guard.get("atMost", ())]
        return sorted({*(path.split(".")[0] for path in paths), *self._approval_parameters})

    def register(self, start: JsonObject | None) -> None:
        names_in(start, "wrappedTools").add(self.name)
        if self.approval is not False or self.has_framework_approval or "requires" in self.tool:
            names_in(start, "guardedTools").add(self.name)
        unscoped = names_in(start, "unscopedTools")
        (unscoped.add if self.is_unscoped else unscoped.discard)(self.name)

    def check(self, parameters: Collection[str], injected: Collection[str] = ()) -> None:
        """Report now what the gateway would report only at the model's first call."""
        if unknown := {path.split(".")[0] for path in self.tool.get("scope", ())} - {*parameters}:
            raise mistake(
                f"The scope of the tool {self.name!r} names {min(unknown)!r}, which is none of its parameters."
            )
        _check_facts(self.tool, {*parameters} - {*injected})
        if unknown := {*self._approval_parameters} - {*parameters}:
            raise TypeError(f"The approval of {self.name!r} has the parameter {min(unknown)!r}, which the tool lacks.")

    def request(self, recorded: JsonObject, arguments: JsonObject) -> JsonObject:
        """Return the members of the request `tool`. The approval's predicate gets the arguments."""
        request = {"tool": self.tool, "args": _effects.stable(recorded, dump)}
        if self.approval is False:
            return request
        default = self.default and {"afterMs": milliseconds(self.default[0]), "answer": self.default[1]}
        approval = members(assignee=self.assignee, default=default, needed=self._needs_approval(arguments))
        return request | {"approval": approval}

    @property
    def _approval_parameters(self) -> list[str]:
        return [] if isinstance(self.approval, bool) else list(inspect.signature(self.approval).parameters)

    def _needs_approval(self, arguments: JsonObject) -> bool:
        """Only a predicate that returns False spares a call the question."""
        if isinstance(self.approval, bool):
            return self.approval
        try:
            return self.approval(**{name: arguments[name] for name in self._approval_parameters}) is not False
        except Exception:
            _log.exception("The approval predicate of %s has failed, so a person decides on the call.", self.name)
            return True


def _wrap(function: Callable[..., object], declared: Declaration) -> Callable[..., Coroutine[Any, Any, Any]]:
    """Frameworks read the result's name, signature and docstring."""
    tool, own, original = declared.tool, inspect.signature(function), _unbound(function)
    hidden = {_KEY, *(function.keywords if isinstance(function, functools.partial) else ())}
    offered = own.replace(parameters=[one for one in own.parameters.values() if one.name not in hidden])
    typed, marked = _injected.parameters_of(original)
    declared.check(offered.parameters.keys(), typed)
    if tool["class"] == "keyed" and _KEY not in own.parameters:
        raise mistake(
            f"The keyed tool {tool['name']!r} has no parameter `{_KEY}`, so a crash could repeat its effect. "
            "Add it and pass it to the target, or choose another effect class."
        )
    state, is_allowed = AgentState(original), IS_ALLOWED.get()

    @functools.wraps(original)
    async def invoke(*args: object, **kwargs: object) -> Any:
        bound = offered.bind(*args, **kwargs)
        bound.apply_defaults()
        arguments = dict(bound.arguments)

        async def call(key: str | None) -> object:
            whole = own.bind_partial()
            whole.arguments.update(arguments | {_KEY: key})
            return await call_function(function, whole)

        if SCOPE.get() is None and not _direct.is_in_worker():
            _direct.require_unprotected(tool, has_approval=declared.approval is not False)
            return await _results.finished(await call(uuid4().hex))
        if current_scope().has("restoresToolContexts"):
            recorded = {name: value for name, value in arguments.items() if name not in typed | marked}
            contexts = _injected.contexts_in(value for name, value in arguments.items() if name not in recorded)
        else:
            # Release 0.5 recorded an injected argument that is JSON, and a stored step must replay with equal ones.
            recorded = {name: value for name, value in arguments.items() if name not in typed or _is_json(value)}
            contexts = [getattr(arguments[name], "context", None) for name in typed & arguments.keys()]
        watched = [] if is_allowed or IS_ALLOWED.get() else contexts
        request = declared.request(recorded, arguments)
        outcome = await call_tool(request, lambda: _refusing_signals(declared.name, call(KEY.get())), watched, state)
        if outcome.notes and "refusal" in outcome.notes:
            end_step(PermanentFailure(outcome.notes["refusal"]))
        return outcome.value if outcome.text is None else outcome.text

    invoke.__name__ = tool["name"]
    annotations = getattr(original, "__annotations__", {})
    invoke.__annotations__ = {
        name: annotations[name] for name in (*offered.parameters, "return") if name in annotations
    }
    invoke.__signature__ = offered  # type: ignore[attr-defined]
    return invoke


def _check_facts(tool: JsonObject, parameters: set[str]) -> None:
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
    await outlast(job)
    result = job.result()
    return await result if inspect.isawaitable(result) else result


async def _refusing_signals(name: str, call: Awaitable[object]) -> object:
    """A framework would call the function again after its signal, which only an adapter can arrange."""
    try:
        return await call
    except Exception as error:
        if not _injected.is_signal(error) or may_have_acted():
            raise
        refusal = current_scope().notes["refusal"] = (
            f"The tool {name!r} has raised LangGraph's {type(error).__name__}, which cannot leave a recorded call. "
            "Give the tool the option `approval`, or use coordination.langgraph.durable."
        )
        raise PermanentFailure(refusal) from None


def _is_json(value: object) -> bool:
    try:
        dump(value)
    except ValueError:
        return False
    return True
