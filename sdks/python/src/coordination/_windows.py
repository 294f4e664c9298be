"""An event loop for Windows that can do what either of asyncio's loops can do there.

The proactor loop lacks `add_reader`, so libraries such as psycopg refuse it, and it sends past the methods that
`_hooks` watches. The selector loop lacks subprocesses and pipes, takes only 512 sockets, and sleeps through a signal.
This is a selector loop that leaves its subprocesses and pipes to a proactor loop in another thread.
"""

import asyncio
import functools
import select
import selectors
import signal
import socket
import threading
from collections import deque
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from contextlib import suppress
from contextvars import Context, copy_context
from typing import Any, TypeVar

T = TypeVar("T")

_MAX_SOCKETS = 512
_POLL_SECONDS = 0.005


class WindowsLoop(asyncio.SelectorEventLoop):
    """It overrides only public methods, and also runs on other systems."""

    def __init__(self) -> None:
        super().__init__(_UnlimitedSelector())
        self._wakeup: tuple[socket.socket, ...] = ()
        if threading.current_thread() is threading.main_thread():
            self._wakeup = receiver, sender = socket.socketpair()
            sender.setblocking(False)
            self.add_reader(receiver, receiver.recv, 4096)
            signal.set_wakeup_fd(sender.fileno())

    def close(self) -> None:
        super().close()
        if self._wakeup and threading.current_thread() is threading.main_thread():
            signal.set_wakeup_fd(-1)
            for end in self._wakeup:
                end.close()
            self._wakeup = ()

    async def subprocess_exec(self, protocol_factory: Callable[[], Any], *args: Any, **options: Any) -> Any:
        return await _Relay(protocol_factory()).open("subprocess_exec", *args, **options)

    async def subprocess_shell(self, protocol_factory: Callable[[], Any], *args: Any, **options: Any) -> Any:
        return await _Relay(protocol_factory()).open("subprocess_shell", *args, **options)

    async def connect_read_pipe(self, protocol_factory: Callable[[], Any], pipe: Any) -> Any:
        return await _Relay(protocol_factory()).open("connect_read_pipe", pipe)

    async def connect_write_pipe(self, protocol_factory: Callable[[], Any], pipe: Any) -> Any:
        return await _Relay(protocol_factory()).open("connect_write_pipe", pipe)

    async def create_pipe_connection(self, protocol_factory: Callable[[], Any], address: str) -> Any:
        return await _Relay(protocol_factory()).open("create_pipe_connection", address)


class _UnlimitedSelector(selectors.SelectSelector):
    """Polls the sockets in groups if there are too many for one call."""

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        if len(self.get_map()) <= _MAX_SOCKETS:
            return super().select(timeout)
        keys = list(self.get_map().values())
        groups = [keys[start : start + _MAX_SOCKETS] for start in range(0, len(keys), _MAX_SOCKETS)]
        ready = [one for group in groups[1:] for one in _ready(group, 0)]
        # The first group has the loop's own socket and the connection to the gateway.
        seconds = _POLL_SECONDS if timeout is None else min(timeout, _POLL_SECONDS)
        return ready + _ready(groups[0], 0 if ready else seconds)


def _ready(keys: list[selectors.SelectorKey], seconds: float) -> list[tuple[selectors.SelectorKey, int]]:
    readers = [key.fd for key in keys if key.events & selectors.EVENT_READ]
    writers = [key.fd for key in keys if key.events & selectors.EVENT_WRITE]
    # Windows reports a failed connection in the third list.
    readable, writable, failed = select.select(readers, writers, writers, max(seconds, 0))
    events = dict.fromkeys(readable, selectors.EVENT_READ)
    for descriptor in writable + failed:
        events[descriptor] = events.get(descriptor, 0) | selectors.EVENT_WRITE
    return [(key, events[key.fd]) for key in keys if key.fd in events]


@functools.cache
def _pipe_loop() -> asyncio.AbstractEventLoop:
    """Start the system's default loop. On the main thread, its constructor would take the signals."""
    created: Future[asyncio.AbstractEventLoop] = Future()

    def run() -> None:
        try:
            loop = getattr(asyncio, "ProactorEventLoop", asyncio.SelectorEventLoop)()
        except Exception as error:
            created.set_exception(error)
        else:
            created.set_result(loop)
            loop.run_forever()

    Context().run(threading.Thread(target=run, name="coordination pipes", daemon=True).start)
    return created.result()


