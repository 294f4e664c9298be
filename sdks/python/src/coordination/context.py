"""What an agent can ask of the engine."""

from collections.abc import Awaitable, Callable, Collection, Coroutine, Iterable, Iterator, Mapping
from contextlib import AbstractAsyncContextManager, contextmanager
from copy import deepcopy
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Any, Generic, TypeVar, Unpack, overload
from uuid import UUID

from . import _effects, _models, _results, _runs, _timeout, _tools, _values
from ._awaits import must_await
from ._failures import number_of
from ._json import Duration, Json, JsonObject, dump, members, milliseconds, reading_schemas, return_type, schema_of
from ._recorded import dump_for_reader, load_recorded
from ._records import keep_unread
from ._runs import BallotChoice, Option
from ._scope import AFTER, SCOPE, current_scope
from ._unrecorded import IS_ALLOWED
from .callers import Caller
from .checks import AnswerCheck
from .contracts import Contract
from .conversation import Conversation
from .effects import EffectClass, EffectOptions, Happened, Probe
from .errors import Failure, PermanentFailure
from .mcp import McpResult, McpTool, _tools_of
from .settings import ChildSettings, RunSettings, _settings_json

if TYPE_CHECKING:
    from types import UnionType
    from typing import _SpecialForm

    from .agents import Agent

T = TypeVar("T")
In = TypeVar("In")


@dataclass(frozen=True)
class Message(Generic[T]):
    """A message that was sent to the run."""

    id: str
    name: str
    payload: T
    sent_at: datetime


@dataclass(frozen=True)
class BudgetLeft:
    """What the step may still spend. None means that there is no limit."""

    usd: float | None
    tokens: int | None


