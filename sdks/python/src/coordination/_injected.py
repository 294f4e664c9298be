"""The arguments that a framework adds to a model's call of a tool, and the exceptions that are its signals."""

from collections.abc import Callable, Iterable, Mapping
from typing import Annotated, get_args, get_origin, get_type_hints

from ._own_code import package_of

_TYPES = {("agents", "RunContextWrapper"), ("langchain_core", "RunnableConfig"), ("langgraph", "ToolRuntime")}
"""By package and name, because the SDK imports no framework."""
_MARKERS = {("langchain_core", "InjectedToolArg")}
_SIGNALS = {("langgraph", "GraphBubbleUp")}


def parameters_of(function: Callable[..., object]) -> tuple[set[str], set[str]]:
    """Return the parameters that have a framework's type, and those that are annotated as injected."""
    try:
        hints = get_type_hints(function, include_extras=True)
    except (NameError, TypeError):
        hints = getattr(function, "__annotations__", {})
    typed = {name for name, hint in hints.items() if _has_type(hint)}
    return typed, {name for name, hint in hints.items() if _has_marker(hint)}


def contexts_in(arguments: Iterable[object]) -> list[object]:
    """Return the application's own objects inside injected arguments."""
    found: list[object] = []
    for argument in arguments:
        if _is_one_of(type(argument), _TYPES):
            found += [getattr(argument, "context", None), getattr(argument, "state", None)]
        elif isinstance(argument, Mapping) and isinstance(configurable := argument.get("configurable"), Mapping):
            found += [value for name, value in sorted(configurable.items()) if is_users_setting(name)]
        else:
            found.append(argument)
    return found


def is_users_setting(name: str) -> bool:
    """Whether a member of LangGraph's `configurable` is the application's."""
    return not name.startswith(("__", "checkpoint_"))


def is_signal(error: BaseException) -> bool:
    return _is_one_of(type(error), _SIGNALS)


def _has_type(hint: object) -> bool:
    if get_origin(hint) is Annotated:
        return _has_type(get_args(hint)[0])
    is_optional = type(None) in get_args(hint) and any(map(_has_type, get_args(hint)))
    return is_optional or _is_one_of(get_origin(hint) or hint, _TYPES)


def _has_marker(hint: object) -> bool:
    if get_origin(hint) is not Annotated:
        return type(None) in get_args(hint) and any(map(_has_marker, get_args(hint)))
    return any(_is_one_of(one if isinstance(one, type) else type(one), _MARKERS) for one in get_args(hint)[1:])


def _is_one_of(kind: object, names: set[tuple[str, str]]) -> bool:
    return any((package_of(base.__module__), base.__name__) in names for base in getattr(kind, "__mro__", ()))
