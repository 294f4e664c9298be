"""Serves the sample's agents and one of its voters. The first cancellation of a room never returns."""

import asyncio
import os
from pathlib import Path

import suppliers
import trip

from coordination import serve

post = suppliers.post


async def post_and_hang(key: str, action: str, subject: str, cents: int = 0) -> None:
    await post(key, action, subject, cents)
    if action == "cancel-room" and not Path("hung").exists():
        Path("hung").touch()
        print("Doing cancel-room in", os.getpid(), flush=True)
        await asyncio.Event().wait()


assert not any(name.startswith("COORDINATION_VOTER_") for name in os.environ), "The program can see a voter's key."
suppliers.post = post_and_hang
serve([trip.book, trip.payer, trip.budget], defaults="0.7")
