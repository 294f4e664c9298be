"""Makes an agent of OpenAI Agents durable. It was tested with openai-agents 0.10."""

import copy
import functools
import itertools
import json
from collections.abc import Awaitable, Callable, Iterable
from contextvars import ContextVar
from dataclasses import replace
from typing import Any, Unpack

import agents
from agents.agent_tool_state import get_agent_tool_state_scope, set_agent_tool_state_scope
from agents.function_schema import FuncSchema
from agents.tool import maybe_invoke_function_tool_failure_error_function, set_function_tool_failure_error_function
from agents.tool_context import ToolContext
from pydantic import ValidationError

from ._adapter import Adapter, Execution, current_execution, declaration, error_of, recordable, stop
from ._json import Json, dump
from ._own_code import reachable
from ._scope import current_scope
from ._tools import Declaration, names_in
from .adapters import Answer, DurableOptions, Prompt
from .agents import Agent
from .errors import PermanentFailure

__all__ = ["durable"]

_HOSTED = (
    agents.WebSearchTool,
    agents.FileSearchTool,
    agents.HostedMCPTool,
    agents.ImageGenerationTool,
    agents.CodeInterpreterTool,
)
_OWN_MEMORY = ("session", "conversation_id", "previous_response_id", "auto_previous_response_id", "context")
_NO_OBJECT = "The call was not made, because its arguments are no JSON object."
_NEAR = 100

_RUNS = itertools.count()
_AGENT: ContextVar[str | None] = ContextVar("coordination.openai_agent", default=None)


def durable(contract: str, agent: agents.Agent[Any], /, **options: Unpack[DurableOptions]) -> Agent[Prompt, Answer]:
    """Return a durable agent that runs this one, with its handoffs and sub-agents.

    In a conversation, it keeps the history, the context and the current agent. A tool's `needs_approval` asks a
    person. Outside its steps, the application's objects work as before.

    Raises:
        TypeError: A tool is not classified, or cannot be recorded.
    """
    if not isinstance(agent, agents.Agent):
        raise TypeError(f"durable takes an Agent of OpenAI Agents, not a {type(agent).__name__}.")
    application = _Application(Adapter(contract, options), agent)
    return application.adapter.serving((Prompt, Answer), application.run)


class _Application:
    """The agents that can be reached from the first one."""

    def __init__(self, adapter: Adapter, first: agents.Agent[Any]) -> None:
        self.adapter = adapter
        self._first = first
        found = _reachable(first)
        self._agents = _handoff_targets(first)
        self._check([one for one in found if isinstance(one, agents.Agent)])
        for handoff in (one for one in found if isinstance(one, agents.Handoff)):
            _record_callback(handoff)
        _install()

    async def run(self, given: Prompt, execution: Execution) -> Answer:
        execution.framework, execution.agent_name = self, _AGENT.get
        remembered, ctx = await execution.remembered(), execution.ctx
        context = await execution.make_context(remembered)
        current = next((one for one in self._agents if one.name == remembered.get("agent")), self._first)
        if remembered.get("agent", current.name) != current.name:
            ctx.missing(f"the conversation's agent {remembered['agent']!r}, which no longer exists")
        history = ctx.conversation.history if ctx.is_in_conversation else []
        result = await _run(execution, current, [*history, {"role": "user", "content": given.prompt}], context=context)
        while result.interruptions:
            state = result.to_state()
            for item in result.interruptions:
                _AGENT.set(item.agent.name)
                is_approved = await execution.approve(item.name or "tool", _arguments(item.arguments))
                (state.approve if is_approved else state.reject)(item)
            result = await _run(execution, current, state)
        if ctx.is_in_conversation:
            execution.remember(result.to_input_list(), agent=result.last_agent.name)
        if isinstance(output := result.final_output, str):
            return Answer(text=output)
        written = dump(recordable(output))
        return Answer(text=json.dumps(written, ensure_ascii=False), output=written)

    def wrapped(self, execution: Execution, tool: agents.Tool) -> agents.Tool:
        if problem := _problem_of(tool):
            stop(PermanentFailure(problem))
        if not isinstance(tool, agents.FunctionTool):
            return tool
        if _is_sub_agent(tool) and tool.name not in self.adapter.tools:
            names_in(current_scope().start, "wrappedTools").add(tool.name)
        declared = execution.declaration_of(tool.name)
        return _recorded(execution, declared, tool) if declared else tool

    def _check(self, found: list[agents.Agent[Any]]) -> None:
        tools = [tool for one in found for tool in one.tools]
        functions = [tool for tool in tools if isinstance(tool, agents.FunctionTool)]
        handoffs = [one for each in found for one in each.handoffs if isinstance(one, agents.Handoff)]
        listed = self.adapter.tools
        schemas = {
            one.name: one.params_json_schema for one in functions if one.name in listed or not _is_sub_agent(one)
        }
        schemas |= {one.tool_name: one.input_json_schema for one in handoffs if one.tool_name in listed}
        for name in listed.keys() & {one.name for one in functions}:
            is_approved = all(one.needs_approval is True for one in functions if one.name == name)
            listed[name] = replace(listed[name], has_framework_approval=is_approved)
        names = [one.name for one in self._agents]
        problems = [
            *filter(None, map(_problem_of, tools)),
            *(
                fault
                for one in functions
                for fault in self.adapter.key_problems(one.name, reachable(one, _is_framework))
            ),
            *(f"Two agents are named {name!r}." for name in sorted(set(names)) if names.count(name) > 1),
            *(
                f"Remove {name!r} from run_options: the adapter keeps the history and the context."
                for name in _OWN_MEMORY
                if name in self.adapter.options.get("run_options", {})
            ),
        ]
        parameters = {name: list(schema.get("properties", ())) for name, schema in schemas.items()}
        self.adapter.check(parameters, problems=problems, is_all=not any(one.mcp_servers for one in found))


