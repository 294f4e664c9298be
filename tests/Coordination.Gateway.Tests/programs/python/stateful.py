"""Executes the programs of Any_program_with_state, as StatefulAgent.cs does."""

import asyncio
from dataclasses import dataclass

from pydantic import BaseModel, Field

from coordination import Context, EffectFailure, PermanentFailure, TransientFailure, agent, serve

CALLS: list[str] = []


class Instruction(BaseModel):
    op: str
    name: str
    body: list["Instruction"]


class Program(BaseModel):
    ledger: str
    body: list[Instruction]
    returns_state: bool = Field(alias="returnsState")


class Amount(BaseModel):
    value: int


@dataclass
class State:
    total: int = 0


@agent("successor.v1")
async def successor(amount: Amount, ctx: Context) -> int:
    return amount.value + 1


@agent("calls.v1")
async def calls(amount: Amount, ctx: Context) -> list[str]:
    return CALLS


@dataclass
class Interpreter:
    ctx: Context
    ledger: str

    async def run(self, body: list[Instruction], state: State, total: int, turn: str) -> int:
        for one in body:
            total += await self.execute(one, state, total, turn)
        return total

    async def execute(self, one: Instruction, state: State, total: int, turn: str) -> int:
        ctx, name, amount = self.ctx, one.name + turn, Amount(value=state.total if one.op.startswith("use") else total)

        async def call(_key: str = "") -> int:
            text = f"{self.ledger} {one.op} {name} {amount.value}"
            is_first = one.op == "backoff" and text not in CALLS
            CALLS.append(text)
            state.total += one.op.startswith("change")
            if is_first:
                raise TransientFailure("Busy.", retry_after=40)
            if one.op == "declined":
                raise PermanentFailure("Declined.")
            return 1

        match one.op:
            case "effect" | "change-effect" | "use-effect" | "backoff" | "declined":
                try:
                    result = await ctx.effect(name, "keyed", amount, call)
                except EffectFailure:
                    result = 2
            case "read" | "change-read" | "use-read":
                result = await ctx.read(name, amount, call)
            case "ask" | "use-ask":
                result = await ctx.ask(name, f"Go on with {amount.value}?", int)
            case "child" | "use-child":
                result = await ctx.child(name, successor, amount)
            case "sleep":
                await ctx.sleep(300)
                result = 0
            case "receive":
                result = note.payload if (note := await ctx.receive("note", int, timeout=300)) else 3
            case "limit":
                async with ctx.timeout(name, 5 * 86_400):
                    result = await self.run(one.body, state, total, turn)
            case "parallel":
                result = sum(await asyncio.gather(*(self.run(part.body, State(), total, turn) for part in one.body)))
            case _:
                first, result = await ctx.kept(name, (0, total))
                for index in range(first, 2):
                    result = await self.run(one.body, state, result, f"-{index}")
                    await ctx.keep(name, (index + 1, result))
        return result


@agent("stateful.v1")
async def stateful(program: Program, ctx: Context) -> list[int]:
    state = State()
    total = await Interpreter(ctx, program.ledger).run(program.body, state, 0, "")
    return [total, state.total if program.returns_state else 0]


serve([stateful, successor, calls], defaults="0.7")
