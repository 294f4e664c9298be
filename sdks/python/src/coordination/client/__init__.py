"""Starts and follows runs through the HTTP API."""

from ._client import Client
from ._run import RunHandle
from ._types import (
    ApiError,
    Cost,
    FeedEvent,
    Question,
    RunFailed,
    RunFailure,
    RunPage,
    RunState,
    RunSummary,
    Schedule,
    ScheduledRun,
    Turn,
    Wait,
)

__all__ = [
    "ApiError",
    "Client",
    "Cost",
    "FeedEvent",
    "Question",
    "RunFailed",
    "RunFailure",
    "RunHandle",
    "RunPage",
    "RunState",
    "RunSummary",
    "Schedule",
    "ScheduledRun",
    "Turn",
    "Wait",
]
