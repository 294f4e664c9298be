"""Notices requests of a function that may act twice. The gateway knows whether the effect's class allows them."""

import hashlib
import re
from collections import deque
from typing import Any

from ._json import JsonObject, members

_KEY = re.compile(rb"\r\n[\w-]*idempotency-key: *([^\r]+)", re.IGNORECASE)
_HOST = re.compile(rb"\r\nhost: *([^\r]+)", re.IGNORECASE)
_MAX_IDS = 200


class Hazards:
    """What one function has sent. A thread of the function may add to it."""

    def __init__(self) -> None:
        self._ids: deque[bytes] = deque(maxlen=_MAX_IDS)
        self._has_random_key = False
        self._writes: list[Any] = []
        self._open: dict[int, Any] = {}

    def drew(self, random: bytes) -> None:
        self._ids.append(random[-6:].hex().encode())

    def begin(self, channel: int, method: str, start: bytes) -> None:
        """Note the first bytes of an HTTP request."""
        self._open.pop(channel, None)
        if method in ("GET", "HEAD"):
            return
        head, _, body = start.partition(b"\r\n\r\n")
        key, host = (found[1] if (found := name.search(head)) else b"" for name in (_KEY, _HOST))
        self._has_random_key |= any(tail in key for tail in list(self._ids))
        self._open[channel] = digest = hashlib.sha256(b"\n".join((head.partition(b"\r\n")[0], host, key, body)))
        self._writes.append(digest)

    def add(self, channel: int, start: bytes, size: int) -> None:
        """Note a further part of a request by its first bytes, because a partial write offers the rest again."""
        if (digest := self._open.get(channel)) is not None:
            digest.update(b"%d %b" % (size, start))

    def facts(self) -> JsonObject:
        digests = [one.digest() for one in list(self._writes)]
        return members(randomKey=self._has_random_key or None, resent=len(set(digests)) < len(digests) or None)
