"""Starts runs."""

from collections.abc import Mapping
from datetime import datetime
from typing import Any, Literal, Self, TypeVar, overload
from urllib.parse import urlencode
from uuid import UUID, uuid4

import httpx

from .._json import Duration, JsonObject, dump, load, members, milliseconds
from ..agents import Agent
from ..contracts import Contract
from ..settings import Budget, Calls, Retry
from ._api import Api, segment
from ._run import RunHandle
from ._types import RunPage, Schedule, Turn

In = TypeVar("In")
Out = TypeVar("Out")


class Client:
    """A caller of the HTTP API. Use it with `async with`, and not inside an agent, which has `Context.child`.

    An `Agent` or a `Contract` stands for the API's entry with its agent type: `support` for `support.v1`.
    """

    def __init__(
        self,
        url: str,
        token: str | None = None,
        *,
        patience: float = 30,
        transport: httpx.AsyncBaseTransport | None = None,
    ) -> None:
        """Prepare a client without connecting.

        Args:
            url: The host's address, with or without `/api/v1`.
            token: The bearer token. `coordination dev` needs none.
            patience: For how many seconds a request is repeated while the host is unavailable.
            transport: Replaces the transport of `httpx`, for example to present a client certificate.
        """
        http = httpx.AsyncClient(
            base_url=url.rstrip("/").removesuffix("/api/v1") + "/api/v1/",
            headers={"Authorization": f"Bearer {token}"} if token else None,
            timeout=httpx.Timeout(60, connect=10),
            transport=transport,
        )
        self._api = Api(http, patience)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """Close the connections. Runs go on."""
        await self._api.http.aclose()

    @overload
    async def start(
        self,
        agent: Agent[In, Out] | Contract[In, Out],
        input: In,
        *,
        key: str | None = None,
        labels: Mapping[str, str] | None = None,
        start_at: datetime | None = None,
        budget: Budget | None = None,
        deadline: Duration | None = None,
        calls: Calls | None = None,
        retry: Retry | None = None,
    ) -> RunHandle[Out]: ...
    @overload
    async def start(
        self,
        agent: str,
        input: object,
        *,
        key: str | None = None,
        labels: Mapping[str, str] | None = None,
        start_at: datetime | None = None,
        budget: Budget | None = None,
        deadline: Duration | None = None,
        calls: Calls | None = None,
        retry: Retry | None = None,
    ) -> RunHandle[Any]: ...
    async def start(
        self,
        agent: Agent[Any, Any] | Contract[Any, Any] | str,
        input: object,
        *,
        key: str | None = None,
        labels: Mapping[str, str] | None = None,
        start_at: datetime | None = None,
        budget: Budget | None = None,
        deadline: Duration | None = None,
        calls: Calls | None = None,
        retry: Retry | None = None,
    ) -> RunHandle[Any]:
        """Start a run. A second call with the same key returns the same run.

        `budget`, `deadline`, `calls` and `retry` may only lower the limits of the agent's entry.
        """
        path, output = _entry(agent)
        body = members(
            input=dump(input), labels=labels and dict(labels), startAt=dump(start_at and start_at.astimezone())
        )
        body |= _limits(budget, deadline, calls, retry)
        headers = {"Idempotency-Key": uuid4().hex if key is None else key}
        response = await self._api.send("POST", f"{path}/runs?wait=0", body, headers=headers)
        return RunHandle(self._api, UUID(response.json()["id"]), output)

    @overload
    async def turn(
        self,
        agent: Agent[In, Out] | Contract[In, Out],
        conversation: str,
        input: In,
        *,
        id: str | None = None,
        labels: Mapping[str, str] | None = None,
    ) -> RunHandle[Out]: ...
    @overload
    async def turn(
        self,
        agent: str,
        conversation: str,
        input: object,
        *,
        id: str | None = None,
        labels: Mapping[str, str] | None = None,
    ) -> RunHandle[Any]: ...
    async def turn(
        self,
        agent: Agent[Any, Any] | Contract[Any, Any] | str,
        conversation: str,
        input: object,
        *,
        id: str | None = None,
        labels: Mapping[str, str] | None = None,
    ) -> RunHandle[Any]:
        """Send a message to a conversation, and return its turn's run. With an id, the call is safe to repeat."""
        path, output = _entry(agent)
        body = members(id=uuid4().hex if id is None else id, input=dump(input), labels=labels and dict(labels))
        response = await self._api.send("POST", f"{path}/conversations/{segment(conversation)}/turns?wait=0", body)
        return RunHandle(self._api, UUID(response.json()["runId"]), output)

    @overload
    async def history(
        self,
        agent: Agent[In, Out] | Contract[In, Out],
        conversation: str,
        *,
        before: int | None = None,
        limit: int | None = None,
    ) -> list[Turn[In, Out]]: ...
    @overload
    async def history(
        self, agent: str, conversation: str, *, before: int | None = None, limit: int | None = None
    ) -> list[Turn[Any, Any]]: ...
    async def history(
        self,
        agent: Agent[Any, Any] | Contract[Any, Any] | str,
        conversation: str,
        *,
        before: int | None = None,
        limit: int | None = None,
    ) -> list[Turn[Any, Any]]:
        """Return a conversation's latest turns, the oldest first: 50, or up to 100 with `limit`.

        For earlier ones, pass the first turn's number as `before`.
        """
        contract = _contract(agent)
        path = f"{_entry(agent)[0]}/conversations/{segment(conversation)}/turns"
        response = await self._api.send("GET", f"{path}?{urlencode(members(before=before, limit=limit))}")
        turn = Turn.__class_getitem__((contract.input, contract.output) if contract else (Any, Any))
        return [load(one, turn) for one in response.json()["turns"]]

    async def runs(
        self,
        agent: Agent[Any, Any] | Contract[Any, Any] | str | None = None,
        *,
        status: str | None = None,
        schedule: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> RunPage:
        """Return a page of the caller's runs, or of the runs of the agent's schedule with the key `schedule`.

        A page has 50 runs, or up to 100 with `limit`. Pass its `next` as `cursor` for older ones.
        """
        name = None if agent is None else _name(agent)
        query = members(agent=name, status=status, schedule=schedule, limit=limit, cursor=cursor)
        return RunPage.model_validate_json((await self._api.send("GET", f"runs?{urlencode(query)}")).content)

    @overload
    async def schedule(
        self,
        agent: Agent[In, Out] | Contract[In, Out],
        key: str,
        input: In,
        *,
        cron: str,
        zone: str | None = None,
        overlap: Literal["skip", "allow"] | None = None,
        catch_up: Duration | None = None,
        budget: Budget | None = None,
        deadline: Duration | None = None,
        calls: Calls | None = None,
        retry: Retry | None = None,
    ) -> Schedule: ...
    @overload
    async def schedule(
        self,
        agent: str,
        key: str,
        input: object,
        *,
        cron: str,
        zone: str | None = None,
        overlap: Literal["skip", "allow"] | None = None,
        catch_up: Duration | None = None,
        budget: Budget | None = None,
        deadline: Duration | None = None,
        calls: Calls | None = None,
        retry: Retry | None = None,
    ) -> Schedule: ...
    async def schedule(
        self,
        agent: Agent[Any, Any] | Contract[Any, Any] | str,
        key: str,
        input: object,
        *,
        cron: str,
        zone: str | None = None,
        overlap: Literal["skip", "allow"] | None = None,
        catch_up: Duration | None = None,
        budget: Budget | None = None,
        deadline: Duration | None = None,
        calls: Calls | None = None,
        retry: Retry | None = None,
    ) -> Schedule:
        """Start a run at each time of a cron expression, or replace the schedule with this key.

        It needs the role `operator`, and is safe to repeat. The limits are those of `start`.
        """
        body = members(input=dump(input), cron=cron, zone=zone, overlap=overlap, catchUpMs=milliseconds(catch_up))
        body |= _limits(budget, deadline, calls, retry)
        return Schedule.model_validate_json((await self._api.send("PUT", _schedule(agent, key), body)).content)

    async def get_schedule(self, agent: Agent[Any, Any] | Contract[Any, Any] | str, key: str) -> Schedule:
        """Return a schedule with its next times and its last run. If there is none, the code is `NOT_FOUND`."""
        return Schedule.model_validate_json((await self._api.send("GET", _schedule(agent, key))).content)

    async def delete_schedule(self, agent: Agent[Any, Any] | Contract[Any, Any] | str, key: str) -> None:
        """Delete a schedule. Its runs continue. If there is none, the code is `NOT_FOUND`."""
        await self._api.send("DELETE", _schedule(agent, key))

    @overload
    def run(self, id: UUID | str, output: type[Out]) -> RunHandle[Out]: ...
    @overload
    def run(self, id: UUID | str) -> RunHandle[Any]: ...
    def run(self, id: UUID | str, output: Any = Any) -> RunHandle[Any]:
        """Return the handle of a run that the caller has started before."""
        return RunHandle(self._api, UUID(str(id)), output)


def _entry(agent: Agent[Any, Any] | Contract[Any, Any] | str) -> tuple[str, Any]:
    """Return the entry's path and the output's type."""
    contract = _contract(agent)
    return f"agents/{segment(_name(agent))}", contract.output if contract else Any


def _contract(agent: Agent[Any, Any] | Contract[Any, Any] | str) -> Contract[Any, Any] | None:
    if isinstance(agent, str):
        return None
    return agent if isinstance(agent, Contract) else agent.contract


def _name(agent: Agent[Any, Any] | Contract[Any, Any] | str) -> str:
    contract = _contract(agent)
    return (contract.agent_type or contract.name.rpartition(".v")[0]) if contract else str(agent)


def _schedule(agent: Agent[Any, Any] | Contract[Any, Any] | str, key: str) -> str:
    return f"{_entry(agent)[0]}/schedules/{segment(key)}"


def _limits(budget: Budget | None, deadline: Duration | None, calls: Calls | None, retry: Retry | None) -> JsonObject:
    limits = members(deadlineMs=milliseconds(deadline))
    for name, value, kind in (("budget", budget, Budget), ("calls", calls, Calls), ("retry", retry, Retry)):
        if value is None:
            continue
        if not isinstance(value, kind):
            raise TypeError(f"The setting {name!r} takes a coordination.{kind.__name__}.")
        limits[name] = value._json()
    return limits
