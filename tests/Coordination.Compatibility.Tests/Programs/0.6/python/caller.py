"""A user's caller of the HTTP API. Its argument is the address of `coordination dev`."""

import asyncio
import sys

from rentals import Line, Rental, desk, rent

from coordination import Budget, Retry
from coordination.client import ApiError, Client, RunPage, Schedule


async def main() -> None:
    """Follow a rental, read a conversation, and keep a schedule."""
    async with Client(sys.argv[1]) as client:
        run = await client.start(rent, Rental(name="called"), budget=Budget(usd=1), deadline=3600, retry=Retry(2))
        state = await run.wait(timeout=60)
        print("waiting:", await run.shown("stage", str), *(wait.reason for wait in state.waits))
        await run.answer(state.questions[0], "Oslo")
        print("result:", (await run.result(timeout=60)).answer)
        page: RunPage = await client.runs(rent, status="completed", limit=10)
        print("runs:", *(summary.agent for summary in page.runs))

        await (await client.turn(desk, "ada", Line(text="hi"), id="first")).result()
        print(
            "history:",
            *(f"{turn.number} {turn.input.text} {turn.status}" for turn in await client.history(desk, "ada")),
        )

        await client.schedule(rent, "leap", Rental(name="leap"), cron="30 2 29 2 *", zone="UTC", overlap="allow")
        schedule: Schedule = await client.get_schedule(rent, "leap")
        print("schedule:", schedule.cron, schedule.overlap, schedule.next_times[0].day)
        await client.delete_schedule(rent, "leap")
        try:
            await client.get_schedule(rent, "leap")
        except ApiError as error:
            print("deleted:", error.code)


asyncio.run(main())
