"""Durable agents in ordinary asyncio code.

Declare agents with `agent`, and execute them with `serve`. The module `coordination.client` starts and follows runs.
"""

from ._runs import BallotChoice
from ._serve import serve
from ._tool_calls import current_key
from ._version import __version__
from ._worker import Served
from .agents import Agent, AgentOptions, agent
from .ambient import current_context, model, tool
from .backends import Backend
from .callers import Caller
from .checks import AnswerCheck, ModelAnswer
from .context import BudgetLeft, Context, Message
from .contracts import Contract, Model, contract
from .conversation import Conversation
from .effects import EffectClass, EffectOptions, Fact, Happened, PastEffect, Probe
from .errors import (
    ChildRunFailure,
    CoordinationError,
    EffectFailure,
    Failure,
    GatewayError,
    InvalidRequest,
    PermanentFailure,
    TransientFailure,
)
from .mcp import McpResult, McpTool
from .settings import Budget, Calls, ChildSettings, Decision, Retry, RunSettings
from .voting import Argument, Veto, Vote, VoteQuestion, Voter, voter

__all__ = [
    "Agent",
    "AgentOptions",
    "AnswerCheck",
    "Argument",
    "Backend",
    "BallotChoice",
    "Budget",
    "BudgetLeft",
    "Caller",
    "Calls",
    "ChildRunFailure",
    "ChildSettings",
    "Context",
    "Contract",
    "Conversation",
    "CoordinationError",
    "Decision",
    "EffectClass",
    "EffectFailure",
    "EffectOptions",
    "Fact",
    "Failure",
    "GatewayError",
    "Happened",
    "InvalidRequest",
    "McpResult",
    "McpTool",
    "Message",
    "Model",
    "ModelAnswer",
    "PastEffect",
    "PermanentFailure",
    "Probe",
    "Retry",
    "RunSettings",
    "Served",
    "TransientFailure",
    "Veto",
    "Vote",
    "VoteQuestion",
    "Voter",
    "__version__",
    "agent",
    "contract",
    "current_context",
    "current_key",
    "model",
    "serve",
    "tool",
    "voter",
]
