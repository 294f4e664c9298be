"""Runs the agent on the real engine with a scripted model, and checks its replay."""

from agent import desk

from coordination.adapters import Prompt
from coordination.testing import Reply, TestHost, ToolCall


def test_a_large_refund_is_paid_after_its_approval() -> None:
    """The test answers in place of a person."""
    script: list[Reply] = [
        ToolCall("find_order", {"order": "A-1"}),
        ToolCall("refund", {"order": "A-1", "cents": 4900}),
        "Done.",
    ]
    with TestHost([desk], defaults="0.7", models={"openai": script}, suspend_at_every_call=True) as host:
        run = host.submit(desk, Prompt(prompt="Please refund order A-1."))

        host.answer(run, host.questions(run)[0].id, True)

        assert host.run_to_end(run).text == "Done."
        assert "Refunded 4900 cents for A-1" in str(host.model_requests("openai"))
