"""Makes a graph of LangGraph or an agent of LangChain durable. It was tested with LangGraph 1.1 and LangChain 1.2."""

from collections.abc import Callable
from typing import Any, Unpack, cast

from langchain_core.messages import AIMessage, HumanMessage, convert_to_messages
from langchain_core.runnables.config import var_child_runnable_config
from langchain_core.tools import BaseTool
from langgraph.graph import StateGraph
from langgraph.pregel import Pregel
from langgraph.types import Command, StateSnapshot

from . import _langgraph_tools, _values
from ._adapter import Adapter, Execution
from ._json import JsonObject, dump
from ._langgraph_memory import MESSAGES, Memory, member_names, output_of, updated
from ._langgraph_questions import Questions
from ._own_code import reachable
from ._scope import current_scope
from ._tools import names_in
from .adapters import Answer, DurableOptions, Prompt
from .agents import Agent
from .errors import PermanentFailure

__all__ = ["durable"]


def durable(
    contract: str,
    graph: Pregel[Any, Any, Any, Any],
    /,
    *,
    state: Callable[..., object] | None = None,
    **options: Unpack[DurableOptions],
) -> Agent[Any, Any]:
    """Return a durable agent that runs a compiled graph, with its subgraphs.

    A graph whose input has `messages` takes a `Prompt` and returns an `Answer`. Any other takes and returns its state
    as JSON. A conversation keeps the state in place of the graph's checkpointer, and `interrupt` asks a person.

    Args:
        contract: A name such as `support.v1`.
        graph: The result of `compile` or `create_agent`. Outside the agent's steps, it works as before.
        state: Makes the further input of a conversation's first turn. It may take the step's `Context`.
        options: See `DurableOptions`.

    Raises:
        TypeError: A tool is not classified.
    """
    if not isinstance(graph, Pregel):
        raise TypeError(f"durable takes a compiled graph, not a {type(graph).__name__}. Call compile().")
    application = _Application(Adapter(contract, options), graph, state)
    types = (Prompt, Answer) if application.is_chat else (dict[str, Any], Any)
    return application.adapter.serving(types, application.run)