@must_await("effect", "read", "ask", "child", "start", "vote", "mcp", "send", "receive", "sleep", "keep")
class Context:
    """One execution of a step. What it returns is recorded, and a replay gets the same values in the same order.

    Use it in the agent and in any of the agent's tasks, but not in a thread. A duration is a `timedelta` or a number
    of seconds.
    """

    def __init__(self, start: JsonObject) -> None:
        self._start = start
        self.run_id = UUID(start["runId"])
        self.root_run_id = UUID(start["rootRunId"])
        self.step_id: str = start["stepId"]
        self.attempt: int = start["attempt"]
        self.agent_type: str = start.get("agentType") or start["contract"].rpartition(".v")[0]
        self.tenant: str = start["tenant"]
        caller = start.get("caller")
        self.caller = Caller(caller["subject"], caller.get("claims") or {}, caller.get("team")) if caller else None
        self.request_body: dict[str, Any] | None = start.get("requestBody")
        self.deadline = datetime.fromisoformat(start["deadline"]) if start.get("deadline") else None
        self.fencing_token: int | None = start.get("fencingToken")
        self.traceparent: str | None = start.get("traceparent")
        self._conversation = Conversation(start["conversation"]) if start.get("conversation") else None
        self._read_records: dict[str, tuple[Json, Json]] = {}

    @property
    def is_in_conversation(self) -> bool:
        """Whether the step is a turn of a conversation."""
        return self._conversation is not None

    @property
    def started_at(self) -> datetime:
        """When the step began, in UTC. It is the same in every replay, so a prompt can take today's date from it."""
        if not (started_at := self._start.get("startedAt")):
            raise RuntimeError("The gateway does not send the step's start time. Upgrade the coordination command.")
        return datetime.fromisoformat(started_at)

    @property
    def is_replaying(self) -> bool:
        """Whether an earlier execution has run this code already. Use it for logs, never to choose a call."""
        return bool((scope := SCOPE.get()) and scope.is_replaying)

    @property
    def is_suspended(self) -> bool:
        """Whether the step waits, so that a `CancelledError` ends only this execution."""
        return bool((scope := SCOPE.get()) and scope.is_suspended)

    @property
    def conversation(self) -> Conversation:
        """The history and the state of the conversation whose turn this step is."""
        if self._conversation is None:
            raise PermanentFailure(
                f"Agent type '{self.agent_type}' uses ctx.conversation, but this step is no turn of a conversation. "
                "Send its input as a turn, or check ctx.is_in_conversation."
            )
        return self._conversation

    def model(
        self, backend: str, *, client: _models.ModelClient | None = None, check: AnswerCheck | None = None
    ) -> dict[str, Any]:
        """Return the options for a model's asynchronous client: `AsyncOpenAI(**ctx.model("openai"))`.

        The gateway journals, retries, limits and charges the client's calls. One that fails raises `EffectFailure`.

        Args:
            backend: The NAME in the gateway's variables `COORDINATION_MODEL_NAME_URL` and `_KEY`, in lower case.
            client: The package that gets the options. The default is `anthropic` for that backend, or else `openai`.
            check: Judges each final answer, and returns what is wrong with it or None. After a rejected answer, the
                model is told why and asked once more, and then its fallback. It must not call the context.
        """
        return _models.client_options(backend, client, check)

    def tool(
        self,
        function: Callable[..., object],
        effect_class: EffectClass = "irreversible",
        *,
        name: str | None = None,
        approval: _tools.Approval = False,
        assignee: str | None = None,
        default: tuple[Duration, bool] | None = None,
        **options: Unpack[EffectOptions],
    ) -> Callable[..., Coroutine[Any, Any, Any]]:
        """Wrap a function for a framework, so that a model's calls of it are effects.

        The wrapper returns the result, or a text for the model: about a rejection, a repeated call, or a failure that
        the model can remedy. Other failures are raised. Without the defaults 0.6, the result is plain JSON.

        Args:
            function: Its arguments are JSON or Pydantic values, or a framework's run context. A plain `def` runs in a
                thread. The model sees neither what a `functools.partial` binds, nor a parameter named
                `idempotency_key`, which gets the effect's key.
            effect_class: Use `pure` for a lookup. A keyed or irreversible tool with parameters needs a `scope`.
            name: The name that the model sees. The default is the function's.
            approval: Whether a person must approve a call first, or a predicate with some of the function's parameters.
            assignee: Who should answer that question.
            default: The time after which it gets an answer by itself, and that answer.
            options: See `EffectOptions`.
        """
        return _tools.declare(function, effect_class, name, approval, assignee, default, options, self._start)

    @overload
    async def effect(
        self,
        name: str,
        effect_class: EffectClass,
        args: object,
        function: Callable[[str], object],
        *,
        returns: type[T],
        probe: Callable[[str], Awaitable[Happened[T] | Probe]] | None = None,
        decision: bool = False,
        **options: Unpack[EffectOptions],
    ) -> T: ...
    @overload
    async def effect(
        self,
        name: str,
        effect_class: EffectClass,
        args: object,
        function: Callable[[str], object],
        *,
        returns: object = None,
        probe: Callable[[str], Awaitable[Happened[Any] | Probe]] | None = None,
        decision: bool = False,
        **options: Unpack[EffectOptions],
    ) -> Any: ...
    async def effect(
        self,
        name: str,
        effect_class: EffectClass,
        args: object,
        function: Callable[[str], object],
        *,
        returns: object = None,
        probe: Callable[[str], Awaitable[Happened[Any] | Probe]] | None = None,
        decision: bool = False,
        **options: Unpack[EffectOptions],
    ) -> Any:
        """Change something outside, and record the result. A replay returns it without calling the function.

        Args:
            name: The tool's name.
            effect_class: Says whether the gateway may repeat a call whose outcome is unknown.
            args: Everything that the call depends on. A replay with other arguments is held.
            function: Makes the call. It gets the idempotency key.
            returns: The type to which the result is converted. Under the defaults 0.6 it otherwise comes back as it
                was returned. Without them, it has the function's return annotation, or else is plain JSON.
            probe: Asks the target whether the call with this key has happened.
            decision: Presents the decision of the step's ballot.
            options: See `EffectOptions`.

        Raises:
            EffectFailure: The call has failed. An exception other than `PermanentFailure`, `TransientFailure` or an
                HTTP error leaves its outcome unknown, and a person resolves that unless the class can.
        """
        tool = _effects.tool_members(name, effect_class, options)
        request = {"tool": tool} | _effects.arguments(args)
        flags = {"probe": probe is not None or None, "decision": decision or None}
        annotated = return_type(function)
        # An undo does not know the declared type, so its effect's result is recorded with its class.
        is_undone = any(name in (undo, undo.rpartition("@")[0]) for undo in self._start.get("undone", ()))
        kind = Any if is_undone else returns or annotated
        functions = {"call": _effects.calling(name, function, kind, takes_key=True)}
        if probe:
            functions["probe"] = _effects.probing(probe, kind)
        call = current_scope().open("effect", request | flags, functions=functions)
        recorded = await call.result()
        with _results.after_effect():
            result = _results.read(recorded, returns, annotated)
            _effects.supply_facts(call, tool, result)
            return result

    @overload
    async def read(
        self,
        name: str,
        args: object,
        function: Callable[[], object],
        *,
        returns: type[T],
        **options: Unpack[EffectOptions],
    ) -> T: ...
    @overload
    async def read(
        self,
        name: str,
        args: object,
        function: Callable[[], object],
        *,
        returns: object = None,
        **options: Unpack[EffectOptions],
    ) -> Any: ...
    async def read(
        self,
        name: str,
        args: object,
        function: Callable[[], object],
        *,
        returns: object = None,
        **options: Unpack[EffectOptions],
    ) -> Any:
        """Read something outside, and record it. The arguments mean the same as those of `effect`."""
        tool = _effects.tool_members(name, "pure", options)
        request = {"tool": tool} | _effects.arguments(args)
        annotated = return_type(function)
        functions = {"call": _effects.calling(name, function, returns or annotated, takes_key=False)}
        call = current_scope().open("read", request, functions=functions)
        result = _results.read(await call.result(), returns, annotated)
        _effects.supply_facts(call, tool, result)
        return result

    def trust(self, kind: str, value: object) -> None:
        """Declare a fact that this step's guarded calls may rely on. No model and no stranger may have chosen it."""
        current_scope().notify("trust", kind=kind, value=dump(value))

    async def effect_key(self, tool: str, *scope: str) -> str:
        """Return an idempotency key that is the same in every attempt of this step."""
        return str(await current_scope().immediate("key", tool=tool, scope=list(scope)))

    async def now(self) -> datetime:
        """Return the time, and record it."""
        return datetime.fromisoformat(await current_scope().immediate("now"))

    async def uuid(self) -> UUID:
        """Return a new id that is the same in every replay."""
        return UUID(await current_scope().immediate("uuid"))

    async def random(self) -> float:
        """Return a number from 0 up to 1 that is the same in every replay. Do not use it for secrets."""
        return float(await current_scope().immediate("random"))

    async def sleep(self, duration: Duration) -> None:
        """Sleep durably, for up to 366 days. The step releases its slot, and survives restarts."""
        await current_scope().request("sleep", ms=milliseconds(duration))

    def timeout(self, name: str, limit: Duration) -> AbstractAsyncContextManager[None]:
        """Limit an `async with` block like `asyncio.timeout`, but durably. It raises `TimeoutError`.

        An effect that the block was waiting for goes on. Under the defaults 0.7, a child run is cancelled and awaited.
        """
        return _timeout.timeout(name, limit)

    @contextmanager
    def branch(self, name: str) -> Iterator[None]:
        """Name the calls in a `with` block, so that a replay tells them from equal calls of a parallel task."""
        before = AFTER.get()
        AFTER.set(current_scope().notify("branch", name=name))
        try:
            yield
        finally:
            AFTER.set(before)

    @contextmanager
    def unrecorded(self) -> Iterator[None]:
        """Declare that a replay may repeat the HTTP requests of a `with` block, and lose what its functions assign."""
        before = IS_ALLOWED.get()
        IS_ALLOWED.set(True)
        try:
            yield
        finally:
            IS_ALLOWED.set(before)

    @overload
    async def ask(
        self,
        name: str,
        text: str,
        answer: type[T],
        *,
        subject: object = None,
        assignee: str | None = None,
        default: tuple[Duration, T] | None = None,
    ) -> T: ...
    @overload
    async def ask(
        self,
        name: str,
        text: str,
        answer: "_SpecialForm | UnionType",
        *,
        subject: object = None,
        assignee: str | None = None,
        default: tuple[Duration, object] | None = None,
    ) -> Any: ...
    async def ask(
        self,
        name: str,
        text: str,
        answer: Any,
        *,
        subject: object = None,
        assignee: str | None = None,
        default: tuple[Duration, object] | None = None,
    ) -> Any:
        """Ask a person, and wait durably for the answer.

        Args:
            name: The question's id.
            text: The question.
            answer: The answer's type.
            subject: The data to decide on, which is shown with the text.
            assignee: Who should answer.
            default: A duration, and the answer that applies when it has passed.
        """
        check = _results.checking(answer)
        request = members(
            name=name,
            text=text,
            schema=schema_of(answer),
            subject=_effects.stable(subject, dump),
            assignee=assignee,
            default=default and {"afterMs": milliseconds(default[0]), "answer": dump_for_reader(default[1])},
            check=bool(check) or None,
        )
        return load_recorded(await current_scope().open("ask", request, functions=check).result(), answer)

    @overload
    async def child(
        self, name: str, agent: "Agent[In, T] | Contract[In, T]", input: In, **settings: Unpack[ChildSettings]
    ) -> T: ...
    @overload
    async def child(
        self, name: str, agent: str, input: object, *, returns: type[T], **settings: Unpack[ChildSettings]
    ) -> T: ...
    @overload
    async def child(self, name: str, agent: str, input: object, **settings: Unpack[ChildSettings]) -> Any: ...
    async def child(
        self,
        name: str,
        agent: "Agent[Any, Any] | Contract[Any, Any] | str",
        input: object,
        *,
        returns: Any = Any,
        **settings: Unpack[ChildSettings],
    ) -> Any:
        """Start a child run once per name, and wait durably for its output. The agent may be in any language.

        A deployment may change the settings, and a child run that has started keeps its own.

        Raises:
            ChildRunFailure: The run has not completed, or its decision was not to allow it.
        """
        contract = _runs.contract_of(agent, returns)
        returns = contract.output
        more = members(outputSchemas=reading_schemas(returns), settings=_settings_json(settings, ChildSettings))
        output = await current_scope().request(
            "child", name=name, **_runs.callee(contract), input=_effects.stable(input), **more
        )
        return load_recorded(output, returns)

    def accept_standing_acts(self, name: str) -> None:
        """Let the step act, whatever the child run of this name has left or still does. This undoes nothing.

        Under the defaults 0.7, a step otherwise fails before its next act if a child run has failed or passed a time
        limit with an act that stands or is in doubt, or if it has lost a race and still runs.
        """
        current_scope().notify("accept", name=name)

    async def start(
        self,
        agent: "Agent[In, Any] | Contract[In, Any] | str",
        input: In,
        *,
        detached: bool = False,
        key: str | None = None,
        **settings: Unpack[RunSettings],
    ) -> UUID:
        """Start a run once, and return its id without waiting for it.

        Args:
            agent: Its agent, in any language.
            input: Its input.
            detached: Whether it goes on if this run is cancelled. It inherits this run's budgets in any case.
            key: An idempotency key. The same key gives the same run, also in another step.
            settings: See `RunSettings`.
        """
        request = _runs.callee(_runs.contract_of(agent)) | {"input": _effects.stable(input), "detached": detached}
        return UUID(
            await current_scope().request("start", **request, key=key, settings=_settings_json(settings, RunSettings))
        )

    async def vote(
        self, name: str, policy: str, question: str, options: Iterable[Option], *, subject: object = None
    ) -> BallotChoice[Option]:
        """Ask the voters of a policy to choose among strings or an enum's members, and wait durably for the ballot.

        The result authorizes no effect. For that, call a child run with a `Decision`.

        Raises:
            ChildRunFailure: The host has refused the ballot, for example because it does not know the policy.
        """
        return await _runs.vote(name, policy, question, options, subject)

    async def mcp(
        self,
        server: str,
        tool: str,
        arguments: Mapping[str, Any] | None = None,
        *,
        repetition: int = 0,
        decision: bool = False,
    ) -> McpResult:
        """Call a pinned MCP tool as an effect. Equal writes of a step each need their own `repetition`."""
        options = members(args=arguments and _effects.stable(arguments), repetition=repetition, decision=decision)
        return McpResult.model_validate(await current_scope().request("mcp", server=server, tool=tool, **options))

    async def mcp_tools(
        self,
        server: str,
        *,
        approval: bool | Collection[str] = False,
        assignee: str | None = None,
        decision: bool = False,
    ) -> list[McpTool]:
        """Return a pinned MCP server's tools for a framework. A person approves the calls of those in `approval`."""
        return await _tools_of(server, approval, assignee, decision)

    async def kept(self, name: str, default: T) -> T:
        """Return the step's last checkpoint of this name, or the default. A replay skips the calls before that one."""
        found = await current_scope().request("kept", name=name)
        value: T = default if found is None else _values.restore(found["value"])
        return value

    async def keep(self, name: str, value: object) -> None:
        """Save a checkpoint of up to 8 MB. It must have all that later code needs of the earlier calls."""
        await current_scope().request("keep", name=name, value=_values.record_checkpoint(value))

    def show(self, name: str, value: object) -> None:
        """Publish a value of up to 64 KB, which callers and the monitor read while the run goes on or waits."""
        current_scope().notify("show", name=name, value=_effects.stable(value))

    async def send(
        self,
        run_id: UUID | str,
        name: str,
        payload: object = None,
        *,
        message_id: str | None = None,
    ) -> None:
        """Send a message to a run, once."""
        await current_scope().request(
            "send", runId=str(run_id), name=name, payload=_effects.stable(payload), messageId=message_id
        )

    async def receive(
        self, name: str, payload: type[T], *, timeout: Duration | None = None, key: str | None = None
    ) -> Message[T] | None:
        """Take the run's next message with this name, or return None. It waits durably only if it has a timeout.

        A message whose payload does not fit the type is skipped.
        """
        check = _results.checking(payload)
        request = members(name=name, key=key, timeoutMs=milliseconds(timeout), check=bool(check) or None)
        found = await current_scope().open("receive", request, functions=check).result()
        if found is None:
            return None
        sent_at = datetime.fromisoformat(found["sentAt"])
        return Message(found["id"], found["name"], load_recorded(found.get("payload"), payload), sent_at)

    async def record(self, name: str, kind: type[T]) -> T | None:
        """Return the value of a shared record that the step's plan declares."""
        scope = current_scope()
        stored = await scope.immediate("record", name=name)
        value: T | None = None if stored is None else load_recorded(stored, kind)
        if scope.has("keepsUndeclaredMembers"):
            self._read_records[name] = (deepcopy(stored), None if value is None else dump(value, kind))
        return value

    def set_record(self, name: str, value: object) -> None:
        """Change a shared record. The change is stored with the step's result.

        Under the defaults 0.6, the record keeps the members that the type of the last `record` call does not declare.
        """
        stored, read = self._read_records.get(name, (None, None))
        current_scope().notify("set", name=name, value=keep_unread(dump_for_reader(value), stored, read))

    async def budget_left(self) -> BudgetLeft:
        """Return what the step's budgets have left, and record it."""
        left = await current_scope().request("budget")
        return BudgetLeft(left.get("usd"), left.get("tokens"))

    def spent(self, *, usd: float = 0, tokens: int = 0) -> None:
        """Report what a call has cost. Use it in the function of an effect or a read."""
        current_scope().notify("spent", usd=float(usd), tokens=tokens)

    def publish(self, text: str, name: str = "text") -> None:
        """Append text to the run's live feed."""
        current_scope().notify("publish", text=text, name=name)

    def progress(self, percent: int | None = None, note: str | None = None) -> None:
        """Report how far the step is."""
        current_scope().notify("progress", percent=percent, note=note)

    def emit(self, event: str, message: object) -> None:
        """Emit a domain event, which is published with the step's result. Its name has the form `Namespace:Type`."""
        current_scope().notify("emit", event=event, message=dump(message))

    def missing(self, what: str, failure: Failure | None = None) -> None:
        """Declare that the output lacks something, for example because the agent has caught this failure."""
        current_scope().notify("missing", what=what, ref=number_of(failure) if failure else None)
