from pathlib import Path

import pytest

from coordination import contract


def test_a_file_may_have_a_byte_order_mark_and_an_agent_type(tmp_path: Path) -> None:
    file = tmp_path / "payments.v3.json"
    file.write_text('{"name": "payments.v3", "agentType": "payer", "input": {}, "output": {}}', encoding="utf-8-sig")

    read = contract(file)

    assert (read.name, read.agent_type) == ("payments.v3", "payer")


@pytest.mark.parametrize(
    "content", [b'{"name": ', b'"\xff"', b'{"name": "a.v1", "agentType": 1, "input": {}, "output": {}}']
)
def test_a_broken_file_is_named(tmp_path: Path, content: bytes) -> None:
    file = tmp_path / "broken.json"
    file.write_bytes(content)

    with pytest.raises(ValueError, match=r"broken\.json is not"):
        contract(file)
