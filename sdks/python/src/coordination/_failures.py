"""Translates failures in both directions. It reports facts; the gateway decides about retries."""

import asyncio
import socket
import traceback
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime
from uuid import UUID

from pydantic import ValidationError

from . import _thrown
from ._json import JsonObject, RequestTooLarge, dump, encode, load, members, milliseconds
from ._values import Unrecordable
from .errors import ChildRunFailure, EffectFailure, Failure, InvalidRequest, PermanentFailure, TransientFailure

_MAX_CHARACTERS = 32_000
_NOT_JSON = ("Unable to serialize unknown type", "Out of range float values")

# By name, because the SDK does not import these clients: httpx, aiohttp, requests, openai and anthropic.
_NOT_SENT = {"ConnectError", "ConnectTimeout", "PoolTimeout", "ClientConnectorError"}
_TIMED_OUT = {"TimeoutException", "Timeout"}
_BROKEN = {"NetworkError", "RemoteProtocolError", "ClientConnectionError", "ClientPayloadError", "ConnectionError"}
_STATUS_NAMES = ("status_code", "status", "http_status")
_HTTP_CLIENTS = {"httpx", "httpx2", "aiohttp", "requests"}


class InvalidInput(Exception):
    """The step's input does not fit the agent's type."""


class NotStarted(Exception):
    """A call's function was not started."""


def from_wire(wire: JsonObject) -> Failure:
    """Make the exception for a delivered failure."""
    message, code = wire.get("message") or "", wire.get("code")
    retry_after = None if wire.get("retryAfterMs") is None else timedelta(milliseconds=wire["retryAfterMs"])
    failure: Failure
    match wire["kind"]:
        case "effect":
            failure = EffectFailure(
                message,
                code,
                tool=wire.get("tool") or "",
                retryable=bool(wire.get("retryable")),
                retry_after=retry_after,
                detail=wire.get("detail"),
                provider_code=wire.get("providerCode"),
            )
        case "run":
            run_id = UUID(wire["runId"]) if wire.get("runId") else None
            acts = tuple(wire.get("standingActs") or ())
            failure = ChildRunFailure(message, code, run_id=run_id, status=wire.get("status"), standing_acts=acts)
        case "invalid":
            failure = InvalidRequest(message, code)
        case "permanent":
            failure = PermanentFailure(message, code)
        case "transient":
            failure = TransientFailure(message, code, retry_after)
        case _:
            failure = Failure(message, code)
    failure.ref = wire.get("ref")
    if isinstance(failure, EffectFailure) and wire.get("thrown"):
        return _thrown.restore(wire["thrown"], failure)
    return failure


def number_of(failure: Failure) -> int | None:
    """Return the number of a delivered failure. The attribute `ref` of a restored exception may be its own."""
    return failure._ref if isinstance(failure, _thrown.Restored) else failure.ref


def call_facts(error: BaseException, kind: str, sent: list[str], *, records_errors: bool) -> JsonObject:
    """Return what else the gateway must know of a failed function: its other requests, and its exception."""
    # Without a connection, the failed request has sent nothing. A status without a request is from an unseen client.
    others = sent if kind == "connect" else sent[:-1] if kind == "status" and sent else None
    is_own = not (isinstance(error, Failure) and number_of(error)) or _thrown.PROVIDER in vars(error)
    return members(
        otherRequests=None if others is None else sorted(set(others)),
        thrown=_thrown.describe(error) if records_errors and is_own else None,
    )


def to_wire(error: BaseException) -> JsonObject:
    """Describe the exception that has ended a scope's code."""
    return {
        "kind": "unknown",
        "type": type(error).__name__,
        "message": _writable(str(error)[:_MAX_CHARACTERS]),
        "traceback": _writable(_traceback(error)[-_MAX_CHARACTERS:]),
        **(_own_facts(error) or _value_facts(error) or _network_facts(error)),
    }


