"""Records what code changes in some objects, so that a replay or a later turn can repeat that without the code.

A change names an existing object by its path from a root, so two references to one object stay one object.
Anything that is no data, such as a client, counts only by its identity.
"""

import copy
import dataclasses
from collections import deque
from collections.abc import Callable, Collection, Container, Iterator, Sequence
from enum import Enum
from itertools import takewhile
from types import MemberDescriptorType, SimpleNamespace
from typing import Any, TypeAlias

from pydantic import BaseModel

from . import _values
from ._json import Json, JsonObject
from ._own_code import is_own

Members: TypeAlias = dict[Any, Any] | list[Any]

_SEQUENCES = (list, set, deque, bytearray)
_SCALARS = (str, bytes, int, float, type(None))
_ABSENT = object()


@dataclasses.dataclass(slots=True)
class _Found:
    value: Any
    parent: "_Found | None"
    key: object
    members: Members | None

    def path(self) -> list[Json]:
        found, keys = self, [self.key]
        while found.parent:
            found = found.parent
            keys.append(found.key)
        return [_values.record(key) for key in reversed(keys)]


class Snapshot:
    """The members of all data below some roots. The objects whose ids are `shared` count as no data."""

    def __init__(self, roots: Sequence[object], shared: Container[int] = ()) -> None:
        self._found: dict[int, _Found] = {}
        unseen: deque[_Found] = deque(_Found(root, None, index, None) for index, root in enumerate(roots))
        while unseen:
            found = unseen.popleft()
            if isinstance(found.value, _SCALARS) or self._found.setdefault(id(found.value), found) is not found:
                continue
            found.members = None if id(found.value) in shared else _members_of(found.value)
            if found.members and not isinstance(found.value, set):
                pairs = found.members.items() if isinstance(found.members, dict) else enumerate(found.members)
                unseen.extend(_Found(member, found, key, None) for key, member in pairs)

    def __contains__(self, number: object) -> bool:
        """Whether it has the object with this id."""
        return number in self._found

    def changed(self) -> list[object]:
        """Return the objects whose members have changed since."""
        return [found.value for found, _ in self._differences()]

    def changes(self) -> list[Json]:
        """Write what has changed since. Raise `Unrecordable` if a new member is no data."""
        writer = _Writer(self._found.get)
        return [writer.change(found, found.members or type(now)(), now) for found, now in self._differences()]

    def whole(self) -> list[Json]:
        """Write all data of the first root as it is now, as a change of a new root that was made like this one."""
        root = next(iter(self._found.values()), None)
        if root is None or root.members is None or isinstance(root.value, tuple):
            return []

        def kept(number: int) -> _Found | None:
            found = self._found.get(number)
            is_no_data = found and found.members is None and (is_data(found.value) or not _is_recordable(found.value))
            return found if found is root or is_no_data else None

        now = _members_of(root.value) or type(root.members)()
        before: Members = dict.fromkeys(root.members, _ABSENT) if isinstance(root.members, dict) else []
        return [_Writer(kept).change(root, before, now)]

    def undo(self, values: Collection[object]) -> None:
        """Give these objects the members that they had."""
        for value in values:
            members = self._found[id(value)].members
            if isinstance(members, dict):
                _update(value, members, [key for key in _members_of(value) or () if key not in members])
            else:
                _replace_from(value, 0, members or [])

    def _differences(self) -> Iterator[tuple[_Found, Members]]:
        for found in self._found.values():
            before = found.members
            if before is not None and (now := _members_of(found.value)) is not None and not _are_same(before, now):
                yield found, now


def is_data(value: object) -> bool:
    return _members_of(value) is not None


def is_mutable(value: object) -> bool:
    is_frozen = getattr(getattr(value, "__dataclass_params__", None), "frozen", False) or (
        isinstance(value, BaseModel) and value.model_config.get("frozen")
    )
    return is_data(value) and not (is_frozen or isinstance(value, tuple))


