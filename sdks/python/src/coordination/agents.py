"""Declares agents."""

import inspect
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from decimal import Decimal
from typing import Any, Generic, Literal, TypeAlias, TypedDict, TypeVar, Unpack, get_type_hints

from pydantic import ValidationError

from . import _effects, _results, _runs, _tools, _values
from ._failures import InvalidInput
from ._json import Duration, Json, JsonObject, adapter, dump, faults, load, members, milliseconds, schema_of
from ._own_code import declare_own
from ._recorded import dump_for_reader, load_recorded
from ._scope import current_scope
from .context import Context
from .contracts import Contract
from .effects import EffectClass, PastEffect
from .errors import PermanentFailure
from .settings import Calls

In = TypeVar("In")
Out = TypeVar("Out")

Execution: TypeAlias = Callable[[In, Context], Awaitable[Out]]
Compensation: TypeAlias = Callable[[In, Out, Context], Awaitable[None]]
CleanUp: TypeAlias = Callable[[In, list[PastEffect], Context], Awaitable[None]]
Undo = TypeVar("Undo", bound=Callable[[PastEffect, str], object])

_MAX_DIGITS = 200


class AgentOptions(TypedDict, total=False):
    """The keyword arguments of `agent`. Each means the same as the .NET option of that name."""

    concurrency: int
    definition: str
    continues_from: Sequence[str]
    retry_unknown: bool
    keep_model_answers: bool
    keep_prompts: bool
    wait_in_place: Duration
    owner: str
    contact: str
    purpose: str
    tools: Mapping[str, EffectClass]
    calls: Calls
    mcp: Sequence[str]
    """The pinned MCP servers that the agent calls."""
    contained: bool
    unguarded: Sequence[str]


class Agent(Generic[In, Out]):
    """A function that executes the steps of one contract. The decorator `agent` makes it."""

    def __init__(self, contract: Contract[In, Out], function: Execution[In, Out], options: AgentOptions) -> None:
        self.contract = contract
        self.function = function
        self._options = options
        self._is_adapter = False
        self._compensation: Compensation[In, Out] | None = None
        self._clean_up: CleanUp[In] | None = None
        self._undo: dict[str, tuple[str, Callable[[PastEffect, str], object]]] = {}

    def __repr__(self) -> str:
        return f"<Agent {self.contract.name}>"

    def undo(self, effect: str, effect_class: Literal["idempotent", "keyed", "irreversible"]) -> Callable[[Undo], Undo]:
        """Declare the function that undoes the effects of this name. It gets the effect and its own idempotency key.

        If the step does not complete, or is compensated, the engine undoes its effects in reverse order. Each call is
        an effect of the given class. Only an idempotent one is made for an effect that is still in doubt.
        For effects with another `major` than 1, append it to the name, as in `charge@2`.
        """
        if not isinstance(effect, str) or effect in self._undo:
            raise TypeError(f"An undo of {self.contract.name} needs the name of an effect that has no other undo.")

        def declare(function: Undo) -> Undo:
            if len(inspect.signature(function).parameters) < 2:
                raise TypeError(f"The undo of {effect!r} must take the effect and an idempotency key.")
            self._undo[effect] = (effect_class, function)
            return function

        return declare

    def compensate(self, function: Compensation[In, Out]) -> Compensation[In, Out]:
        """Declare the function that undoes a completed step when its run fails. It gets the input and the output.

        It runs for a child run that was called with `compensate=True`, and for a plan's step that has a compensation.
        """
        self._compensation = function
        return function

    def clean_up(self, function: CleanUp[In]) -> CleanUp[In]:
        """Declare the function that undoes the effects of a step that has not completed."""
        self._clean_up = function
        return function

    def _announcement(self) -> JsonObject:
        contract = self.contract
        if self._undo and (self._compensation or self._clean_up):
            raise TypeError(f"The undo of {contract.name} is its compensation and its clean-up. Remove those two.")
        return members(
            **_runs.callee(contract),
            inputSchema=contract.input_schema or schema_of(contract.input) or None,
            outputSchema=contract.output_schema or schema_of(contract.output, "serialization") or None,
            compensates=self._compensation is not None,
            cleansUp=self._clean_up is not None,
            undo={effect: effect_class for effect, (effect_class, _) in self._undo.items()} or None,
            **_option_members(self._options),
        )

    async def _run(self, start: JsonObject) -> Json:
        start["undone"] = self._undo.keys()
        context = start["context"] = Context(start)
        if start["method"] == "undo":
            return await current_scope().open("undo", {}, functions={"call": self._undo_one}).result()
        try:
            value = load_recorded(start.get("input"), self.contract.input)
            if start["method"] == "read" and "output" in start:
                load(start["output"], self.contract.output)
        except ValidationError as error:
            raise InvalidInput(faults(error)) from None
        if start.get("reportsInput"):
            written = _effects.arguments(value)["args"]
            normalized = _without_trailing_zeros(dump(value, mode="python"), written)
            await current_scope().request("input", value=written, normalized=normalized)
        match start["method"]:
            case "execute":
                return self._written(await self.function(value, context))
            case "compensate" if self._compensation:
                await self._compensation(value, load(start.get("output"), self.contract.output), context)
            case "cleanUp" if self._clean_up:
                await self._clean_up(value, list(map(_past_effect, start.get("effects") or [])), context)
            case "read":
                pass
            case method:
                raise PermanentFailure(f"The agent {self.contract.name} has no function for {method}.")
        return None

    async def _undo_one(self, call: JsonObject) -> None:
        effect = _past_effect(call["value"])
        _, function = self._undo.get(f"{effect.tool}@{effect.major}") or self._undo[effect.tool]
        arguments = inspect.signature(function).bind(effect, call["key"])
        await _results.finished(await _tools.call_function(function, arguments))

    def _written(self, output: Out) -> Json:
        kind: Any = self.contract.output
        try:
            return dump_for_reader(adapter(kind).validate_python(output), kind)
        except ValidationError as error:
            message = f"The output of {self.contract.name} does not fit its type: {faults(error)}"
            raise PermanentFailure(message, "CONTRACT_INVALID") from None


