"""What the adapters of all frameworks share: the classification of tools, and one execution of a step."""

import inspect
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from . import _capture, _effects, _state, _thrown, _values
from ._json import Json, JsonObject
from ._own_code import declare_own, mentions
from ._scope import SCOPE, current_scope, end_step
from ._tool_calls import Outcome, call_tool, current_key
from ._tools import Declaration, known_to, names_in
from ._unrecorded import AgentState
from .adapters import Answer, DurableOptions, Effect
from .agents import Agent, AgentOptions, agent
from .checks import _require
from .context import Context
from .contracts import Contract
from .effects import EffectClass
from .errors import Failure, PermanentFailure


class ForTheModel(PermanentFailure):
    """Its cause is an exception with which a framework says that a call was refused, and the model should be told."""


class Adapter:
    """The options of one call of `durable`."""

    def __init__(self, contract: str, options: DurableOptions) -> None:
        if not isinstance(contract, str):
            raise TypeError('An adapter needs a contract: write durable("NAME.v1", agent, ...).')
        if unknown := options.keys() - DurableOptions.__annotations__.keys():
            raise TypeError(f"durable has no option {min(unknown)!r}.")
        reads, self.unrecorded = _names(options, "reads"), _names(options, "unrecorded")
        effects = options.get("effects", {})
        if not isinstance(effects, Mapping):
            raise TypeError('The option effects maps names to classes or options: {"refund": {"scope": ["order"]}}.')
        listed = [*reads, *effects, *self.unrecorded]
        if twice := sorted({name for name in listed if listed.count(name) > 1}):
            raise TypeError(f"The tool {twice[0]!r} is listed twice among reads, effects and unrecorded.")
        if not callable(options.get("context") or dict):
            raise TypeError("The option context is a function that makes the context, such as its class.")
        _require(options.get("check"))
        self.contract = contract
        self.options = options
        self.tools = {name: declaration(name, "pure") for name in reads}
        self.tools |= {name: declaration(name, effect) for name, effect in effects.items()}

    def check(self, found: Mapping[str, Collection[str]], *, problems: Sequence[str] = (), is_all: bool = True) -> None:
        """Refuse tools that lack a classification. `found` has the parameters of each tool that needs one."""
        faults = list(problems)
        if unlisted := sorted(name for name in found if not self.knows(name)):
            faults.append(_unclassified(unlisted))
        if is_all and (missing := sorted(self.tools.keys() - found.keys())):
            faults.append(
                f"No tool of the agent has the name {_listed(missing)}. "
                "Wrap a tool that is made at run time with coordination.tool instead."
            )
        for name in sorted(self.tools.keys() & found.keys()):
            try:
                self.tools[name].check(found[name])
            except (PermanentFailure, TypeError) as error:
                faults.append(str(error))
            if self.tools[name].is_unscoped:
                faults.append(_unscoped(name, found[name]))
        if faults:
            raise TypeError("\n".join([f"{self.contract} cannot be made durable:", *(f"* {one}" for one in faults)]))

    def key_problems(self, name: str, reached: Iterable[object]) -> list[str]:
        """A keyed tool is repeated after a crash, which is safe only if its target gets the key."""
        if name not in self.tools or self.tools[name].tool["class"] != "keyed" or mentions(reached, current_key):
            return []
        return [
            f"The keyed tool {name!r} never calls current_key(), so a crash could repeat its effect. "
            "Pass that key to the target, or choose another effect class."
        ]

    def knows(self, name: str) -> bool:
        return name in self.tools or name in self.unrecorded or name in names_in(None, "wrappedTools")

    def serving(self, types: tuple[Any, Any], run: Callable[[Any, "Execution"], Awaitable[Any]]) -> Agent[Any, Any]:
        """Return the agent whose steps the function executes."""

        async def execute(given: Any, ctx: Context) -> Any:
            _capture.install()
            execution = current_scope().start["adapter"] = Execution(self, ctx)
            names_in(current_scope().start, "wrappedTools").update(self.unrecorded)
            result = await run(given, execution)
            return Answer(**_without_nul(dict(result))) if isinstance(result, Answer) else _without_nul(result)

        caller = next(one for one in inspect.stack(0) if one.frame.f_globals.get("__package__") != __package__)
        declare_own(caller.frame.f_globals.get("__name__", __name__))
        own: Any = {name: value for name, value in self.options.items() if name in AgentOptions.__annotations__}
        served: Agent[Any, Any] = agent(Contract(self.contract, *types), **own)(execute)
        served._is_adapter = True
        return served


