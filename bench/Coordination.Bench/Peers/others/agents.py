"""Our agents in the Python SDK, for `coordination gateway`."""

import os
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial

import asyncpg  # type: ignore[import-not-found]
from openai import AsyncOpenAI
from pydantic import BaseModel

from coordination import Context, agent, serve

pools: list[asyncpg.Pool] = []
direct = AsyncOpenAI(base_url=os.environ["PEER_MODEL"], api_key="none")


class Work(BaseModel):
    key: str
    text: str


class Done(BaseModel):
    key: str


class Times(BaseModel):
    direct: float
    gateway: float


class Connection(asyncpg.Connection):  # type: ignore[misc]
    async def reset(self, **_: object) -> None:
        """Skip the reset of a returned connection, as the other contenders' pools do."""


@asynccontextmanager
async def lifespan() -> AsyncIterator[None]:
    async with asyncpg.create_pool(os.environ["PEER_ROWS"], max_size=50, connection_class=Connection) as pool:
        pools.append(pool)
        yield


async def insert(work: Work, step: int, _: str) -> None:
    await pools[0].execute("insert into public.row (key, step, text) values ($1, $2, $3)", work.key, step, work.text)


@agent("rows.v1")
async def rows(work: Work, ctx: Context) -> Done:
    for step in range(1, 6):
        await ctx.effect("insert", "keyed", {"step": step, "text": work.text}, partial(insert, work, step), key=step)
    return Done(key=work.key)


async def first_part(client: AsyncOpenAI, key: str) -> float:
    """Stream an answer to a prompt of 100 kB, and return the milliseconds until its first part."""
    prompt = key + "some text " * 10_000
    started = time.perf_counter()
    parts = await client.chat.completions.create(
        model="scripted", messages=[{"role": "user", "content": prompt}], stream=True
    )
    arrivals = [time.perf_counter() async for _ in parts]
    return (arrivals[0] - started) * 1000


@agent("stream.v1")
async def stream(work: Work, ctx: Context) -> Times:
    return Times(
        direct=await ctx.effect("direct", "idempotent", {}, lambda _: first_part(direct, work.key)),
        gateway=await first_part(AsyncOpenAI(**ctx.model("scripted")), work.key),
    )


serve([rows, stream], defaults="0.7", lifespan=lifespan)
