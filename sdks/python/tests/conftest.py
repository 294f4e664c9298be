import pytest


def pytest_sessionfinish(session: pytest.Session) -> None:
    """A skipped test fails the run, as it does in the .NET tests."""
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    if reporter and reporter.stats.get("skipped"):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED
