"""Makes the exception that a provider's client would have raised, from the recorded response."""

import json
from contextlib import suppress
from functools import cache
from importlib import import_module
from typing import Any

from ._json import JsonObject
from ._thrown import PROVIDER, Restored
from .errors import EffectFailure, Failure


def is_in_stream(failure: Failure) -> bool:
    """Whether the provider has sent the error as an event, so that the client raises it while the agent iterates."""
    return bool(vars(failure).get(PROVIDER, {}).get("status") == 200)


def id_headers(request_id: str | None) -> dict[str, str]:
    return {"x-request-id": request_id, "request-id": request_id} if request_id else {}


def of_client(failure: Failure, package: str, http: Any, request: Any) -> Failure:
    """Return an exception that is both the client's own and an `EffectFailure`, if the provider has failed."""
    if (provider := vars(failure).get(PROVIDER)) is None:
        return failure
    error = _original(provider, import_module(package), http, request)
    own = {"_ref": failure.ref, "_text": str(error)}
    error.__class__ = _with_failure(error.__class__)
    vars(error).update(vars(failure) | vars(error) | own)
    combined: Failure = error
    return combined


@cache
def _with_failure(original: type) -> type:
    return type(original.__name__, (Restored, original, EffectFailure), {"__module__": original.__module__})


def _original(provider: JsonObject, package: Any, http: Any, request: Any) -> Any:
    if fault := provider.get("fault"):
        return (package.APITimeoutError if fault == "timeout" else package.APIConnectionError)(request=request)
    # The gateway has made the retries.
    headers = id_headers(provider.get("requestId")) | {"x-should-retry": "false"}
    response = http.Response(provider["status"], headers=headers, text=provider["body"], request=request)
    # Only a client knows its classes by status, and its methods for that use none of its state.
    client = object.__new__(package.AsyncClient)
    if not response.is_success:
        return client._make_status_error_from_response(response)
    body: Any = "\n".join(line[5:].strip() for line in provider["body"].split("\n") if line.startswith("data:"))
    with suppress(ValueError):
        body = json.loads(body)
    if package.__name__ == "anthropic":
        return client._make_status_error(f"{body}", body=body, response=response)
    error = body.get("response", body).get("error", body) if isinstance(body, dict) else body
    return package.APIError(str(error.get("message") if isinstance(error, dict) else error), request, body=error)
