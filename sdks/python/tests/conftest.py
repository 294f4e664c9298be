import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from jsonschema import Draft202012Validator  # type: ignore[import-untyped]

from coordination import _defaults
from coordination._worker import Worker

# Every test host and program has the newest defaults. A test of older behavior names its release.
os.environ["Coordination__Defaults"] = _defaults.KNOWN[-1]  # noqa: SIM112

SCHEMA = json.loads((Path(__file__).parents[3] / "docs/reference/gateway-protocol.json").read_bytes())

# Starting the command takes seconds, so the other modules' tests that do so belong to the suite `wide`.
REGULAR = {"test_manual_core.py", "test_natural_code.py", "test_testing.py"}


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        if "tool" in getattr(item, "fixturenames", ()) and item.path.name not in REGULAR:
            item.add_marker("wide")


def pytest_sessionfinish(session: pytest.Session) -> None:
    """A skipped test fails the run, as it does in the .NET tests."""
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    if reporter and reporter.stats.get("skipped"):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


@pytest.fixture(autouse=True)
def protocol(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Every message of the SDK, and of a real gateway, fits the published schema."""
    messages: list[tuple[str, Any]] = []
    write, handle = Worker._write, Worker._handle

    def writing(worker: Worker, line: bytes, body: bytes = b"") -> None:
        messages.append(("fromProgram", json.loads(line)))
        write(worker, line, body)

    def handling(worker: Worker, message: dict[str, Any]) -> None:
        messages.append(("fromGateway", dict(message)))
        handle(worker, message)

    monkeypatch.setattr(Worker, "_write", writing)
    if "tool" in request.fixturenames:
        monkeypatch.setattr(Worker, "_handle", handling)
    yield
    for sender, message in messages:
        assert Draft202012Validator(SCHEMA | {"anyOf": [{"$ref": f"#/$defs/{sender}"}]}).is_valid(message), message


@pytest.fixture
def tool(monkeypatch: pytest.MonkeyPatch) -> str:
    """The command `coordination`: COORDINATION_BIN, or else this clone's Debug build. Its programs find the SDK."""
    sdk = Path(__file__).parents[1]
    built = sdk.parents[1] / "artifacts/bin/Coordination.Host/debug/coordination"
    path = os.environ.get("COORDINATION_BIN") or str(built)
    monkeypatch.setenv("COORDINATION_BIN", path)
    monkeypatch.setenv("PYTHONPATH", str(sdk / "src"))
    return path
