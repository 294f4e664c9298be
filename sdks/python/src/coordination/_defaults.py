"""The release whose defaults a program wants, and the behaviors that a step's defaults turn on."""

import os
from collections.abc import Collection
from typing import Literal

from ._json import JsonObject

ORIGINAL = "0.5"
KNOWN = (ORIGINAL, "0.6", "0.7")

Behavior = Literal[
    "recordsErrors",
    "honorsClientOptions",
    "keepsValueTypes",
    "keepsUndeclaredMembers",
    "omitsReplayedLogs",
    "restoresToolContexts",
    "refusesThreadsInTimeouts",
    "watchesRaces",
    "writesPortablePaths",
]

# A gateway of release 0.6 sends only the name of a step's defaults.
_BEHAVIORS_OF_06: tuple[Behavior, ...] = (
    "recordsErrors",
    "honorsClientOptions",
    "keepsValueTypes",
    "keepsUndeclaredMembers",
    "omitsReplayedLogs",
)

_VARIABLE = "Coordination__Defaults"


def choose(defaults: str | None) -> str | None:
    """Return the argument, or else the variable. None leaves the choice to the gateway's setting."""
    source, release = "defaults", defaults
    if release is None:
        source, release = _VARIABLE, os.environ.get(_VARIABLE, "").strip() or None
    if release is not None and release not in KNOWN:
        expected = f"{', '.join(map(repr, KNOWN[:-1]))} or {KNOWN[-1]!r}"
        raise ValueError(
            f"{source} is {release!r}: it must be the string {expected}. "
            "The defaults of a later release need that release's SDK."
        )
    return release


def behaviors_of(start: JsonObject) -> Collection[str]:
    """Return the behaviors of the step that this message starts."""
    behaviors: Collection[str] = start.get("behaviors", _BEHAVIORS_OF_06 if start.get("defaults") == "0.6" else ())
    return behaviors
