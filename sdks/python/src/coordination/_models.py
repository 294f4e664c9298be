"""Lets a provider's own client send its requests to the gateway, which journals and forwards them."""

import asyncio
import json
from collections import deque
from collections.abc import AsyncIterator
from functools import cache, partial
from importlib import import_module
from typing import Any, Literal, TypeAlias

from ._json import JsonObject
from ._scope import SCOPE, current_scope, mistake
from ._tools import WRAPPED
from .errors import Failure, InvalidRequest

ModelClient: TypeAlias = Literal["openai", "anthropic", "langchain_openai"]

_FORMATS = {"/chat/completions": "chat", "/responses": "responses", "/v1/messages": "messages"}
_HEADERS = ("anthropic-beta", "anthropic-version", "openai-beta")


def client_options(backend: str, client: ModelClient | None) -> dict[str, Any]:
    """The gateway has the key, and it retries and limits each call."""
    client = client or ("anthropic" if backend == "anthropic" else "openai")
    if client not in ("openai", "anthropic", "langchain_openai"):
        raise ValueError(f"The client must be 'openai', 'anthropic' or 'langchain_openai', not {client!r}.")
    http = _http_library("anthropic" if client == "anthropic" else "openai")
    options = {"api_key": "unused", "base_url": "http://gateway.invalid", "max_retries": 0, "timeout": None}
    asynchronous = http.AsyncClient(transport=_Transport(backend, http), trust_env=False)
    if client == "langchain_openai":
        blocking = http.Client(transport=http.MockTransport(partial(_refuse_blocking, http)), trust_env=False)
        return options | {"http_async_client": asynchronous, "http_client": blocking}
    return options | {"http_client": asynchronous}


@cache
def _http_library(client: str) -> Any:
    """Return the library on which this version of the client is built: `httpx` or `httpx2`."""
    bases = import_module(client).DefaultAsyncHttpxClient.__mro__
    return import_module(next(base for base in bases if base.__name__ == "AsyncClient").__module__.partition(".")[0])


def _refuse_blocking(http: Any, request: object) -> Any:
    problem = "A model call must be awaited. Make the node an `async def`, and use `ainvoke` or `astream`."
    return _types_for(http)[1](mistake(problem))


class _Call:
    """One request to the gateway, with the parts of its answer that the client has not read."""

    def __init__(self, request: JsonObject) -> None:
        self._parts: deque[str] = deque()
        self._changed = asyncio.Event()
        self._pending = current_scope().open("model", request, on_part=self._add)
        self._pending.future.add_done_callback(lambda _: self._changed.set())

    async def begin(self) -> None:
        """Wait for a part or for the end. A call that has failed without a part raises its failure."""
        try:
            while not self._parts and not self._pending.future.done():
                self._changed.clear()
                await self._changed.wait()
        except asyncio.CancelledError:
            self._pending.cancel()
            raise
        if not self._parts:
            self._pending.future.result()

    async def __aiter__(self) -> AsyncIterator[bytes]:
        await self.begin()
        while self._parts:
            yield self._parts.popleft().encode()
            await self.begin()
        yield self._pending.future.result()["body"].encode()

    async def aclose(self) -> None:
        """An agent that leaves a stream early acts on a part of the answer, so a replay must find that answer."""
        future, task = self._pending.future, asyncio.current_task()
        # The garbage collector closes a stream in any task, also in one of another step.
        if not future.done() and SCOPE.get() is self._pending.scope:
            if task and task.cancelling():
                self._pending.cancel()
            else:
                await self._pending.result()

    def _add(self, part: JsonObject) -> None:
        self._pending.scope.streams.add(self._pending.id)
        self._parts.append(part["text"])
        self._changed.set()


class _Transport:
    """An asynchronous transport for either HTTP library."""

    def __init__(self, backend: str, http: Any) -> None:
        self._backend = backend
        self._http = http

    async def handle_async_request(self, request: Any) -> Any:
        call_type, failed_type = _types_for(self._http)
        try:
            if (wire_format := _FORMATS.get(request.url.path)) is None or request.method != "POST":
                raise InvalidRequest(
                    f"The gateway does not serve {request.method} {request.url.path}. "
                    "Make that call in `ctx.read`, with a client and a key of your own."
                )
            body = (await request.aread()).decode()
            headers = {name: request.headers[name] for name in _HEADERS if name in request.headers}
            wire = {"backend": self._backend, "format": wire_format, "body": body, "headers": headers}
            call = call_type(wire | {"wrappedTools": sorted(WRAPPED) or None})
            await call.begin()
        except Failure as failure:
            return failed_type(failure)
        media_type = "text/event-stream" if json.loads(body).get("stream") else "application/json"
        return self._http.Response(200, headers={"content-type": media_type}, stream=call)

    async def aclose(self) -> None:
        pass

    async def __aenter__(self) -> "_Transport":
        return self

    async def __aexit__(self, *error: object) -> None:
        pass


@cache
def _types_for(http: Any) -> tuple[type[_Call], Any]:
    """Each library accepts only subclasses of its own streams and responses."""

    class Call(_Call, http.AsyncByteStream):  # type: ignore[misc]
        pass

    class Failed(http.Response):  # type: ignore[misc]
        """Raises the failure when the client checks the status. It would wrap one that the transport raises."""

        def __init__(self, failure: Exception) -> None:
            super().__init__(400, json={"error": {"message": str(failure), "code": getattr(failure, "code", None)}})
            self._failure = failure

        @property
        def is_success(self) -> bool:
            raise self._failure

    return Call, Failed
