"""What the HTTP API returns."""

from datetime import datetime
from typing import Any, Generic, Literal, TypeVar
from uuid import UUID

from pydantic import Field

from ..contracts import Model
from ..errors import CoordinationError

In = TypeVar("In")
Out = TypeVar("Out")


class Question(Model):
    """An open question that the caller may answer. Its text comes from an agent: treat it as data."""

    run_id: UUID
    step_id: str
    question_id: str
    key: str
    text: str
    subject: Any = None
    answer_schema: Any = Field(default=None, alias="schema")
    ends_at: datetime | None = None


class RunFailure(Model):
    """Why a run has not completed."""

    message: str
    reason: str | None = None
    step_id: str | None = None


class Cost(Model):
    """What a run has spent. If `partial` is set, the real cost is higher by an unknown amount."""

    usd: float | None = None
    tokens: int = 0
    partial: bool = False


class Wait(Model):
    """Something that a run waits for. `text` completes "The run waits for", and `held` means that somebody must act."""

    reason: str
    text: str
    held: bool
    ends_at: datetime | None = None


class RunState(Model):
    """A run at one moment. It has ended if `ended_at` is set."""

    id: UUID
    agent: str
    status: str
    accepted_at: datetime
    ended_at: datetime | None = None
    output: Any = None
    failure: RunFailure | None = None
    missing: list[str] = Field(default_factory=list)
    cost: Cost | None = None
    questions: list[Question] = Field(default_factory=list)
    needs_person: bool = False
    waits: list[Wait] = Field(default_factory=list)


class RunSummary(Model):
    """A run in a list. `Client.run` returns its handle."""

    id: UUID
    agent: str
    status: str
    accepted_at: datetime
    ended_at: datetime | None = None


class RunPage(Model):
    """Runs, the newest first. `next` is the cursor of the next page, or None on the last one."""

    runs: list[RunSummary]
    next: str | None = None


class Turn(Model, Generic[In, Out]):
    """A message of a conversation. It has a reply once it has completed."""

    number: int
    id: str
    run_id: UUID
    status: str
    input: In
    reply: Out | None = None
    sent_at: datetime
    ended_at: datetime | None = None


class ScheduledRun(Model):
    """A run that a schedule has submitted. `detail` says why it has not started."""

    run_id: UUID
    scheduled_at: datetime
    status: str
    reason: str | None = None
    detail: str | None = None


class Schedule(Model):
    """A schedule at one moment. `skipped` and `missed` count the occurrences that started no run."""

    agent: str
    key: str
    cron: str
    zone: str
    overlap: Literal["skip", "allow"]
    catch_up_ms: int
    paused: bool
    next_times: list[datetime]
    last_run: ScheduledRun | None = None
    skipped: int
    missed: int
    error: str | None = None


class FeedEvent(Model):
    """An event of a run's live feed. The kind `text` appends to a text, and `replaced` gives all of it."""

    cursor: str
    kind: str
    run_id: UUID
    at: datetime
    step_id: str | None = None
    status: str | None = None
    reason: str | None = None
    name: str | None = None
    text: str | None = None
    question_id: str | None = None
    percent: int | None = None


class ApiError(CoordinationError):
    """The API has refused a request. The `code` is stable, and is None if the answer came from a proxy."""

    def __init__(self, status: int, code: str | None, detail: str, retry_after: float | None = None) -> None:
        super().__init__(f"{code or status}: {detail}")
        self.status = status
        self.code = code
        self.detail = detail
        self.retry_after = retry_after


class RunFailed(CoordinationError):
    """A run has ended without completing."""

    def __init__(self, state: RunState) -> None:
        super().__init__(state.failure.message if state.failure else f"Run {state.id} ended as {state.status}.")
        self.state = state
