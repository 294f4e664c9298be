"""The examples of debugging.md."""

import pytest
from edited import build, support

from coordination.testing import ReplayDiverged, replay


def test_ticket_4711() -> None:
    replayed = replay(support, "incidents/ticket-4711.json")

    assert replayed.output == replayed.recorded_output


def test_the_fix_changes_the_amount() -> None:
    with pytest.raises(ReplayDiverged) as difference:
        replay(support, "incidents/ticket-4711.json")

    assert (difference.value.path, difference.value.actual) == ("cents", "4990")


test_ticket_4711()
build.code["ticket"][0].n = 4990
test_the_fix_changes_the_amount()
