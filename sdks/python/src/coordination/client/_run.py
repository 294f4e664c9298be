"""Follows one run."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import suppress
from typing import Generic, TypeVar
from uuid import UUID, uuid4

import httpx

from .._json import dump, load
from ._api import Api
from ._types import FeedEvent, Question, RunFailed, RunState

Out = TypeVar("Out")

_WAIT_SECONDS = 25
_PAUSE_SECONDS = 1.0


class RunHandle(Generic[Out]):
    """A run of the caller. Limit any wait with `asyncio.timeout`, which does not cancel the run."""

    def __init__(self, api: Api, id: UUID, output: type[Out]) -> None:
        self.id = id
        self._api = api
        self._output = output
        self._path = f"runs/{id}"

    def __repr__(self) -> str:
        return f"<RunHandle {self.id}>"

    async def state(self) -> RunState:
        """Return the run as it is now."""
        return await self._read(0)

    async def wait(self) -> RunState:
        """Wait until the run has ended, or has a question that the caller may answer."""
        while True:
            state = await self._read(_WAIT_SECONDS)
            if state.ended_at or state.questions:
                return state
            # The API does not wait if too many requests are waiting.
            await asyncio.sleep(_PAUSE_SECONDS)

    async def result(self) -> Out:
        """Wait until the run has ended, also while it has questions, and return its output.

        Raises:
            RunFailed: The run has not completed.
        """
        while not (state := await self.wait()).ended_at:
            await asyncio.sleep(_PAUSE_SECONDS)
        if state.status != "completed":
            raise RunFailed(state)
        output: Out = load(state.output, self._output)
        return output

    async def answer(self, question: Question, answer: object) -> None:
        """Answer a question of the run or of a child run."""
        asked = question.model_dump(mode="json", by_alias=True, include={"run_id", "step_id", "question_id", "key"})
        await self._api.send("POST", f"{self._path}/answers", asked | {"answer": dump(answer)})

    async def send(self, name: str, payload: object = None, *, id: str | None = None) -> None:
        """Send a message to the run. With an id, the call is safe to repeat."""
        message = {"name": name, "id": uuid4().hex if id is None else id, "payload": dump(payload)}
        await self._api.send("POST", f"{self._path}/messages", message)

    async def cancel(self) -> None:
        """Ask the run to end. It first compensates its completed steps."""
        await self._api.send("POST", f"{self._path}/cancel", {})

    async def events(self, after: str | None = None) -> AsyncIterator[FeedEvent]:
        """Yield the run's feed until its end, optionally after a cursor. A broken stream continues where it was."""
        while True:
            headers = {"Last-Event-ID": after} if after else None
            response = await self._api.send("GET", f"{self._path}/events", headers=headers, stream=True)
            try:
                if response.status_code == httpx.codes.NO_CONTENT:
                    return
                async for event in _events_of(response):
                    after = event.cursor
                    yield event
                    if event.kind == "end":
                        return
            finally:
                await response.aclose()
            await asyncio.sleep(_PAUSE_SECONDS)

    async def _read(self, wait: int) -> RunState:
        return RunState.model_validate_json((await self._api.send("GET", f"{self._path}?wait={wait}")).content)


async def _events_of(response: httpx.Response) -> AsyncIterator[FeedEvent]:
    """Only an empty line completes an event, so that a cut one is dropped."""
    data = None
    with suppress(httpx.TransportError):
        async for line in response.aiter_lines():
            if line.startswith("data:"):
                data = line.removeprefix("data:")
            elif not line and data:
                yield FeedEvent.model_validate_json(data)
                data = None
