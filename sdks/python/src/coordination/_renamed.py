"""Tells a deployment check of a type that takes a default in place of a recorded value."""

from contextlib import suppress
from typing import Any

from . import _values
from ._json import Json, dump
from ._scope import SCOPE


def report(recorded: Json, value: object, kind: Any = Any) -> None:
    """A type may skip members on purpose, so only one that also adds a member is reported."""
    scope = SCOPE.get()
    if scope is None or not scope.start.get("isOffline"):
        return
    # Not every restored value can be written again.
    with suppress(ValueError, TypeError):
        if place := _skipped(recorded, dump(value, kind), ""):
            scope.unrecorded.note(
                f"A recorded result has a value at {place}, which its type does not read, "
                "so the agent goes on without it.",
                is_skipped=True,
            )


def _skipped(recorded: Json, read: Json, path: str) -> str | None:
    recorded = _values.untagged(recorded)
    if isinstance(recorded, list) and isinstance(read, list):
        inner = [(f"{path}/{index}", *pair) for index, pair in enumerate(zip(recorded, read, strict=False))]
    elif isinstance(recorded, dict) and isinstance(read, dict):
        lost = [name for name, member in recorded.items() if member is not None and name not in read]
        if lost and read.keys() - recorded.keys():
            return f"{path}/{lost[0]}"
        inner = [(f"{path}/{name}", member, read.get(name)) for name, member in recorded.items()]
    else:
        return None
    return next(filter(None, (_skipped(before, now, place) for place, before, now in inner)), None)
