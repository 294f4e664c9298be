"""Records the exception of a function, and makes it again for the agent, also in a replay."""

import re
from contextlib import suppress
from typing import Any, NoReturn

from pydantic import ValidationError
from pydantic_core import InitErrorDetails, PydanticCustomError

from . import _values
from ._json import Json, JsonObject, encode
from .errors import EffectFailure

_MAX_DEPTH = 3
_MAX_TEXT = 2_000
_MAX_VALUE_BYTES = 4_000
_MAX_BYTES = 24_000
_OF_CLIENTS = re.compile(
    r"^_?(config|request|request_info|response|options)$|header|cookie|auth|token|secret|password", re.IGNORECASE
)
"""The attributes in which clients keep their requests, with the credentials."""

PROVIDER = "_provider"
"""The attribute of a model call's failure that has the provider's response."""


class Restored:
    """A base of every exception that was made from a record."""

    _ref: int | None
    _text: str

    def __str__(self) -> str:
        return self._text

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(
            f"The recorded {type(self).__name__} has no attribute {name!r}. Only its small values are recorded, "
            "so inspect the others inside the function."
        )


class RecordedResponse:
    """What is recorded of the HTTP response of an exception."""

    def __init__(self, status_code: int) -> None:
        self.status_code = status_code

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(f"Only the status of a response is recorded, so read {name!r} inside the function.")


def describe(error: BaseException, depth: int = 0) -> JsonObject:
    status = getattr(getattr(error, "response", None), "status_code", None)
    described = {
        "classes": [_values.name_of(kind) for kind in type(error).__mro__ if issubclass(kind, Exception)],
        "text": str(error)[:_MAX_TEXT].encode(errors="backslashreplace").decode(),
        "responseStatus": status if isinstance(status, int) else None,
    }
    attributes = {name: value for name, value in vars(error).items() if not _OF_CLIENTS.search(name)}
    # It is no member of `vars`, and handlers on Windows tell errors apart by it.
    if isinstance(error, OSError) and (code := getattr(error, "winerror", None)) is not None:
        attributes["winerror"] = code
    details = _small(_parts(error)) | {"attributes": _small(attributes)}
    if depth < _MAX_DEPTH and isinstance(error.__cause__, Exception):
        details["cause"] = describe(error.__cause__, depth + 1)
    if depth < _MAX_DEPTH and isinstance(error, ExceptionGroup):
        details["exceptions"] = [describe(one, depth + 1) for one in error.exceptions]
    return described | details if len(encode(details)) <= _MAX_BYTES else described


def restore(thrown: JsonObject, failure: EffectFailure) -> EffectFailure:
    """Return an exception that is both the original and an `EffectFailure`.

    Raises:
        Unrecordable: The program has the original's class, and no instance can be made, so a handler would be missed.
    """
    if "provider" in thrown:
        vars(failure)[PROVIDER] = thrown["provider"]
        return failure
    loaded = [kind for kind in _values.subclasses(Exception) if not issubclass(kind, Restored)]
    for name in thrown.get("classes", ()):
        # A function that defines a class makes a new one in every execution, and any of them may be the current one.
        if bases := tuple(kind for kind in loaded if _values.is_named(kind, name)):
            try:
                return _instance(bases, thrown, failure)
            except Exception as error:
                raise _values.Unrecordable(
                    f"{failure.message} The exception {name} cannot be restored. Catch it inside the function."
                ) from error
    return failure


def _parts(error: BaseException) -> dict[str, Any]:
    """Return what the constructor of the exception's built-in base needs."""
    if isinstance(error, ValidationError):
        return {"args": [error.title], "faults": [[one["type"], one["loc"], one["msg"]] for one in error.errors()]}
    if isinstance(error, OSError) and error.filename is not None:
        return {"args": [error.errno, error.strerror, error.filename]}
    return {"args": [error.message] if isinstance(error, ExceptionGroup) else list(error.args)}


def _instance(bases: tuple[type, ...], thrown: JsonObject, failure: EffectFailure) -> EffectFailure:
    original = bases[0]
    own = () if issubclass(original, EffectFailure) else (EffectFailure,)
    if issubclass(EffectFailure, original):
        bases = ()
    error = _new(
        type(original.__name__, (Restored, *bases, *own), {"__module__": original.__module__}), thrown, failure
    )
    status = thrown.get("responseStatus")
    response = {} if status is None else {"response": RecordedResponse(status)}
    attributes = {name: _values.restore(value) for name, value in thrown.get("attributes", {}).items()}
    if attributes.get("code") is None:
        attributes.pop("code", None)
    vars(error).update(vars(failure) | response | attributes | {"_ref": failure.ref, "_text": thrown["text"]})
    if isinstance(error, OSError) and "winerror" in attributes:
        setattr(error, "winerror", attributes["winerror"])  # noqa: B010
    if "cause" in thrown:
        # A cause that cannot be restored changes no handler.
        with suppress(_values.Unrecordable):
            error.__cause__ = restore(thrown["cause"], failure)
    return error


def _new(kind: Any, thrown: JsonObject, failure: EffectFailure) -> EffectFailure:
    """Make the instance without the constructor of the user's class, whose parameters are unknown."""
    args = _values.restore(thrown["args"]) if "args" in thrown else [thrown["text"]]
    error: EffectFailure
    if issubclass(kind, ValidationError):
        faults = [
            InitErrorDetails(type=PydanticCustomError(rule, message), loc=place, input=None)
            for rule, place, message in _values.restore(thrown.get("faults", []))
        ]
        kind.__init__ = lambda *_: None
        error = kind.from_exception_data(args[0], faults)
        return error
    if issubclass(kind, ExceptionGroup):
        args = [args[0], [restore(one, failure) for one in thrown["exceptions"]]]
    builtin: Any = next(base for base in kind.__mro__ if base.__module__ == "builtins")
    error = builtin.__new__(kind, *args)
    builtin.__init__(error, *args)
    return error


def _small(values: dict[str, Any]) -> dict[str, Json]:
    kept = {}
    for name, value in values.items():
        with suppress(Exception):
            if len(encode(written := _values.record(value))) <= _MAX_VALUE_BYTES:
                kept[name] = written
    return kept