def member_names(value: object) -> list[str]:
    members = _members_of(value)
    return [name for name in members if isinstance(name, str) and name[:1] != "_"] if isinstance(members, dict) else []


def remove(value: object, names: Collection[str]) -> None:
    _update(value, {}, names)


def apply(changes: list[Json], roots: Sequence[object], is_skipped: Callable[[object], bool] = lambda _: False) -> None:
    """Repeat written changes in place. Raise `Unrecordable` if the roots lack an object that they name."""
    reader = _Reader(roots)
    # Paths describe the objects as they were before any of the changes.
    read = [(reader.at(change["at"]), change, reader.members(change)) for change in changes]
    for target, change, members in read:
        if is_skipped(target):
            continue
        if isinstance(members, dict):
            _update(target, members, _values.restore(change.get("drop", [])))
        else:
            _replace_from(target, change["from"], members)


class _Writer:
    def __init__(self, existing: Callable[[int], _Found | None]) -> None:
        self._existing = existing
        self._new: dict[int, int] = {}

    def change(self, found: _Found, before: Members, now: Members) -> JsonObject:
        if isinstance(before, dict) and isinstance(now, dict):
            changed = {key: value for key, value in now.items() if not _is_same(before.get(key, _ABSENT), value)}
            dropped = [_values.record(key) for key in before if key not in now]
            return {"at": found.path(), **self._members(found.value, changed)} | ({"drop": dropped} if dropped else {})
        start = 0 if _is_set(found.value) else len(list(takewhile(bool, map(_is_same, before, now))))
        return {"at": found.path(), "from": start, **self._members(found.value, list(now)[start:])}

    def _members(self, owner: object, members: Members) -> JsonObject:
        if isinstance(members, list):
            # The order of a set differs between processes.
            return {"items": [self._value(one) for one in (sorted(members, key=repr) if _is_set(owner) else members)]}
        kept = {key: value for key, value in members.items() if not self._is_cache(owner, key, value)}
        return {"set": [[_values.record(key), self._value(value)] for key, value in kept.items()]}

    def _is_cache(self, owner: object, key: object, value: object) -> bool:
        """A private attribute that gets a connection or the like will get another one after a replay."""
        is_private = not isinstance(owner, dict) and str(key).startswith("_")
        return is_private and not (is_data(value) or self._existing(id(value)) or _is_recordable(value))

    def _value(self, value: Any) -> Json:
        if isinstance(value, _SCALARS):
            written = _values.record(value)
            return {"value": written} if isinstance(written, dict) else written
        if found := self._existing(id(value)):
            return {"ref": found.path()}
        if id(value) in self._new:
            return {"same": self._new[id(value)]}
        if type(value) is tuple:
            return {"tuple": [self._value(item) for item in value]}
        if isinstance(value, tuple) or (members := _members_of(value)) is None:
            return {"value": _values.record(value)}
        self._new[id(value)] = len(self._new)
        if not isinstance(value, (dict, *_SEQUENCES)):
            return {"class": _values.name_of(type(value)), **self._members(value, members)}
        empty = copy.copy(value)
        empty.clear()
        return {"empty": _values.record(empty), **self._members(value, members)}


class _Reader:
    def __init__(self, roots: Sequence[object]) -> None:
        self._roots = list(roots)
        self._new: list[object] = []

    def at(self, path: list[Json]) -> Any:
        value: Any = self._roots
        for key in _values.restore(path):
            try:
                value = value[key] if isinstance(value, dict | list) else (_members_of(value) or {})[key]
            except (LookupError, TypeError):
                raise _values.Unrecordable(f"the context no longer has the member {key!r}") from None
        return value

    def members(self, written: JsonObject) -> Members:
        if "items" in written:
            return [self._value(item) for item in written["items"]]
        return {_values.restore(key): self._value(value) for key, value in written["set"]}

    def _value(self, written: Json) -> Any:
        match written:
            case {"value": value}:
                return _values.restore(value)
            case {"ref": path}:
                return self.at(path)
            case {"same": number}:
                return self._new[number]
            case {"tuple": items}:
                return tuple(map(self._value, items))
            case {"empty": empty}:
                return self._filled(_values.restore(empty), written)
            case {"class": name}:
                return _with_defaults(self._filled(_blank(_values.class_named(name)), written))
        return written

    def _filled(self, value: Any, written: JsonObject) -> Any:
        self._new.append(value)
        if isinstance(members := self.members(written), dict):
            _update(value, members, ())
        else:
            _replace_from(value, 0, members)
        return value


