"""Sends requests, and repeats them while the host cannot be reached."""

import asyncio
import time
from urllib.parse import quote

import httpx

from .._json import JsonObject, encode
from ._types import ApiError

_PAUSE_SECONDS = 1.0


class Api:
    """Every request that the client makes has a key or an id, so it is safe to repeat."""

    def __init__(self, http: httpx.AsyncClient, retry_timeout: float) -> None:
        self.http = http
        self._retry_timeout = retry_timeout

    async def send(
        self,
        method: str,
        path: str,
        body: JsonObject | None = None,
        *,
        headers: dict[str, str] | None = None,
        stream: bool = False,
    ) -> httpx.Response:
        request = self.http.build_request(
            method,
            path,
            content=None if body is None else encode(body),
            headers=({} if body is None else {"Content-Type": "application/json"}) | (headers or {}),
        )
        give_up_at: float | None = None
        while True:
            error: Exception
            try:
                response = await self.http.send(request, stream=stream)
                if response.is_success:
                    return response
                await response.aread()
            except (httpx.NetworkError, httpx.TimeoutException, httpx.RemoteProtocolError) as lost:
                error, pause = lost, _PAUSE_SECONDS
            else:
                error = _refusal(response)
                if error.status not in (502, 503, 504):
                    raise error
                pause = _PAUSE_SECONDS if error.retry_after is None else error.retry_after
            give_up_at = give_up_at or time.monotonic() + self._retry_timeout
            if time.monotonic() + pause > give_up_at:
                raise error
            await asyncio.sleep(pause)


def segment(text: str) -> str:
    """Write text as one segment of a path."""
    if text in ("", ".", ".."):
        raise ValueError(f"{text!r} cannot be part of an address.")
    return quote(text, safe="")


def _refusal(response: httpx.Response) -> ApiError:
    header = response.headers.get("Retry-After", "")
    retry_after = float(header) if header.isdecimal() else None
    try:
        problem = response.json()
        return ApiError(response.status_code, problem["code"], problem["detail"], retry_after)
    except (ValueError, KeyError, TypeError):
        return ApiError(response.status_code, None, response.reason_phrase, retry_after)
