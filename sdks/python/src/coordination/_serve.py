"""The life of a program under a gateway."""

import asyncio
import io
import os
import signal
import sys
import traceback
from collections.abc import Callable, Iterable
from contextlib import AbstractAsyncContextManager, nullcontext, suppress
from typing import Any, NoReturn, TypeAlias

from ._build import program_build
from ._command import HOW_TO_GET_THE_COMMAND
from ._files import read_text
from ._forks import detach_forks
from ._loop import ActivationLoop
from ._watchdog import Watchdog
from ._worker import Served, Worker
from .backends import Backend
from .errors import GatewayError

Lifespan: TypeAlias = Callable[[], AbstractAsyncContextManager[object]]

_DRAINING_SIGNALS = [getattr(signal, name) for name in ("SIGTERM", "SIGINT", "SIGBREAK") if hasattr(signal, name)]


def serve(
    agents: Iterable[Served],
    *,
    backends: Iterable[Backend] = (),
    defaults: str | None = None,
    lifespan: Lifespan | None = None,
) -> None:
    """Serve agents and voters until the gateway stops. Call it on the main thread, outside an event loop.

    `defaults` names the release whose defaults the program wants, such as "0.7". It overrides the setting
    `Coordination:Defaults`.

    `lifespan` returns an asynchronous context manager, which is entered on the agents' event loop before the first
    step, and left after a graceful stop. Open connection pools in it.

    SIGTERM, SIGINT and Ctrl+Break ask the gateway to drain. If the gateway dies, the process exits at once with code 1.
    If there is no gateway, or it refuses the agents, the process exits with code 2.
    """
    if _is_imported_by_child():
        return
    _print_utf8()
    worker = Worker(agents, backends=backends, defaults=defaults, build=program_build())
    # The runner installs a handler of its own for SIGINT.
    handlers = {number: signal.getsignal(number) for number in _DRAINING_SIGNALS}
    try:
        with asyncio.Runner(loop_factory=ActivationLoop) as runner:
            runner.run(_serve(worker, handlers, lifespan or nullcontext))
    except GatewayError as error:
        print(error, file=sys.stderr)
        raise SystemExit(2) from None


def _is_imported_by_child() -> bool:
    """Unless `multiprocessing` forks, each of its processes imports the main file, and must not become a worker."""
    places = ((frame.f_globals.get("__name__"), frame.f_code.co_name) for frame, _ in traceback.walk_stack(None))
    return ("__mp_main__", "<module>") in places


def _print_utf8() -> None:
    """On Windows, redirected output has a code page, so a `print` could fail in an effect that has acted."""
    if not os.environ.get("PYTHONIOENCODING"):
        for stream in (sys.stdout, sys.stderr):
            if isinstance(stream, io.TextIOWrapper) and stream.encoding.startswith("cp"):
                stream.reconfigure(encoding="utf-8", errors="backslashreplace")


def _token_in_file() -> str | None:
    file = os.environ.get("COORDINATION_GATEWAY_TOKEN_FILE")
    try:
        return read_text(file).strip() if file else None
    except (OSError, UnicodeError) as error:
        raise GatewayError(f"COORDINATION_GATEWAY_TOKEN_FILE cannot be read: {error}") from None


async def _serve(worker: Worker, handlers: dict[signal.Signals, Any], lifespan: Lifespan) -> None:
    address = os.environ.get("COORDINATION_GATEWAY")
    token = os.environ.get("COORDINATION_GATEWAY_TOKEN") or _token_in_file()
    if not address or not token:
        raise GatewayError(
            "This program needs a gateway. Start it with `coordination dev -- python FILE` or "
            "`coordination gateway -- python FILE`, or set COORDINATION_GATEWAY and COORDINATION_GATEWAY_TOKEN. "
            f"If you lack that command: {HOW_TO_GET_THE_COMMAND}"
        )
    async with lifespan():
        await worker.connect(address, token)
        await _run(worker, handlers)


async def _run(worker: Worker, handlers: dict[signal.Signals, Any]) -> None:
    loop = asyncio.get_running_loop()

    def drain(*_: object) -> None:
        loop.call_soon_threadsafe(worker.send, {"type": "drain"})

    for number in handlers:
        signal.signal(number, drain)
    detach_forks(worker, drain, handlers)
    watchdog = Watchdog(worker.exit_after_ms / 1000) if worker.exit_after_ms else None
    try:
        if not await worker.run():
            _crash()
    finally:
        if watchdog:
            watchdog.stop()
        for number, handler in handlers.items():
            signal.signal(number, handler)


def _crash() -> NoReturn:
    """Exit without running any more of the agents' code, because another worker will continue their steps."""
    with suppress(OSError, ValueError):
        print("The connection to the gateway is lost.", file=sys.stderr, flush=True)
        sys.stdout.flush()
    os._exit(1)
