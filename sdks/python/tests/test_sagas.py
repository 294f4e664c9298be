"""Sagas, votes and the settings of runs on the test host. Gateway.Tests has the conformance suite."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import timedelta
from pathlib import Path

import pytest

from coordination import (
    Budget,
    Context,
    Contract,
    Decision,
    Model,
    PastEffect,
    PermanentFailure,
    Vote,
    VoteQuestion,
    agent,
    voter,
)
from coordination.testing import RunFailed, TestHost, TestHostError

pytestmark = pytest.mark.usefixtures("tool")

CALLS: list[tuple[str, str]] = []


class Trip(Model):
    account: str = "ann"
    city: str


class Claim(Model):
    cents: int
    currency: str = "EUR"


class Hotel:
    async def book(self, key: str) -> None:
        CALLS.append(("book", key))

    async def cancel(self, key: str) -> None:
        CALLS.append(("cancel", key))


hotel = Hotel()


@agent("flights.v1")
async def flights(order: Trip, ctx: Context) -> None:
    ctx.show("trip", order)
    await ctx.effect("seat", "keyed", order, lambda key: CALLS.append(("seat", key)))


@flights.undo("seat", "keyed")
async def release(seat: PastEffect, key: str) -> None:
    CALLS.append((f"release {seat.arguments_as(Trip).city}", key))


@agent("bank.v1")
async def bank(order: Trip, ctx: Context) -> None:
    if order.city == "Atlantis":
        raise PermanentFailure("Declined.")


@agent("trip.v1")
async def trip(order: Trip, ctx: Context) -> None:
    await ctx.child("flight", flights, order, compensate=True)
    await ctx.effect("room", "keyed", order, hotel.book)
    await ctx.child("pay", bank, order, pivot=True)


@trip.undo("room", "idempotent")
async def cancel_room(booked: PastEffect, key: str) -> None:
    await hotel.cancel(booked.key)


@voter("fraud")
async def fraud(question: VoteQuestion[Claim], ctx: Context) -> Vote:
    return Vote("pay" if question.subject.cents < 50_000 else "deny", rationale="The limit is 500.")


PAYER = Contract("claims.payout.v2", Claim, int, agent_type="payer")


@agent(PAYER)
async def payer(claim: Claim, ctx: Context) -> int:
    await ctx.effect("pay", "keyed", claim, lambda key: CALLS.append(("pay", key)), tier="T1", decision=True)
    return claim.cents


@agent("claims.v1")
async def claims(claim: Claim, ctx: Context) -> int:
    vote = await ctx.vote("review", "claims", "Pay this claim?", ["pay", "deny"], subject=claim)
    if vote.choice != "pay":
        return 0
    return await ctx.child("pay", payer, claim, decision=Decision("claims", "Pay?", allow="pay", others=["deny"]))


@pytest.fixture(autouse=True)
def no_calls() -> None:
    CALLS.clear()


def test_a_crash_at_a_chosen_call_repeats_that_call_with_its_key() -> None:
    with TestHost([trip, flights, bank], defaults="0.7") as host:
        host.crash_at("room", "before")
        host.crash_at("undo-seat")

        with pytest.raises(RunFailed, match="Declined"):
            host.run_to_end(host.submit(trip, Trip(city="Atlantis")))

    assert [name for name, _ in CALLS] == ["seat", "book", "cancel", "release Atlantis", "release Atlantis"]
    assert (CALLS[1][1], CALLS[3][1]) == (CALLS[2][1], CALLS[4][1])


def test_a_crash_after_a_function_that_raises_loses_that_failure() -> None:
    def decline(key: str) -> None:
        CALLS.append(("card", key))
        raise PermanentFailure("Declined.")

    @agent("card.v1")
    async def card(order: Trip, ctx: Context) -> None:
        await ctx.effect("card", "keyed", order, decline)

    with TestHost([card], defaults="0.7") as host:
        host.crash_at("card")
        run = host.submit(card, Trip(city="Oslo"))

        (question,) = host.questions(run)
        host.answer(run, question.id, {"verdict": "did-not-happen"})
        with pytest.raises(RunFailed, match="threw EffectFailure"):
            host.run_to_end(run)

    assert CALLS[0] == CALLS[1]


def test_a_crash_that_no_call_reaches_fails_the_test() -> None:
    with pytest.raises(TestHostError, match="rooom"), TestHost([flights], defaults="0.7") as host:
        host.crash_at("rooom")
        host.run_to_end(host.submit(flights, Trip(city="Oslo")))


def test_a_quorum_approves_a_payment_to_a_contract_with_a_name_of_its_own(tmp_path: Path) -> None:
    policies = tmp_path / "consensus.json"
    names = ["fraud", "second", "third"]
    voters = [fraud, *(voter(name)(fraud.function) for name in names[1:])]
    policies.write_text(
        json.dumps({"voters": [{"name": name} for name in names], "policies": [{"name": "claims", "voters": names}]})
    )

    with TestHost([claims, payer, *voters], defaults="0.7", consensus=policies) as host:
        assert host.run_to_end(host.submit(claims, Claim(cents=4_900))) == 4_900
        assert host.run_to_end(host.submit(claims, Claim(cents=90_000))) == 0
        with pytest.raises(RunFailed, match="ADMISSION_DENIED"):
            host.run_to_end(host.submit(payer, Claim(cents=1)))

    assert [name for name, _ in CALLS] == ["pay"]


def test_a_test_answers_a_ballot_whose_voters_have_failed_and_sees_why(tmp_path: Path) -> None:
    async def misspell(question: VoteQuestion[Claim], ctx: Context) -> Vote:
        return Vote("Pay")

    policies = tmp_path / "consensus.json"
    names = ["first", "second", "third"]
    voters = [voter(name)(misspell) for name in names]
    policies.write_text(
        json.dumps({"voters": [{"name": name} for name in names], "policies": [{"name": "claims", "voters": names}]})
    )

    with TestHost([claims, payer, *voters], defaults="0.7", consensus=policies) as host:
        run = host.submit(claims, Claim(cents=4_900))
        host.answer(run, "review", "deny")

        assert host.run_to_end(run) == 0
        assert "the vote of first, which could not vote (CONTRACT_INVALID)" in host.warnings(run)[0]


def test_a_test_sets_limits_and_reads_shown_values_and_warnings() -> None:
    @agent("sleeper.v1")
    async def sleeper(order: Trip, ctx: Context) -> None:
        ctx.show("left", (await ctx.budget_left()).usd)
        await ctx.child("flight", flights, order, locks=["account/{/account}"], budget=Budget(usd=1))
        await ctx.sleep(timedelta(days=2))

    with TestHost([sleeper, flights], defaults="0.7") as host:
        run = host.submit(sleeper, Trip(city="Oslo"), budget=Budget(usd=3), deadline=timedelta(days=1))

        assert (host.shown(run, "left", float), host.shown(run, "other", float)) == (3, None)
        unused, late = host.warnings(run)
        assert "compensate=True" in unused
        assert "after the run's deadline" in late
        with pytest.raises(TypeError, match="no setting 'lock'"):
            host.submit(sleeper, Trip(city="Oslo"), lock="a")  # type: ignore[call-arg]


def test_a_lifespan_surrounds_all_steps_on_their_event_loop() -> None:
    events: list[object] = []

    @asynccontextmanager
    async def lifespan() -> AsyncIterator[None]:
        events.append(asyncio.get_running_loop())
        yield
        events.append("closed")

    @agent("user.v1")
    async def user(order: Trip, ctx: Context) -> bool:
        return events == [asyncio.get_running_loop()]

    with TestHost([user], lifespan=lifespan) as host:
        assert host.run_to_end(host.submit(user, Trip(city="Oslo")))

    assert events[1:] == ["closed"]


def test_an_effect_with_an_undo_survives_the_renaming_of_its_declared_class() -> None:
    class Receipt(Model):
        number: int

    class Before(Receipt):
        pass

    refunded = []

    @agent("till.v1")
    async def till(order: dict[str, int], ctx: Context) -> None:
        async def charge(key: str) -> Receipt:
            return Before(number=7)

        receipt = await ctx.effect("charge", "keyed", order, charge, returns=Before)
        await ctx.ask("go", "Go on?", bool)
        raise PermanentFailure(f"Receipt {receipt.number} is void.")

    @till.undo("charge", "keyed")
    async def refund(charged: PastEffect, key: str) -> None:
        refunded.append(charged.result_as(Receipt).number)

    with TestHost([till]) as host:
        run = host.submit(till, {})
        host.questions(run)
        Before.__qualname__ = "After"
        host.answer(run, "go", True)
        with pytest.raises(RunFailed, match="Receipt 7 is void"):
            host.run_to_end(run)

    assert refunded == [7]


def test_a_charge_in_flight_finishes_and_is_refunded_when_a_sibling_child_fails() -> None:
    reading, charging, read_is_aborted = asyncio.Event(), asyncio.Event(), asyncio.Event()

    async def balance() -> None:
        reading.set()
        try:
            await asyncio.Event().wait()
        finally:
            read_is_aborted.set()

    async def charge(key: str) -> None:
        charging.set()
        await read_is_aborted.wait()
        # An abort of this call would follow that of the read at once.
        await asyncio.sleep(0.3)
        CALLS.append(("charge", key))

    @agent("till.v1")
    async def till(order: Trip, ctx: Context) -> None:
        await asyncio.gather(ctx.read("balance", order, balance), ctx.effect("charge", "keyed", order, charge))

    @till.undo("charge", "keyed")
    async def refund(charged: PastEffect, key: str) -> None:
        CALLS.append(("refund", key))

    @agent("stock.v1")
    async def stock(order: Trip, ctx: Context) -> None:
        await reading.wait()
        await charging.wait()
        raise PermanentFailure("Out of stock.")

    @agent("shop.v1")
    async def shop(order: Trip, ctx: Context) -> None:
        await asyncio.gather(ctx.child("pay", till, order, compensate=True), ctx.child("reserve", stock, order))

    with TestHost([shop, till, stock], defaults="0.7") as host, pytest.raises(RunFailed):
        host.run_to_end(host.submit(shop, Trip(city="Oslo")))

    assert [name for name, _ in CALLS] == ["charge", "refund"]


def test_each_major_version_of_an_effect_gets_its_own_undo() -> None:
    @agent("till.v1")
    async def till(order: Trip, ctx: Context) -> None:
        await ctx.effect("charge", "keyed", order, lambda key: None)
        await ctx.effect("charge", "keyed", order, lambda key: None, major=2)
        raise PermanentFailure("Out of stock.")

    till.undo("charge", "keyed")(lambda charged, key: CALLS.append((f"euros {charged.major}", key)))
    till.undo("charge@2", "keyed")(lambda charged, key: CALLS.append((f"cents {charged.major}", key)))

    with TestHost([till], defaults="0.7") as host, pytest.raises(RunFailed, match="Out of stock"):
        host.run_to_end(host.submit(till, Trip(city="Oslo")))

    assert [name for name, _ in CALLS] == ["cents 2", "euros 1"]


def test_an_irreversible_function_is_in_doubt_after_the_refusal_of_a_nested_call() -> None:
    @agent("mailer.v1")
    async def mailer(order: Trip, ctx: Context) -> None:
        async def mail(key: str) -> None:
            CALLS.append(("mail", key))
            await ctx.child("copy", bank, order)
            await ctx.child("copy", bank, Trip(city="Rome"))

        await ctx.effect("mail", "irreversible", order, mail)

    with TestHost([mailer, bank], defaults="0.7") as host:
        (question,) = host.questions(host.submit(mailer, Trip(city="Oslo")))

    assert "with another plan" in question.text
