"""The code of one step or one call, and its requests to the gateway."""

import asyncio
import hashlib
import inspect
import os
import threading
from collections.abc import Awaitable, Callable, Mapping
from contextvars import Context, ContextVar, copy_context
from dataclasses import dataclass, field
from typing import Any, NoReturn, Protocol, TypeAlias
from weakref import WeakKeyDictionary, WeakSet

from . import _defaults, _failures
from ._activation import Activity
from ._hazards import Hazards
from ._json import MAX_REQUEST_BYTES, REWRITES_PATHS, Json, JsonObject, RequestTooLarge, encode
from ._unrecorded import UnrecordedWork
from ._values import Unrecordable
from .errors import CoordinationError, PermanentFailure

Function: TypeAlias = Callable[[JsonObject], Awaitable[Json]]
"""Gets the gateway's `call` message, and runs in the scope of that call."""

SCOPE: ContextVar["Scope | None"] = ContextVar("coordination.scope", default=None)
AFTER: ContextVar[int] = ContextVar("coordination.after", default=0)
"""The id of the flow's previous request. Stored histories depend on it."""

FROM_THREAD: ContextVar[bool] = ContextVar("coordination.from_thread", default=False)

TimeLimit: TypeAlias = tuple[asyncio.TimerHandle, str | None]
TIME_LIMITS: ContextVar[tuple[TimeLimit, ...]] = ContextVar("coordination.time_limits", default=())
"""The timers of the enclosing `asyncio.timeout` and `wait_for`, which a suspension would lose, with their places."""

DURABLE_LIMIT: ContextVar[str | None] = ContextVar("coordination.durable_limit", default=None)
"""The name of the enclosing `ctx.timeout`."""

_NULLABLE = {"value", "args", "input", "payload"}
_NAMED = {"model", "tool", "read", "effect", "mcp"}
"""The requests that name the framework's agent which makes them."""
_PLACES = {
    "effect": "an effect's arguments",
    "read": "a read's arguments",
    "child": "a child run's input",
    "start": "a run's input",
    "vote": "a vote",
    "mcp": "a tool's arguments",
    "send": "a message",
    "ask": "a question",
    "return": "the output",
}


class Write(Protocol):
    def __call__(self, line: bytes, body: bytes = b"", /) -> None:
        """Send a line, and the bytes that it announces."""


def current_scope() -> "Scope":
    scope = SCOPE.get()
    if scope is None:
        raise CoordinationError(
            "The context was used outside its step. Use it in the agent, or in a task of the agent."
        )
    if scope.thread != threading.get_ident() or FROM_THREAD.get():
        raise CoordinationError("A thread has used the context. Make the function that uses it an `async def`.")
    return scope


def mistake(message: str) -> Exception:
    """Return the error for a misuse. An effect's function may have acted, so its failure is not certain."""
    scope = SCOPE.get()
    return PermanentFailure(message) if scope is None or scope.is_step else CoordinationError(message)


def end_step(error: BaseException) -> NoReturn:
    """Raise an error that ends the scope even if a framework swallows it."""
    scope = current_scope()
    if not scope.has_failed:
        scope.fail(error)
    raise error


def running_time_limits() -> tuple[TimeLimit, ...]:
    now = asyncio.get_running_loop().time()
    return tuple((timer, place) for timer, place in TIME_LIMITS.get() if not timer.cancelled() and timer.when() > now)


_GATHERED: "WeakKeyDictionary[Callable[[Any], object], WeakSet[StepTask]]" = WeakKeyDictionary()
"""The tasks of each `asyncio.gather` that has not ended, by the callback that it has given them."""


