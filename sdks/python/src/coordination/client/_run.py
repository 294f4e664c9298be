"""Follows one run."""

import asyncio
import logging
import time
from collections.abc import AsyncIterator, Callable
from contextlib import suppress
from typing import Any, Generic, TypeVar, overload
from uuid import UUID, uuid4

import httpx

from .._json import Duration, dump, load, milliseconds
from ._api import Api, segment
from ._types import ApiError, FeedEvent, Question, RunFailed, RunState

Out = TypeVar("Out")
Value = TypeVar("Value")

_log = logging.getLogger("coordination")

_WAIT_SECONDS = 25
_PAUSE_SECONDS = 1.0
_LAST_READ_SECONDS = 2.0


class RunHandle(Generic[Out]):
    """A run of the caller. A wait that ends by its `timeout` or by `asyncio.timeout` does not cancel the run."""

    def __init__(self, api: Api, id: UUID, output: type[Out]) -> None:
        self.id = id
        self._api = api
        self._output = output
        self._path = f"runs/{id}"
        self._logged: set[str] = set()

    def __repr__(self) -> str:
        return f"<RunHandle {self.id}>"

    async def state(self) -> RunState:
        """Return the run as it is now."""
        return await self._read(0)

    async def wait(self, *, timeout: Duration | None = None) -> RunState:
        """Wait until the run has ended, or has a question that the caller may answer. It logs why a run is held.

        Raises:
            TimeoutError: The timeout has passed. The message says what the run waits for.
        """
        return await self._until(lambda state: bool(state.ended_at or state.questions), timeout)

    async def result(self, *, timeout: Duration | None = None) -> Out:
        """Wait until the run has ended, also while it has questions, and return its output. It logs why a run is held.

        Raises:
            RunFailed: The run has not completed.
            TimeoutError: The timeout has passed. The message says what the run waits for.
        """
        state = await self._until(lambda state: state.ended_at is not None, timeout)
        if state.status != "completed":
            raise RunFailed(state)
        output: Out = load(state.output, self._output)
        return output

    @overload
    async def shown(self, name: str, kind: type[Value]) -> Value | None: ...
    @overload
    async def shown(self, name: str, kind: Any = Any) -> Any: ...
    async def shown(self, name: str, kind: Any = Any) -> Any:
        """Return the last value that the agent has shown under a name, or None. Its entry must list the name."""
        response = await self._api.send("GET", f"{self._path}/state/{segment(name)}")
        return None if response.status_code == httpx.codes.NO_CONTENT else load(response.json()["value"], kind)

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

    async def _until(self, is_reached: Callable[[RunState], bool], limit: Duration | None) -> RunState:
        ms = milliseconds(limit)
        scope = asyncio.timeout(None if ms is None else ms / 1000)
        state: RunState | None = None
        try:
            async with scope:
                # The API does not return when a run becomes held, so the first requests are short.
                wait = 1
                while True:
                    again_at = time.monotonic() + _PAUSE_SECONDS
                    if is_reached(state := await self._read(wait)):
                        return state
                    self._log_holds(state)
                    wait = min(2 * wait, _WAIT_SECONDS)
                    # The API does not wait if the run has a question, or if too many requests are waiting.
                    await asyncio.sleep(again_at - time.monotonic())
        except asyncio.CancelledError as cancelled:
            # `asyncio.timeout` makes this the cause of its TimeoutError.
            cancelled.add_note(self._unfinished(state))
            raise
        except TimeoutError:
            if not scope.expired():
                raise
        with suppress(TimeoutError, ApiError, httpx.HTTPError):
            state = await asyncio.wait_for(self._read(0), _LAST_READ_SECONDS)
        if state and is_reached(state):
            return state
        raise TimeoutError(self._unfinished(state))

    def _log_holds(self, state: RunState) -> None:
        for wait in state.waits:
            if wait.held and wait.reason not in self._logged:
                self._logged.add(wait.reason)
                _log.warning("Run %s waits for %s.", self.id, wait.text)

    def _unfinished(self, state: RunState | None) -> str:
        reason = f" It waits for {state.waits[0].text}." if state and state.waits else ""
        return f"Run {self.id} has not ended.{reason}"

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
