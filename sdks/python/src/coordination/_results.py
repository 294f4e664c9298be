"""The way of a function's result from its call to the agent."""

from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Iterator
from contextlib import contextmanager
from typing import Any

from pydantic import ValidationError

from . import _renamed, _values
from ._json import Json, JsonObject, adapter, dump, encode, faults, load
from ._recorded import dump_for_reader, load_recorded
from ._scope import Function, current_scope
from ._unrecorded import AgentState


async def finished(result: object) -> object:
    """Run a generator to its end, because its function has done nothing yet. The result is the list of its items."""
    if isinstance(result, AsyncGenerator):
        return [item async for item in result]
    return list(result) if isinstance(result, Generator) else result


def written(result: object, kind: Any = Any) -> Json:
    """Write a function's result. If a declared type restores it, it gets no tags, so its class can be renamed."""
    if not current_scope().has("keepsValueTypes"):
        return dump_for_reader(result)
    try:
        plain = _plain(result) if kind is not Any else None
        recorded = (
            plain if plain is not None and _values.is_restored_by(plain, kind, result) else _values.record(result)
        )
        encode(recorded)
    except Exception as error:
        cause = error if isinstance(error, _values.Unrecordable) else f"writing it has raised {type(error).__name__}"
        refusal = _values.Unrecordable(f"its result was not kept: {cause}")
        refusal.is_result = True
        raise refusal from error
    return recorded


def read(recorded: Json, declared: Any, annotated: Any = Any) -> Any:
    """Return a recorded result. `declared` converts it, and `annotated` only describes what the function returns."""
    if not (current_scope().has("keepsValueTypes") and _values.has_tags(recorded)):
        return load_recorded(recorded, declared or annotated)
    value = _values.restore(_values.without_lost_classes(recorded) if declared else recorded)
    _renamed.report(recorded, value)
    try:
        return adapter(declared or Any).validate_python(value)
    except ValidationError:
        return load_recorded(dump(value), declared)


@contextmanager
def after_effect() -> Iterator[None]:
    """End the step at an error, because the effect has happened, and the agent would take the error for its failure."""
    scope = current_scope()
    try:
        yield
    except Exception as error:
        if scope.has("keepsValueTypes"):
            scope.fail(error)
        raise


def watching(name: str, state: AgentState, call: Callable[[JsonObject], Awaitable[Json]]) -> Function:
    """Report a function that changes the agent's variables."""

    async def watched(message: JsonObject) -> Json:
        changed = state.watch()
        try:
            return await call(message)
        finally:
            if variable := changed():
                current_scope().unrecorded.note(
                    f"The function of {name!r} has changed the agent's variable {variable!r}, and a replay does not "
                    "call it. Return the value, and assign it in the agent. "
                    "If that is harmless, make the call or the tool in `with ctx.unrecorded():`.",
                    is_lost=True,
                )

    return watched


def checking(kind: Any) -> dict[str, Function]:
    """Return the function with which the gateway validates an answer or a payload before it records it."""
    # A type that Pydantic cannot read is the agent's mistake, and must not use up messages.
    adapter(kind)

    async def check(message: JsonObject) -> Json:
        try:
            load(message.get("value"), kind)
        except ValidationError as error:
            return {"fault": faults(error)}
        except Exception as error:
            return {"fault": f"A validator has raised {type(error).__name__}."}
        return {}

    return {} if kind is Any else {"check": check}


def _plain(result: object) -> Json:
    try:
        return dump(result)
    except ValueError:
        return None
