"""Starts and follows runs through the HTTP API."""

from ._client import Client
from ._run import RunHandle
from ._types import ApiError, Cost, FeedEvent, Question, RunFailed, RunFailure, RunState

__all__ = ["ApiError", "Client", "Cost", "FeedEvent", "Question", "RunFailed", "RunFailure", "RunHandle", "RunState"]
