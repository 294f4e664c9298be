"""The settings of a child run or a submission."""

from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Literal, TypedDict

from ._json import Duration, JsonObject, members, milliseconds


@dataclass(frozen=True, kw_only=True)
class Budget:
    """Limits what a run may spend together with all runs that it causes."""

    usd: float | Decimal | None = None
    tokens: int | None = None
    when_used_up: Literal["hold", "fail", "warn"] | None = None
    strict: bool | None = None

    def _json(self) -> JsonObject:
        usd = None if self.usd is None else float(self.usd)
        return members(usd=usd, tokens=self.tokens, whenUsedUp=self.when_used_up, strict=self.strict)


@dataclass(frozen=True)
class Retry:
    """The retry policy of a step: exponential backoff with full jitter."""

    max_attempts: int
    base_delay: Duration | None = None
    max_delay: Duration | None = None

    def _json(self) -> JsonObject:
        return members(
            maxAttempts=self.max_attempts,
            baseDelayMs=milliseconds(self.base_delay),
            maxDelayMs=milliseconds(self.max_delay),
        )


@dataclass(frozen=True, kw_only=True)
class Calls:
    """The levels and the number of runs below a root run, beyond which a person must approve a child run."""

    depth: int | None = None
    runs: int | None = None

    def _json(self) -> JsonObject:
        return members(depth=self.depth, runs=self.runs)


@dataclass(frozen=True)
class Decision:
    """A ballot on a run's exact input. The run starts only if the voters of the policy choose `allow`."""

    policy: str
    question: str
    allow: str
    others: Sequence[str]
    safe_option: str | None = None
    tier: str | None = None
    flags: Sequence[str] | None = None
    evidence: Sequence[str] | None = None

    def _json(self) -> JsonObject:
        return members(
            policy=self.policy,
            question=self.question,
            allow=self.allow,
            others=self.others,
            safeOption=self.safe_option,
            tier=self.tier,
            flags=self.flags,
            evidence=self.evidence,
        )


class RunSettings(TypedDict, total=False):
    """The keyword arguments of a run that an agent or a test starts. Each means the same as in a plan."""

    locks: Sequence[str]
    """`{/id}` in a name stands for the input's member `id`."""
    records: Sequence[str]
    hold: Duration
    budget: Budget
    deadline: Duration
    timeout: Duration
    """The time that one attempt may take."""
    retry: Retry
    decision: Decision


class ChildSettings(RunSettings, total=False):
    """The keyword arguments of `Context.child`."""

    compensate: bool
    """Whether the child's agent undoes the completed child run if this run does not complete."""
    pivot: bool
    """Makes the child run the point of no return: once it has completed, nothing is undone."""
    once: bool
    """Whether one run is enough, so that a further call with its name gets the same output or failure."""


_DURATIONS = {"hold": "holdMs", "deadline": "deadlineMs", "timeout": "timeoutMs"}
_CLASSES: dict[str, type[Budget | Retry | Decision]] = {"budget": Budget, "retry": Retry, "decision": Decision}


def _settings_json(settings: RunSettings, known: type[RunSettings]) -> JsonObject | None:
    written: JsonObject = {}
    for name, value in members(**settings).items():
        if name not in known.__annotations__:
            hint = " It is an option of the agent." if name == "calls" else ""
            raise TypeError(f"This run has no setting {name!r}.{hint}")
        if name in _DURATIONS:
            written[_DURATIONS[name]] = milliseconds(value)
        elif name in _CLASSES:
            if not isinstance(value, _CLASSES[name]):
                raise TypeError(f"The setting {name!r} takes a coordination.{_CLASSES[name].__name__}.")
            written[name] = value._json()
        else:
            written[name] = value
    return written or None
