"""Converts between Python values and the JSON that crosses the connection."""

import json
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar
from datetime import timedelta
from functools import lru_cache
from pathlib import Path
from typing import Any, Literal, TypeAlias, get_type_hints

from pydantic import ConfigDict, TypeAdapter, ValidationError

Json: TypeAlias = Any
JsonObject: TypeAlias = dict[str, Any]
Duration: TypeAlias = timedelta | float
"""A number counts seconds."""

MAX_REQUEST_BYTES = 48 * 1024 * 1024

REWRITES_PATHS: ContextVar[bool] = ContextVar("coordination.rewrites_paths", default=False)
"""Whether `dump` replaces the system's separator in paths, so that a step is the same on every system."""

# By default, Pydantic would silently write NaN as null. This way `encode` refuses it.
_ANY: TypeAdapter[Any] = TypeAdapter(Any, config=ConfigDict(ser_json_inf_nan="constants"))


class RequestTooLarge(ValueError):
    """The connection does not carry a request of this size."""

    def __init__(self, size: int, remedy: str) -> None:
        super().__init__(f"A request has {size} bytes of JSON. The limit is {MAX_REQUEST_BYTES}. {remedy}")


@lru_cache(maxsize=512)
def adapter(kind: Any) -> TypeAdapter[Any]:
    return _ANY if kind is Any else TypeAdapter(kind)


def dump(
    value: object, kind: Any = Any, *, mode: Literal["json", "python"] = "json", exclude_defaults: bool = False
) -> Json:
    written = adapter(kind).dump_python(value, mode=mode, by_alias=True, exclude_defaults=exclude_defaults)
    if mode == "json" and REWRITES_PATHS.get() and "\\\\" in repr(written):
        # Pydantic cannot build a set of the dictionaries that it makes of frozen models.
        with suppress(TypeError):
            return _with_slashes(dump(value, kind, mode="python", exclude_defaults=exclude_defaults), written)
    return written


def _with_slashes(value: Any, written: Json) -> Json:
    if isinstance(value, Path) and written == str(value):
        return value.as_posix()
    if isinstance(value, set | frozenset) and isinstance(written, list):
        paths = {str(one): one.as_posix() for one in value if isinstance(one, Path)}
        return [paths.get(item, item) if isinstance(item, str) else item for item in written]
    if isinstance(value, dict) and isinstance(written, dict) and len(value) == len(written):
        return dict(map(_with_slashes, value.items(), map(list, written.items())))
    if isinstance(value, list | tuple | deque) and isinstance(written, list) and len(value) == len(written):
        return list(map(_with_slashes, value, written))
    return written


def load(value: Json, kind: Any) -> Any:
    # Strict models accept a date as a string only from JSON text.
    return value if kind is Any else adapter(kind).validate_json(encode(value))


def schema_of(kind: Any, mode: Literal["validation", "serialization"] = "validation") -> JsonObject:
    return adapter(kind).json_schema(mode=mode)


@lru_cache(maxsize=512)
def reading_schemas(kind: Any) -> list[JsonObject] | None:
    """Return the schemas of what a type reads: by alias, and by name, which a model may accept too."""
    if kind is Any:
        return None
    try:
        schemas = [adapter(kind).json_schema(by_alias=by_alias) for by_alias in (True, False)]
        # A default or a limit may be infinite, which `encode` refuses and the gateway does not need.
        finite: list[JsonObject] = json.loads(json.dumps(schemas), parse_constant=lambda _: None)
    except Exception:
        # A type's own schema hooks can raise anything. The type still reads the output, so the call goes on unchecked.
        return None
    return finite


def encode(value: Json) -> bytes:
    """Write one line of JSON. NaN and lone surrogates raise `ValueError`."""
    return json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode()


def faults(error: ValidationError) -> str:
    """Name the places and the rules, but no value, because the message reaches logs and callers."""
    return "; ".join(f"/{'/'.join(map(str, fault['loc']))}: {fault['msg']}" for fault in error.errors()[:10])


def members(**values: Json) -> JsonObject:
    """Make an object of the values that are not None."""
    return {name: value for name, value in values.items() if value is not None}


def milliseconds(duration: Duration | None) -> int | None:
    if duration is None:
        return None
    return round(1000 * (duration.total_seconds() if isinstance(duration, timedelta) else duration))


def return_type(function: Callable[..., object]) -> Any:
    """Return the function's return annotation, or `Any` if it has none that can be resolved."""
    try:
        return get_type_hints(function, include_extras=True).get("return", Any)
    except (NameError, TypeError):
        return Any
