"""Tests agents on the real engine, with a temporary database, scripted models and a clock that skips.

`replay` executes an agent against a step that production has recorded.
"""

from collections.abc import Mapping, Sequence
from contextlib import nullcontext
from dataclasses import asdict, dataclass, field
from os import PathLike, fspath
from types import TracebackType
from typing import Any, Generic, Literal, Self, TypeVar, Unpack, overload

from . import _defaults, _runs
from ._json import Duration, dump, load, milliseconds
from ._recorded import dump_for_reader
from ._replay import ReplayDiverged, Replayed, ReplayError, ReplaySuspended, replay
from ._serve import Lifespan
from ._test_gateway import GatewayProcess
from ._worker import Served
from .agents import Agent
from .callers import Caller
from .contracts import Contract, In, Out
from .errors import CoordinationError
from .settings import RunSettings, _settings_json

__all__ = [
    "Embeddings",
    "ProviderError",
    "Question",
    "ReplayDiverged",
    "ReplayError",
    "ReplaySuspended",
    "Replayed",
    "Reply",
    "Run",
    "RunFailed",
    "TestHost",
    "TestHostError",
    "TokenCount",
    "ToolCall",
    "replay",
]

T = TypeVar("T")

# What the gateway may need beyond the test's own limit, to start or to describe what is still busy.
_MARGIN_SECONDS = 30


@dataclass(frozen=True)
class ToolCall:
    """A scripted model's call of a tool."""

    name: str
    arguments: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True)
class Embeddings:
    """A scripted model's vectors, one for each input."""

    embeddings: Sequence[Sequence[float]]


@dataclass(frozen=True)
class TokenCount:
    """A scripted provider's count of a prompt's tokens."""

    tokens: int


@dataclass(frozen=True)
class ProviderError:
    """A scripted provider's HTTP error. A retry takes the next reply."""

    status: int
    code: str | None = None
    message: str | None = None


Reply = str | ToolCall | Sequence[str | ToolCall] | Embeddings | TokenCount | ProviderError
"""One reply of a scripted model."""


@dataclass(frozen=True)
class Run(Generic[Out]):
    """A run of a test host."""

    id: str
    output_type: type[Out] = field(repr=False)


@dataclass(frozen=True)
class Question:
    """An open question of a run, or of one of its child runs."""

    id: str
    text: str
    subject: Any
    assignee: str | None


class TestHostError(CoordinationError):
    """A replay differs, a run waits for something that the test has not given it, or an operation is invalid."""

    __test__ = False


class RunFailed(CoordinationError):
    """The run has ended without completing. The text has the tracebacks of its agents."""

    def __init__(self, message: str, status: str, reason: str | None) -> None:
        super().__init__(message)
        self.status = status
        self.reason = reason


