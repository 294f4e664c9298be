import os
from pathlib import Path

import pytest


def pytest_sessionfinish(session: pytest.Session) -> None:
    """A skipped test fails the run, as it does in the .NET tests."""
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    if reporter and reporter.stats.get("skipped"):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


@pytest.fixture
def tool(monkeypatch: pytest.MonkeyPatch) -> str:
    """The command `coordination`: COORDINATION_BIN, or else this clone's Debug build. Its programs find the SDK."""
    sdk = Path(__file__).parents[1]
    built = sdk.parents[1] / "artifacts/bin/Coordination.Host/debug/coordination"
    path = os.environ.get("COORDINATION_BIN") or str(built)
    monkeypatch.setenv("COORDINATION_BIN", path)
    monkeypatch.setenv("PYTHONPATH", str(sdk / "src"))
    return path
