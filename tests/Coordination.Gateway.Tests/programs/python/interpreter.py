"""Executes the random programs of Trial.cs as an agent would. Reference.cs defines what each verb must do."""

import asyncio
import hashlib
import random
from collections.abc import Awaitable, Callable
from contextlib import nullcontext
from datetime import timedelta

import outside

from coordination import Context, EffectFailure, Fact, Model, PermanentFailure, TransientFailure, agent, serve

HOUR = timedelta(hours=1)
SCOPE = ["path", "value"]


class Node(Model):
    op: str
    n: int
    parts: list["Node"]


class Input(Model):
    program: Node
    names_branches: bool
    port: int
    epoch: str


class Outcome(Model):
    value: str
    seen: dict[str, str]


def mix(*values: str) -> str:
    return hashlib.sha256("|".join(values).encode()).hexdigest()[:10].upper()


class Interpreter:
    """Executes the code of one step or call. The losers of a race go on, and are awaited at its end."""

    def __init__(self, job: Input, ctx: Context) -> None:
        self.job, self.ctx = job, ctx
        self.seen: dict[str, str] = {}
        self.losers: list[asyncio.Task[str]] = []

    async def join(self, code: Awaitable[str]) -> Outcome:
        value = await code
        while self.losers:
            await self.losers.pop(0)
        return Outcome(value=value, seen=self.seen)

    def saw(self, path: str, result: str) -> str:
        self.seen[path] = result
        return result

    async def run(self, node: Node, path: str, value: str) -> str:
        match node.op:
            case "Act":
                return await self.act(path, value)
            case "Backoff":
                return await self.act(path, value, "actAtSecondCall")
            case "Fallback" | "Refusal":
                return await self.fall_back(path, value, is_final=node.op == "Refusal")
            case "Read" | "Now" | "Timeout" | "Record" | "Child" | "Submit" | "Ask":
                return mix(value, self.saw(path, await self.observe(node, path, value)))
            case "NewId" | "Random" | "Budget" | "Receive" | "Check" | "Delay":
                return await self.act(path + "a", mix(value, self.saw(path, await self.observe(node, path, value))))
            case "Publish":
                self.ctx.publish(f"{path}{value};")
                self.ctx.show("last", path + value)
                self.ctx.emit("Tests:Note", {"text": path + value})
            case "Sleep":
                await self.ctx.sleep(HOUR if node.n == 0 else 0.005)
            case "Yield":
                await asyncio.to_thread(lambda: None)
            case "Pause":
                await asyncio.sleep(0.005 * random.randrange(4))
            case _:
                return await self.compose(node, path, value)
        return value

    async def observe(self, node: Node, path: str, value: str) -> str:
        ctx, name = self.ctx, f"n{node.n}"
        match node.op:
            case "Read":
                result = await ctx.read(name, {"value": value}, lambda: outside.call(self.job.port, "read"))
                # A turn lasts for any number of iterations of the event loop.
                for _ in range(node.n * 20):
                    await asyncio.sleep(0)
                return str(result)
            case "NewId":
                return str(await ctx.uuid())
            case "Delay":
                await asyncio.sleep(random.random() * 0.04)
                return str(await ctx.uuid())
            case "Now":
                return f"{(await ctx.now()).isoformat()}/{ctx.started_at.isoformat()}"
            case "Random":
                return str(await ctx.random())
            case "Budget":
                return str((await ctx.budget_left()).usd)
            case "Receive" | "Check":
                message = await ctx.receive(name, str, timeout=HOUR if node.op == "Receive" else None)
                return message.id if message else ""
            case "Submit":
                return str(await ctx.start("child.v1", {"act": f"{path} {value}"}, detached=True))
            case "Child" if len(path) % 2 == 0:
                vote = await ctx.vote(f"{path}={value}", "days", "When?", ["Monday", "Friday"], subject=path)
                return f"{vote.choice} {vote.ballot_id}"
            case "Child":
                # A program goes on beside a child run that has lost a race.
                ctx.accept_standing_acts(f"{path}:{value}")
                return await ctx.child(f"{path}:{value}", "child.v1", {"act": f"{path} {value}"}, returns=str, compensate=True)
            case "Ask":
                return await ctx.ask(name, f"{path} {value}", str)
            case "Record":
                count = (await ctx.record("count", int) or 0) + 1
                ctx.set_record("count", count)
                return f"{path} counts {count}"
            case _:
                return await self.within_an_hour(name)

    async def compose(self, node: Node, path: str, value: str) -> str:
        indexes = range(len(node.parts))

        async def branch(index: int, by: Interpreter = self) -> str:
            with self.ctx.branch(f"{path}{index}") if self.job.names_branches else nullcontext():
                return await by.run(node.parts[index], f"{path}{index}", value)

        async def tool(index: int) -> str:
            return await self.inside(f"t{path}{index}", value, lambda inner: branch(index, inner))

        match node.op:
            case "Seq":
                return await self.sequence(node, path, value)
            case "If":
                return await self.run(node.parts[ord(mix(value)[0]) % 2], path + "i", value)
            case "Inside":
                return await self.inside(path, value, lambda inner: inner.sequence(node, path, value))
            case "Loop":
                for turn in range(3):
                    value = await self.sequence(node, f"{path}t{turn}", value)
                return value
            case "KeptLoop":
                return await self.kept_loop(node, path, value)
            case "All" if node.n == 0:
                return mix(*await asyncio.gather(*map(branch, indexes)))
            case "All":
                async with asyncio.TaskGroup() as group:
                    tasks = [group.create_task(branch(index)) for index in indexes]
                return mix(*(task.result() for task in tasks))
            case "Any":
                arms = [asyncio.create_task(branch(index)) for index in indexes]
                self.losers += arms
                done, _ = await asyncio.wait(arms, return_when=asyncio.FIRST_COMPLETED)
                winner = min(map(arms.index, done))
                return await self.act(path + "a", mix(self.saw(path, str(winner)), arms[winner].result()))
            case "Tools":
                return mix(*[await tool(index) for index in indexes])
            case "ParallelTools":
                return mix(*await asyncio.gather(*map(tool, indexes)))
        raise PermanentFailure(f"The interpreter does not know {node.op}.")

    async def kept_loop(self, node: Node, path: str, value: str) -> str:
        """A replay skips the turns before a checkpoint, so the checkpoint carries what they saw."""
        state = await self.ctx.kept(path, {"turn": 0, "value": value, "seen": {}})
        while state["turn"] < 3:
            inner = Interpreter(self.job, self.ctx)
            outcome = await inner.join(inner.sequence(node, f"{path}t{state['turn']}", state["value"]))
            state = {"turn": state["turn"] + 1, "value": outcome.value, "seen": state["seen"] | outcome.seen}
            await self.ctx.keep(path, state)
        self.seen |= state["seen"]
        return state["value"]

    async def sequence(self, node: Node, path: str, value: str) -> str:
        for index, part in enumerate(node.parts):
            value = await self.run(part, f"{path}{index}", value)
        return value

    async def inside(self, path: str, value: str, code: Callable[["Interpreter"], Awaitable[str]]) -> str:
        """A replay skips a recorded call, so its result carries what it saw."""

        async def call(key: str) -> Outcome:
            inner = Interpreter(self.job, self.ctx)
            return await inner.join(code(inner))

        outcome = await self.ctx.effect("wrap", "idempotent", {"path": path, "value": value}, call, scope=SCOPE)
        self.seen |= outcome.seen
        return outcome.value

    async def act(self, path: str, value: str, how: str = "act") -> str:
        async def pay(key: str) -> str:
            if receipt := await outside.call(self.job.port, how, key, f"{path} {value}"):
                return receipt
            raise TransientFailure("Busy.", retry_after=timedelta(minutes=10))

        guard = {"requires": Fact("path", equal={"path": ""})} if path == "end" else {}
        receipt = await self.ctx.effect("pay", "keyed", {"path": path, "value": value}, pay, scope=SCOPE, **guard)
        return mix(value, self.saw(path, receipt))

    async def fall_back(self, path: str, value: str, *, is_final: bool) -> str:
        async def pay(key: str) -> str:
            acts = f"{path} {value}", f"{path}f {value}"
            if receipt := await outside.call(self.job.port, "actAfterFallback", key, *acts, self.job.epoch):
                return receipt
            raise PermanentFailure("No.") if is_final else TransientFailure("Down.")

        try:
            return await self.ctx.effect("pay", "pure", {"path": path, "value": value}, pay, scope=SCOPE, most_calls=1)
        except EffectFailure as failure:
            self.ctx.missing(path, failure)
            return await self.act(path + "f", value)

    async def within_an_hour(self, name: str) -> str:
        try:
            async with self.ctx.timeout(name, HOUR):
                message = await self.ctx.receive(name, str, timeout=2 * HOUR)
        except TimeoutError:
            return ""
        assert message, "The later timeout has won."
        return message.id


@agent("interpreter.v1")
async def interpret(job: Input, ctx: Context) -> Outcome:
    ctx.trust("path", "end")
    step = Interpreter(job, ctx)
    outcome = await step.join(step.run(job.program, "p", ""))
    # Every program replays at least once as a whole.
    await ctx.sleep(HOUR)
    return await step.join(step.act("end", outcome.value))


serve([interpret])