class StepTask(asyncio.Task[Any]):
    """Knows whether anything has waited for it, which tells the loser of a race from a forgotten task."""

    parent: "asyncio.Task[Any] | None" = None
    scope: "Scope | None" = None
    is_awaited = False
    has_lost = False
    """Whether its last awaiter has stopped waiting for it, as `asyncio.wait` does when another task has won."""
    _awaiters = 0

    def add_done_callback(self, callback: Callable[[Any], object], /, *, context: Context | None = None) -> None:
        # A set that only keeps tasks alive does not wait for them.
        if not isinstance(getattr(callback, "__self__", None), set):
            self.is_awaited = True
            self._count_awaiters(1)
        super().add_done_callback(callback, context=copy_context() if context is None else context)
        if getattr(callback, "__qualname__", "") == "gather.<locals>._done_callback":
            _GATHERED.setdefault(callback, WeakSet()).add(self)
            super().add_done_callback(lambda _: self._abandon_siblings(callback))

    def _abandon_siblings(self, gathering: Callable[[Any], object]) -> None:
        """`asyncio.gather` ends at its first error, but leaves its callback on the other tasks."""
        outer = inspect.getclosurevars(gathering).nonlocals.get("outer")
        if outer is not None and outer.done():
            for task in _GATHERED.pop(gathering, ()):
                if not task.done():
                    task._count_awaiters(-1)

    def remove_done_callback(self, callback: Callable[[Any], object], /) -> int:
        removed = super().remove_done_callback(callback)
        if removed:
            self._count_awaiters(-removed)
        return removed

    def _count_awaiters(self, change: int) -> None:
        self._awaiters += change
        if self.has_lost != (self._awaiters == 0):
            self.has_lost = not self.has_lost
            if self.scope is not None:
                self.scope.races_have_changed = True


def _has_lost(task: asyncio.Task[Any] | None) -> bool:
    return isinstance(task, StepTask) and not task.done() and (task.has_lost or _has_lost(task.parent))


def _is_forgotten(task: asyncio.Task[Any] | None) -> bool:
    if not isinstance(task, StepTask) or task.cancelling():
        return False
    return not (task.is_awaited or task.done()) or _is_forgotten(task.parent)


async def _awaiting(code: Callable[[], Awaitable[Json]]) -> Json:
    return await code()


@dataclass(frozen=True, slots=True)
class Pending:
    """A request whose result has not been delivered."""

    scope: "Scope"
    id: int
    future: asyncio.Future[Json]
    functions: Mapping[str, Function]
    on_part: Callable[[JsonObject], None] | None
    advances: bool
    body: bytes | None
    """The HTTP body of a model call."""
    task: asyncio.Task[Any] | None = field(default_factory=asyncio.current_task)
    context: Context = field(default_factory=copy_context)
    """The caller's context variables, with which the functions run."""

    async def result(self) -> Json:
        try:
            return await self.future
        except asyncio.CancelledError:
            self.cancel()
            raise

    def cancel(self) -> None:
        """Stop waiting. The functions stay, because an effect goes on."""
        self.future.cancel()
        if self.advances and self.id in self.scope.pending:
            self.scope.notify("cancel", target=self.id)


