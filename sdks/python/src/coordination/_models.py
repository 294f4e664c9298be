"""Lets a provider's own client send its requests to the gateway, which journals and forwards them."""

import asyncio
import inspect
import json
import math
import re
from collections import deque
from collections.abc import AsyncIterator, Callable
from functools import cache, partial
from importlib import import_module
from typing import Any, Literal, TypeAlias

from . import _direct, _model_errors
from ._json import JsonObject, milliseconds
from ._scope import SCOPE, Function, current_scope, end_step
from ._threads import wait_for_step
from ._tools import known_to
from .checks import AnswerCheck, _judging, _require
from .errors import CoordinationError, Failure, InvalidRequest, PermanentFailure

ModelClient: TypeAlias = Literal["openai", "anthropic", "langchain_openai"]

_FORMATS = {
    "/chat/completions": "chat",
    "/responses": "responses",
    "/v1/messages": "messages",
    "/embeddings": "embeddings",
    "/responses/input_tokens": "responsesTokens",
    "/v1/messages/count_tokens": "messagesTokens",
}
BASE_URL = "http://gateway.invalid"
DEPLOYMENT = re.compile(r"/deployments/([^/]+)")
"""Azure's client begins each path with it."""


def client_options(backend: str, client: ModelClient | None, check: AnswerCheck | None) -> dict[str, Any]:
    """The gateway has the key, and it retries and limits each call."""
    _require(check)
    client = client or ("anthropic" if backend == "anthropic" else "openai")
    if client not in ("openai", "anthropic", "langchain_openai"):
        raise ValueError(f"The client must be 'openai', 'anthropic' or 'langchain_openai', not {client!r}.")
    http = _http_library("anthropic" if client == "anthropic" else "openai")
    options = {"api_key": "unused", "base_url": BASE_URL, "max_retries": 0, "timeout": None}
    target = {"backend": backend}
    asynchronous = _client_type(http)(transport=Transport(target, http, check), timeout=None, trust_env=False)
    if client == "langchain_openai":
        blocking = http.Client(transport=BlockingTransport(target, http, check), trust_env=False)
        return options | {"http_async_client": asynchronous, "http_client": blocking}
    return options | {"http_client": asynchronous}


@cache
def _http_library(client: str) -> Any:
    """Return the library on which this version of the client is built: `httpx` or `httpx2`."""
    bases = import_module(client).DefaultAsyncHttpxClient.__mro__
    return import_module(next(base for base in bases if base.__name__ == "AsyncClient").__module__.partition(".")[0])


def served_path(path: str) -> str | None:
    """Return the end of a provider's path, if the gateway serves it."""
    return next((served for served in _FORMATS if path.endswith(served)), None)


@cache
def _client_type(http: Any) -> Any:
    class Explained(type):
        """A synchronous client refuses the options, and its message has nothing of them but this text."""

        def __repr__(cls) -> str:
            return "the asynchronous client of ctx.model. Use AsyncOpenAI or AsyncAnthropic"

    return Explained("AsyncClient", (http.AsyncClient,), {})


class _Call:
    """One request to the gateway, with the parts of its answer that the client has not read."""

    def __init__(
        self, request: JsonObject, body: bytes, translate: Callable[[Failure], Failure], check: AnswerCheck | None
    ) -> None:
        self._translate = translate
        self._parts: deque[JsonObject] = deque()
        self._changed = asyncio.Event()
        self._head: deque[JsonObject] = deque()
        """The parts of a large batch of embeddings, which are no stream."""
        on_part = self._head.append if request["format"] == "embeddings" else self._add
        functions = _checking(check)
        if functions:
            request = request | {"check": True, "outputTools": current_scope().start.get("outputTools") or None}
        self._pending = current_scope().open("model", request, functions=functions, on_part=on_part, body=body)
        self._pending.future.add_done_callback(lambda _: self._changed.set())

    async def begin(self) -> dict[str, str]:
        """Wait for the response, and return its headers."""
        try:
            arrived = await self._arrival()
        except Failure as failure:
            if not _model_errors.is_in_stream(failure):
                raise
            arrived = {}
        is_stream = "text" in arrived or arrived.get("isStream")
        if is_stream is None:
            # Neither a failure nor an older gateway says what the request has asked for.
            is_stream = json.loads(self._pending.body or b"{}").get("stream")
        media_type = "text/event-stream" if is_stream else "application/json"
        return _model_errors.id_headers(arrived.get("requestId")) | {"content-type": media_type}

    async def __aiter__(self) -> AsyncIterator[bytes]:
        try:
            while "text" in (arrived := await self._arrival()):
                yield self._parts.popleft()["text"].encode()
        except Failure as failure:
            raise self._translate(failure) from None
        while self._head:
            yield self._head.popleft()["text"].encode()
        yield arrived["body"].encode()

    async def aclose(self) -> None:
        """An agent that leaves a stream early acts on a part of the answer, so a replay must find that part."""
        pending, task = self._pending, asyncio.current_task()
        # The garbage collector closes a stream at any time and in any task, also in one of another step.
        if pending.future.done() or SCOPE.get() is not pending.scope or task is None:
            return
        if task.cancelling():
            pending.cancel()
        elif not inspect.iscoroutine(task.get_coro()):
            await pending.result()
        else:
            pending.scope.notify("close", target=pending.id)
            try:
                await pending.result()
            except asyncio.CancelledError:
                if task.cancelling() or not pending.scope.has("honorsClientOptions"):
                    raise

    async def _arrival(self) -> JsonObject:
        """Wait for a part or for the end. A call that has failed raises its failure after its last part."""
        try:
            while not self._parts and not self._pending.future.done():
                self._changed.clear()
                await self._changed.wait()
        except asyncio.CancelledError:
            self._pending.cancel()
            raise
        arrived: JsonObject = self._parts[0] if self._parts else self._pending.future.result()
        return arrived

    def _add(self, part: JsonObject) -> None:
        self._pending.scope.streams.add(self._pending.id)
        self._parts.append(part)
        self._changed.set()


