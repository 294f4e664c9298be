"""Records a function's result so that it comes back as it was returned. What JSON lacks gets a tag with its class."""

import dataclasses
import math
import re
import sys
from base64 import b64decode, b64encode
from collections import defaultdict, deque
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

from pydantic import BaseModel

from ._json import Json, JsonObject, dump, encode, load

_TAG = "$python"
_COLLECTIONS = (tuple, set, frozenset)
_BINARY = (bytes, bytearray)
_FACTORIES: dict[str, Any] = {kind.__name__: kind for kind in (list, dict, set, int, float, str)}
_PATH = "pathlib:PosixPath"
"""Stands for the paths of the system that reads the record."""
_PATH_NAMES = re.compile(r"pathlib(\._local)?:(Posix|Windows)Path")

main_modules: list[str] = []
"""During an offline replay, the modules that the test has imported and that may have been `__main__` in production."""


class Unrecordable(ValueError):
    """A value would not come back equal. The message names its class, and never quotes it."""

    is_result = False
    """Whether a function has returned the value, so that its call has succeeded."""


def record(value: Any) -> Json:
    """Write a value. Plain JSON stays as it is."""
    kind = type(value)
    if value is None or kind in (bool, int, str) or (kind is float and math.isfinite(value)):
        return value
    if kind is list:
        return [record(item) for item in value]
    if kind is dict and _TAG not in value and all(type(name) is str for name in value):
        return {name: record(item) for name, item in value.items()}
    if _PATH_NAMES.fullmatch(name_of(kind)):
        return {_TAG: _PATH, "json": value.as_posix()}
    return {_TAG: name_of(kind)} | _members(value)


def record_checkpoint(value: Any) -> Json:
    """Write a value whose models come back with the same unset fields, which a provider's client does not send.

    A result needs no such mark, because its first execution gets the restored form too.
    """
    written = record(value)
    open_values = [written]
    while open_values:
        item = open_values.pop()
        if isinstance(item, dict):
            open_values.extend(item.values())
            if _TAG in item and "set" in item:
                item["exact"] = True
        elif isinstance(item, list):
            open_values.extend(item)
    return written


def restore(written: Json) -> Any:
    """Read what `record` has written."""
    if isinstance(written, list):
        return [restore(item) for item in written]
    if not isinstance(written, dict):
        return written
    if _TAG not in written:
        return {name: restore(item) for name, item in written.items()}
    kind = class_named(written[_TAG])
    if "json" in written:
        value = load(written["json"], kind)
        return value.astimezone(ZoneInfo(written["zone"])) if "zone" in written else value
    if "fields" in written:
        return _instance(kind, restore(written["fields"]), written)
    if kind in _BINARY:
        return kind(b64decode(written["base64"]))
    if kind is deque:
        return deque(restore(written["value"]), written["maxlen"])
    if kind is defaultdict:
        return defaultdict(_FACTORIES[written["factory"]], restore(written["value"]))
    if kind in (dict, float, *_COLLECTIONS):
        return kind(restore(written["value"]))
    raise Unrecordable(f"The recorded result has a {kind.__name__} that cannot be read.")


def without_lost_classes(written: Json) -> Json:
    """Write each value whose class a deployment has renamed as plain data, for a declared type to read."""
    if isinstance(written, list):
        return [without_lost_classes(item) for item in written]
    if not isinstance(written, dict):
        return written
    members = {name: without_lost_classes(member) for name, member in written.items()}
    if _TAG in written and members.keys() & {"json", "fields"}:
        try:
            class_named(written[_TAG])
        except Unrecordable:
            return members.get("json", members.get("fields"))
    return members


def untagged(written: Json) -> Json:
    """Return the members of a value that was recorded with its class, and any other value as it is."""
    return written.get("json", written.get("fields")) if isinstance(written, dict) and _TAG in written else written


def has_tags(written: Json) -> bool:
    if isinstance(written, dict):
        return _TAG in written or any(map(has_tags, written.values()))
    return isinstance(written, list) and any(map(has_tags, written))


def is_restored_by(written: Json, kind: Any, value: object) -> bool:
    """Whether a declared type reads plain JSON as this very value."""
    try:
        again = load(written, kind)
        return type(again) is type(value) and bool(again == value)
    except Exception:
        return False


def with_sorted_sets(value: Any, *, exclude_defaults: bool = False) -> Json:
    """Write arguments as JSON that is the same in every process, whatever the order of a set."""
    written = dump(value, exclude_defaults=exclude_defaults)
    try:
        return _sorted(dump(value, mode="python", exclude_defaults=exclude_defaults), written)
    except TypeError:
        # Pydantic cannot build a set of the dictionaries that it makes of frozen models.
        return written


def name_of(kind: type) -> str:
    return f"{kind.__module__}:{kind.__qualname__}"


