"""The types with which agents declare effects."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date
from enum import Enum
from typing import Any, Generic, Literal, TypeAlias, TypedDict, TypeVar
from uuid import UUID

from ._json import Duration
from .contracts import Model

T = TypeVar("T")

EffectClass: TypeAlias = Literal["pure", "idempotent", "keyed", "probed", "irreversible"]
"""Says whether a call with an unknown outcome may be repeated.

* `pure` and `idempotent`: freely.
* `keyed`: with the same key, which the target honours.
* `probed`: after the probe has found that it did not happen.
* `irreversible`: never. An operator resolves it.
"""


class EffectOptions(TypedDict, total=False):
    """The keyword arguments of effects, reads and tools. Each means the same as the member of .NET's `EffectTool`."""

    scope: Sequence[str]
    key: str | int | UUID | date
    """Tells this effect from the step's others of the same name, as in a loop. It must be the same in every replay."""
    once: bool
    """Says that equal calls are one effect, as in a retry loop: the later ones get the first result."""
    major: int
    most_calls: int
    timeout: Duration
    once_per: Duration
    settle_time: Duration
    key_good_for: Duration
    verified_within: Duration
    backend: str
    most_cost_usd: float
    tier: str
    policy: str


@dataclass(frozen=True)
class Happened(Generic[T]):
    """A probe's answer if the effect has happened, with the result that its function would have returned."""

    result: T


class Probe(Enum):
    """A probe's other answers."""

    DID_NOT_HAPPEN = "didNotHappen"
    UNKNOWN = "unknown"


class PastEffect(Model):
    """An effect that a clean-up may have to undo."""

    tool: str
    major: int = 1
    key: str
    in_doubt: bool = False
    arguments: Any = None
    result: Any = None
