"""A type validates a value again in each replay and in each reader. These checks stop one that would change it then."""

from dataclasses import is_dataclass
from typing import Any

from pydantic import BaseModel, PydanticUserError, ValidationError

from . import _renamed
from ._json import Json, dump, load
from ._scope import mistake


def load_recorded(value: Json, kind: Any) -> Any:
    """Validate a value that each replay validates again."""
    first, second = load(value, kind), load(value, kind)
    if first != second and (place := _difference(dump(first, kind), dump(second, kind))):
        raise mistake(
            f"{_name(kind)} gets another value at {place} each time it is validated, so a replay would differ. "
            "Make the field optional, and take its default from ctx.uuid, ctx.now or ctx.random."
        )
    _renamed.report(value, first, kind)
    return first


def dump_for_reader(value: object, kind: Any = Any) -> Json:
    """Write a value that its reader validates again."""
    written = dump(value, kind)
    if kind is not Any:
        _require_unchanged(written, kind)
    elif isinstance(value, BaseModel) or is_dataclass(value):
        _require_unchanged(written, type(value))
    elif isinstance(value, list | tuple | dict):
        for part in value.values() if isinstance(value, dict) else value:
            dump_for_reader(part)
    return written


def _require_unchanged(written: Json, kind: Any) -> None:
    try:
        again = dump(load(written, kind), kind)
    except (ValidationError, PydanticUserError):
        # A reader with this type gets the error, and one with another type may succeed.
        return
    if place := _difference(written, again):
        raise mistake(
            f"{_name(kind)} changes at {place} when its reader validates it again. "
            "Convert the value in the agent instead of a validator."
        )


def _difference(one: Json, other: Json, path: str = "") -> str | None:
    """Return the first place at which two values differ. A set's order does not count."""
    if one == other:
        return None
    if isinstance(one, dict) and isinstance(other, dict):
        places = (_difference(one[name], other.get(name), f"{path}/{name}") for name in one)
        return next(filter(None, places), None)
    if isinstance(one, list) and isinstance(other, list) and len(one) == len(other):
        if sorted(map(repr, one)) == sorted(map(repr, other)):
            return None
        places = (_difference(item, other[index], f"{path}/{index}") for index, item in enumerate(one))
        return next(filter(None, places), None)
    return path or "/"


def _name(kind: Any) -> str:
    return f"A value of the type {getattr(kind, '__name__', kind)}"
