"""Converts between Python values and the JSON that crosses the connection."""

import json
from collections.abc import Callable
from datetime import timedelta
from functools import lru_cache
from typing import Any, Literal, TypeAlias, get_type_hints

from pydantic import ConfigDict, TypeAdapter, ValidationError

Json: TypeAlias = Any
JsonObject: TypeAlias = dict[str, Any]
Duration: TypeAlias = timedelta | float
"""A number counts seconds."""

MAX_REQUEST_BYTES = 48 * 1024 * 1024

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
    return adapter(kind).dump_python(value, mode=mode, by_alias=True, exclude_defaults=exclude_defaults)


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