class _Relay(asyncio.Protocol, asyncio.SubprocessProtocol):
    """Stands for a protocol on the loop of the pipes, and repeats each callback on the protocol's own loop."""

    def __init__(self, protocol: Any) -> None:
        self.protocol = protocol
        self.has_exited = False
        """Whether the protocol has learned of the exit. The loop of the pipes may know of it earlier."""
        self._loop = asyncio.get_running_loop()
        self._thread = threading.get_ident()
        self._pipes = _pipe_loop()
        self._context = copy_context()
        self._flow: deque[str] = deque()
        self._opened: asyncio.BaseTransport | None = None
        self._transport: _Transport | None = None

    async def open(self, method: str, /, *args: Any, **options: Any) -> tuple[Any, Any]:
        async def opening() -> None:
            self._opened, _ = await getattr(self._pipes, method)(lambda: self, *args, **options)
            # A named pipe calls `connection_made` only after it has been returned.
            if self._transport is None:
                await asyncio.sleep(0)

        opened = self.submit(opening())
        try:
            await asyncio.wrap_future(opened)
        except asyncio.CancelledError:
            opened.cancel()
            self.call(lambda: self._opened.close() if self._opened else None)
            raise
        return self._transport, self.protocol

    def submit(self, code: Coroutine[Any, Any, T]) -> Future[T]:
        return Context().run(asyncio.run_coroutine_threadsafe, code, self._pipes)

    def call(self, function: Callable[[], T]) -> T:
        """Call a function on the loop of the pipes, which never waits for another loop."""

        async def calling() -> T:
            return function()

        result = self.submit(calling()).result()
        # A writer must be paused before its `drain`, which would otherwise never yield.
        self._control_flow()
        return result

    def close(self, transport: asyncio.BaseTransport) -> None:
        # The garbage collector closes a stream in any thread, also in that of the pipes, and at the exit.
        if threading.get_ident() == self._thread and self._loop.is_running():
            self.call(transport.close)
        else:
            self._pipes.call_soon_threadsafe(transport.close, context=Context())

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        kind = _ProcessTransport if isinstance(transport, asyncio.SubprocessTransport) else _Transport
        self._transport = kind(self, transport)
        self._repeat("connection_made", self._transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self._repeat("connection_lost", exc)

    def data_received(self, data: bytes) -> None:
        self._repeat("data_received", data)

    def eof_received(self) -> None:
        self._repeat("eof_received")

    def pipe_data_received(self, fd: int, data: bytes) -> None:
        self._repeat("pipe_data_received", fd, data)

    def pipe_connection_lost(self, fd: int, exc: Exception | None) -> None:
        self._repeat("pipe_connection_lost", fd, exc)

    def process_exited(self) -> None:
        self._repeat("process_exited")

    def pause_writing(self) -> None:
        self._flow.append("pause_writing")
        self._post(self._control_flow)

    def resume_writing(self) -> None:
        self._flow.append("resume_writing")
        self._post(self._control_flow)

    def _control_flow(self) -> None:
        while self._flow:
            getattr(self.protocol, self._flow.popleft())()

    def _repeat(self, callback: str, *args: object) -> None:
        def repeat() -> None:
            self.has_exited |= callback == "process_exited"
            getattr(self.protocol, callback)(*args)

        self._post(repeat)

    def _post(self, callback: Callable[[], None]) -> None:
        # A process may outlive the loop that has started it.
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(callback, context=self._context)


class _Transport:
    """Calls each method of a transport on the loop of the pipes."""

    def __init__(self, relay: _Relay, transport: Any) -> None:
        self._relay = relay
        self._transport = transport

    def __getattr__(self, name: str) -> Callable[..., Any]:
        method: Callable[..., Any] = getattr(self._transport, name)
        if name.startswith(("get_", "is_", "can_")):
            return method
        return lambda *args, **options: self._relay.call(functools.partial(method, *args, **options))

    def close(self) -> None:
        self._relay.close(self._transport)

    def get_protocol(self) -> Any:
        return self._relay.protocol

    def set_protocol(self, protocol: Any) -> None:
        self._relay.protocol = protocol


class _ProcessTransport(_Transport):
    def get_pipe_transport(self, fd: int) -> _Transport | None:
        pipe = self._transport.get_pipe_transport(fd)
        return None if pipe is None else _Transport(self._relay, pipe)

    def get_returncode(self) -> int | None:
        return self._transport.get_returncode() if self._relay.has_exited else None

    def send_signal(self, number: int) -> None:
        self._signal(functools.partial(self._transport.send_signal, number))

    def terminate(self) -> None:
        self._signal(self._transport.terminate)

    def kill(self) -> None:
        self._signal(self._transport.kill)

    def _signal(self, send: Callable[[], None]) -> None:
        try:
            self._relay.call(send)
        except ProcessLookupError:
            # The caller has just seen that there is no exit code.
            if self._relay.has_exited:
                raise

    async def _wait(self) -> int:
        """`asyncio.subprocess.Process.wait` needs this method of every transport."""
        code: int = await asyncio.wrap_future(self._relay.submit(self._transport._wait()))
        return code
