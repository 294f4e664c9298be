"""Executes the code in `build`, which a test edits between deployments. EditedAgent.cs is the same agent in C#."""

import asyncio
import logging
import os
import sys
import time
import urllib.request
from pathlib import Path

from pydantic import field_validator

from coordination import Context, Model, ModelAnswer, PermanentFailure, agent, serve

sys.path.append(str(Path(__file__).parent.parent))
import outside

HOUR = 3600


class Line(Model):
    op: str
    name: str
    n: int
    body: list["Line"]


class Build(Model):
    code: dict[str, list[Line]]
    defaults: str
    definition: str | None
    banned: str | None


build = Build.model_validate_json(Path(sys.argv[1]).read_bytes())


class Job(Model):
    id: str
    port: int

    @field_validator("id")
    @classmethod
    def is_not_banned(cls, value: str) -> str:
        if value == build.banned:
            raise ValueError("The id is banned.")
        return value


class Declined(Exception):
    pass


class Receipt(Model):
    cents: int


class Renamed(Model):
    amount: int = 0


class Note(Model):
    text: str


@agent(
    "support.v1", concurrency=64, keep_prompts=True, **({"definition": build.definition} if build.definition else {})
)
async def support(job: Job, ctx: Context) -> str:
    return await run(build.code[job.id], "", job, ctx)


@agent("echo.v1")
async def echo(note: Note, ctx: Context) -> str:
    return note.text


async def run(lines: list[Line], value: str, job: Job, ctx: Context) -> str:
    for line in lines:
        value = await execute(line, value, job, ctx) or value
    return value


async def execute(line: Line, value: str, job: Job, ctx: Context) -> str | None:
    name, n = line.name, line.n

    async def call(*_: object) -> str | None:
        return await outside.call(job.port, job.id, line.op, name)

    def check(answer: ModelAnswer) -> str | None:
        return None if answer.model == "second" else "It is of the first model."

    match line.op:
        case "pay":
            await ctx.effect("pay", "keyed", {"cents": n}, call, key=name)
        case "tell":
            await ctx.effect("tell", "irreversible", {"text": value}, call, key=name)
        case "look":
            return await ctx.read("look", {"name": name, "n": n}, call)
        case "receipt":

            async def receipt() -> Receipt:
                return Receipt(cents=500)

            return str(
                await ctx.read("receipt", None, receipt, **({"returns": [Receipt, Renamed][n]} if n < 2 else {}))
            )
        case "decline":

            async def decline() -> None:
                raise Declined from PermanentFailure("No.")

            try:
                await ctx.read("decline", None, decline)
            except Declined as failure:
                ctx.missing("the card", failure)
                return "declined"
        case "think" | "fallback" | "picky":
            from openai import AsyncOpenAI

            client = AsyncOpenAI(
                **ctx.model("main" if line.op == "think" else "chain", check=check if line.op == "picky" else None)
            )
            messages = [{"role": "user", "content": f"{job.id} {name} {n}"}]
            return (await client.chat.completions.create(model=line.op, messages=messages)).choices[0].message.content
        case "id":
            return str(await ctx.uuid())
        case "child":
            return await ctx.child(name, echo, Note(text=f"{n}"), compensate=False)
        case "start":
            await ctx.start(echo, Note(text=f"{n}"), detached=True)
        case "both":
            return "".join(await asyncio.gather(*(run([one], value, job, ctx) for one in line.body)))
        case "loop":
            for turn in range(await ctx.kept(name, 0), n):
                await execute(Line(op="pay", name=f"{name}{turn}", n=turn, body=[]), value, job, ctx)
                await ctx.keep(name, turn + 1)
        case "ask":
            await ctx.ask(name, f"Go on with {n}?", bool)
        case "sleep":
            await ctx.sleep(HOUR)
        case "receive":
            await ctx.receive(name, str, timeout=HOUR)
        case "fail":
            raise PermanentFailure("Sold out.")
        case "bug":
            raise KeyError(name)
        case "log":
            logging.getLogger("support").warning("Logged %s", name)
        case "post":
            urllib.request.urlopen(f"http://127.0.0.1:{n}/refunds", b"{}")
        case "block":
            time.sleep(n)
        case "breakpoint":
            breakpoint()
        case "crash":
            os._exit(3)
    return None


if __name__ == "__main__":
    serve([support, echo], defaults=build.defaults)
