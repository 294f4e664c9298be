"""Durable agents in ordinary asyncio code.

Declare agents with `agent`, and execute them with `serve`. The module `coordination.client` starts and follows runs.
"""

from ._serve import serve
from ._version import __version__
from .agents import Agent, AgentOptions, agent
from .ambient import current_context, model, tool
from .backends import Backend
from .context import BudgetLeft, Context, Message
from .contracts import Contract, Model, contract
from .conversation import Conversation
from .effects import EffectClass, EffectOptions, Happened, PastEffect, Probe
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

__all__ = [
    "Agent",
    "AgentOptions",
    "Backend",
    "BudgetLeft",
    "ChildRunFailure",
    "Context",
    "Contract",
    "Conversation",
    "CoordinationError",
    "EffectClass",
    "EffectFailure",
    "EffectOptions",
    "Failure",
    "GatewayError",
    "Happened",
    "InvalidRequest",
    "Message",
    "Model",
    "PastEffect",
    "PermanentFailure",
    "Probe",
    "TransientFailure",
    "__version__",
    "agent",
    "contract",
    "current_context",
    "model",
    "serve",
    "tool",
]