def _without_trailing_zeros(value: object, written: Json) -> Json:
    """`Decimal` keeps the digits that it was given, so one amount could otherwise name several locks."""
    if isinstance(value, Decimal) and isinstance(written, str) and abs(value.adjusted()) < _MAX_DIGITS:
        text = format(value, "f")
        return text.rstrip("0").rstrip(".") if "." in text else text
    if isinstance(value, dict) and isinstance(written, dict):
        return {name: _without_trailing_zeros(value.get(name), member) for name, member in written.items()}
    if isinstance(value, list | tuple) and isinstance(written, list):
        return list(map(_without_trailing_zeros, value, written))
    return written


def _past_effect(described: JsonObject) -> PastEffect:
    effect: PastEffect = load(described, PastEffect)
    effect.result = _values.restore(_values.without_lost_classes(effect.result))
    return effect


def _option_members(options: AgentOptions) -> JsonObject:
    return members(
        concurrency=options.get("concurrency"),
        definition=options.get("definition"),
        continuesFrom=dump(options.get("continues_from")),
        retryUnknown=options.get("retry_unknown"),
        keepModelAnswers=options.get("keep_model_answers"),
        keepPrompts=options.get("keep_prompts"),
        waitInPlaceMs=milliseconds(options.get("wait_in_place")),
        owner=options.get("owner"),
        contact=options.get("contact"),
        purpose=options.get("purpose"),
        tools=dump(options.get("tools")),
        calls=options["calls"]._json() if "calls" in options else None,
        mcp=dump(options.get("mcp")),
        contained=options.get("contained"),
        unguarded=dump(options.get("unguarded")),
    )


def agent(
    contract: str | Contract[Any, Any], /, **options: Unpack[AgentOptions]
) -> Callable[[Execution[In, Out]], Agent[In, Out]]:
    """Make an agent of an `async def` that takes the input and a `Context`.

    The contract is a name such as `support.v1`, or a `Contract`. The function's annotations give the types that the
    contract leaves open. After every wait or crash the function runs again from its first line, and the context
    returns what it has recorded. So make every call to the outside through the context.
    """
    if not isinstance(contract, str | Contract):
        raise TypeError('An agent needs a contract: write @agent("NAME.v1").')
    if unknown := options.keys() - AgentOptions.__annotations__.keys():
        raise TypeError(f"An agent has no option {min(unknown)!r}.")
    untyped: Any = Any
    given: Contract[Any, Any] = Contract(contract, untyped, untyped) if isinstance(contract, str) else contract

    def declare(function: Execution[In, Out]) -> Agent[In, Out]:
        parameters = list(inspect.signature(function).parameters)
        if not inspect.iscoroutinefunction(function) or len(parameters) < 2:
            raise TypeError(f"The agent {given.name} must be an `async def` that takes the input and the context.")
        hints = get_type_hints(function, include_extras=True) if untyped in (given.input, given.output) else {}
        typed = replace(
            given,
            input=hints.get(parameters[0], untyped) if given.input is untyped else given.input,
            output=hints.get("return", untyped) if given.output is untyped else given.output,
        )
        declare_own(getattr(function, "__module__", __name__))
        return Agent(typed, function, options)

    return declare
