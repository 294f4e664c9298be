"""The input, the output and the options of `durable` in `coordination.openai_agents` and `coordination.langgraph`."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from pydantic import Field

from ._json import Duration
from .agents import AgentOptions
from .checks import AnswerCheck
from .contracts import Model
from .effects import EffectClass, EffectOptions


class Prompt(Model):
    """The input of a durable agent: the user's message."""

    prompt: str = Field(min_length=1)


class Answer(Model):
    """The output of a durable agent."""

    text: str
    output: Any = None
    """The framework's final output as JSON, if it is structured."""


class Effect(EffectOptions, total=False):
    """The options of a tool that acts. They mean the same as those of `Context.tool`."""

    effect_class: EffectClass
    """The default is `irreversible`."""
    approval: bool | Callable[..., bool]
    assignee: str
    default: tuple[Duration, bool]


class DurableOptions(AgentOptions, total=False):
    """The keyword arguments of `durable`. Each tool of the agent must be in one of the first three."""

    reads: Sequence[str]
    """The tools that change nothing outside. They may change the framework's context."""
    effects: Mapping[str, EffectClass | Effect]
    """The tools that act, each with its class or its options."""
    unrecorded: Sequence[str]
    """The tools that every replay runs again, because they only run another agent or call the context."""
    context: Callable[..., object]
    """Makes the framework's context for a new conversation. It may take the step's `Context`, and is called often."""
    backend: str
    """The backend of all model calls. By default, the address of each call chooses it."""
    check: AnswerCheck
    """Judges the final answers of all agents, as in `Context.model`, except those inside a read or an effect."""
    stream: bool
    """Whether the agent streams, and publishes its text in the live feed."""
    run_options: Mapping[str, Any]
    """Further keyword arguments for the framework's run, such as `max_turns` or `config`."""