def _members_of(value: Any) -> Members | None:
    if isinstance(value, dict):
        return dict(value)
    if isinstance(value, (tuple, *_SEQUENCES)):
        return list(value)
    if not _is_data_class(type(value)):
        return None
    slots = {name: getattr(value, name, _ABSENT) for name in _slots_of(type(value))}
    return getattr(value, "__dict__", {}) | {name: member for name, member in slots.items() if member is not _ABSENT}


def _is_data_class(kind: type) -> bool:
    if dataclasses.is_dataclass(kind) or issubclass(kind, BaseModel | SimpleNamespace):
        return True
    is_plain = all(
        base is object or base.__module__ in ("abc", "typing") or is_own(base.__module__) for base in kind.__mro__
    )
    return kind is not object and is_plain and not issubclass(kind, Enum)


def _slots_of(kind: type) -> list[str]:
    members = (pair for base in kind.__mro__ for pair in vars(base).items())
    return [name for name, member in members if isinstance(member, MemberDescriptorType) and name != "__dict__"]


def _blank(kind: Any) -> object:
    """Make an instance without its constructor. The journal names the class, so only one of data is accepted."""
    if not _is_data_class(kind):
        raise _values.Unrecordable(f"a {kind.__name__} is no data")
    return SimpleNamespace.__new__(kind) if issubclass(kind, SimpleNamespace) else object.__new__(kind)


def _with_defaults(value: Any) -> object:
    """Give a field that a deployment has added its default."""
    kind, present = type(value), _members_of(value) or {}
    if isinstance(value, BaseModel):
        optional = {name: one for name, one in kind.model_fields.items() if not (name in present or one.is_required())}
        _update(value, {name: one.get_default(call_default_factory=True) for name, one in optional.items()}, ())
    for field in dataclasses.fields(kind) if dataclasses.is_dataclass(kind) else ():
        if field.name not in present and field.default_factory is not dataclasses.MISSING:
            _update(value, {field.name: field.default_factory()}, ())
        elif field.name not in present and field.default is not dataclasses.MISSING:
            _update(value, {field.name: field.default}, ())
    return value


def _update(target: Any, members: dict[Any, Any], dropped: Collection[Any]) -> None:
    """Validators and setters have run when the change was first made, so they are bypassed."""
    slots = () if isinstance(target, dict) else _slots_of(type(target))
    mapping = target if isinstance(target, dict) else getattr(target, "__dict__", {})
    for key in dropped:
        if key not in slots:
            mapping.pop(key, None)
        elif hasattr(target, key):
            object.__delattr__(target, key)
    for key, value in members.items():
        if key in slots:
            object.__setattr__(target, key, value)
        else:
            mapping[key] = value


def _replace_from(target: Any, start: int, items: list[Any]) -> None:
    whole = [*list(target)[:start], *items]
    target.clear()
    (target.update if _is_set(target) else target.extend)(whole)


def _is_set(value: object) -> bool:
    return isinstance(value, set)


def _are_same(before: Members, now: Members) -> bool:
    if len(before) != len(now):
        return False
    if isinstance(before, dict) and isinstance(now, dict):
        return all(_is_same(value, now.get(key, _ABSENT)) for key, value in before.items())
    return all(map(_is_same, before, now))


def _is_same(before: object, now: object) -> bool:
    return before is now or (type(before) is type(now) and isinstance(before, _SCALARS) and before == now)


def _is_recordable(value: object) -> bool:
    try:
        _values.record(value)
    except _values.Unrecordable:
        return False
    return True
