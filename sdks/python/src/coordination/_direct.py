"""Outside a worker, tools and models call straight through, so that an application's own tests keep working."""

import json
import os
import re
from contextlib import closing
from typing import Any

from ._files import read_text
from ._json import JsonObject
from .errors import CoordinationError

_MARKER = "COORDINATION_WORKER"
_PROVIDERS = {"openai": "https://api.openai.com/v1", "anthropic": "https://api.anthropic.com"}
_PROTECTIONS = {"tier": "a decision", "policy": "a decision", "requires": "a guard", "oncePerMs": "`once_per`"}

KEY_HEADERS = ("authorization", "x-api-key", "api-key", "x-goog-api-key")

_workers: set[int] = set()
_is_inherited = _MARKER in os.environ


def is_in_worker() -> bool:
    """Whether this process is a worker or a child of one, where a call without a step would escape the journal."""
    return bool(os.environ.get("COORDINATION_GATEWAY") or os.environ.get(_MARKER))


def worker_started(worker: object) -> None:
    _workers.add(id(worker))
    os.environ[_MARKER] = "1"


def worker_stopped(worker: object) -> None:
    _workers.discard(id(worker))
    if not (_workers or _is_inherited):
        os.environ.pop(_MARKER, None)


def require_unprotected(tool: JsonObject, *, has_approval: bool) -> None:
    protection = "an approval" if has_approval else next((_PROTECTIONS[one] for one in tool if one in _PROTECTIONS), "")
    if protection:
        raise CoordinationError(
            f"The tool {tool['name']!r} has {protection}, which only a worker can enforce, so it was not called. "
            "Call it in a step, for example under a TestHost."
        )


async def send(http: Any, request: Any, backend: str) -> Any:
    """Send a model client's request to the provider. Tests have many event loops, so no connection is kept."""
    client = http.AsyncClient()
    try:
        response = await client.send(_redirected(http, request, backend), stream=True)
    except BaseException:
        await client.aclose()
        raise

    class Body(http.AsyncByteStream):  # type: ignore[misc]
        def __aiter__(self) -> Any:
            return response.aiter_raw()

        async def aclose(self) -> None:
            await response.aclose()
            await client.aclose()

    return http.Response(response.status_code, headers=response.headers, stream=Body())


def send_blocking(http: Any, request: Any, backend: str) -> Any:
    with http.Client() as client, closing(client.send(_redirected(http, request, backend), stream=True)) as response:
        return http.Response(response.status_code, headers=response.headers, content=b"".join(response.iter_raw()))


def _redirected(http: Any, request: Any, backend: str) -> Any:
    """Return the request for the backend's provider, with the settings that a gateway would use."""

    def setting(name: str) -> str:
        variable = f"{prefix}_{name}"
        file = os.environ.get(f"{variable}_FILE") if name in ("KEY", "HEADERS") else None
        return (read_text(file) if file else os.environ.get(variable, "")).strip()

    prefix = f"COORDINATION_MODEL_{re.sub('[^A-Z0-9]', '_', backend.upper())}"
    url, key = setting("URL"), setting("KEY")
    # A provider's usual key belongs to its usual address.
    if backend in _PROVIDERS and not url:
        url = os.environ.get(f"{backend.upper()}_BASE_URL") or _PROVIDERS[backend]
        key = key or os.environ.get(f"{backend.upper()}_API_KEY", "")
    if not url:
        raise CoordinationError(f"The backend {backend!r} has no address. Set {prefix}_URL.")
    headers = http.Headers(
        {name: value for name, value in request.headers.items() if name not in (*KEY_HEADERS, "host")}
    )
    headers.update(json.loads(setting("HEADERS") or "{}"))
    if key:
        header = setting("KEY_HEADER") or ("x-api-key" if "x-api-key" in request.headers else "authorization")
        headers[header] = f"Bearer {key}" if header.lower() == "authorization" else key
    path = re.sub(r"^/deployments/[^/]+", "", request.url.path)
    address = http.URL(url.rstrip("/") + path, params=request.url.params.merge(http.QueryParams(setting("QUERY"))))
    return http.Request(
        request.method, address, headers=headers, content=request.content, extensions=request.extensions
    )