def _checking(own: AnswerCheck | None) -> dict[str, Function]:
    """Return the functions of a request. An adapter's check does not cover the calls inside a recorded tool."""
    scope = current_scope()
    execution = scope.start.get("adapter") if scope.is_step else None
    checks = [one for one in (own, execution and execution.adapter.options.get("check")) if one is not None]
    if checks and not scope.start.get("checksAnswers"):
        end_step(PermanentFailure("This gateway cannot check a model's answer. Upgrade the coordination command."))
    return {"check": _judging(checks)} if checks else {}


def _is_direct(check: AnswerCheck | None) -> bool:
    """Whether the call goes straight to the provider."""
    is_outside = SCOPE.get() is None and not _direct.is_in_worker()
    if is_outside and check is not None:
        raise CoordinationError(
            "The model has a check, which only a worker can enforce, so it was not called. "
            "Call it in a step, for example under a TestHost."
        )
    return is_outside


def _describe(request: Any) -> JsonObject:
    """Report the whole request. The gateway decides which options may reach the provider."""
    path = request.url.path
    deployment = DEPLOYMENT.match(path)
    wire_format = _FORMATS.get(path[deployment.end() :] if deployment else path)
    if wire_format is None or request.method != "POST":
        raise InvalidRequest(
            f"The gateway does not serve {request.method} {path}. Keep the `base_url` of `ctx.model`, "
            "or make that call in `ctx.read`, with a client and a key of your own."
        )
    timeout = request.extensions.get("timeout", {}).get("read")
    return {
        "format": wire_format,
        "headers": dict(request.headers),
        "query": request.url.query.decode() or None,
        "deployment": deployment and deployment[1],
        "timeoutMs": None if timeout in (None, math.inf) else milliseconds(timeout),
        "wrappedTools": known_to(current_scope().start, "wrappedTools"),
        "guardedTools": known_to(current_scope().start, "guardedTools"),
        "unscopedTools": known_to(current_scope().start, "unscopedTools"),
    }


class Transport:
    """An asynchronous transport for either HTTP library."""

    def __init__(self, target: JsonObject, http: Any, check: AnswerCheck | None = None) -> None:
        self._target = target
        self._http = http
        self._check = check

    async def handle_async_request(self, request: Any) -> Any:
        if _is_direct(self._check):
            return await _direct.send(self._http, request, self._target["backend"])
        call_type, failed_type = _types_for(self._http)
        package = "anthropic" if request.url.path.startswith("/v1/messages") else "openai"
        translate = partial(_model_errors.of_client, package=package, http=self._http, request=request)
        try:
            call = call_type(_describe(request) | self._target, await request.aread(), translate, self._check)
            headers = await call.begin()
        except Failure as failure:
            return failed_type(translate(failure))
        return self._http.Response(200, headers=headers, stream=call)

    async def aclose(self) -> None:
        pass

    async def __aenter__(self) -> "Transport":
        return self

    async def __aexit__(self, *error: object) -> None:
        pass


class BlockingTransport:
    """Serves a synchronous client in a thread of an adapter's step. A stream arrives there as a whole."""

    def __init__(self, target: JsonObject, http: Any, check: AnswerCheck | None = None) -> None:
        self._target = target
        self._http = http
        self._check = check

    def handle_request(self, request: Any) -> Any:
        if _is_direct(self._check):
            return _direct.send_blocking(self._http, request, self._target["backend"])
        try:
            return wait_for_step(partial(self._whole, request), "A model call")
        except Failure as failure:
            return _types_for(self._http)[1](failure)

    async def _whole(self, request: Any) -> Any:
        response = await Transport(self._target, self._http, self._check).handle_async_request(request)
        if response.status_code != 200:
            return response
        return self._http.Response(200, headers=response.headers, content=await response.aread())

    def close(self) -> None:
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
