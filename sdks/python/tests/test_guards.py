"""The options of a guard reach the engine. Gateway.Tests has the hijacked model."""

import pytest

from coordination import Context, EffectFailure, Fact, Model, agent
from coordination.testing import TestHost

pytestmark = pytest.mark.usefixtures("tool")


class Claim(Model):
    per_call: bool


@agent("refunds.v1")
async def refunds(claim: Claim, ctx: Context) -> int:
    ctx.trust("order", {"total": 100})
    covered = Fact("order", at_most={"cents": "/total"}, per_call=claim.per_call)
    paid = 0
    for cents in (60, 70, 40, 101):
        try:
            await ctx.effect("refund", "keyed", {"cents": cents}, lambda key: None, scope=["cents"], requires=covered)
        except EffectFailure:
            continue
        paid += cents
    return paid


def test_a_limit_applies_to_the_sum_unless_it_is_for_each_call() -> None:
    with TestHost([refunds], defaults="0.7") as host:
        assert host.run_to_end(host.submit(refunds, Claim(per_call=False))) == 100
        assert host.run_to_end(host.submit(refunds, Claim(per_call=True))) == 170
