"""Names the program's code, for the registry and for the steps that it holds."""

import hashlib
import os
import sys
from contextlib import suppress
from pathlib import Path

from ._own_code import is_own


def program_build() -> str | None:
    """Return the stated build, or a digest of the application's own modules that have been imported."""
    if stated := os.environ.get("COORDINATION_BUILD", "").strip():
        return stated
    digests: set[bytes] = set()
    for name, module in list(sys.modules.items()):
        # A library may put any object into sys.modules, and a label must not keep the program from starting.
        with suppress(Exception):
            if is_own(name) and (file := module.__file__):
                # Git may check the same code out with either line end.
                digests.add(hashlib.sha256(Path(file).read_bytes().replace(b"\r\n", b"\n")).digest())
    return f"code-{hashlib.sha256(b''.join(sorted(digests))).hexdigest()[:12]}" if digests else None