async def _run(execution: Execution, agent: agents.Agent[Any], given: Any, **options: Any) -> Any:
    options |= execution.run_options
    if not execution.streams:
        return await agents.Runner.run(agent, given, **options)
    result = agents.Runner.run_streamed(agent, given, **options)
    async for event in result.stream_events():
        if event.type == "raw_response_event" and event.data.type == "response.output_text.delta":
            execution.ctx.publish(event.data.delta)
    return result


@functools.cache
def _install() -> None:
    """The runner asks each agent for its tools before each model call, also a sub-agent or a clone."""
    get_all_tools = agents.AgentBase.get_all_tools

    @functools.wraps(get_all_tools)
    async def wrapping(agent: agents.AgentBase[Any], run_context: agents.RunContextWrapper[Any]) -> list[agents.Tool]:
        tools = await get_all_tools(agent, run_context)
        execution = current_execution()
        if not (execution and isinstance(execution.framework, _Application)):
            return tools
        _AGENT.set(agent.name)
        # The framework caches an interrupted sub-agent by its call's id, and a replay must not find an earlier one.
        if get_agent_tool_state_scope(run_context) is None:
            set_agent_tool_state_scope(run_context, f"coordination-{next(_RUNS)}")
        handoffs = [one.tool_name for one in getattr(agent, "handoffs", ()) if isinstance(one, agents.Handoff)]
        names_in(current_scope().start, "wrappedTools").update(handoffs)
        return [execution.framework.wrapped(execution, tool) for tool in tools]

    agents.AgentBase.get_all_tools = wrapping  # type: ignore[method-assign,assignment]


def _recorded(execution: Execution, declared: Declaration, tool: agents.FunctionTool) -> agents.Tool:
    # The framework would turn every exception into a text, and a payment's timeout into a success.
    raising = set_function_tool_failure_error_function(copy.copy(tool), None)
    handles_errors = raising.on_invoke_tool is not tool.on_invoke_tool
    schema = _schema_of(tool) if handles_errors else None

    async def invoke(run: ToolContext[Any], text: str) -> object:
        async def function() -> object:
            return recordable(await raising.on_invoke_tool(run, text))

        arguments = _arguments(text)
        # The framework refuses such arguments before it calls the function, so they must not use up the scope.
        if schema and not _is_valid(schema, arguments):
            return await tool.on_invoke_tool(run, text)
        if not isinstance(arguments, dict):
            return _NO_OBJECT
        _AGENT.set(run.agent.name if run.agent else _AGENT.get())
        outcome = await execution.call(
            declared, arguments, function, [] if schema and not schema.takes_context else [run.context]
        )
        if (error := error_of(outcome)) is None:
            return outcome.value if outcome.text is None else outcome.text
        told = handles_errors and await maybe_invoke_function_tool_failure_error_function(
            function_tool=tool, context=run, error=error
        )
        if not isinstance(told, str):
            raise error
        return told

    recorded = copy.copy(tool)
    recorded.on_invoke_tool = invoke
    return recorded


