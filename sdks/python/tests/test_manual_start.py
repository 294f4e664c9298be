"""The examples of docs/guides/testing.md and of the SDK's README."""

import asyncio
import os
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

import pytest
from openai import AsyncOpenAI
from readme_agent import Order, shop

from coordination import Context, Model, PermanentFailure, Vote, VoteQuestion, agent, voter
from coordination.testing import RunFailed, TestHost

ROOT = Path(__file__).parents[3]


class Ticket(Model):
    text: str


class Claim(Model):
    id: str


@dataclass
class FakeBank:
    keys: list[str] = field(default_factory=list)
    declines: bool = False

    async def pay(self, key: str) -> None:
        if self.declines:
            raise PermanentFailure("The account is closed.")
        self.keys.append(key)


@dataclass
class FakeMail:
    sent: list[str] = field(default_factory=list)


bank = FakeBank()
mail = FakeMail()


@agent("refund.v1")
async def refund(order: Order, ctx: Context) -> int:
    if order.cents > 2_000 and not await ctx.ask("approve", "Refund it?", bool):
        return 0
    await ctx.effect("pay", "keyed", order, bank.pay)
    return order.cents


@agent("claims.v1")
async def claims(claim: Claim, ctx: Context) -> str:
    async def remind() -> None:
        await ctx.sleep(timedelta(days=3))
        await ctx.effect("remind", "keyed", claim, lambda _: mail.sent.append(f"Claim {claim.id} is waiting."))

    began = await ctx.now()
    approved, _ = await asyncio.gather(ctx.ask("approve", "Pay?", bool, default=(timedelta(days=10), False)), remind())
    ctx.show("days", (await ctx.now() - began).days)
    outcome = "paid" if approved else "denied"
    ctx.emit("Claims:ClaimFinished", {"id": claim.id, "outcome": outcome})
    return outcome


@agent("reply.v1")
async def reply(ticket: Ticket, ctx: Context) -> str | None:
    model = AsyncOpenAI(**ctx.model("local"))
    answer = await model.chat.completions.create(model="local", messages=[{"role": "user", "content": ticket.text}])
    return answer.choices[0].message.content


@agent("review.v1")
async def review(order: Order, ctx: Context) -> bool:
    vote = await ctx.vote("review", "travel", "Pay this order?", ["pay", "deny"], subject=order)
    return vote.choice == "pay"


agents = (refund, claims, shop)


@pytest.fixture(scope="module", autouse=True)
def command() -> Iterator[None]:
    """The fixture `tool` lasts only for one test, which is too short for a shared host."""
    built = ROOT / "artifacts/bin/Coordination.Host/debug/coordination"
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COORDINATION_BIN", os.environ.get("COORDINATION_BIN") or str(built))
        yield


@pytest.fixture(autouse=True)
def fresh_bank() -> None:
    bank.keys, bank.declines = [], False


@pytest.fixture(scope="module")
def host() -> Iterator[TestHost]:
    with TestHost(agents, defaults="0.7") as host:
        yield host


def test_a_small_refund_is_paid_at_once(host: TestHost) -> None:
    run = host.submit(refund, Order(cents=900))
    assert host.run_to_end(run) == 900
    assert len(bank.keys) == 1


def test_a_declined_payment_fails_the_run(host: TestHost) -> None:
    bank.declines = True
    run = host.submit(refund, Order(cents=900))
    with pytest.raises(RunFailed, match="The account is closed") as failure:
        host.run_to_end(run)
    assert failure.value.status == "failed"


def test_a_large_refund_is_paid_after_its_approval(host: TestHost) -> None:
    run = host.submit(refund, Order(cents=4_900))
    host.answer(run, "approve", True)
    assert host.run_to_end(run) == 4_900


def test_a_crash_repeats_the_payment_with_its_key(host: TestHost) -> None:
    host.crash_at("pay")
    host.run_to_end(host.submit(refund, Order(cents=900)))
    first, second = bank.keys
    assert first == second


def test_a_claim_that_nobody_approves_gets_a_reminder_and_is_denied_after_ten_days(host: TestHost) -> None:
    run = host.submit(claims, Claim(id="C-1"), within=timedelta(days=30))

    host.advance(timedelta(days=2))
    assert mail.sent == []
    host.advance(timedelta(days=1))
    assert mail.sent == ["Claim C-1 is waiting."]

    assert host.run_to_end(run) == "denied"
    assert host.emitted("Claims:ClaimFinished") == [{"id": "C-1", "outcome": "denied"}]
    assert host.shown(run, "days", int) == 10


def test_a_scripted_model_replies_and_keeps_its_requests() -> None:
    with TestHost([reply], defaults="0.7", models={"local": ["We are sorry."]}) as host:
        assert host.run_to_end(host.submit(reply, Ticket(text="It broke."))) == "We are sorry."
        assert host.model_requests("local")[0]["messages"] == [{"role": "user", "content": "It broke."}]


def test_fake_voters_decide_a_vote() -> None:
    policies = ROOT / "samples/Trip/consensus.json"

    async def always_pay(question: VoteQuestion[Order], ctx: Context) -> Vote:
        return Vote("pay")

    voters = [voter(name)(always_pay) for name in ["budget", "fraud", "safety"]]
    with TestHost([review, *voters], defaults="0.7", consensus=policies) as host:
        assert host.run_to_end(host.submit(review, Order(cents=900)))


def test_the_agent_of_the_readme_pays_after_its_approval(host: TestHost, capsys: pytest.CaptureFixture[str]) -> None:
    run = host.submit(shop, Order(cents=4_900))
    host.answer(run, "refund", True)

    assert host.run_to_end(run)
    assert capsys.readouterr().out.count("Paying 4900 cents with the key ") == 1
    assert Path(__file__).with_name("readme_agent.py").read_text() in (ROOT / "sdks/python/README.md").read_text()
