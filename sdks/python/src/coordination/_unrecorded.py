"""Notices work of an agent that a replay would repeat or lose. The gateway decides whether the step goes on."""

import dataclasses
import dis
import functools
import traceback
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar
from types import CellType, CodeType, FunctionType
from uuid import UUID

from pydantic import BaseModel

from ._json import JsonObject

IS_ALLOWED: ContextVar[bool] = ContextVar("coordination.allows_unrecorded", default=False)

_MAX_IDS = 200
_SHORT_TEXT = 4_096
_CONTAINERS = (list, dict, set)
_SCALARS = (str, bytes, int, float)


class UnrecordedWork:
    """What one scope has found, and has not yet reported to the gateway. A thread of the scope may add to it."""

    def __init__(self) -> None:
        self.unreported: deque[JsonObject] = deque()
        self.changed: str | None = None
        """The change that a tool's function reports with its end."""
        self._known: set[str] = set()
        self._ids: deque[tuple[bytes, bytes]] = deque(maxlen=_MAX_IDS)

    @property
    def has_ids(self) -> bool:
        return bool(self._ids)

    def note(self, problem: str, *, is_lost: bool = False, is_refused: bool = False, is_skipped: bool = False) -> None:
        if problem not in self._known:
            self._known.add(problem)
            self.unreported.append(
                {
                    "problem": problem,
                    "isLost": is_lost,
                    "isRefused": is_refused or None,
                    "isSkipped": is_skipped or None,
                }
            )

    def changed_context(self, tool: str) -> None:
        self.changed = (
            f"The tool {tool!r} has changed its framework's context, and a replay does not call its function. "
            "Return the value, and assign it outside the wrapped function. "
            "If that is harmless, wrap the tool in `with ctx.unrecorded():`."
        )

    def drew(self, random: bytes) -> None:
        """Remember the two ends of a random id, which every spelling of a UUID has."""
        self._ids.append((random[:4].hex().encode(), random[-6:].hex().encode()))

    def check_ids(self, text: bytes, place: str) -> None:
        """An id matters only where something depends on it, so one that is merely logged is not reported."""
        is_short = len(text) <= _SHORT_TEXT
        if any(tail in text or (is_short and head in text) for head, tail in list(self._ids)):
            self.note(f"A random id of the agent's own code is in {place}, and a replay draws another. Use ctx.uuid.")

    def check_closure(self, name: str, function: object) -> None:
        values = [value for _, value in _captured(function).values() if isinstance(value, str | UUID)]
        if self._ids and values:
            self.check_ids(" ".join(map(str, values)).encode(errors="replace"), f"the function of {name!r}")


class AgentState:
    """The agent's local variables that a function can change. A replay does not call it, and so lacks the changes."""

    def __init__(self, function: object) -> None:
        captured = {} if IS_ALLOWED.get() else _captured(function)
        assigned = _assigned(function.__code__) if captured else ()  # type: ignore[attr-defined]
        changeable = {name: one for name, one in captured.items() if name in assigned or type(one[1]) in _CONTAINERS}
        local = _locals_of_callers() if changeable else set()
        self._cells = {name: cell for name, (cell, value) in changeable.items() if (name, id(value)) in local}
        self._assigned = assigned

    def watch(self) -> Callable[[], str | None]:
        """Return a function that names a variable which has changed since now."""
        # The watched objects stay alive, so that no other object gets one of their ids.
        before = {name: self._parts(cell.cell_contents) for name, cell in self._cells.items()}
        values = {name: cell.cell_contents for name, cell in self._cells.items()}

        def is_changed(name: str) -> bool:
            now = self._parts(self._cells[name].cell_contents if name in self._assigned else values[name])
            return list(map(id, now)) != list(map(id, before[name]))

        return lambda: next(filter(is_changed, self._cells), None)

    @staticmethod
    def _parts(value: object) -> list[object]:
        if isinstance(value, dict):
            return [value, *value, *value.values()]
        return [value, *value] if isinstance(value, list | set) else [value]


def watch_contexts(contexts: list[object]) -> Callable[[], bool]:
    """Return a function that says whether one of a framework's contexts has changed since now."""

    def is_same(earlier: object, later: object) -> bool:
        return earlier is later or (type(earlier) is type(later) and isinstance(earlier, _SCALARS) and earlier == later)

    before = _contents(contexts)
    return lambda: len(after := _contents(contexts)) != len(before) or not all(map(is_same, before, after))


def _contents(roots: list[object]) -> list[object]:
    """List the data below some objects. Any other object below them, such as a client, counts only by its identity."""
    found, seen = list(roots), set()
    for index, value in enumerate(found):
        if isinstance(value, _SCALARS) or id(value) in seen:
            continue
        seen.add(id(value))
        if isinstance(value, dict):
            found += [len(value), *value, *value.values()]
        elif isinstance(value, list | tuple | set | deque):
            found += [len(value), *value]
        elif dataclasses.is_dataclass(value):
            found += [getattr(value, field.name, None) for field in dataclasses.fields(value)]
        elif index < len(roots) or isinstance(value, BaseModel):
            found += getattr(value, "__dict__", {}).values()
    return found


def _captured(function: object) -> dict[str, tuple[CellType, object]]:
    if type(function) is not FunctionType:
        return {}
    captured = {}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        # The agent has not assigned the variable yet.
        with suppress(ValueError):
            captured[name] = (cell, cell.cell_contents)
    return captured


@functools.lru_cache(maxsize=512)
def _assigned(code: CodeType) -> frozenset[str]:
    return frozenset(one.argval for one in dis.get_instructions(code) if one.opname == "STORE_DEREF")


def _locals_of_callers() -> set[tuple[str, int]]:
    """Only the frames of the current task count, because the variables of any other outlive the execution."""
    found: set[tuple[str, int]] = set()
    for frame, _ in traceback.walk_stack(None):
        if frame.f_globals.get("__name__", "").startswith("asyncio."):
            break
        values = frame.f_locals if frame.f_code.co_cellvars else {}
        found.update((name, id(values[name])) for name in frame.f_code.co_cellvars if name in values)
    return found
