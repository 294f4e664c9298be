"""Lets agents share a record without sharing a type."""

from ._json import Json


def keep_unread(value: Json, stored: Json, read: Json) -> Json:
    """Return the new value with the members that were stored, but that the reader's type has dropped."""
    if not (isinstance(value, dict) and isinstance(stored, dict) and isinstance(read, dict)):
        return value
    unread = {name: member for name, member in stored.items() if name not in read}
    return unread | {name: keep_unread(member, stored.get(name), read.get(name)) for name, member in value.items()}
