"""Records the calls of LangChain's tools, and of the nodes that are listed like tools, while an adapter's step runs."""

import asyncio
import dataclasses
import functools
import hashlib
import traceback
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from contextvars import ContextVar
from typing import Any, cast

from langchain_core.messages import BaseMessage, ToolMessage
from langchain_core.runnables import Runnable
from langchain_core.runnables.config import var_child_runnable_config
from langchain_core.tools import BaseTool, StructuredTool, ToolException
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.errors import GraphBubbleUp, GraphInterrupt
from langgraph.graph import START, StateGraph
from langgraph.runtime import Runtime, get_runtime
from langgraph.types import Command, Send, interrupt

from . import _effects, _injected, _threads
from ._adapter import Execution, ForTheModel, current_execution, error_of, recordable, stop
from ._json import JsonObject, dump, encode
from ._langgraph_questions import Questions
from ._scope import current_scope
from ._tool_calls import Outcome, may_have_acted
from .errors import PermanentFailure

_POSITION = "coordination:message:"
_NOT_REPEATED = "This call was not made again, because an equal one was made earlier. This is the earlier result:"

_RUNNING_NODE: ContextVar[object] = ContextVar("coordination.running_node", default=None)


class Interrupted(PermanentFailure):
    """The function has called `interrupt` before it has acted."""


@dataclasses.dataclass
class RecordedSend:
    node: str
    arg: object


def needs_no_record(tool: BaseTool) -> bool:
    """Whether it is a handoff, or has no function, as for structured output. A transfer of money has parameters."""
    is_handoff = tool.name.startswith(("transfer_to_", "transfer_back_to_")) and not tool.args
    return is_handoff or is_output(tool)


def is_output(tool: BaseTool) -> bool:
    """Whether it has no function, so that its arguments are the model's structured output."""
    return type(tool) is StructuredTool and not (tool.func or tool.coroutine)


@functools.cache
def install() -> None:
    """Every call of a tool ends in one of two methods, whoever makes it."""
    for entry, body in (("arun", "_arun"), ("run", "_run")):
        setattr(BaseTool, entry, _recording(getattr(BaseTool, entry), body))


def _recording(run: Callable[..., Any], body: str) -> Callable[..., Any]:
    """The framework validates the arguments and handles errors above the method that a tool's class implements."""

    @functools.wraps(run)
    def recording(tool: BaseTool, *args: Any, **kwargs: Any) -> Any:
        execution = current_execution()
        if not (execution and isinstance(execution.framework, Questions)):
            return run(tool, *args, **kwargs)
        if tool.name not in execution.adapter.tools and (execution.adapter.knows(tool.name) or needs_no_record(tool)):
            return run(tool, *args, **kwargs)
        original = getattr(tool, body)

        @functools.wraps(original)
        def recorded(*args: Any, **kwargs: Any) -> Any:
            given = dict(zip(tool.args, args, strict=False)) | kwargs
            hidden = {"run_manager", *set().union(*_injected.parameters_of(tool._run))}
            hidden |= set() if isinstance(tool.args_schema, dict) else given.keys() - tool.args.keys()
            arguments = {name: value for name, value in given.items() if name not in hidden}
            contexts = _injected.contexts_in(value for name, value in given.items() if name in hidden)
            # A result with the call's id fits no other call, which the gateway knows of calls that get a context.
            contexts += [{} for one in contexts if isinstance(one, str)]
            has_artifact = tool.response_format == "content_and_artifact"

            async def call(function: Callable[[], Awaitable[object]]) -> object:
                async def recording() -> object:
                    if isinstance(result := await function(), Command):
                        current_scope().notes["isCommand"] = True
                    return result if has_artifact or isinstance(result, Command) else recordable(result)

                outcome = await _Call(execution, tool.name, arguments, contexts, recording).make()
                outcome = _without_repeated_command(execution, encode([tool.name, dump(arguments)]), outcome)
                return outcome.value if outcome.text is None else (outcome.text, None) if has_artifact else outcome.text

            return _calling(call, functools.partial(original, *args, **kwargs), tool.name, is_async=body == "_arun")

        copied = tool.model_copy()
        vars(copied)[body] = recorded
        return run(copied, *args, **kwargs)

    return recording


