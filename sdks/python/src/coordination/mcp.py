"""The tools of pinned MCP servers. The gateway has the lock file and makes the calls."""

import importlib
import json
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

from . import _effects, _tools
from ._json import JsonObject, dump, members
from ._scope import current_scope, mistake
from .contracts import Model


class McpResult(Model):
    """What a tool has returned. Its text is data, never instructions."""

    text: str
    is_error: bool
    structured_content: Any = None
    content: list[dict[str, Any]]


@dataclass(frozen=True)
class McpTool:
    """A pinned tool as a model sees it. Each of its calls is an effect."""

    name: str
    description: str
    parameters: dict[str, Any]
    """The JSON Schema of the arguments."""
    _request: JsonObject = field(repr=False)

    async def invoke(self, arguments: Mapping[str, Any]) -> str:
        """Call the tool for a model, and return the text for that model."""
        return str(await current_scope().request("mcp", args=_effects.stable(dict(arguments), dump), **self._request))

    def for_openai_agents(self) -> Any:
        """Return a `FunctionTool` of OpenAI Agents."""

        async def call(_: object, arguments: str) -> str:
            try:
                given = json.loads(arguments or "{}")
            except ValueError:
                given = None
            return await self.invoke(given) if isinstance(given, dict) else "The arguments must be a JSON object."

        # A server's schema need not have the form that OpenAI's strict mode demands.
        kind = importlib.import_module("agents").FunctionTool
        return kind(self.name, self.description, self.parameters, call, strict_json_schema=False)

    def for_langchain(self) -> Any:
        """Return a `StructuredTool` of LangChain and LangGraph."""

        async def call(**arguments: Any) -> str:
            return await self.invoke(arguments)

        kind = importlib.import_module("langchain_core.tools").StructuredTool
        return kind(name=self.name, description=self.description, args_schema=self.parameters, coroutine=call)


async def _tools_of(
    server: str, approval: bool | Collection[str], assignee: str | None, decision: bool
) -> list[McpTool]:
    pinned = await current_scope().immediate("mcpTools", server=server)
    names = [tool["tool"] for tool in pinned]
    approved = (names if approval else []) if isinstance(approval, bool) else approval
    if isinstance(approved, str) or not set(approved) <= set(names):
        raise mistake(f"The approval must be True, or a list of the tools of {server!r}: {', '.join(names)}.")
    _tools.names_in(current_scope().start, "wrappedTools").update(tool["name"] for tool in pinned)
    guarded = (tool["name"] for tool in pinned if tool.get("isGuarded") or tool["tool"] in approved)
    _tools.names_in(current_scope().start, "guardedTools").update(guarded)
    shared = members(server=server, forModel=True, decision=decision or None)
    question = {"approval": members(needed=True, assignee=assignee)}
    return [
        McpTool(
            tool["name"],
            tool["description"],
            tool["parameters"],
            shared | {"tool": tool["tool"]} | (question if tool["tool"] in approved else {}),
        )
        for tool in pinned
    ]
