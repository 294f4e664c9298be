"""Turns LangGraph's interrupts into questions."""

from typing import Any

from ._adapter import Execution
from ._json import Json, dump

_TEXTS = ("question", "message", "prompt", "description", "text")


class Questions:
    """The questions of one execution. Every replay asks them in the same order, so their numbers identify them."""

    def __init__(self, execution: Execution) -> None:
        self._execution = execution
        self._asked = 0
        self.of_tools: dict[bytes, Json] = {}
        """The value of each interrupt that has ended a tool's call."""
        self.commands: dict[bytes, str] = {}
        """The message of each call that has returned a `Command`."""
        self.updates: dict[object, object] = {}
        """The update of the graph's state that each recorded call has returned."""

    async def answer(self, value: Any) -> Any:
        """Return the value with which an interrupt resumes."""
        if isinstance(value, dict) and {"action_requests", "review_configs"} <= value.keys():
            # These are the requests of LangChain's HumanInTheLoopMiddleware.
            verdicts = [await self._execution.approve(one["name"], one["args"]) for one in value["action_requests"]]
            return {"decisions": [{"type": "approve" if verdict else "reject"} for verdict in verdicts]}
        if isinstance(value, str) and value.strip():
            return await self.ask(value, None, Any)
        texts = [value[name] for name in _TEXTS if isinstance(value, dict) and isinstance(value.get(name), str)]
        return await self.ask(next(filter(str.strip, texts), "The agent waits for an answer."), dump(value), Any)

    async def ask(self, text: str, subject: Json, kind: Any) -> Any:
        self._asked += 1
        return await self._execution.ctx.ask(f"interrupt-{self._asked}", text, kind, subject=subject)