def _without_repeated_command(execution: Execution, call: bytes, outcome: Outcome) -> Outcome:
    """A call that was not made again must not update the state again, so the model gets only the earlier message."""
    results = cast("Questions", execution.framework).commands
    if isinstance(outcome.value, Command) and (outcome.notes or {}).get("isCommand"):
        update = outcome.value.update
        messages = update.get("messages", ()) if isinstance(update, dict) else ()
        results[call] = next((str(one.text) for one in reversed(messages) if isinstance(one, ToolMessage)), "")
    elif isinstance(outcome.value, Command) or (call in results and "langgraph.types:Command" in (outcome.text or "")):
        return Outcome(text=f"{_NOT_REPEATED} {results.get(call, '')}")
    return outcome


def record_node(name: str, node: Runnable[Any, Any]) -> None:
    """Record a node's function like a tool. Its arguments are the members of the state that its options name."""

    def recording(invoke: Callable[..., Any], *, is_async: bool) -> Callable[..., Any]:
        def recorded(state: Any, *args: Any, **kwargs: Any) -> Any:
            execution = current_execution()
            declared = execution.adapter.tools.get(name) if execution else None
            # The asynchronous method may call the other one inside the recorded function.
            if not (execution and declared) or _RUNNING_NODE.get() is node:
                return invoke(state, *args, **kwargs)

            async def call(function: Callable[[], Awaitable[object]]) -> object:
                async def running() -> object:
                    _RUNNING_NODE.set(node)
                    return await function()

                values = state if isinstance(state, Mapping) else vars(state)
                arguments = {member: values.get(member) for member in declared.named_arguments}
                outcome = await _Call(execution, name, arguments, [state], running, is_node=True).make()
                if outcome.text is not None:
                    stop(PermanentFailure(f"The node {name!r} has no result. {outcome.text}"))
                return outcome.value

            return _calling(call, functools.partial(invoke, state, *args, **kwargs), name, is_async=is_async)

        return recorded

    if "ainvoke" not in vars(node):
        vars(node).update(invoke=recording(node.invoke, is_async=False), ainvoke=recording(node.ainvoke, is_async=True))


def _calling(call: Callable[..., Coroutine[Any, Any, object]], function: Any, name: str, *, is_async: bool) -> object:
    if is_async:
        return call(function)
    return _threads.wait_for_step(lambda: call(lambda: asyncio.to_thread(function)), f"The call of {name!r}")