def _schema_of(tool: agents.FunctionTool) -> FuncSchema | None:
    """Return the description of the function behind `function_tool`, which is near in the tool's closure."""
    near = itertools.islice(reachable(tool.on_invoke_tool, _is_framework), _NEAR)
    return next((one for one in near if isinstance(one, FuncSchema) and one.name == tool.name), None)


def _is_valid(schema: FuncSchema, arguments: object) -> bool:
    """The framework takes any empty JSON for no arguments."""
    try:
        schema.params_pydantic_model(**(arguments or {}))  # type: ignore[arg-type]
    except (ValidationError, TypeError):
        return False
    return True


def _record_callback(handoff: agents.Handoff[Any, Any]) -> None:
    """`on_handoff` may change the context, also by chance, so a handoff is a read unless it is listed otherwise."""
    invoke: Callable[..., Awaitable[Any]] = handoff.on_invoke_handoff
    if getattr(invoke, "is_recorded", False):
        return

    async def recording(run: agents.RunContextWrapper[Any], text: str | None = None) -> Any:
        execution = current_execution()
        if execution is None or handoff.tool_name in execution.adapter.unrecorded:
            return await invoke(run, text)

        async def function() -> str:
            return str((await invoke(run, text)).name)

        declared = execution.adapter.tools.get(handoff.tool_name) or declaration(handoff.tool_name, "pure")
        arguments = _arguments(text)
        outcome = await execution.call(
            declared, arguments if isinstance(arguments, dict) else {}, function, [run.context]
        )
        if outcome.failure:
            raise error_of(outcome) or outcome.failure
        return _agent_named(outcome.value or handoff.agent_name, invoke)

    recording.is_recorded = True  # type: ignore[attr-defined]
    handoff.on_invoke_handoff = recording


def _agent_named(name: str, holder: object) -> agents.Agent[Any]:
    for one in reachable(holder, _is_framework):
        if isinstance(one, agents.Agent) and one.name == name:
            return one
    raise PermanentFailure(f"The handoff to {name!r} does not refer to that agent. List it in `unrecorded`.")


def _handoff_targets(first: agents.Agent[Any]) -> list[agents.Agent[Any]]:
    found = [first]
    for agent in found:
        for one in agent.handoffs:
            target = one if isinstance(one, agents.Agent) else _target_of(one)
            if target and not any(target is known for known in found):
                found.append(target)
    return found


def _target_of(handoff: agents.Handoff[Any, Any]) -> agents.Agent[Any] | None:
    targets = (one for one in _reachable(handoff) if isinstance(one, agents.Agent) and one.name == handoff.agent_name)
    return next(targets, None)


def _is_sub_agent(tool: agents.FunctionTool) -> bool:
    """Whether `as_tool` has made it. A function of the application's that runs an agent may do more."""
    return any(isinstance(member, agents.Agent) for member in vars(tool).values())


def _problem_of(tool: agents.Tool) -> str | None:
    if isinstance(tool, (agents.FunctionTool, *_HOSTED)):
        return None
    return f"The {type(tool).__name__} {tool.name!r} acts on this machine and cannot be recorded. Use a function tool."


def _reachable(root: object) -> Iterable[object]:
    return list(reachable(root, _is_framework))


def _is_framework(package: str) -> bool:
    return package == "agents"


def _arguments(text: str | None) -> Json:
    try:
        return json.loads(text or "{}")
    except ValueError:
        return text
