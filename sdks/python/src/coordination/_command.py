"""Finds the command `coordination`, which the SDK never downloads."""

import os
import shutil
import sys

from ._version import __version__
from .errors import GatewayError

HOW_TO_GET_THE_COMMAND = (
    f"Unpack the archive coordination-{'.'.join(__version__.split('.')[:2])}.N-SYSTEM of this SDK's release, "
    "and put its folder on the PATH, or the program's path in COORDINATION_BIN. "
    "The manual's page docs/operating/packages.md says how to get or build it."
)


def find_command() -> str:
    name = os.environ.get("COORDINATION_BIN") or "coordination"
    names = [name, os.path.join(name, "coordination")] if os.environ.get("COORDINATION_BIN") else [name]
    # Before Python 3.12, `which` adds no extension to a path.
    extensions = (".exe", "") if sys.platform == "win32" else ("",)
    if (path := next(filter(None, (shutil.which(one + end) for one in names for end in extensions)), None)) is None:
        raise GatewayError(f"The command '{name}' was not found. {HOW_TO_GET_THE_COMMAND}")
    return path
