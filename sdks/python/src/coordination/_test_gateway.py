"""The process of `coordination gateway --test`, and the thread in which a test's agents run."""

import asyncio
import os
import secrets
import subprocess
import sys
import threading
import traceback
from collections.abc import Sequence
from concurrent.futures import FIRST_COMPLETED, Future, wait
from typing import Any

from ._command import HOW_TO_GET_THE_COMMAND, find_command
from ._loop import ActivationLoop
from ._serve import Lifespan
from ._worker import Served, Worker
from .errors import GatewayError

_LISTENING = "Listening on "
_EXIT_SECONDS = 10
_TICK_SECONDS = 0.5
_DEBUGGERS = {"bdb", "pydevd", "_pydevd_bundle"}


class GatewayProcess:
    """Serves the agents to a gateway in test mode, and exchanges the test's messages with it."""

    def __init__(self, agents: Sequence[Served], defaults: str | None, lifespan: Lifespan, mcp: str | None) -> None:
        self._lifespan = lifespan
        self.agent_error: Exception | None = None
        """The last exception that an agent has raised."""
        self._agents = agents
        self._defaults = defaults
        self._token = secrets.token_hex(32)
        self._process = subprocess.Popen(
            [find_command(), "gateway", "--test", "--listen", "127.0.0.1:0", *(["--mcp", mcp] if mcp else [])],
            env={**os.environ, "COORDINATION_GATEWAY_TOKEN": self._token},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            encoding="utf-8",
        )
        self._connected: Future[tuple[asyncio.AbstractEventLoop, Worker]] = Future()
        self._ended: Future[None] = Future()
        self._answers: dict[int, Future[dict[str, Any]]] = {}
        self._thread = threading.Thread(target=self._run, name="coordination agents", daemon=True)
        self._thread.start()

    def ask(self, message: dict[str, Any], seconds: float) -> dict[str, Any]:
        """Send one operation, and return the gateway's answer. The time at a breakpoint does not count."""
        number = len(self._answers) + 1
        answer = self._answers[number] = Future()
        loop, worker = self._connected.result(seconds)
        if not self._ended.done():
            loop.call_soon_threadsafe(worker.send, {"type": "test", "id": number, **message})
        either: list[Future[Any]] = [answer, self._ended]
        while seconds > 0 and not wait(either, _TICK_SECONDS, FIRST_COMPLETED).done:
            seconds -= 0 if self._is_at_breakpoint() else _TICK_SECONDS
        if answer.done():
            return answer.result()
        if self._ended.done():
            raise GatewayError("The test's gateway has ended. Its standard error has the cause.")
        raise GatewayError("The test's gateway does not answer. Does an agent block the event loop?")

    def close(self, *, has_stopped: bool) -> None:
        """Wait for the gateway's exit. If it has not been stopped, it still deletes its database."""
        if not has_stopped:
            self._interrupt()
        try:
            self._process.wait(_EXIT_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        self._thread.join(_EXIT_SECONDS)

    def _interrupt(self) -> None:
        """On Windows, `terminate` kills. A gateway also ends with its connection, before which it has no database."""
        if sys.platform == "win32" and self._connected.done() and not self._connected.exception():
            self._connected.result()[1].disconnect()
        else:
            self._process.terminate()

    def _is_at_breakpoint(self) -> bool:
        top = sys._current_frames().get(self._thread.ident or 0)
        modules = (frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_stack(top)) if top else ()
        return any(module.partition(".")[0] in _DEBUGGERS for module in modules)

    def _run(self) -> None:
        try:
            with asyncio.Runner(loop_factory=ActivationLoop) as runner:
                runner.run(self._serve(self._address()))
        except Exception as error:
            if self._connected.done():
                raise
            self._connected.set_exception(error)
        finally:
            self._ended.set_result(None)

    def _address(self) -> str:
        assert self._process.stdout is not None
        with self._process.stdout as output:
            line: str = output.readline()
        if not line.startswith(_LISTENING):
            raise GatewayError(f"`coordination gateway --test` has not started. {HOW_TO_GET_THE_COMMAND}")
        return line.removeprefix(_LISTENING).strip()

    async def _serve(self, address: str) -> None:
        worker = Worker(self._agents, defaults=self._defaults, on_message=self._receive, on_error=self._note_error)
        async with self._lifespan():
            await worker.connect(address, self._token)
            self._connected.set_result((asyncio.get_running_loop(), worker))
            await worker.run()

    def _receive(self, message: dict[str, Any]) -> None:
        if message["type"] == "tested":
            self._answers[message["id"]].set_result(message)

    def _note_error(self, error: Exception) -> None:
        self.agent_error = error
