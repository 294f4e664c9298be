"""The connection to the gateway."""

import asyncio
import json
import logging
import socket
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import Any, TypeAlias

from . import _defaults, _direct, _hooks
from ._command import HOW_TO_GET_THE_COMMAND
from ._failures import NotStarted
from ._json import Json, JsonObject, encode
from ._loop import ActivationLoop
from ._scope import Function, Scope
from ._version import __version__
from .agents import Agent
from .backends import Backend
from .errors import GatewayError
from .voting import Voter

Served: TypeAlias = Agent[Any, Any] | Voter[Any]
"""An agent or a voter. Annotate a list that has both as `list[Served]`."""

PROTOCOL = 2

_MAX_LINE_BYTES = 64 * 1024 * 1024
_CONNECT_SECONDS = 30
_LATE_CALL_SECONDS = 5


class Worker:
    """Runs the scopes that the gateway opens. It needs an `ActivationLoop`."""

    _reader: asyncio.StreamReader
    _writer: asyncio.StreamWriter

    def __init__(
        self,
        agents: Iterable[Served],
        *,
        backends: Iterable[Backend] = (),
        defaults: str | None = None,
        build: str | None = None,
        on_message: Callable[[JsonObject], None] | None = None,
        on_error: Callable[[Exception], None] | None = None,
    ) -> None:
        self._agents: dict[tuple[str, str | None], Served] = {}
        for agent in agents:
            if not isinstance(agent, Agent | Voter):
                raise TypeError(f'{agent!r} is not an agent. Decorate it with @agent("NAME.v1").')
            key = _key_of(agent._announcement())
            if self._agents.setdefault(key, agent) is not agent:
                raise ValueError(f"Two agents have the contract {key[0]}.")
        self._backends = list(backends)
        self._build = build
        self._defaults = _for_adapters(_defaults.choose(defaults), list(self._agents.values()))
        self._on_message = on_message
        self._on_error = on_error
        for agent in self._agents.values():
            _check_input(agent._announcement(), is_refused=self._defaults not in (None, _defaults.ORIGINAL))
        self._scopes: dict[int, Scope] = {}
        self.exit_after_ms: int | None = None

    async def connect(self, address: str, token: str) -> None:
        """Announce the agents, and wait until the gateway has accepted them."""
        if not isinstance(asyncio.get_running_loop(), ActivationLoop):
            raise GatewayError("Agents need the SDK's event loop. Start them with serve().")
        _hooks.install()
        hello = {
            "type": "hello",
            "protocol": PROTOCOL,
            "token": token,
            "sdk": f"python {__version__}",
            "build": self._build,
            "defaults": self._defaults,
            "knownDefaults": list(_defaults.KNOWN),
            "agents": [agent._announcement() for agent in self._agents.values() if isinstance(agent, Agent)],
            "voters": [voter._announcement() for voter in self._agents.values() if isinstance(voter, Voter)],
            "backends": [backend._announcement() for backend in self._backends],
        }
        self._reader, self._writer = await _open(address)
        _direct.worker_started(self)
        self.send(hello)
        reply = await self._read() or {}
        if reply.get("type") != "welcome":
            self.close()
            reason = reply.get("message") or f"The gateway at {address} has closed the connection."
            raise GatewayError(f"{reason} {HOW_TO_GET_THE_COMMAND}" if "of the gateway protocol" in reason else reason)
        # A gateway of release 0.5 ignores the defaults in a hello, and lists none.
        if self._defaults not in (None, _defaults.ORIGINAL, *reply.get("knownDefaults", ())):
            self.close()
            raise GatewayError(f"The gateway does not know the defaults {self._defaults}. {HOW_TO_GET_THE_COMMAND}")
        self.exit_after_ms = reply.get("exitAfterMs")

    async def run(self) -> bool:
        """Serve until the connection ends. Return whether the gateway has ended it in order."""
        try:
            while message := await self._read():
                if message["type"] == "bye":
                    return True
                self._handle(message)
            return False
        finally:
            self.close()

    def send(self, message: JsonObject) -> None:
        self._write(encode(message))

    @property
    def descriptor(self) -> int:
        """The file descriptor of the connection, or -1 after its end."""
        return int(self._writer.get_extra_info("socket").fileno())

    def disconnect(self) -> None:
        """End the connection from any thread, even while the loop is blocked."""
        with suppress(OSError):
            self._writer.get_extra_info("socket").shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self._writer.close()
        _direct.worker_stopped(self)
        while self._scopes:
            self._scopes.popitem()[1].close()

    def _write(self, line: bytes, body: bytes = b"", /) -> None:
        if not self._writer.is_closing():
            self._writer.write(line + b"\n")
            self._writer.write(body)

    async def _read(self) -> JsonObject | None:
        try:
            message: JsonObject = json.loads(await self._reader.readuntil())
        except (asyncio.IncompleteReadError, OSError):
            return None
        return message

    def _handle(self, message: JsonObject) -> None:
        scope = self._scopes.get(message.get("scope", -1))
        match message["type"]:
            case "start":
                self._new_scope(message, message).run(lambda: self._start(message))
            case "ping":
                self.send({"type": "pong"})
            case "call":
                parent = self._scopes.get(message["of"])
                pending = parent.pending.get(message["request"]) if parent else None
                function = pending.functions.get(message["function"]) if pending else None
                called = self._new_scope(message, parent.start if parent else {"scope": None})
                called.run(lambda: _call(function, message), pending.context if pending else None)
            case "deliver" if scope:
                scope.deliver(message)
            case "part" if scope:
                if (pending := scope.pending.get(message["request"])) and pending.on_part:
                    pending.on_part(message)
            case "needsBody" if scope:
                scope.send_body(message["request"])
            case "abort" if scope:
                scope.abort()
            case "end" if scope and scope.is_step and message["reason"] == "suspended":
                # A suspension is not raised, because `gather` and `TaskGroup` would end at it. Until the tasks are
                # cancelled, the gateway learns of every request that still follows work which it cannot see.
                scope.is_suspended = True
                asyncio.get_running_loop().call_later(_LATE_CALL_SECONDS, self._close_scope, scope)
            case "end" if scope:
                self._close_scope(scope)
            case "deliver" | "part" | "needsBody" | "abort" | "end":
                pass
            case _ if self._on_message:
                self._on_message(message)

    async def _start(self, message: JsonObject) -> Json:
        # If the agent blocks the loop, the gateway must know that this step is not one of those that wait behind it.
        self.send({"type": "started", "scope": message["scope"]})
        try:
            return await self._agents[_key_of(message)]._run(message)
        except Exception as error:
            if self._on_error and message["scope"] in self._scopes:
                self._on_error(error)
            raise

    def _new_scope(self, message: JsonObject, start: JsonObject) -> Scope:
        scope = self._scopes[message["scope"]] = Scope(message["scope"], start, self._write)
        scope.bodies = message.get("bodies")
        return scope

    def _close_scope(self, scope: Scope) -> None:
        self._scopes.pop(scope.number, None)
        scope.close()


