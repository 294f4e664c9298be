"""Shows each scope what its code sends, which ids it draws, and what it logs. Code outside a scope notices nothing."""

import functools
import logging
import os
import re
import socket
import ssl
import traceback
from collections.abc import Callable, Iterable
from typing import Any

from ._scope import SCOPE, Scope
from ._unrecorded import IS_ALLOWED

_REQUEST_LINE = re.compile(rb"([A-Z]{3,7}) (\S+) HTTP/1\.[01]\r\n")
_TLS_RECORD = re.compile(rb"[\x14-\x17]\x03")
_MAX_HEAD_BYTES = 8_192
_UUID_BYTES = 16
_REMEDY = "Use ctx.effect, ctx.read or ctx.model. If that is harmless, send it in `with ctx.unrecorded():`."

_TELEMETRY_PATH = re.compile(
    r"/(v1/(traces|logs|metrics)|traces/ingest|envelope|runs/(batch|multipart)|public/ingestion|api/v2/(logs|spans))/?$"
)
_TELEMETRY_PACKAGES = {"logging", "loguru", "structlog", "opentelemetry", "sentry_sdk", "ddtrace", "langsmith"}


@functools.cache
def install() -> None:
    # Every HTTP client ends in one of these methods, and the last two see a request before it is encrypted.
    for owner, name in (
        (socket.socket, "send"),
        (socket.socket, "sendall"),
        (socket.socket, "sendto"),
        (ssl.SSLSocket, "send"),
        (ssl.SSLObject, "write"),
    ):
        setattr(owner, name, _watched(getattr(owner, name)))
    if hasattr(socket.socket, "sendmsg"):
        socket.socket.sendmsg = _watched_parts(socket.socket.sendmsg)  # type: ignore[method-assign, unused-ignore]
    os.urandom = _noting_ids(os.urandom)
    logging.Logger.handle = _unless_replayed(logging.Logger.handle)  # type: ignore[method-assign]


def _watched(send: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(send)
    def watched(channel: Any, data: Any, *more: Any, **options: Any) -> Any:
        if scope := SCOPE.get():
            _note_bytes(scope, channel, data)
        return send(channel, data, *more, **options)

    return watched


def _watched_parts(send: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(send)
    def watched(channel: Any, parts: Iterable[Any], *more: Any) -> Any:
        if (scope := SCOPE.get()) and (parts := list(parts)):
            _note_bytes(scope, channel, parts[0])
        return send(channel, parts, *more)

    return watched


def _note_bytes(scope: Scope, channel: object, data: Any) -> None:
    # The event loop wakes itself with this byte.
    if (head := bytes(data[:_MAX_HEAD_BYTES])) in (b"", b"\0") or _TLS_RECORD.match(head):
        return
    line = _REQUEST_LINE.match(head)
    if not line and id(channel) in scope.channels:
        scope.hazards.add(id(channel), head, len(data))
        return
    scope.channels.add(id(channel))
    method, path = (line[1].decode(), line[2].decode("latin-1").partition("?")[0]) if line else ("OTHER", "")
    if method == "CONNECT" or _is_telemetry(path):
        return
    if line and scope.start.get("isOffline") and not IS_ALLOWED.get():
        problem = (
            f"The agent sends an HTTP {method} to {_host(head)} outside the context, "
            f"and the replay has refused it. {_REMEDY}"
        )
        scope.unrecorded.note(problem, is_refused=True)
        raise ConnectionAbortedError(problem)
    if not scope.is_step:
        scope.sent.append(method)
        if line:
            scope.hazards.begin(id(channel), method, head)
    elif line and not IS_ALLOWED.get():
        scope.unrecorded.note(
            f"The agent has sent an HTTP {method} to {_host(head)} outside the context, "
            f"so a replay sends it again. {_REMEDY}"
        )


def _host(head: bytes) -> str:
    header = re.search(rb"\r\nhost: *([\w.:\[\]-]+)", head, re.IGNORECASE)
    return header[1].decode() if header else "a server"


def _is_telemetry(path: str) -> bool:
    packages = (frame.f_globals.get("__name__", "").partition(".")[0] for frame, _ in traceback.walk_stack(None))
    return bool(_TELEMETRY_PATH.search(path)) or not _TELEMETRY_PACKAGES.isdisjoint(packages)


def _noting_ids(urandom: Callable[[int], bytes]) -> Any:
    """`uuid4` looks this function up in each call, however it was imported itself."""

    @functools.wraps(urandom)
    def noting(size: int, /) -> bytes:
        drawn = urandom(size)
        if size == _UUID_BYTES and (scope := SCOPE.get()):
            if not scope.is_step:
                scope.hazards.drew(drawn)
            elif not IS_ALLOWED.get():
                scope.unrecorded.drew(drawn)
        return drawn

    return noting


def _unless_replayed(handle: Callable[[logging.Logger, logging.LogRecord], None]) -> Any:
    @functools.wraps(handle)
    def filtered(logger: logging.Logger, record: logging.LogRecord) -> None:
        scope = SCOPE.get()
        if not (scope and scope.has("omitsReplayedLogs") and (scope.is_replaying or scope.is_suspended)):
            handle(logger, record)

    return filtered