class Execution:
    """One execution of an adapter's step. The functions of its tools see it too."""

    def __init__(self, adapter: Adapter, ctx: Context) -> None:
        self.adapter = adapter
        self.ctx = ctx
        self.backend = adapter.options.get("backend")
        self.agent_name: Callable[[], str | None] = lambda: None
        self.framework: object = None
        """What the framework's adapter keeps for this execution."""
        self.interim_state: Callable[[], JsonObject] | None = None
        """Returns what the framework's adapter would keep if the turn ended now, beside the context."""
        self._context = _state.Snapshot([])
        self._members: list[str] = []
        self._remembered: JsonObject = {}

    @property
    def streams(self) -> bool:
        return bool(self.adapter.options.get("stream"))

    @property
    def run_options(self) -> dict[str, Any]:
        return dict(self.adapter.options.get("run_options", {}))

    async def remembered(self) -> JsonObject:
        """Return what the previous turn has left beside the history."""
        if not self.ctx.is_in_conversation:
            return {}
        self.ctx.conversation.include_interrupted(lambda given: str(given.get("prompt", "")))
        self._remembered = await self.ctx.conversation.state(dict) or {}
        return self._remembered

    def remember(self, history: Sequence[object], **state: Json) -> None:
        try:
            context = self._kept_context()
        except _values.Unrecordable as error:
            raise PermanentFailure(f"The context cannot be kept for the next turn: {error}.") from None
        self.ctx.conversation.replace(history)
        self.ctx.conversation.set_state(state | context)

    def _kept_context(self) -> JsonObject:
        return {"context": self._context.whole(), "members": self._members}

    def _note_state(self) -> None:
        """Give an effect the state that the conversation keeps if the effect stands and its turn does not complete."""
        # The function has ended, so it must not be blamed for a state that the end of the turn will report.
        with suppress(Exception):
            state = self._remembered | (self.interim_state() if self.interim_state else {}) | self._kept_context()
            current_scope().notes["conversationState"] = state

    async def lost_members(self, state: str, stored: Iterable[str], present: list[str]) -> list[str]:
        """Return the stored members that a deployment has removed, and mark the run. A step that had one is held."""
        await current_scope().request("members", name=state, members=present)
        lost = [name for name in stored if name not in present]
        for name in lost:
            self.ctx.missing(f"the stored value of the member {name!r}, which the agent's state no longer has")
        return lost

    async def make_context(self, remembered: JsonObject) -> Any:
        """Return the framework's context, with the data of the previous turn or of this step's first execution."""
        if (factory := self.adapter.options.get("context")) is None:
            return None
        context, other = await self.made_by(factory), await self.made_by(factory)
        if context is other and _state.is_mutable(context):
            raise PermanentFailure(
                f"All conversations would share one {type(context).__name__}. Let the option context make a new one."
            )
        self._members = _state.member_names(context)
        lost = await self.lost_members("context", remembered.get("members", ()), self._members)
        # What two contexts share, such as a store at module level, is not the conversation's.
        shared = _state.Snapshot([other])
        current_scope().start["shared"] = shared
        self._context = _state.Snapshot([context], shared)
        data = remembered.get("context") or await self.ctx.read("context", None, self._context.whole)
        try:
            _state.apply(data, [context])
            _state.remove(context, lost)
        except _values.Unrecordable as error:
            raise PermanentFailure(f"The recorded context cannot be restored: {error}.") from None
        return context

    async def made_by(self, factory: Callable[..., object]) -> Any:
        with self.ctx.unrecorded():
            made = factory(self.ctx) if _takes_argument(factory) else factory()
            return await made if inspect.isawaitable(made) else made

    def declaration_of(self, name: str) -> Declaration | None:
        """Return how a tool is recorded, or None if the adapter leaves it alone. An unknown tool ends the step."""
        start = current_scope().start
        if declared := self.adapter.tools.get(name):
            declared.register(start)
        elif name not in (known_to(start, "wrappedTools") or ()):
            stop(PermanentFailure(_unclassified([name])))
        return declared

    async def call(
        self,
        declared: Declaration,
        arguments: JsonObject,
        function: Callable[[], Awaitable[object]],
        contexts: Sequence[object],
        *,
        key: str | None = None,
    ) -> Outcome:
        """Make a tool's call. A failure that is not for the model ends the step, though a framework may swallow it."""
        if key:
            declared = replace(declared, tool=declared.tool | {"key": f"{declared.tool.get('key', '')}{key}"})

        async def noting_state() -> object:
            try:
                return await function()
            finally:
                self._note_state()

        has_state = self.ctx.is_in_conversation and (self.adapter.options.get("context") or self.interim_state)
        body = noting_state if has_state and declared.tool["class"] != "pure" else function
        try:
            return await call_tool(declared.request(arguments, arguments), body, contexts, AgentState(None))
        except Exception as error:
            stop(error)
            raise

    async def approve(self, name: str, arguments: object) -> bool:
        """Ask a person about a call that the framework has interrupted."""
        args = _effects.stable(arguments if isinstance(arguments, Mapping) else {"value": arguments})
        return bool(await current_scope().request("approve", name=name, args=args))


