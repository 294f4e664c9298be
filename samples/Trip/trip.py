"""Books a trip as a saga. Three voters approve its payment, and a lock guards the account."""

from datetime import timedelta

import suppliers

from coordination import Context, Decision, Model, PastEffect, PermanentFailure, Vote, VoteQuestion, agent, serve, voter


class Trip(Model):
    account: str
    city: str
    cents: int


@agent("payer.v1")
async def payer(trip: Trip, ctx: Context) -> None:
    # The lock keeps another trip from spending the balance between this read and the payment.
    if await ctx.read("balance", trip, lambda: suppliers.balance(trip.account)) < trip.cents:
        raise PermanentFailure("The account cannot pay for this trip.")
    await ctx.effect(
        "pay", "keyed", trip, lambda key: suppliers.post(key, "pay", trip.account, trip.cents), tier="T1", decision=True
    )


@payer.undo("pay", "keyed")
async def refund(payment: PastEffect, key: str) -> None:
    trip = payment.arguments_as(Trip)
    await suppliers.post(key, "refund", trip.account, trip.cents)


@agent("trip.v1")
async def book(trip: Trip, ctx: Context) -> str:
    await ctx.child(
        "payment",
        payer,
        trip,
        decision=Decision("travel", "Pay for this trip?", allow="pay", others=["deny"]),
        locks=["account/{/account}"],
        deadline=timedelta(hours=1),
        compensate=True,
    )
    await ctx.effect("room", "keyed", trip, lambda key: suppliers.post(key, "room", trip.city))
    await ctx.effect("car", "keyed", trip, lambda key: suppliers.post(key, "car", trip.city))
    await ctx.effect("flight", "keyed", trip, lambda key: suppliers.post(key, "flight", trip.city))
    return f"Booked a trip to {trip.city}."


@book.undo("room", "idempotent")
@book.undo("car", "idempotent")
@book.undo("flight", "idempotent")
async def cancel(booking: PastEffect, key: str) -> None:
    await suppliers.post(key, f"cancel-{booking.tool}", booking.arguments_as(Trip).city)


@voter("budget")
async def budget(question: VoteQuestion[Trip], ctx: Context) -> Vote:
    return Vote("pay" if question.subject.cents <= 200_000 else "deny", rationale="The limit is 2,000.")


@voter("fraud")
async def fraud(question: VoteQuestion[Trip], ctx: Context) -> Vote:
    return Vote("pay" if question.subject.cents <= 500_000 else "deny", confidence=0.9)


@voter("safety")
async def safety(question: VoteQuestion[Trip], ctx: Context) -> Vote:
    return Vote("deny" if question.subject.city == "Mordor" else "pay")


if __name__ == "__main__":
    serve([book, payer, budget, fraud, safety], defaults="0.7")