class TestHost:
    """Runs agents in a thread of this process, so that mocks work. Use it in a `with` block.

    `defaults` names the release whose defaults the host has: give it what you give `serve`.
    `models` has the replies of each backend, in their order; no provider is called. With `replay`, each step is
    replayed when it completes or is suspended, and a difference fails the test. `suspend_at_every_call` suspends each
    step before each call that follows a result, as a crash could. `timeout` limits the real time of each call.
    `consensus` is the file of voters and policies, and `mcp` the lock file of MCP servers, which are really called.
    `lifespan` is that of `serve`. The command `coordination` must be on the PATH, or its path in COORDINATION_BIN.
    """

    __test__ = False

    def __init__(
        self,
        agents: Sequence[Served],
        *,
        defaults: str | None = None,
        models: Mapping[str, Sequence[Reply]] | None = None,
        replay: bool = True,
        suspend_at_every_call: bool = False,
        timeout: Duration = 60,
        consensus: str | PathLike[str] | None = None,
        mcp: str | PathLike[str] | None = None,
        lifespan: Lifespan | None = None,
    ) -> None:
        self._consensus = None if consensus is None else fspath(consensus)
        self._mcp = None if mcp is None else fspath(mcp)
        self._lifespan = lifespan or nullcontext
        self._agents = agents
        self._defaults = _defaults.choose(defaults)
        self._scripts = {backend: _script(replies) for backend, replies in (models or {}).items()}
        self._replay = replay
        self._suspend_at_every_call = suspend_at_every_call
        self._timeout_ms = milliseconds(timeout) or 0
        self._gateway: GatewayProcess | None = None

    def __enter__(self) -> Self:
        self._gateway = GatewayProcess(self._agents, self._defaults, self._lifespan, self._mcp)
        try:
            self._ask(
                "start",
                models=self._scripts,
                replay=self._replay,
                suspendAtEveryCall=self._suspend_at_every_call,
                timeoutMs=self._timeout_ms,
                consensus=self._consensus,
            )
        except BaseException:
            self._close(has_stopped=False)
            raise
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        has_stopped = False
        try:
            # The last replays must not hide the test's own failure.
            if error is None:
                self._ask("stop")
                has_stopped = True
        except TestHostError:
            # A gateway that has answered exits by itself, and a signal would race that.
            has_stopped = True
            raise
        finally:
            self._close(has_stopped=has_stopped)

    def submit(
        self,
        agent: Agent[In, Out] | Contract[In, Out],
        input: In,
        *,
        within: Duration | None = None,
        caller: Caller | None = None,
        **settings: Unpack[RunSettings],
    ) -> Run[Out]:
        """Start a run. `within` replaces its deadline of seven days."""
        return self._submit(
            agent, input, caller, withinMs=milliseconds(within), settings=_settings_json(settings, RunSettings)
        )

    def turn(
        self,
        agent: Agent[In, Out] | Contract[In, Out],
        key: str,
        input: In,
        *,
        caller: Caller | None = None,
        request_body: Mapping[str, Any] | None = None,
    ) -> Run[Out]:
        """Send a turn to the conversation with this key."""
        return self._submit(agent, input, caller, conversation=key, requestBody=request_body)

    def advance(self, time: Duration) -> None:
        """Skip time, and wait until the engine is idle."""
        self._ask("advance", ms=milliseconds(time))

    def questions(self, run: Run[Any]) -> list[Question]:
        """Wait until the engine is idle, and return the open questions."""
        return [Question(**question) for question in self._ask("questions", runId=run.id)]

    def answer(self, run: Run[Any], question: str, answer: object) -> None:
        """Answer an open question by its id, or a ballot that awaits people by its vote's name. This skips no time."""
        self._ask("answer", runId=run.id, question=question, answer=dump_for_reader(answer))

    def send(self, run: Run[Any], name: str, payload: object = None) -> None:
        """Send the run a message."""
        self._ask("send", runId=run.id, name=name, payload=dump_for_reader(payload))

    def cancel(self, run: Run[Any]) -> None:
        """Request the run's cancellation."""
        self._ask("cancel", runId=run.id)

    def crash_at(self, name: str, when: Literal["before", "after"] = "after") -> None:
        """Let the worker crash at the next call of this effect, read or tool: before its function, or after it.

        The step resumes as it does in production. An undo has the name `undo-NAME`. The test fails if no call gets
        there.
        """
        self._ask("crash", name=name, when=when)

    def shown(self, run: Run[Any], name: str, kind: type[T]) -> T | None:
        """Wait until the engine is idle, and return the value that the run shows under this name."""
        found = self._ask("shown", runId=run.id, name=name)
        value: T | None = None if found is None else load(found, kind)
        return value

    def warnings(self, run: Run[Any]) -> list[str]:
        """Wait until the engine is idle, and return the warnings of the run's own steps, and what its result lacks."""
        return list(self._ask("warnings", runId=run.id))

    def run_to_end(self, run: Run[Out]) -> Out:
        """Skip time until the run has ended, and return its output. Raise RunFailed unless it has completed."""
        output: Out = load(self._ask("runToEnd", runId=run.id), run.output_type)
        return output

    @overload
    def emitted(self, event: str) -> list[Any]: ...

    @overload
    def emitted(self, event: str, returns: type[T]) -> list[T]: ...

    def emitted(self, event: str, returns: Any = Any) -> list[Any]:
        """Return the events of this name that completed steps have emitted, in their order."""
        return [load(message, returns) for message in self._ask("emitted", event=event)]

    def model_requests(self, backend: str) -> list[dict[str, Any]]:
        """Return the JSON bodies that have reached a scripted model. A replayed call does not reach it."""
        return list(self._ask("modelRequests", backend=backend))

    def _submit(
        self, agent: Agent[In, Out] | Contract[In, Out], input: In, caller: Caller | None, **members: object
    ) -> Run[Out]:
        members["caller"] = caller and asdict(caller)
        contract = _runs.contract_of(agent)
        run_id = self._ask("submit", **_runs.callee(contract), input=dump_for_reader(input, contract.input), **members)
        return Run(run_id, contract.output)

    def _ask(self, op: str, **members: object) -> Any:
        __tracebackhide__ = True
        if self._gateway is None:
            raise TestHostError("The test host is not running. Use it in a `with` block.")
        answer = self._gateway.ask({"op": op, **members}, self._timeout_ms / 1000 + _MARGIN_SECONDS)
        if (error := answer.get("error")) is None:
            return answer.get("value")
        if error["kind"] == "run":
            raise RunFailed(error["message"], error["status"], error.get("reason"))
        raise TestHostError(error["message"])

    def _close(self, *, has_stopped: bool) -> None:
        gateway, self._gateway = self._gateway, None
        if gateway is not None:
            gateway.close(has_stopped=has_stopped)


def _script(replies: Sequence[Reply]) -> list[dict[str, Any]]:
    if isinstance(replies, str):
        raise TypeError("A model's script is a list of replies, not a string.")
    return [_reply(reply) for reply in replies]


def _reply(reply: Reply) -> dict[str, Any]:
    if isinstance(reply, Embeddings | TokenCount | ProviderError):
        return asdict(reply)
    parts = [reply] if isinstance(reply, str | ToolCall) else reply
    texts = [part for part in parts if isinstance(part, str)]
    calls = [
        {"name": part.name, "arguments": dump(dict(part.arguments))} for part in parts if isinstance(part, ToolCall)
    ]
    return {"text": "".join(texts) if texts else None, "toolCalls": calls}
