"""Writes the requests that start other runs."""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum
from typing import TYPE_CHECKING, Any, Generic, TypeVar
from uuid import UUID

from . import _effects
from ._json import JsonObject, members
from ._scope import current_scope
from .contracts import Contract

if TYPE_CHECKING:
    from .agents import Agent

Option = TypeVar("Option", bound=str | Enum)


@dataclass(frozen=True)
class BallotChoice(Generic[Option]):
    """The result of `Context.vote`. It authorizes no effect."""

    choice: Option | None
    """None if the ballot has ended without a decision."""
    outcome: str
    """How the voting has ended, such as DECIDED or SPLIT. People may settle a split, so act on `choice`."""
    ballot_id: UUID


def contract_of(agent: "Agent[Any, Any] | Contract[Any, Any] | str", output: Any = Any) -> Contract[Any, Any]:
    untyped: Any = Any
    if isinstance(agent, str):
        return Contract(agent, untyped, output)
    return agent if isinstance(agent, Contract) else agent.contract


def callee(contract: Contract[Any, Any]) -> JsonObject:
    """Return the members by which a message names a contract."""
    return members(contract=contract.name, agentType=contract.agent_type)


async def vote(
    name: str, policy: str, question: str, options: Iterable[Option], subject: object
) -> BallotChoice[Option]:
    if isinstance(options, str | set | frozenset):
        raise TypeError("The options of a vote are a list of strings, or an enum.")
    listed = list(options)
    names = [_name_of(option) for option in listed]
    result = await current_scope().request(
        "vote", name=name, policy=policy, question=question, options=names, subject=_effects.stable(subject)
    )
    choice = dict(zip(names, listed, strict=True)).get(result.get("option"))
    return BallotChoice(choice, result["outcome"], UUID(result["ballotId"]))


def _name_of(option: str | Enum) -> str:
    if not isinstance(option, Enum):
        return option
    return option.value if isinstance(option.value, str) else option.name