def current_execution() -> Execution | None:
    """Return the execution whose code is running, also in a thread."""
    scope = SCOPE.get()
    execution: Execution | None = scope.start.get("adapter") if scope else None
    return execution


def stop(error: Exception) -> None:
    """End the step. A function may be acting, so there the error is only raised."""
    if current_scope().is_step:
        end_step(error)
    raise error


def error_of(outcome: Outcome) -> Exception | None:
    """Return the function's own exception, so that the framework handles it as it does without an adapter."""
    failure: Failure | None = outcome.failure
    if isinstance(failure, ForTheModel) and isinstance(failure.__cause__, Exception):
        return failure.__cause__
    return failure if isinstance(failure, _thrown.Restored) else None


def recordable(result: object) -> object:
    """Frameworks give the model the text of any result, so one that cannot be recorded becomes that text."""
    try:
        _values.record(result)
    except _values.Unrecordable:
        return result if inspect.isgenerator(result) or inspect.isasyncgen(result) else str(result)
    return result


def declaration(name: str, effect: EffectClass | Effect) -> Declaration:
    options: Any = {"effect_class": effect} if isinstance(effect, str) else effect
    if not isinstance(options, Mapping):
        raise TypeError(f'The effect {name!r} needs a class or options, such as {{"scope": ["order"]}}.')
    options = dict(options)
    terms = options.pop("approval", False), options.pop("assignee", None), options.pop("default", None)
    return Declaration(_effects.tool_members(name, options.pop("effect_class", "irreversible"), options), *terms)


def _without_nul(output: Json) -> Json:
    """A model can write U+0000, which no output may contain."""
    if isinstance(output, dict):
        return {_without_nul(name): _without_nul(member) for name, member in output.items()}
    if isinstance(output, list):
        return [_without_nul(item) for item in output]
    return output.replace("\0", "\ufffd") if isinstance(output, str) else output


def _unclassified(names: Sequence[str]) -> str:
    return (
        f"Say what {_listed(names)} does. List a tool in `reads` if it changes nothing outside, in `effects` if it "
        "does, or in `unrecorded` if it only runs another agent or calls the context."
    )


def _unscoped(name: str, parameters: Collection[str]) -> str:
    every_call = f'"{name}": {{"every_call": True}} if each call is an effect of its own'
    if not parameters:
        return f'The effect {name!r} needs {every_call}, or {{"once": True}} for one effect in each run or turn.'
    return (
        f"The effect {name!r} needs a scope: those of its arguments ({', '.join(parameters)}) that tell a second "
        f'effect from a repeat in other words, as in "{name}": {{"scope": [...]}}. Write {every_call}.'
    )


def _listed(names: Sequence[str]) -> str:
    return ", ".join(map(repr, names))


def _names(options: Mapping[str, Any], option: str) -> list[str]:
    names = options.get(option, ())
    if isinstance(names, str) or not all(isinstance(name, str) for name in names):
        raise TypeError(f"The option {option} is a list of the tools' names.")
    return list(names)


def _takes_argument(factory: Callable[..., object]) -> bool:
    if isinstance(factory, type):
        return False
    parameters = inspect.signature(factory).parameters.values()
    return any(one.default is one.empty and one.kind < one.VAR_POSITIONAL for one in parameters)