def _key_of(named: JsonObject) -> tuple[str, str | None]:
    """Several agent types may serve a contract that has a name of its own."""
    return named["contract"], named.get("agentType")


def _for_adapters(defaults: str | None, served: list[Served]) -> str | None:
    """An adapter needs the defaults 0.7, but must not change those of the program's other agents."""
    adapters = [one for one in served if isinstance(one, Agent) and one._is_adapter]
    if not adapters or defaults not in (None, "0.5", "0.6"):
        return defaults
    if defaults is None and len(adapters) == len(served):
        return "0.7"
    raise TypeError(f'The adapter of {adapters[0].contract.name} needs the defaults 0.7. Pass defaults="0.7".')


def _check_input(agent: JsonObject, *, is_refused: bool) -> None:
    kind = agent.get("inputSchema", {}).get("type")
    if kind in ("string", "number", "integer", "boolean", "array"):
        problem = (
            f"The input of {agent['contract']} is of the JSON type {kind}, but every run's input is an object. "
            "Make it a field of a Pydantic model or a dataclass."
        )
        if is_refused:
            raise TypeError(problem)
        logging.getLogger("coordination").warning(problem)


async def _call(function: Function | None, message: JsonObject) -> Json:
    not_after = message.get("notAfter")
    # A program that was frozen may have lost its claim, and another worker may have made the call.
    if function is None or (not_after is not None and time.time() * 1000 > not_after):
        raise NotStarted
    return await function(message)


async def _open(address: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    host, _, port = address.rpartition(":")
    if not host or not port.isdecimal() or int(port) > 65535:
        raise GatewayError(f"The gateway's address is {address!r}. Expected HOST:PORT, such as 127.0.0.1:7070.")
    deadline = time.monotonic() + _CONNECT_SECONDS
    while True:
        try:
            return await asyncio.open_connection(host.strip("[]"), int(port), limit=_MAX_LINE_BYTES)
        except OSError as error:
            # A sidecar may start after its program. If a name has several addresses, their errors are merged.
            is_refused = isinstance(error, ConnectionRefusedError) or str(error).startswith("Multiple exceptions")
            if not is_refused or time.monotonic() > deadline:
                raise GatewayError(f"No gateway answers at {address}: {error}") from error
        await asyncio.sleep(0.1)
