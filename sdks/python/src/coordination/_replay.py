"""Executes an agent against an exported step."""

import os
import sys
from contextlib import nullcontext
from dataclasses import dataclass
from typing import Generic

from . import _values
from ._json import Duration, JsonObject, load, milliseconds
from ._serve import Lifespan
from ._test_gateway import GatewayProcess
from .agents import Agent
from .contracts import In, Out
from .errors import CoordinationError


class ReplayError(CoordinationError):
    """The step cannot be replayed, or its replay has ended without an output and without an exception of the agent."""


class ReplaySuspended(ReplayError):
    """The replay has made every recorded call, and the recorded step was still waiting."""


class ReplayDiverged(ReplayError):
    """The agent has made a call that the recording lacks, or has left one out. The text shows both values."""

    def __init__(self, message: str, call: str, path: str | None, recorded: str, actual: str) -> None:
        super().__init__(message)
        self.call = call
        """A tool such as `refund@1`, `model@1` for a model, or the name of a child run or a question."""
        self.path = path
        """Where the arguments, prompts or plans first differ. None if the calls differ as a whole."""
        self.recorded = recorded
        """The recorded value as JSON, shortened around the difference, or a description in parentheses."""
        self.actual = actual
        """The value that today's code has produced, in the same form."""


@dataclass(frozen=True)
class Replayed(Generic[Out]):
    """The result of a replay."""

    output: Out
    _end: JsonObject
    _type: type[Out]

    def __repr__(self) -> str:
        return f"Replayed(output={self.output!r})"

    @property
    def recorded_output(self) -> Out:
        """The output of the exported step. Raise ReplayError if that step has not completed."""
        if not self._end["hasRecordedOutput"]:
            raise ReplayError("The exported step has no output, because it has not completed.")
        recorded: Out = load(self._end["recordedOutput"], self._type)
        return recorded


def replay(
    agent: Agent[In, Out],
    file: str | os.PathLike[str],
    *,
    step: str | None = None,
    with_checkpoints: bool = False,
    timeout: Duration = 60,
    mcp: str | os.PathLike[str] | None = None,
    lifespan: Lifespan | None = None,
) -> Replayed[Out]:
    """Execute today's code against a step in the file of `coordination runs export`, in a thread of this process.

    The recording answers every model call, effect and read, and none is made. Raise ReplayDiverged at the first
    difference. An exception of the agent is raised as it is, with its traceback.

    `step` is needed only if the agent has several steps in the run. `with_checkpoints` starts from the checkpoints that
    the last attempt found. `timeout` does not count the time at a breakpoint. `mcp` and `lifespan` are those of
    `TestHost`, but no MCP server is called.
    """
    __tracebackhide__ = True
    if not isinstance(agent, Agent):
        raise TypeError("Write replay(AGENT, FILE), with an agent that @agent has made.")
    request = {"op": "replay", "file": os.path.abspath(file), "stepId": step, "withCheckpoints": with_checkpoints}
    seconds = (milliseconds(timeout) or 0) / 1000
    gateway = GatewayProcess([agent], None, lifespan or nullcontext, None if mcp is None else os.fspath(mcp))
    answer: JsonObject = {}
    modules = _modules_with(agent)
    _values.main_modules.extend(modules)
    try:
        answer = gateway.ask(request, seconds)
    finally:
        for module in modules:
            _values.main_modules.remove(module)
        gateway.close(has_stopped=bool(answer))
    if error := answer.get("error"):
        raise ReplayError(error["message"])
    end = answer["value"]
    match end["end"]:
        case "returned":
            return Replayed(load(end["output"], agent.contract.output), end, agent.contract.output)
        case "diverged":
            raise ReplayDiverged(end["message"], end["call"], end.get("path"), end["recorded"], end["actual"])
        case "suspended":
            raise ReplaySuspended(end["message"])
    raise gateway.agent_error or ReplayError(end["message"])


def _modules_with(agent: Agent[In, Out]) -> list[str]:
    """A program that defines classes for its agent in its main file has the agent there too."""
    return [agent.function.__module__] + [
        name
        for name, module in list(sys.modules.items())
        if any(value is agent for value in list(getattr(module, "__dict__", {}).values()))
    ]
