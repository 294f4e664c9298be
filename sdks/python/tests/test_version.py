from pathlib import Path

from coordination import __version__


def test_the_version_begins_like_that_of_the_gateway() -> None:
    properties = (Path(__file__).parents[3] / "Directory.Build.props").read_text()

    assert f"<BaseVersion>{__version__.rpartition('.')[0]}</BaseVersion>" in properties