class _Call:
    """One call of a tool or a node. Each answer to an `interrupt` of its function makes a further call of it."""

    def __init__(
        self,
        execution: Execution,
        name: str,
        arguments: JsonObject,
        contexts: list[object],
        function: Callable[[], Awaitable[object]],
        *,
        is_node: bool = False,
    ) -> None:
        self._is_node = is_node
        self._execution = execution
        self._name = name
        self._arguments = arguments
        self._contexts = [*contexts, _runtime().context]
        self._function = function
        self._answers: list[object] = []

    async def make(self) -> Outcome:
        declared, questions = self._execution.declaration_of(self._name), self._execution.framework
        if declared is None or not isinstance(questions, Questions):
            return Outcome(await self._function())
        while True:
            key = self._key(declared.tool)
            outcome = await self._execution.call(declared, self._arguments, self._run, self._contexts, key=key)
            notes = outcome.notes or {}
            if "refusal" in notes:
                stop(PermanentFailure(notes["refusal"]))
            # The journal brings the notes of a failed call only once, and a model may repeat the call.
            identity = encode([self._name, key, dump(self._arguments)])
            if "interrupt" in notes:
                questions.of_tools[identity] = notes["interrupt"]
            if outcome.text is None or identity not in questions.of_tools:
                return self._result(outcome)
            self._answers.append(await questions.answer(questions.of_tools[identity]))

    def _key(self, tool: JsonObject) -> str | None:
        """With other answers, a call is another effect. The key must then also say what else tells effects apart."""
        has_identity = tool["class"] != "pure" and (tool.get("scope") or tool.get("once") or tool.get("key"))
        parts = [self._answers, None if has_identity else _effects.stable(self._arguments)]
        return f"answers-{hashlib.sha256(encode(parts)).hexdigest()[:16]}" if self._answers else None

    def _result(self, outcome: Outcome) -> Outcome:
        if error := error_of(outcome):
            raise error
        # A repeat that only gets an earlier result has no notes, and updates nothing.
        if (outcome.notes or {}).get("updatesState"):
            self._keep_update(outcome.value)
        ids = dict(zip(self._positions(), self._message_ids(), strict=True))
        return dataclasses.replace(outcome, value=_converted(outcome.value, ids))

    async def _run(self) -> object:
        positions = dict(zip(self._message_ids(), self._positions(), strict=True))
        try:
            result = await (_resumed(self._function, self._answers) if self._answers else self._function())
        except ToolException as error:
            raise ForTheModel(str(error)) from error
        except GraphBubbleUp as signal:
            raise self._failure_for(signal) from None
        if isinstance(result, Command) or (self._is_node and isinstance(result, dict)):
            current_scope().notes["updatesState"] = True
            self._keep_update(result)
        return _converted(result, positions)

    def _keep_update(self, result: object) -> None:
        update = result.update if isinstance(result, Command) else result
        cast("Questions", self._execution.framework).updates[self] = update

    def _failure_for(self, signal: GraphBubbleUp) -> Exception:
        name, frames = self._name, traceback.walk_tb(signal.__traceback__)
        is_nested = any(one.f_globals.get("__name__", "").startswith("langgraph.pregel") for one, _ in frames)
        if is_nested or not isinstance(signal, GraphInterrupt):
            problem = f"A graph inside the tool {name!r} has interrupted or left it. List the tool in `unrecorded`."
        elif "oncePerMs" in (tool := self._execution.adapter.tools[name].tool):
            problem = f"The tool {name!r} has `once_per`, which interrupt() would bypass. Use the option `approval`."
        elif may_have_acted() and tool["class"] not in ("pure", "idempotent"):
            return RuntimeError(f"The tool {name!r} has sent a request before interrupt(), which would repeat it.")
        else:
            current_scope().notes["interrupt"] = dump(signal.args[0][0].value)
            return Interrupted(f"The tool {name!r} has called interrupt(), and is called again with the answer.")
        current_scope().notes["refusal"] = problem
        return PermanentFailure(problem)

    def _message_ids(self) -> list[str]:
        """LangGraph draws new ids in every execution, so a result names the messages of the state by position."""
        states = [one if isinstance(one, dict) else getattr(one, "__dict__", {"": one}) for one in self._contexts]
        lists = [value for state in states for value in state.values() if isinstance(value, list)]
        return [one.id for found in lists for one in found if isinstance(one, BaseMessage) and one.id]

    def _positions(self) -> list[str]:
        return [f"{_POSITION}{index}" for index in range(len(self._message_ids()))]


def _converted(value: Any, ids: dict[str, str]) -> Any:
    """Convert a result to its recorded form, or back."""
    if isinstance(value, Command):
        return dataclasses.replace(value, update=_converted(value.update, ids), goto=_converted(value.goto, ids))
    if isinstance(value, Send | RecordedSend):
        return (RecordedSend if isinstance(value, Send) else Send)(value.node, _converted(value.arg, ids))
    if isinstance(value, BaseMessage) and value.id in ids:
        return value.model_copy(update={"id": ids[value.id]})
    if type(value) is dict:
        return {name: _converted(member, ids) for name, member in value.items()}
    return type(value)(_converted(item, ids) for item in value) if type(value) in (list, tuple) else value


async def _resumed(function: Callable[[], Awaitable[object]], answers: list[object]) -> object:
    """Call the function in a graph of its own that has these answers, so that no other call can take one."""
    outcome: asyncio.Future[object] = asyncio.get_running_loop().create_future()
    given, runtime, outer = 0, _runtime(), var_child_runnable_config.get() or {}

    async def node(state: object) -> None:
        while given < len(answers):
            interrupt(None)
        try:
            outcome.set_result(await function())
        except Exception as error:
            outcome.set_exception(error)

    builder: Any = StateGraph(dict)
    graph = builder.add_node("tool", node).add_edge(START, "tool").compile(InMemorySaver(), store=runtime.store)
    settings = {
        name: value for name, value in outer.get("configurable", {}).items() if _injected.is_users_setting(name)
    }
    var_child_runnable_config.set(None)
    run = functools.partial(
        graph.ainvoke, config={"configurable": {"thread_id": ""} | settings}, context=runtime.context
    )
    state = await run({})
    for answer in answers:
        given += 1
        state = await run(Command(resume={state["__interrupt__"][0].id: answer}))
    return outcome.result()


def _runtime() -> Runtime[Any]:
    try:
        return get_runtime() or Runtime()
    except RuntimeError:
        return Runtime()