class _Application:
    """A graph, with the tools that can be reached from it."""

    def __init__(self, adapter: Adapter, graph: Any, state: Callable[..., object] | None) -> None:
        self.adapter = adapter
        self._graph = graph
        self._state = state
        builder = getattr(graph, "builder", None)
        self.is_chat = builder is not None and MESSAGES in builder.schemas[builder.input_schema]
        found = list(reachable(graph, _is_framework))
        tools = [one for one in found if isinstance(one, BaseTool)]
        listed = adapter.tools.keys() - {one.name for one in tools}
        builders = (one for one in found if isinstance(one, StateGraph))
        nodes = [(name, node) for one in builders for name, node in one.nodes.items() if name in listed]
        self._unrecorded = {one.name for one in tools if _langgraph_tools.needs_no_record(one)} - adapter.tools.keys()
        self._outputs = sorted({one.name for one in tools if _langgraph_tools.is_output(one)})
        bodies = [*((one.name, one) for one in tools), *nodes]
        problems = [
            fault for name, one in bodies for fault in adapter.key_problems(name, reachable(one, _is_framework))
        ]
        if "context" in adapter.options.get("run_options", {}):
            problems.append("Pass the context in the option context, not in run_options.")
        adapter.check(
            {one.name: list(one.args) for one in tools if one.name not in self._unrecorded}
            | {name: adapter.tools[name].named_arguments for name, _ in nodes},
            problems=problems,
        )
        _langgraph_tools.install()
        for name, node in nodes:
            _langgraph_tools.record_node(name, cast("Any", node.runnable))

    async def run(self, given: Any, execution: Execution) -> Any:
        ctx, start = execution.ctx, current_scope().start
        questions = execution.framework = Questions(execution)
        execution.agent_name = _agent_name
        for declared in self.adapter.tools.values():
            declared.register(start)
        names_in(start, "wrappedTools").update(self._unrecorded)
        start["outputTools"] = self._outputs
        remembered = await execution.remembered()
        thread = ctx.conversation.key if ctx.is_in_conversation else str(ctx.run_id)
        memory = Memory(thread)
        await memory.load(ctx.conversation.history if ctx.is_in_conversation else [], remembered.get("graphs", {}))
        graph = self._graph.copy({"checkpointer": memory.saver})
        options = execution.run_options | {"context": await execution.make_context(remembered)}
        config = options.pop("config", {})
        config = config | {"configurable": config.get("configurable", {}) | {"thread_id": thread}}
        stored = remembered.get("graphs", {})
        await execution.lost_members("state", _values.restore(stored).get("", ()), member_names(graph.channels))
        is_first = remembered.get("isFirst", not remembered)
        command: Any = await self._input(given, execution, is_first=is_first, has_values=bool(remembered))
        given_values = dict(command)
        execution.interim_state = lambda: {
            "graphs": updated(stored, graph.channels, [given_values, *questions.updates.values()]),
            "isFirst": is_first,
        }
        while True:
            output = await _run(execution, graph, command, config, options)
            snapshot: StateSnapshot = await graph.aget_state(config)
            if snapshot.interrupts:
                command = Command(resume={one.id: await questions.answer(one.value) for one in snapshot.interrupts})
            elif snapshot.next:
                await _pass_breakpoint(snapshot, questions)
                command = None
            else:
                break
        if ctx.is_in_conversation:
            history, graphs = await memory.dump(ctx.conversation.turn)
            execution.remember(history, graphs=graphs)
        return _answer(snapshot.values) if self.is_chat else output_of(output)

    async def _input(self, given: Any, execution: Execution, *, is_first: bool, has_values: bool) -> JsonObject:
        """A first turn that has not completed may have left its values, but none of its messages."""
        first: JsonObject = {}
        if is_first and (factory := self._state):
            first = await execution.ctx.read("state", None, lambda: execution.made_by(factory))
            first = {name: value for name, value in first.items() if name == MESSAGES or not has_values}
        if not self.is_chat:
            return {**given, **first}
        return first | {MESSAGES: [*first.get(MESSAGES, ()), HumanMessage(given.prompt)]}


async def _run(execution: Execution, graph: Any, given: object, config: JsonObject, options: JsonObject) -> object:
    if not execution.streams:
        return await graph.ainvoke(given, config, **options)
    output = None
    async for path, mode, part in graph.astream(
        given, config, stream_mode=["messages", "values"], subgraphs=True, **options
    ):
        if mode == "values" and not path:
            output = part
        elif mode == "messages" and isinstance(part[0], AIMessage) and part[0].text:
            execution.ctx.publish(part[0].text)
    return output


async def _pass_breakpoint(snapshot: StateSnapshot, questions: Questions) -> None:
    """`interrupt_before` and `interrupt_after` take no answer, so a person can only let the graph go on or end it."""
    last = _last_message(snapshot.values)
    calls = [{"name": call["name"], "args": call["args"]} for call in getattr(last, "tool_calls", ())]
    nodes = ", ".join(snapshot.next)
    if not await questions.ask(f"Go on with {nodes}?", calls or None, bool):
        raise PermanentFailure(f"A person has stopped the graph before {nodes}.")


def _answer(values: JsonObject) -> Answer:
    last = _last_message(values)
    return Answer(text=str(last.text) if last else "", output=dump(values.get("structured_response")))


def _last_message(values: object) -> Any:
    messages = values.get(MESSAGES) if isinstance(values, dict) else None
    return convert_to_messages(messages[-1:])[0] if messages else None


def _agent_name() -> str | None:
    """Return the name of the running agent or subgraph, or else that of the node."""
    metadata = (var_child_runnable_config.get() or {}).get("metadata", {})
    nodes = [part.partition(":")[0] for part in metadata.get("langgraph_checkpoint_ns", "").split("|")]
    name: str | None = metadata.get("lc_agent_name") or (nodes[-2] if len(nodes) > 1 else nodes[0]) or None
    return name


def _is_framework(package: str) -> bool:
    return package.startswith(("langchain", "langgraph", "deepagents"))
