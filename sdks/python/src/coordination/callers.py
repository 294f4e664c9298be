"""Who has asked for a run."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Caller:
    """The authenticated caller of a run, or of the run at the top of its tree."""

    subject: str
    claims: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """The values of the claims that the agent's entry lists."""
    team: str | None = None
    """The team whose program has asserted this identity. None if the HTTP API or a program without a team has."""
