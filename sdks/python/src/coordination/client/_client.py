"""Starts runs."""

from collections.abc import Mapping
from datetime import datetime
from typing import Any, Self, TypeVar, overload
from uuid import UUID, uuid4

import httpx

from .._json import dump, members
from ..agents import Agent
from ..contracts import Contract
from ._api import Api, segment
from ._run import RunHandle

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
    ) -> RunHandle[Any]: ...
    async def start(
        self,
        agent: Agent[Any, Any] | Contract[Any, Any] | str,
        input: object,
        *,
        key: str | None = None,
        labels: Mapping[str, str] | None = None,
        start_at: datetime | None = None,
    ) -> RunHandle[Any]:
        """Start a run. A second call with the same key returns the same run."""
        path, output = _entry(agent)
        body = members(
            input=dump(input), labels=labels and dict(labels), startAt=dump(start_at and start_at.astimezone())
        )
        headers = {"Idempotency-Key": uuid4().hex if key is None else key}
        response = await self._api.send("POST", f"{path}/runs?wait=0", body, headers=headers)
        return RunHandle(self._api, UUID(response.json()["id"]), output)

    @overload
    async def turn(
        self, agent: Agent[In, Out] | Contract[In, Out], conversation: str, input: In, *, id: str | None = None
    ) -> RunHandle[Out]: ...
    @overload
    async def turn(self, agent: str, conversation: str, input: object, *, id: str | None = None) -> RunHandle[Any]: ...
    async def turn(
        self,
        agent: Agent[Any, Any] | Contract[Any, Any] | str,
        conversation: str,
        input: object,
        *,
        id: str | None = None,
    ) -> RunHandle[Any]:
        """Send a message to a conversation, and return its turn's run. With an id, the call is safe to repeat."""
        path, output = _entry(agent)
        body = members(id=uuid4().hex if id is None else id, input=dump(input))
        response = await self._api.send("POST", f"{path}/conversations/{segment(conversation)}/turns?wait=0", body)
        return RunHandle(self._api, UUID(response.json()["runId"]), output)

    @overload
    def run(self, id: UUID | str, output: type[Out]) -> RunHandle[Out]: ...
    @overload
    def run(self, id: UUID | str) -> RunHandle[Any]: ...
    def run(self, id: UUID | str, output: Any = Any) -> RunHandle[Any]:
        """Return the handle of a run that the caller has started before."""
        return RunHandle(self._api, UUID(str(id)), output)


def _entry(agent: Agent[Any, Any] | Contract[Any, Any] | str) -> tuple[str, Any]:
    """Return the entry's path and the output's type."""
    if isinstance(agent, str):
        return f"agents/{segment(agent)}", Any
    contract = agent if isinstance(agent, Contract) else agent.contract
    return f"agents/{segment(contract.name.rpartition('.v')[0])}", contract.output
