"""What the SDK says if the command `coordination` is missing or of another release."""

import subprocess
import sys

import pytest

from coordination import GatewayError
from coordination._command import HOW_TO_GET_THE_COMMAND
from coordination.testing import TestHost

LATER_SDK = """
from coordination import Context, _worker, agent, serve

@agent("echo.v1")
async def echo(text: str, ctx: Context) -> str:
    return text

_worker.PROTOCOL += 1
serve([echo])
"""


def test_a_missing_command_is_named_with_the_way_to_get_it(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COORDINATION_BIN", "no-such-command")

    with pytest.raises(GatewayError, match=r"'no-such-command' was not found\. Unpack the archive"), TestHost([]):
        pass


def test_a_gateway_of_another_protocol_version_is_refused_with_the_way_to_get_the_right_one(tool: str) -> None:
    command = [tool, "gateway", "--test", "--", sys.executable, "-c", LATER_SDK]

    ended = subprocess.run(command, capture_output=True, text=True, timeout=30)

    assert ended.returncode != 0
    assert HOW_TO_GET_THE_COMMAND in ended.stderr
