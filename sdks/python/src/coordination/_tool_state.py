"""Records what the function of a tool changes in its framework's context, and restores that in a replay."""

from collections import OrderedDict
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from . import _state
from ._json import Json
from ._scope import Scope, current_scope
from ._values import Unrecordable

_MAX_REMEMBERED = 1_000

_changed_by: OrderedDict[int, tuple[object, object]] = OrderedDict()
"""The objects that tools have changed last, by their ids, each with the execution that has changed it first."""


class ContextChanges:
    """The changes of one call. The calls of a scope that have a context must run one at a time."""

    def __init__(self, scope: Scope, tool: str, contexts: Sequence[object]) -> None:
        self._scope = scope
        self._tool = tool
        self._contexts = contexts
        self._execution = scope.start.setdefault("execution", object())
        self._last_try: tuple[_state.Snapshot, list[object]] | None = None
        self._written: list[Json] | None = None
        self._is_abandoned = False

    @contextmanager
    def recording(self) -> Iterator[None]:
        """Surround one try of the function. A retry begins with the context that the first try had."""
        self._undo()
        snapshot = _state.Snapshot(self._contexts, self._scope.start.get("shared", ()))
        try:
            yield
        finally:
            changed = snapshot.changed()
            self._last_try = snapshot, changed
            for value in changed:
                _changed_by.setdefault(id(value), (value, self._execution))
                _changed_by.move_to_end(id(value))
            while len(_changed_by) > _MAX_REMEMBERED:
                _changed_by.popitem(last=False)
            if changed:
                self._write(snapshot)

    def restore(self, changes: list[Json] | None) -> None:
        """Take the changes that have come with the call's result."""
        if self._last_try and self._last_try[1] and not changes:
            self.abandon()
        elif changes and changes != self._written:
            try:
                self._undo()
                _state.apply(changes, self._contexts, self._outlives)
            except Unrecordable as error:
                self._lose(self._scope, f"a replay cannot restore that: {error}")

    def abandon(self) -> None:
        """Note that the agent goes on without the call's result, so that a replay would lack its changes."""
        self._is_abandoned = True
        if self._last_try and self._last_try[1] and not self._scope.closed:
            self._lose(self._scope, "the call has ended without a result, so a replay lacks the change")

    def _undo(self) -> None:
        if self._last_try:
            snapshot, changed = self._last_try
            snapshot.undo([value for value in changed if not self._outlives(value)])

    def _write(self, snapshot: _state.Snapshot) -> None:
        call = current_scope()
        try:
            call.notes["changes"] = self._written = snapshot.changes()
        except (Unrecordable, RecursionError) as error:
            self._last_try = snapshot, []
            remedy = "Make such a member together with the context, or begin its name with an underscore"
            self._lose(call, f"a replay cannot restore that: {error}. {remedy}")
        if self._is_abandoned and not self._scope.is_suspended:
            self._lose(call, "the agent no longer waits for the call, so a replay lacks the change")

    def _outlives(self, value: object) -> bool:
        """An object that another execution has changed, such as a store at module level, is not this step's state."""
        return _changed_by.get(id(value), (value, self._execution))[1] is not self._execution

    def _lose(self, scope: Scope, cause: str) -> None:
        problem = f"The tool {self._tool!r} has changed its framework's context, and {cause}."
        scope.unrecorded.note(problem, is_lost=True)
