"""A durable time limit for a block."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from ._json import Duration, Json, milliseconds
from ._scope import AFTER, DURABLE_LIMIT, current_scope


@asynccontextmanager
async def timeout(name: str, limit: Duration) -> AsyncIterator[None]:
    """The gateway's timer takes the place of the loop's. `asyncio.timeout` still cancels the block."""
    before = AFTER.get()
    timer = current_scope().open("timeout", {"name": name, "ms": milliseconds(limit)})
    inside, outer = True, DURABLE_LIMIT.get()
    has_passed = False
    DURABLE_LIMIT.set(name)

    def expire(future: asyncio.Future[Json]) -> None:
        nonlocal has_passed
        if inside and not future.cancelled():
            has_passed = future.exception() is None
            block.reschedule(float("-inf"))

    try:
        async with asyncio.timeout(None) as block:
            timer.future.add_done_callback(expire)
            yield
    except TimeoutError:
        if block.expired() and (refusal := timer.future.exception()):
            raise refusal from None
        raise
    finally:
        inside = False
        AFTER.set(before)
        DURABLE_LIMIT.set(outer)
        timer.cancel()
        if has_passed and (children := timer.future.result()):
            await timer.scope.request("cancelChildren", names=children)
