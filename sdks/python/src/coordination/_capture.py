"""Sends the model calls of an application's own clients to the gateway, while an adapter's step runs."""

import functools
import json
from collections.abc import Callable
from contextlib import suppress
from importlib import import_module
from typing import Any

from . import _models
from ._direct import KEY_HEADERS
from ._scope import SCOPE

_BACKENDS = {"api.openai.com": "openai", "api.anthropic.com": "anthropic"}


@functools.cache
def install() -> None:
    for library in ("httpx", "httpx2"):
        with suppress(ImportError):
            http = import_module(library)
            for owner, name, transport in (
                (http.AsyncHTTPTransport, "handle_async_request", _models.Transport),
                (http.HTTPTransport, "handle_request", _models.BlockingTransport),
            ):
                setattr(owner, name, _capturing(getattr(owner, name), http, transport))


def _capturing(send: Callable[..., Any], http: Any, transport: type[Any]) -> Callable[..., Any]:
    @functools.wraps(send)
    def capturing(own: object, request: Any) -> Any:
        scope = SCOPE.get()
        execution = scope.start.get("adapter") if scope else None
        url = request.url
        if not (execution and (path := _models.served_path(url.path)) and _is_of_model_client(request)):
            return send(own, request)
        backend = execution.backend or _BACKENDS.get(url.host)
        address = f"{url.scheme}://{url.netloc.decode()}{url.path.removesuffix(path)}"
        deployment = _models.DEPLOYMENT.search(url.path)
        headers = {name: value for name, value in request.headers.items() if name not in (*KEY_HEADERS, "host")}
        inside = http.URL(_models.BASE_URL, path=(deployment[0] if deployment else "") + path, query=url.query or None)
        sent = http.Request("POST", inside, headers=headers, content=request.content, extensions=request.extensions)
        target = {"backend": backend} if backend else {"address": address}
        return getattr(transport(target, http), send.__name__)(sent)

    return capturing


def _is_of_model_client(request: Any) -> bool:
    """Other services have such paths too, and a tool may post a survey's responses or a customer's messages."""
    if request.method != "POST" or not request.headers.get("content-type", "").startswith("application/json"):
        return False
    try:
        body = json.loads(request.content)
    except (ValueError, RuntimeError):
        return False
    return isinstance(body, dict) and "model" in body and not {"messages", "input"}.isdisjoint(body)
