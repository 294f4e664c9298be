"""Replays the exports that the further arguments name with the build in the first, and prints how each has ended."""

import json
import os
import sys

from edited import support

from coordination.testing import ReplayDiverged, ReplayError, ReplaySuspended, replay


def end_of(file: str) -> str:
    try:
        replayed = replay(support, file, timeout=float(os.environ.get("REPLAY_SECONDS", "60")))
        return "same output" if replayed.output == replayed.recorded_output else f"output {replayed.output}"
    except ReplayDiverged as difference:
        return f"diverged at {difference.call} {difference.path or '-'}: {difference}"
    except ReplaySuspended:
        return "suspended"
    except ReplayError as error:
        return f"refused: {error}"
    except KeyError as own:
        return f"own error {own.args[0]}"


for file in sys.argv[2:]:
    print("End:", json.dumps(end_of(file)), flush=True)