def is_named(kind: type, name: str) -> bool:
    return name_of(kind) == name or (kind.__module__ in main_modules and name == f"__main__:{kind.__qualname__}")


def subclasses(base: type) -> Iterator[type]:
    """Yield the loaded classes below a base. The journal names classes, but must not choose what is imported."""
    seen, open_classes = {id(base)}, [base]
    while open_classes:
        for kind in type.__subclasses__(open_classes.pop()):
            if id(kind) not in seen:
                seen.add(id(kind))
                open_classes.append(kind)
                yield kind


def _members(value: Any) -> JsonObject:
    kind = type(value)
    if kind in _BINARY:
        return {"base64": b64encode(value).decode()}
    if kind is float:
        return {"value": repr(value)}
    if kind is dict:
        return {"value": [[record(name), record(item)] for name, item in value.items()]}
    if kind is deque:
        return {"value": record(list(value)), "maxlen": value.maxlen}
    if kind is defaultdict and value.default_factory in _FACTORIES.values():
        return {"value": record(dict(value)), "factory": value.default_factory.__name__}
    if kind in _COLLECTIONS:
        return {"value": [record(item) for item in value]}
    if isinstance(value, BaseModel):
        fields = {name: vars(value)[name] for name in kind.model_fields if name in vars(value)}
        return {
            "fields": record(fields | (value.model_extra or {})),
            "set": sorted(value.model_fields_set),
            "private": record(value.__pydantic_private__),
        }
    if dataclasses.is_dataclass(kind):
        return {"fields": record({field.name: getattr(value, field.name) for field in dataclasses.fields(kind)})}
    if isinstance(value, tuple) and hasattr(kind, "_fields"):
        return {"fields": record(dict(zip(kind._fields, value, strict=True)))}
    return _by_pydantic(value)


def _by_pydantic(value: Any) -> JsonObject:
    kind = type(value)
    try:
        written = dump(value, kind)
        encode(written)
    except Exception:
        raise Unrecordable(f"a {kind.__name__} cannot be recorded") from None
    if not is_restored_by(written, kind, value):
        raise Unrecordable(f"a {kind.__name__} would come back changed, for example because it hides a secret")
    zone = value.tzinfo.key if isinstance(value, datetime) and isinstance(value.tzinfo, ZoneInfo) else None
    return {"json": written} | ({"zone": zone} if zone else {})


def _instance(kind: Any, fields: dict[str, Any], written: JsonObject) -> Any:
    """Build it without validators, which have run once. A field that a deployment has added gets its default."""
    if issubclass(kind, BaseModel):
        model = kind.model_construct(set(written["set"]), **fields)
        object.__setattr__(model, "__pydantic_private__", restore(written["private"]) or model.__pydantic_private__)
        if written.get("exact"):
            # The classes of OpenAI and Anthropic count every given field as set, and know some only by their aliases.
            vars(model).update({name: field for name, field in fields.items() if name in kind.model_fields})
            object.__setattr__(model, "__pydantic_fields_set__", set(written["set"]))
        return model
    if issubclass(kind, tuple):
        return kind(**fields)
    declared = dataclasses.fields(kind)
    value = object.__new__(kind)
    for field in declared:
        if field.name in fields:
            object.__setattr__(value, field.name, fields[field.name])
        elif field.default_factory is not dataclasses.MISSING:
            object.__setattr__(value, field.name, field.default_factory())
        elif field.default is not dataclasses.MISSING:
            object.__setattr__(value, field.name, field.default)
        else:
            raise Unrecordable(f"The recorded {kind.__name__} lacks the field {field.name!r}. Give it a default.")
    return value


def class_named(name: str) -> Any:
    if _PATH_NAMES.fullmatch(name):
        return Path
    # Only Python 3.13 has the other classes of paths in a module of their own.
    module, _, path = name.replace("pathlib._local:", "pathlib:").partition(":")
    found: Any = sys.modules.get(module)
    for part in path.split("."):
        found = getattr(found, part, None)
    if isinstance(found, type):
        return found
    # A class that a function defines, or a generic one with its arguments, is no member of its module.
    if local := [kind for kind in subclasses(object) if kind.__qualname__ == path and is_named(kind, name)]:
        return local[-1]
    raise Unrecordable(f"The recorded result has the class {name}, which is not loaded. Import it at module level.")


def _sorted(value: Any, written: Json) -> Json:
    if isinstance(value, set | frozenset) and isinstance(written, list):
        return sorted(written, key=encode)
    if isinstance(value, dict) and isinstance(written, dict) and len(value) == len(written):
        return {name: _sorted(own, item) for own, (name, item) in zip(value.values(), written.items(), strict=True)}
    if isinstance(value, list | tuple) and isinstance(written, list) and len(value) == len(written):
        return [_sorted(own, item) for own, item in zip(value, written, strict=True)]
    return written
