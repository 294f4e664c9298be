"""Runs the agent on the real engine, which also checks its replay."""

from agent import Refund, Request, refund

from coordination.testing import TestHost


def test_a_large_refund_is_paid_after_its_approval() -> None:
    """The test answers in place of a person."""
    with TestHost([refund], defaults="0.7", suspend_at_every_call=True) as host:
        run = host.submit(refund, Request(order="A-1", cents=4900))

        host.answer(run, "approve", True)

        assert host.run_to_end(run) == Refund(paid=True)