class Scope:
    """Collects the requests that its code makes, and sends them in one batch when none of that code is ready."""

    def __init__(self, number: int, start: JsonObject, write: Write) -> None:
        self.number = number
        self.start = start
        self.thread = threading.get_ident()
        self.loop = asyncio.get_running_loop()
        self.activity = Activity(self._flush)
        self.pending: dict[int, Pending] = {}
        self.tasks: set[asyncio.Task[Any]] = set()
        self.unawaited: dict[object, str] = {}
        self.streams: set[int] = set()
        self.races_have_changed = False
        self._racers: dict[int, bool] = {}
        """The open child runs and questions, and whether the gateway knows that they have lost a race."""
        self.closed = False
        self.has_failed = False
        self.is_replaying = bool(self.is_step and start.get("isReplay"))
        self.is_suspended = False
        self.bodies: str | None = None
        """When the gateway wants the bodies of model calls. An older gateway wants each inside its request."""
        self.unrecorded = UnrecordedWork()
        self.sent: list[str] = []
        """The method of each HTTP request that a call's function has sent, and OTHER for each other connection."""
        self.hazards = Hazards()
        self.channels: set[int] = set()
        self.contexts = asyncio.Lock()
        """Held during each call of a tool that gets a framework's context."""
        self.jobs: list[asyncio.Future[Any]] = []
        """The thread jobs of a framework's tool, which a cancellation does not end."""
        self.notes: JsonObject = {}
        """What the function of a tool records beside its outcome."""
        self._write = write
        self._batch: list[bytes] = []
        self._last_id = 0
        self._in_activation = False
        self._main: asyncio.Task[Json] | None = None
        self._exit: RuntimeError | None = None

    @property
    def is_step(self) -> bool:
        return bool(self.start["scope"] == self.number)

    def has(self, behavior: _defaults.Behavior) -> bool:
        """Whether the defaults under which the step began turn this behavior on."""
        return behavior in _defaults.behaviors_of(self.start)

    def run(self, code: Callable[[], Awaitable[Json]], inherited: Context | None = None) -> None:
        """Start the scope's code as its first activation. It inherits context variables, except the SDK's own."""
        context = Context() if inherited is None else inherited.copy()
        context.run(SCOPE.set, self)
        context.run(AFTER.set, 0)
        context.run(TIME_LIMITS.set, ())
        context.run(REWRITES_PATHS.set, os.sep != "/" and self.has("writesPortablePaths"))
        self._in_activation = True
        self._main = asyncio.get_running_loop().create_task(_awaiting(code), context=context)
        self._main.add_done_callback(self._return, context=context)

    def notify(self, op: str, /, **members: Json) -> int:
        """Make a one-way request, and return its id."""
        return self._post(op, members)

    async def request(self, op: str, /, **members: Json) -> Json:
        return await self.open(op, members).result()

    async def immediate(self, op: str, /, **members: Json) -> Json:
        """Make a request that the gateway answers at once, and that leaves the flow where it is."""
        return await self.open(op, members, advances=False).result()

    def open(
        self,
        op: str,
        members: JsonObject,
        *,
        functions: Mapping[str, Function] | None = None,
        on_part: Callable[[JsonObject], None] | None = None,
        advances: bool = True,
        body: bytes | None = None,
    ) -> Pending:
        """Make a request without waiting for its result."""
        is_wait = op in ("ask", "approve", "sleep", "child", "vote") or (op == "receive" and members.get("timeoutMs"))
        if is_wait and (limits := running_time_limits()):
            place = limits[-1][1]
            raise mistake(
                f"ctx.{op} can suspend the step, which ends `asyncio.timeout` and `wait_for`. Use `ctx.timeout`."
                + (f" The timer was started at {place}." if place else "")
            )
        future = asyncio.get_running_loop().create_future()
        number = self._post(op, members if body is None else members | self._describe(body))
        pending = Pending(self, number, future, functions or {}, on_part, advances, body)
        if self.closed:
            future.cancel()
        else:
            self.pending[pending.id] = pending
            if body is not None and self.bodies == "atOnce":
                self.send_body(pending.id)
            if op in ("child", "ask") and self.has("watchesRaces"):
                self._racers[pending.id] = False
                self.races_have_changed |= _has_lost(pending.task)
        if advances:
            AFTER.set(pending.id)
        return pending

    def send_body(self, request: int) -> None:
        """Send the body of a request as bytes, so that neither side escapes it."""
        body = (pending.body if (pending := self.pending.get(request)) else None) or b""
        self._write(encode({"type": "body", "scope": self.number, "request": request, "bytes": len(body)}), body)

    def _describe(self, body: bytes) -> JsonObject:
        """Return the members that stand for a body in its request."""
        if self.bodies is None:
            return {"body": body.decode()}
        if len(body) > MAX_REQUEST_BYTES:
            raise RequestTooLarge(
                len(body), "Shorten the prompt, or pass large files by their URL or the provider's id."
            )
        return {"digest": hashlib.sha256(body).hexdigest()}

    def deliver(self, message: JsonObject) -> None:
        """Open an activation with the result of one request."""
        self._in_activation = True
        self.is_replaying = bool(message.get("isReplay"))
        self.bodies = message.get("bodies")
        self.activity.mark()
        pending = self.pending.pop(message["request"], None)
        self._racers.pop(message["request"], None)
        if pending is None or pending.future.done():
            return
        if (error := message.get("error")) is None:
            pending.future.set_result(message.get("value"))
        elif error["kind"] == "cancelled":
            pending.future.cancel()
        else:
            try:
                pending.future.set_exception(_failures.from_wire(error))
            except Unrecordable as refusal:
                self.fail(refusal)

    def fail(self, error: BaseException) -> None:
        """End the scope with this error, whatever its code does next."""
        self.has_failed = True
        wire = _failures.to_wire(error)
        if not self.is_step:
            wire |= _failures.call_facts(error, wire["kind"], self.sent, records_errors=self.has("recordsErrors"))
        try:
            self.notify("return", error=wire)
        except ValueError:
            self.notes = {}
            self.notify("return", error=wire)

    def exit(self, error: SystemExit | KeyboardInterrupt) -> None:
        """Cancel the scope's code and fail it, instead of ending the process."""
        if self._exit is None:
            cause = f"called sys.exit({error.code!r})" if isinstance(error, SystemExit) else "raised KeyboardInterrupt"
            self._exit = RuntimeError(f"The code has {cause}.")
            # Only the place counts. The exit's own causes say nothing about what a function has done.
            self._exit.__traceback__ = error.__traceback__
            # An agent may catch its cancellation and go on. A function may be acting, so only its return ends it.
            if self.is_step:
                self.fail(self._exit)
            self.abort()

    def abort(self) -> None:
        if self._main is not None:
            self._main.cancel()

    def close(self) -> None:
        """Cancel the scope's code, and send nothing more."""
        self.closed = True
        self.abort()
        for task in list(self.tasks):
            task.cancel()
        while self.pending:
            self.pending.popitem()[1].future.cancel()

    def _report_races(self) -> None:
        if not self.races_have_changed or self.closed:
            return
        self.races_have_changed = False
        for target, was_lost in self._racers.items():
            if _has_lost(self.pending[target].task) != was_lost:
                self._racers[target] = not was_lost
                # A batch is flushed outside any flow.
                Context().run(self._append, "lost", {"target": target, "isLost": not was_lost})

    def _post(self, op: str, members: JsonObject) -> int:
        self._report_races()
        if self.unrecorded.has_ids and op in _PLACES and "error" not in members:
            self.unrecorded.check_ids(encode(members), _PLACES[op])
        if op == "return" and self.unrecorded.changed:
            members["changed"] = self.unrecorded.changed
        if op == "return" and self.notes:
            members["notes"] = self.notes
        if op in _NAMED and (adapter := self.start.get("adapter")):
            members = members | {"agent": adapter.agent_name()}
        while self.unrecorded.unreported:
            self._append("unrecorded", self.unrecorded.unreported.popleft())
        return self._append(op, members | self.hazards.facts() if op == "return" else members)

    def _append(self, op: str, members: JsonObject) -> int:
        request = {name: value for name, value in members.items() if value is not None or name in _NULLABLE}
        # Encoding now raises in the caller, and keeps later changes of the arguments out of the request.
        line = encode({"op": op, **request, "id": self._last_id + 1, "after": AFTER.get()})
        if len(line) > MAX_REQUEST_BYTES:
            raise RequestTooLarge(len(line), "Store large values elsewhere, and pass a reference.")
        self._last_id += 1
        if not self.closed:
            self._batch.append(line)
            self.activity.mark()
        return self._last_id

    def _return(self, main: asyncio.Task[Json]) -> None:
        try:
            value = main.result()
            # A call's function may have acted, so it must not report a certain failure.
            if self.unawaited and self.is_step:
                raise PermanentFailure(next(iter(self.unawaited.values())))
            # An agent may stop reading a stream.
            waiting = (one.task for one in self.pending.values() if not (one.future.done() or one.id in self.streams))
            if self.is_step and any(map(_is_forgotten, waiting)):
                raise PermanentFailure(
                    "The agent returned while a task that nothing awaits had an open call of the context. "
                    "Await or cancel the task, or use `asyncio.TaskGroup`."
                )
            self._send_result(value)
        except BaseException as error:
            if isinstance(error, Unrecordable) and error.is_result and not self.is_step:
                self.notify("return", value=None, unrecordable=str(error))
            else:
                self.fail(self._exit or error)

    def _send_result(self, value: Json) -> None:
        try:
            self.notify("return", value=value)
        except ValueError as error:
            # The function has succeeded, so the error must not count as its own.
            if self.is_step or not (isinstance(error, RequestTooLarge) or self.notes):
                raise
            self.notes = {}
            cause = (
                "it is too large" if isinstance(error, RequestTooLarge) else "its changes of the context are no JSON"
            )
            self.notify("return", value=None, unrecordable=f"its result was not kept: {cause}")

    def _flush(self) -> None:
        self._report_races()
        if not self.closed and (self._batch or self._in_activation):
            ends = b',"ends":true' if self._in_activation else b""
            self._write(b'{"type":"batch","scope":%d,"requests":[%b]%b}' % (self.number, b",".join(self._batch), ends))
        self._batch.clear()
        self._in_activation = False