def _traceback(error: BaseException) -> str:
    """Begin at the agent's code. The SDK's frames above it are always the same."""
    first = error.__traceback__
    while first and first.tb_next and first.tb_frame.f_globals.get("__package__") == __package__:
        first = first.tb_next
    return "".join(traceback.format_exception(type(error), error, first))


def _own_facts(error: BaseException) -> JsonObject:
    match error:
        case asyncio.CancelledError():
            return {"kind": "cancelled"}
        case NotStarted():
            return {"kind": "notStarted"}
        case InvalidInput():
            return {"kind": "input"}
    for cause in _causes(error):
        match cause:
            case Failure() if ref := number_of(cause):
                return {"ref": ref}
            case PermanentFailure():
                return {"kind": "permanent"} | _declaration(cause)
            case TransientFailure():
                wait = milliseconds(getattr(cause, "retry_after", None))
                return members(kind="transient", retryAfterMs=wait) | _declaration(cause)
            case RequestTooLarge():
                return {"kind": "value", "message": str(cause)}
            case BaseExceptionGroup():
                return next(filter(None, map(_own_facts, cause.exceptions)), {})
    return {}


def _declaration(failure: Failure) -> JsonObject:
    """A subclass may have a code of its own, such as a bank's number, or may not call its base's constructor."""
    message, code = getattr(failure, "message", failure), getattr(failure, "code", None)
    return members(message=_writable(str(message)), code=code if isinstance(code, str) else None)


def _value_facts(error: BaseException) -> JsonObject:
    """Explain a value that the SDK could not convert. The message reaches the run, so it does not quote the value."""
    if isinstance(error, Unrecordable):
        return {"kind": "value", "message": _writable(str(error))}
    codes = {frame.f_code for frame, _ in traceback.walk_tb(error.__traceback__)}
    if isinstance(error, ValidationError) and load.__code__ in codes:
        faults = "; ".join(f"/{'/'.join(map(str, one['loc']))}: {one['type']}" for one in error.errors()[:10])
        return {"kind": "value", "message": _writable(f"A value does not fit {error.title}: {faults}")}
    if codes & {dump.__code__, encode.__code__} and str(error).startswith(_NOT_JSON):
        return {"kind": "value", "message": _writable(f"A value cannot be recorded as JSON. {error}")}
    return {}


def _network_facts(error: BaseException) -> JsonObject:
    """Groups are not searched, because one task's refused connection does not prove that the others sent nothing."""
    for cause in _causes(error):
        names = {kind.__name__ for kind in type(cause).__mro__ if kind.__module__.partition(".")[0] in _HTTP_CLIENTS}
        if facts := _status_facts(cause):
            return facts
        if isinstance(cause, ConnectionRefusedError | socket.gaierror) or names & _NOT_SENT:
            return {"kind": "connect"}
        if isinstance(cause, TimeoutError) or names & _TIMED_OUT:
            return {"kind": "timeout"}
        if isinstance(cause, ConnectionError) or names & _BROKEN:
            return {"kind": "broken"}
    return {}


def _status_facts(error: BaseException) -> JsonObject:
    for source in (getattr(error, "response", None), error):
        status = next(filter(None, (getattr(source, name, None) for name in _STATUS_NAMES)), None)
        headers = getattr(source, "headers", None)
        if isinstance(status, int) and 300 <= status <= 599 and headers is not None and hasattr(headers, "get"):
            return members(kind="status", status=status, retryAfterMs=_retry_after(str(headers.get("Retry-After"))))
    return {}


def _retry_after(header: str) -> int | None:
    try:
        wait = int(header) if header.isdecimal() else parsedate_to_datetime(header) - datetime.now(UTC)
    except (TypeError, ValueError):
        return None
    return max(milliseconds(wait) or 0, 0)


def _causes(error: BaseException | None) -> Iterator[BaseException]:
    """Follow `raise ... from` only. An exception that was being handled says nothing about the new one."""
    seen: set[int] = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        yield error
        error = error.__cause__


def _writable(text: str) -> str:
    return text.encode(errors="backslashreplace").decode()
