"""The fixed agents of the conformance suite and of the benchmark."""

import asyncio
import os

import outside

from coordination import Context, EffectClass, Happened, Model, Probe, agent, serve


class Job(Model):
    port: int
    effect_class: EffectClass
    timeout_seconds: float


@agent("caller.v1", concurrency=100)
async def caller(job: Job, ctx: Context) -> str:
    """Makes one effect, and tells Case.cs of each place that it passes."""

    async def at(place: str, key: str = "") -> str | None:
        return await outside.call(job.port, place, key, str(ctx.attempt), str(os.getpid()))

    async def pay(key: str) -> str:
        await at("BeforeAct", key)
        return str(await at("AfterAct", key))

    async def probe(key: str) -> Happened[str] | Probe:
        receipt = await at("Probe", key)
        return Happened(receipt) if receipt else Probe.DID_NOT_HAPPEN

    await at("BeforeIntent")
    own_probe = probe if job.effect_class == "probed" else None
    effect = asyncio.create_task(
        ctx.effect("pay", job.effect_class, {}, pay, probe=own_probe, timeout=job.timeout_seconds, settle_time=0)
    )
    # While the agent awaits the first answer, the SDK sends the request.
    await at("Requesting")
    await at("Requested")
    receipt = await effect
    await at("AfterOutcome")
    return receipt


@agent("counter.v1")
async def counter(calls: int, ctx: Context) -> int:
    """Makes effects that do nothing, one after the other."""

    async def one(key: str) -> int:
        return 1

    total = 0
    while total < calls:
        total += await ctx.effect("count", "keyed", {"total": total}, one, scope=["total"])
    return total


serve([caller, counter])
